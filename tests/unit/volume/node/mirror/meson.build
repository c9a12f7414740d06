foreach name : ['compress', 'meter', 'splice', 'strangers', 'sum', 'transport']
  unit_programs += {'node-mirror-' + name: executable('test_' + name,
    'test_' + name + '.c', dependencies: [unit_dep, node_dep])}
endforeach
