foreach name : ['arbiter', 'paths', 'tcp']
  unit_programs += {'resources-' + name: executable('test_' + name,
    'test_' + name + '.c', dependencies: [unit_dep, resources_dep])}
endforeach
