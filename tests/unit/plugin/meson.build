foreach name : ['live', 'metrics']
  test(name,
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
foreach name : ['rules', 'sectors']
  test('attach-' + name,
    executable('test_attach_' + name, 'test_attach_' + name + '.c',
      dependencies: [client_dep, check],
      include_directories: include_directories('..')),
    suite: 'unit')
endforeach
test('size',
  executable('test_size', 'test_size.c',
    dependencies: [client_dep, check],
    include_directories: include_directories('..')),
  suite: 'unit')
