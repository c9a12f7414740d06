foreach name : ['ballot', 'seed']
  unit_programs += {'arbiter-' + name: executable('test_' + name,
    'test_' + name + '.c', dependencies: [unit_dep, ballot_dep])}
endforeach
