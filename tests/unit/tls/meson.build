foreach name : ['psk', 'records']
  test('tls-' + name,
    executable('test_tls_' + name, 'test_' + name + '.c',
      dependencies: [check, tls_dep],
      include_directories: include_directories('..')),
    suite: 'unit', timeout: 120)
endforeach
