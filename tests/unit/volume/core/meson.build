# The harnesses: two cores in one process; one core, with frames that the test
# makes up; and one core among a peer, clients and operators that all err.
tests_inc = include_directories('../../..')
cores_dep = declare_dependency(dependencies: core_dep,
  include_directories: tests_inc,
  link_with: static_library('cores', 'cluster.c', 'lone.c', 'strange/peer.c',
    'strange/shell.c',
    dependencies: [unit_dep, core_dep], include_directories: tests_inc))

foreach name : ['acknowledge', 'advice', 'crossed', 'filling', 'frame',
  'handover', 'hello', 'hold', 'invariants', 'kept_ram', 'lossless', 'map',
  'mark', 'meet', 'migrate', 'moves', 'position', 'presence', 'ranking',
  'reload', 'reserve', 'resize', 'restored', 'rollback', 'saved', 'split',
  'spool', 'spool_sync', 'strange', 'succeed', 'survival', 'unrecorded',
  'versions', 'view', 'views', 'waive']
  unit_programs += {'core-' + name: executable('test_' + name,
    'test_' + name + '.c', dependencies: [unit_dep, cores_dep, verdicts_dep])}
endforeach

# It lets allocations fail.
unit_programs += {'core-room': executable('test_room',
  'test_room.c', dependencies: [unit_dep, cores_dep],
  link_args: ['-Wl,--wrap=malloc', '-Wl,--wrap=calloc'])}
