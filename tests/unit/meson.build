# The folders are those of the code that they test.  Each test_NAME.c is one
# program of Check; its folder adds it to unit_programs as FOLDER-NAME.
unit_dep = declare_dependency(dependencies: check,
  include_directories: include_directories('.'))
unit_programs = {}

# These find a small file system of their own in $TL_TMPFS.
with_tmpfs = find_program('with-tmpfs.sh')
on_tmpfs = ['spool-file', 'store-full', 'store-holes']

foreach folder : ['core', 'file', 'store', 'state', 'spool', 'tls', 'nbd',
  'mirror', 'control', 'outside', 'node', 'config', 'lib', 'attach', 'machine',
  'machine/disks', 'machine/zfs', 'ocf', 'client', 'client/bench', 'scripts',
  'history']
  subdir(folder)
endforeach

foreach name, program : unit_programs
  if name in on_tmpfs
    test(name, with_tmpfs, args: ['8m', program], suite: 'unit')
  else
    test(name, program, suite: 'unit')
  endif
endforeach
