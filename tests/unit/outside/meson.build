foreach name : ['arbiter']
  unit_programs += {'outside-' + name: executable('test_' + name,
    'test_' + name + '.c', dependencies: [unit_dep, node_dep])}
endforeach
