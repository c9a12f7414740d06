foreach name : ['command', 'status_json']
  unit_programs += {'control-' + name: executable('test_' + name,
    'test_' + name + '.c', dependencies: [unit_dep, facts_dep])}
endforeach
