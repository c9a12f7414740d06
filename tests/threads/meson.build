# Two real nodes in one process, with all their threads.  Seed 1: without an
# arbiter, 2: with one; 3 and 8 have spools, without a lag and with one; 4 and
# 14 have writes in place, which only a plain link sends by reference.
twinlog_threads = executable('twinlog-threads',
  'blocks.c',
  'clients.c',
  'closes.c',
  'faults.c',
  'history.c',
  'inside.c',
  'judge.c',
  'main.c',
  'nbd.c',
  'proxy.c',
  'slot.c',
  'tap.c',
  'times.c',
  'wire.c',
  dependencies: [node_dep],
  include_directories: include_directories('..'))

test_judge = executable('test_judge', 'test_judge.c', 'blocks.c', 'history.c',
  'judge.c', 'times.c',
  dependencies: [check, node_dep],
  include_directories: include_directories('..'))
test('threads-judge', test_judge, suite: 'threads')

foreach seed, more : {'1': [], '2': [], '3': ['--spool', '--plain'],
    '4': ['--bulk'], '8': ['--spool'], '14': ['--spool', '--bulk', '--plain']}
  test('threads-' + seed, twinlog_threads,
    args: more + ['--seed', seed, '--seconds', '5',
      meson.project_source_root() / 'scripts/twinlog-arbiter-file'],
    suite: 'threads')
endforeach

# Planted bugs, each of which this test must find.
test('threads-mutations', find_program('mutate'),
  suite: 'mutation', is_parallel: false)
