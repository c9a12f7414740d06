foreach name : ['listing']
  unit_programs += {'machine-zfs-' + name: executable('test_' + name,
    'test_' + name + '.c',
    dependencies: [unit_dep, agent_dep, machine_dep])}
endforeach
