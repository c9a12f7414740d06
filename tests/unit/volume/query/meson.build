foreach name : ['dialog', 'wake']
  unit_programs += {'query-' + name: executable('test_' + name,
    'test_' + name + '.c', dependencies: [unit_dep, query_dep])}
endforeach
