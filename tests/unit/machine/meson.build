unit_programs += {'machine-wake': executable('test_wake', 'test_wake.c',
  dependencies: [unit_dep, machine_dep])}
