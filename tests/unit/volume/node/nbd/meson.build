foreach name : ['handshake', 'input', 'memory', 'window']
  unit_programs += {'node-nbd-' + name: executable('test_' + name,
    'test_' + name + '.c', dependencies: [unit_dep, node_dep])}
endforeach
