unit_programs += {'lib-run': executable('test_run', 'test_run.c',
  dependencies: [unit_dep, lib_dep])}
