if expat.found()
  unit_programs += {'ocf-fencing': executable('test_fencing',
    'test_fencing.c', dependencies: [unit_dep, ocf_dep])}
endif
