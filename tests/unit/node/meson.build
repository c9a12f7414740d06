# The parts of a node's rooms that stand without a core.
node_tests = ['address', 'addresses', 'arbiter', 'busy', 'command', 'compress',
  'fs_warning', 'latency', 'paths', 'status_json', 'strangers', 'tcp']

foreach name : node_tests
  test('node-' + name,
    executable('test_node_' + name, 'test_' + name + '.c',
      dependencies: [check, node_dep],
      include_directories: include_directories('..')),
    suite: 'unit', timeout: 120)
endforeach
