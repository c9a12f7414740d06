foreach name : ['histogram', 'run']
  unit_programs += {'lib-' + name: executable('test_' + name,
    'test_' + name + '.c', dependencies: [unit_dep, base_dep])}
endforeach
