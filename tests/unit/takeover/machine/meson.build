foreach name : ['filter', 'links', 'progress', 'scan_time']
  unit_programs += {'machine-' + name.replace('_', '-'):
    executable('test_' + name, 'test_' + name + '.c',
      dependencies: [unit_dep, machine_dep])}
endforeach
unit_programs += {'machine-holders': executable('test_holders',
  'test_holders.c', dependencies: [unit_dep, machine_dep],
  link_args: '-Wl,--wrap=machine_sleep')}
