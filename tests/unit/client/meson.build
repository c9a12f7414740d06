foreach name : ['arguments', 'control', 'help', 'live', 'metrics', 'show',
  'size']
  unit_programs += {'client-' + name: executable('test_' + name,
    'test_' + name + '.c', dependencies: [unit_dep, table_dep])}
endforeach
