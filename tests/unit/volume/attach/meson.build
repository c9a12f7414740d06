foreach name : ['rules', 'sectors'] + (uring.found() ? ['ublk'] : [])
  unit_programs += {'attach-' + name: executable('test_' + name,
    'test_' + name + '.c', dependencies: [unit_dep, attach_dep])}
endforeach
