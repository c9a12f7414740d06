# Real nbdkit processes.  Each script has one subject;
# it exits with 77 where the machine lacks what it needs.
integration_tests = [
  'addresses',
  'arbiter_away',
  'arbiter_disk',
  'arbiter_input',
  'arbiter_moved',
  'arbiter_nodes',
  'arbiter_shared',
  'arbiter_test',
  'arbiter_takeover',
  'attach_left',
  'attach_refused',
  'busy_poll',
  'certificates',
  'command',
  'command_lines',
  'control',
  'cpu_latency',
  'dump',
  'equal',
  'etcd',
  'failed_export',
  'failover',
  'file_systems',
  'files',
  'fio',
  'following',
  'hints',
  'in_force',
  'maintenance',
  'metrics',
  'multipath',
  'nbd_own',
  'nbdkit_options',
  'ublk_offer',
  'notify',
  'one_file',
  'parameters',
  'partition',
  'peers',
  'plain_pair',
  'policies',
  'pools',
  'process_1',
  'prometheus',
  'promote',
  'put_back',
  'reload',
  'reload_arbiter',
  'removed',
  'reservation_checks',
  'reservations',
  'reports',
  'resize',
  'resize_site',
  'resync',
  'runner',
  'scan',
  'serve',
  'serve_degraded',
  'serve_faults',
  'serve_several',
  'setup',
  'setup_risks',
  'sigterm',
  'spool',
  'spool_crash',
  'spool_fails',
  'spool_place',
  'spool_rollback',
  'spool_stop',
  'spool_taken',
  'start_again',
  'state_file',
  'status_waits',
  'status_watch',
  'symbols',
  'takeover',
  'tiers',
  'tls',
  'trace',
  'trim',
  'undo',
  'units',
  'user',
  'verbs',
  'volumes',
  'window',
  'zero',
]

integration_depends = [plugin, twinlog, twinlog_serve, twinlog_unit, stand_ins]
integration_depends += executable('twinlog-disks', 'disks.c',
  dependencies: machine_dep)
integration_depends += executable('raw-command', 'raw_command.c')
integration_depends += [twinlog_arbiter_disk, twinlog_arbiter_seed,
  twinlog_arbiter_test, shared_module('faulty-disk', 'faulty_disk.c',
    override_options: 'b_sanitize=none')]
integration_depends += executable('twinlog-serve-clients', 'serve_clients.c',
  dependencies: serve_dep)
integration_depends += [twinlog_arbiter_etcd, ocf_agents, rdma_stand_in]
seccomp = dependency('libseccomp', required: false)
if seccomp.found()
  integration_depends += executable('twinlog-filter', 'filter.c',
    dependencies: seccomp)
endif

foreach name : integration_tests
  test(name, python,
    args: files('test_@0@.py'.format(name)),
    env: test_environment,
    depends: [integration_depends, name == 'runner' ? twinlog_explore : []],
    suite: 'integration',
    # It reads a value that any process of the machine can lower.
    is_parallel: name != 'cpu_latency')
endforeach

# The earlier release is built from the history.
foreach name, functions : {
  'agent_socket': ['test_callers', 'test_restart'],
  'agent_socket-earlier': ['test_earlier_agent'],
}
  test(name, python,
    args: [files('test_agent_socket.py'), functions],
    env: test_environment,
    depends: integration_depends,
    suite: ['integration']
      + (name == 'agent_socket' ? [] : ['build-unreserved']))
endforeach
