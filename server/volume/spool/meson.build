spool = static_library('twinlog-spool',
  'disk.c',
  'file.c',
  'find.c',
  'format.c',
  'log.c',
  'open.c',
  'probe.c',
  'read.c',
  'site.c',
  'spool.c',
  'table.c',
  dependencies: [core_dep, file_dep, xxhash], pic: true)
spool_dep = declare_dependency(link_with: spool, dependencies: core_dep)
