foreach name : ['histogram', 'run']
  unit_programs += {'lib-' + name: executable('test_' + name,
    'test_' + name + '.c', dependencies: [unit_dep, base_dep])}
endforeach
unit_programs += {'lib-log': executable('test_log', 'test_log.c',
  dependencies: [unit_dep, base_dep],
  link_args: '-Wl,--wrap=clock_milliseconds')}
