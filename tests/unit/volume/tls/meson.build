foreach name : ['psk', 'records']
  unit_programs += {'tls-' + name: executable('test_' + name,
    'test_' + name + '.c', dependencies: [unit_dep, tls_dep])}
endforeach
