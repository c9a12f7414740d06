foreach name : ['headline', 'report']
  unit_programs += {'status-' + name: executable('test_' + name,
    'test_' + name + '.c', dependencies: [unit_dep, status_read_dep])}
endforeach
