foreach name : ['progress']
  unit_programs += {'machine-' + name: executable('test_' + name,
    'test_' + name + '.c', dependencies: [unit_dep, machine_dep])}
endforeach
