foreach name : ['handshake', 'input', 'memory']
  test('nbd-' + name,
    executable('test_nbd_' + name, 'test_' + name + '.c',
      dependencies: [check, node_dep],
      include_directories: include_directories('..')),
    suite: 'unit')
endforeach
