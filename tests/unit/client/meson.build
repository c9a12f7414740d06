foreach name : ['arguments', 'control', 'help', 'live', 'metrics', 'show',
  'size']
  unit_programs += {'client-' + name: executable('test_' + name,
    'test_' + name + '.c', dependencies: [unit_dep, table_dep])}
endforeach

unit_programs += {'client-setup': executable('test_setup', 'test_setup.c',
  dependencies: [unit_dep, setup_dep])}
