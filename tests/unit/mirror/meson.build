foreach name : ['address', 'addresses', 'compress', 'meter', 'strangers', 'sum',
  'tcp', 'transport']
  unit_programs += {'mirror-' + name: executable('test_' + name,
    'test_' + name + '.c', dependencies: [unit_dep, node_dep])}
endforeach
