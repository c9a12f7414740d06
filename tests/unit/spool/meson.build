# A disk in memory stands in the place of the real one.
foreach name : ['crash', 'damage', 'use']
  test('spool-' + name,
    executable('test_spool_' + name, 'test_' + name + '.c', 'memory_disk.c',
      'pieces.c',
      dependencies: [check, spool_dep],
      include_directories: include_directories('..')),
    suite: 'unit', timeout: 120)
endforeach

# It finds a small file system of its own in $TL_TMPFS.
test('spool-file', find_program('../with-tmpfs.sh'),
  args: ['8m',
    executable('test_spool_file', 'test_file.c',
      dependencies: [check, spool_dep],
      include_directories: include_directories('..'))],
  suite: 'unit', timeout: 120)

test('spool-disk',
  executable('test_spool_disk', 'test_disk.c',
    dependencies: [check, spool_dep],
    include_directories: include_directories('..')),
  suite: 'unit', timeout: 120)
