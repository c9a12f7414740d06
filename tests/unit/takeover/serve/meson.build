foreach name : ['expiry', 'exports', 'lease']
  unit_programs += {'serve-' + name: executable('test_' + name,
    'test_' + name + '.c', dependencies: [unit_dep, expiry_dep, services_dep])}
endforeach
