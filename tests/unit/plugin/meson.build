foreach name : ['arguments', 'attach_rules', 'attach_sectors', 'control',
                'live', 'metrics', 'show', 'size']
  test(name.replace('_', '-'),
    executable('test_' + name, 'test_' + name + '.c',
      dependencies: [client_dep, check, threads],
      include_directories: include_directories('..')),
    suite: 'unit')
endforeach
foreach name : ['config_file', 'parameters', 'values']
  test(name.replace('_', '-'),
    executable('test_' + name, 'test_' + name + '.c',
      dependencies: [parameters_dep, check],
      include_directories: include_directories('..')),
    suite: 'unit')
endforeach
