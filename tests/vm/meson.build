# Two virtual machines with real OpenZFS and the kernel's NBD client. Each
# script has one subject and a bound in seconds, beside the first one's on a
# machine where tests/vm/build still has to compile ZFS. They run with
# `meson test --suite vm`; `scripts/run-tests` without `--all` runs plug.
agent = executable('twinlog-agent', 'agent.c')
nfs_writer = executable('nfs-writer', 'nfs-writer.c')
nvme_mock = shared_module('nvme-mock', 'nvme_mock.c', name_prefix: '')
direct = shared_module('direct', 'direct.c', name_prefix: '',
  dependencies: nbdkit.partial_dependency(compile_args: true, includes: true))
tsc = executable('tsc', 'tsc.c')

vm_tests = {
  'arc': 1800,
  'attach_device': 1800,
  'attach_restart': 2400,
  'bench_pool': 1800,
  'boot': 1200,
  'confined': 3600,
  'debian': 3600,
  'debian_upgrade': 3600,
  'disks': 2400,
  'double_crash': 1800,
  'lab': 3600,
  'log_gone': 1800,
  'log_hole': 3600,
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

vm_depends = integration_depends + oracle_tools + [agent, nfs_writer, tsc]
# For scripts/zfs-lab.
alias_target('lab', plugin, twinlog, oracle_tools, agent, nfs_writer, tsc)
foreach name, seconds : vm_tests
  test('vm-' + name, python,
    args: files('test_@0@.py'.format(name)),
    env: test_environment,
    depends: vm_depends + [nvme_mock],
    suite: ['vm', 'long'],
    timeout: seconds)
endforeach

# One guest with the kernel of array-kernel, whose targets are the disks.
foreach name, what : {
  'disk_paths': ['disk_paths', 'paths'],
  'late_write_lio': ['late_write', 'lio'],
  'late_write_nvmet': ['late_write', 'nvmet'],
  'targets': ['targets', 'targets'],
}
  test('vm-' + name, python,
    args: [files('test_@0@.py'.format(what[0])), 'test_' + what[1]],
    env: test_environment,
    depends: vm_depends,
    suite: ['vm', 'long'],
    timeout: 3600)
endforeach

foreach name : ['partitions', 'peer_stopped']
  test('vm-agent_' + name, python,
    args: [files('test_device_agent.py'), 'test_' + name],
    env: test_environment,
    depends: vm_depends + ocf_agents,
    suite: ['vm', 'long'],
    timeout: 1800)
endforeach

# Automatic takeover under an NFS client. Each function of these scripts is a
# test of its own, so that an interrupted run has little to repeat.
site_tests = {
  'plug': ['plug', 'plug'],
  'plug_series': ['plug', 'series'],
  'plug_lio': ['plug', 'lio'],
  'plug_nvmet': ['plug', 'nvmet'],
  'plug_etcd': ['plug', 'etcd'],
  'added': ['added', 'added'],
  'iscsi': ['iscsi', 'iscsi'],
  'mounts': ['mounts', 'mounts'],
  'rdma_site': ['rdma_site', 'site'],
  'recipes': ['recipes', 'recipes'],
  'resize': ['resize', 'ram'],
  'resize_spools': ['resize', 'spools'],
  'pacemaker_crm': ['pacemaker', 'crm'],
  'pacemaker_pcs': ['pacemaker', 'pcs'],
}
foreach script, functions : {
  'adoption': ['multipath', 'partitions', 'stock'],
  'detection': ['dead', 'slow'],
  'failures': ['arbiter', 'disks', 'fenced'],
  'hangs': ['kinds', 'resets', 'slow'],
  'loss': ['accept', 'random', 'spools'],
  'proof': ['multipath', 'single'],
  'pools': ['names', 'without_fence'],
  'release': ['plain', 'plugs', 'previous', 'upgrade'],
  'service': ['faults'],
  'shutdown': ['checkpoint', 'lost_log', 'unmounted'],
  'serving': ['busy', 'command', 'load', 'moves', 'volumes'],
  'through': ['faults', 'poweroff', 'second', 'speed', 'times', 'by_hand',
    'stock_import'],
}
  foreach function : functions
    site_tests += {script + '_' + function: [script, function]}
  endforeach
endforeach
foreach name, what : site_tests
  test('vm-' + name, python,
    args: [files('test_@0@.py'.format(what[0])), 'test_' + what[1]],
    env: test_environment,
    depends: vm_depends + ocf_agents,
    suite: name == 'plug' ? ['vm'] : ['vm', 'long'],
    # Two sites on two CPUs miss their deadlines. through_speed has no site.
    is_parallel: name in ['plug', 'through_speed'],
    timeout: 3600)
endforeach

# An administrator's work; the four sites together get every kind of it.
foreach name : ['mirrors', 'raidz', 'multipath', 'bonded']
  test('vm-life_' + name, python,
    args: [files('test_life.py'), 'test_' + name],
    env: test_environment,
    depends: vm_depends,
    suite: ['vm', 'long'],
    is_parallel: false,
    timeout: 5400)
endforeach

# RDMA, on each software driver.
foreach driver : ['rxe', 'siw']
  foreach name : ['faults', 'reconnects']
    test('vm-rdma_@0@_@1@'.format(name, driver), find_program('env'),
      args: ['TWINLOG_RDMA=' + driver, python.full_path(),
        files('test_rdma.py'), 'test_' + name],
      env: test_environment,
      depends: vm_depends,
      suite: ['vm', 'long'],
      is_parallel: false,
      timeout: 3600)
  endforeach
endforeach

# Linux 6.12, where `twinlog attach` takes ublk: its own tests, which need no
# ZFS, and others once more. Each is a script, a function, and more environment.
no_zfs = 'TWINLOG_ZFS=none'
newest = [no_zfs, 'TWINLOG_NEWEST=yes']
foreach name, what : {
  'device': ['ublk', 'device', no_zfs],
  'frozen': ['ublk', 'role_lost_and_frozen', no_zfs],
  'held': ['ublk', 'held', no_zfs],
  'history': ['ublk', 'history', no_zfs],
  'kills': ['ublk', 'kills', no_zfs],
  'newest_device': ['ublk', 'device', newest],
  'newest_history': ['ublk', 'history', newest],
  'newest_kills': ['ublk', 'kills', newest],
  'confined': ['confined', 'unit', []],
  'agent': ['device_agent', 'actions', no_zfs],
  'replay': ['power_cut', 'power_cut', 'TWINLOG_DEVICES=ublkb0 nbd0'],
  'resize': ['resize', 'ram', []],
  'restart': ['attach_restart', 'pool', []],
}
  test('vm-ublk_' + name, find_program('env'),
    args: ['TWINLOG_LINUX=6.12', what[2], python.full_path(),
      files('test_@0@.py'.format(what[0])), 'test_' + what[1]],
    env: test_environment,
    depends: vm_depends + [direct] + ocf_agents,
    suite: name == 'device' ? ['vm'] : ['vm', 'long'],
    is_parallel: name != 'resize',
    timeout: 3600)
endforeach

# Debian 13 guests, with its own kernel and OpenZFS and with those of backports.
foreach kind, linux : {'trixie': '6.12', 'backports': 'backports'}
  foreach function, script : {'plug': 'plug', 'faults': 'through'}
    test('vm-@0@_@1@'.format(kind, function), find_program('env'),
      args: ['TWINLOG_DEBIAN=13', 'TWINLOG_LINUX=' + linux, python.full_path(),
        files('test_@0@.py'.format(script)), 'test_' + function],
      env: test_environment,
      depends: vm_depends,
      suite: ['vm', 'long'],
      is_parallel: false,
      timeout: function == 'faults' ? 7200 : 3600)
  endforeach
endforeach
