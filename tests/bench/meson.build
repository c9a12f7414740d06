# `twinlog bench` and scripts/bench.

bench_depends = integration_depends
bench_depends += executable('bench-stream', 'stream.c', 'bare.c',
  dependencies: [libnbd, resources_dep])

foreach name : ['bench_command', 'bench_rdma', 'bench_installed', 'compare',
  'gain']
  test(name, python,
    args: files('test_@0@.py'.format(name)),
    env: test_environment,
    depends: bench_depends,
    suite: 'integration')
endforeach

# scripts/bench-mirrors, in virtual machines.
bench_writer = executable('bench-writer', 'writer.c', dependencies: threads)
test('vm-mirrors', python,
  args: files('test_mirrors.py'),
  env: test_environment,
  depends: vm_depends + [bench_writer],
  suite: ['vm', 'build-vm'])

# The table "Replay of a full log" of twinlog-results(7).
test('vm-replay', python,
  args: files('replay.py'),
  env: test_environment,
  depends: vm_depends + [bench_writer],
  suite: ['vm', 'build-vm'])

# The table "Many disks" of twinlog-results(7).
test('disk_cost', python,
  args: files('disks.py'),
  env: test_environment,
  depends: integration_depends + [shared_module('forks', 'forks.c',
    name_prefix: '', override_options: 'b_sanitize=none')],
  suite: 'integration')

test('bench_pool', python,
  args: files('test_bench_pool.py'),
  env: test_environment,
  depends: integration_depends + [shared_module('scratch-fs', 'scratch_fs.c',
    name_prefix: '', c_args: '-fvisibility=default',
    override_options: 'b_sanitize=none')],
  suite: 'integration')
