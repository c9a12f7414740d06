clauses = files('disks.c', 'host.c', 'pools.c')

test('contract-sim',
  executable('twinlog-contract-sim', 'simulated.c', clauses,
    objects: twinlog_sim.extract_objects(sim_sources),
    dependencies: sim_needs,
    link_args: '-Wl,--wrap=adopt_reset,--wrap=machines_tick,' +
      '--wrap=sim_violate,--wrap=fork_copy,--wrap=fork_free'),
  suite: 'contract')

contract = executable('twinlog-contract', 'linux.c', clauses,
  dependencies: machine_dep)
test('contract-stand_ins', python,
  args: [files('test_contract.py'), 'test_stand_ins'], env: test_environment,
  depends: [integration_depends, contract], suite: 'contract')
test('vm-contract', python,
  args: [files('test_contract.py'), 'test_machines'], env: test_environment,
  depends: [vm_depends, contract], suite: ['vm'] + site_builds)
