foreach name : ['command', 'status_json', 'usage']
  unit_programs += {'node-control-' + name: executable('test_' + name,
    'test_' + name + '.c', dependencies: [unit_dep, node_dep, status_read_dep])}
endforeach
