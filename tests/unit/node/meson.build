foreach name : ['busy', 'fs_warning', 'histogram', 'latency', 'paths',
    'stop']
  unit_programs += {'node-' + name: executable('test_' + name,
    'test_' + name + '.c', dependencies: [unit_dep, node_dep])}
endforeach
