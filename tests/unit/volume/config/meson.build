foreach name : ['address', 'addresses', 'config_file', 'machine', 'numbers',
  'parameters', 'sides', 'values']
  unit_programs += {'config-' + name: executable('test_' + name,
    'test_' + name + '.c', dependencies: [unit_dep, parameters_dep])}
endforeach
