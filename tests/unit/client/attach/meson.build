foreach name : ['rules', 'sectors'] + (uring.found() ? ['ublk'] : [])
  unit_programs += {'client-attach-' + name: executable('test_' + name,
    'test_' + name + '.c', dependencies: [unit_dep, client_dep])}
endforeach
