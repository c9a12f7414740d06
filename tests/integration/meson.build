# Real nbdkit processes.  Each script has one subject and a bound in seconds;
# it exits with 77 where the machine lacks what it needs.
integration_tests = {
  'addresses': 60,
  'arbiter_away': 120,
  'arbiter_disk': 120,
  'arbiter_input': 60,
  'arbiter_moved': 120,
  'arbiter_nodes': 120,
  'arbiter_shared': 120,
  'arbiter_test': 120,
  'arbiter_takeover': 90,
  'attach_left': 60,
  'attach_refused': 60,
  'busy_poll': 90,
  'certificates': 90,
  'command': 60,
  'command_lines': 60,
  'control': 60,
  'cpu_latency': 60,
  'dump': 30,
  'equal': 120,
  'etcd': 120,
  'failed_export': 90,
  'failover': 600,
  'files': 60,
  'fio': 120,
  'following': 180,
  'fs_warning': 60,
  'hints': 60,
  'in_force': 180,
  'metrics': 60,
  'multipath': 300,
  'nbd_own': 90,
  'ublk_offer': 60,
  'notify': 60,
  'one_file': 60,
  'parameters': 90,
  'partition': 120,
  'peers': 90,
  'policies': 120,
  'pools': 120,
  'process_1': 60,
  'prometheus': 120,
  'promote': 120,
  'put_back': 60,
  'reload': 180,
  'reload_arbiter': 120,
  'removed': 60,
  'reservation_checks': 240,
  'reservations': 180,
  'reports': 60,
  'resize': 120,
  'resize_site': 180,
  'resync': 120,
  'runner': 60,
  'scan': 60,
  'serve': 120,
  'serve_faults': 300,
  'serve_several': 180,
  'setup': 240,
  'sigterm': 120,
  'spool': 90,
  'spool_crash': 180,
  'spool_fails': 90,
  'spool_place': 180,
  'spool_rollback': 90,
  'spool_stop': 150,
  'spool_taken': 180,
  'start_again': 60,
  'state_file': 90,
  'status_waits': 60,
  'status_watch': 60,
  'symbols': 30,
  'takeover': 120,
  'tls': 120,
  'trace': 60,
  'trim': 90,
  'undo': 300,
  'units': 90,
  'user': 60,
  'verbs': 180,
  'volumes': 180,
  'window': 120,
  'zero': 120,
}
integration_quick = ['addresses', 'arbiter_away', 'command', 'control', 'dump',
  'equal', 'failover', 'files', 'fio', 'fs_warning', 'hints', 'nbd_own',
  'notify', 'parameters', 'partition', 'peers', 'policies', 'promote',
  'put_back', 'runner', 'spool', 'spool_crash', 'spool_rollback', 'spool_stop',
  'state_file', 'status_waits', 'status_watch', 'tls', 'trace', 'units', 'user',
  'zero']

integration_depends = [plugin, twinlog, twinlog_serve, twinlog_unit, stand_ins]
integration_depends += executable('twinlog-disks', 'disks.c',
  dependencies: machine_dep)
integration_depends += executable('raw-command', 'raw_command.c')
integration_depends += [twinlog_arbiter_disk, twinlog_arbiter_seed,
  twinlog_arbiter_test, shared_module('faulty-disk', 'faulty_disk.c',
    override_options: 'b_sanitize=none')]
integration_depends += executable('twinlog-serve-clients', 'serve_clients.c',
  dependencies: serve_dep)
integration_depends += [twinlog_arbiter_etcd, ocf_agents, rdma_stand_in,
  twinlog_explore]
seccomp = dependency('libseccomp', required: false)
if seccomp.found()
  integration_depends += executable('twinlog-filter', 'filter.c',
    dependencies: seccomp)
endif

foreach name, seconds : integration_tests
  test(name, python,
    args: files('test_@0@.py'.format(name)),
    env: test_environment,
    depends: integration_depends,
    suite: name in integration_quick ? ['integration', 'quick'] : 'integration',
    # It reads a value that any process of the machine can lower.
    is_parallel: name != 'cpu_latency',
    timeout: 4 * seconds)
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
    suite: name == 'agent_socket' ? 'integration' : ['integration', 'long'],
    timeout: 1800)
endforeach
