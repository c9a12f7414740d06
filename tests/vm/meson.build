# Two virtual machines with real OpenZFS and the kernel's NBD client. Each
# script has one subject and a bound in seconds, beside the first one's on a
# machine where tests/vm/build still has to compile ZFS. They run with
# `meson test --suite vm`; scripts/run-tests runs those of vm_short.
agent = executable('twinlog-agent', 'agent.c')
tsc = executable('tsc', 'tsc.c')

vm_tests = {
  'arc': 1800,
  'attach_device': 1800,
  'attach_restart': 2400,
  'bench': 2400,
  'boot': 1200,
  'confined': 3600,
  'debian': 3600,
  'debian_upgrade': 3600,
  'double_crash': 1800,
  'lab': 1800,
  'log_gone': 1800,
  'log_size': 1800,
  'memory': 1800,
  'move': 1800,
  'nbd_client': 1200,
  'old_primary': 1200,
  'partner': 2400,
  'power_cut': 2400,
  'reboot': 1800,
  'remove_log': 1800,
  'spool': 2400,
  'stale': 1200,
  'throughput': 1800,
  'tls': 1800,
  'zfs_manual': 3600,
}

vm_short = ['boot', 'log_size', 'memory', 'nbd_client', 'power_cut']

vm_environment = environment({
  'TWINLOG_BUILD': meson.project_build_root(),
  'TWINLOG_SOURCE': meson.project_source_root(),
  'PYTHONDONTWRITEBYTECODE': '1',
  'PYTHONPATH': '@0@:@1@'.format(
    meson.current_source_dir() / '..' / 'integration',
    meson.current_source_dir() / '..' / 'fault'),
})
vm_depends = integration_depends + oracle_tools + [agent, tsc]
foreach name, seconds : vm_tests
  test(name, python,
    args: files('test_@0@.py'.format(name)),
    env: vm_environment,
    depends: vm_depends,
    suite: name in vm_short ? ['vm', 'vm-short'] : ['vm'],
    timeout: seconds)
endforeach

# What needs no machine.
test('bench_report', python,
  args: files('test_bench_report.py'),
  env: vm_environment,
  depends: vm_depends,
  suite: 'integration',
  timeout: 60)
