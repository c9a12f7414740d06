foreach name : ['state', 'text']
  unit_programs += {'state-' + name: executable('test_' + name,
    'test_' + name + '.c', dependencies: [unit_dep, state_dep])}
endforeach
