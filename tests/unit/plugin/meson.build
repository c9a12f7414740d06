foreach name : ['attach_rules', 'attach_sectors', 'live', 'metrics', 'size']
  test(name.replace('_', '-'),
    executable('test_' + name, 'test_' + name + '.c',
      dependencies: [client_dep, check],
      include_directories: include_directories('..')),
    suite: 'unit')
endforeach
test('parameters',
  executable('test_parameters', 'test_parameters.c',
    dependencies: [parameters_dep, check],
    include_directories: include_directories('..')),
  suite: 'unit')
test('client',
  executable('test_client', 'test_client.c',
    dependencies: [client_dep, check, threads],
    include_directories: include_directories('..')),
  suite: 'unit')
