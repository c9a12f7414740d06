foreach name : ['busy', 'fs_probe', 'history', 'latency']
  unit_programs += {'node-' + name: executable('test_' + name,
    'test_' + name + '.c', dependencies: [unit_dep, node_dep])}
endforeach
unit_programs += {'node-stop': executable('test_stop', 'test_stop.c',
  '../../../threads/closes.c', dependencies: [unit_dep, node_dep])}
