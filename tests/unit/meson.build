# Each test_NAME.c is one program of Check; what it links stands beside it.
unit_tests = {
  'changes': [store_dep, threads],
  'copies': [store_dep, threads],
  'file': [file_dep],
  'frame': [core_dep],
  'hello': [core_dep],
  'kept': [store_dep],
  'limit': [store_dep],
  'map': [core_dep],
  'stale': [store_dep],
  'state': [state_dep],
  'store': [store_dep],
  'store_file': [store_dep],
  'text': [state_dep],
  'view': [core_dep],
}

foreach name, deps : unit_tests
  test(name,
    executable('test_' + name, 'test_' + name + '.c',
      dependencies: [check, deps]),
    suite: 'unit', timeout: 300)
endforeach

# These find a small file system of their own in $TL_TMPFS.
test('full', find_program('with-tmpfs.sh'),
  args: ['8m',
    executable('test_full', 'test_full.c',
      dependencies: [check, store_dep, state_dep])],
  suite: 'unit', timeout: 120)
test('holes', find_program('with-tmpfs.sh'),
  args: ['8m',
    executable('test_holes', 'test_holes.c', '../fault/memory.c',
      dependencies: [check, store_dep])],
  suite: 'unit', timeout: 120)

arbiter_file = meson.project_source_root() / 'scripts/twinlog-arbiter-file'
test('arbiter-file', find_program('test-arbiter-file.sh'),
  args: [arbiter_file], suite: 'unit', timeout: 300)
test('arbiter-file-full', find_program('with-tmpfs.sh'),
  args: ['64k', files('test-arbiter-file-full.sh'), arbiter_file],
  suite: 'unit', timeout: 120)

# Rules of the core, on two cores in one process.
foreach name : ['acknowledge', 'filling', 'handover', 'kept_ram', 'moves',
                'presence', 'reserve', 'split', 'spool', 'views', 'waive']
  test(name,
    executable('test_' + name, 'test_' + name + '.c', 'cluster.c',
      dependencies: [check, core_dep]),
    suite: 'unit', timeout: 300)
endforeach

# ... and on one core, with frames that the test makes up.
foreach name : ['crossed', 'meet', 'versions']
  test(name,
    executable('test_' + name, 'test_' + name + '.c', 'lone.c',
      dependencies: [check, core_dep]),
    suite: 'unit', timeout: 300)
endforeach

foreach name : ['advice', 'position', 'restored', 'rollback', 'spool_sync']
  test(name,
    executable('test_' + name, 'test_' + name + '.c', 'cluster.c', 'lone.c',
      dependencies: [check, core_dep]),
    suite: 'unit', timeout: 300)
endforeach

# ... which are those of a peer that errs, and of everybody else.
test('strange',
  executable('test_strange', 'lone.c', 'strange/peer.c', 'strange/shell.c',
    'strange/test_strange.c',
    dependencies: [check, core_dep],
    include_directories: include_directories('..')),
  suite: 'unit', timeout: 300)

# Where room ends: it lets allocations fail.
test('room',
  executable('test_room', 'test_room.c', 'cluster.c', 'lone.c',
    dependencies: [check, core_dep],
    link_args: ['-Wl,--wrap=malloc', '-Wl,--wrap=calloc']),
  suite: 'unit', timeout: 300)

subdir('plugin')
subdir('node')
subdir('nbd')
subdir('spool')
subdir('tls')
