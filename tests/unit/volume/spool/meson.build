foreach name : ['disk', 'file']
  unit_programs += {'spool-' + name: executable('test_' + name,
    'test_' + name + '.c', dependencies: [unit_dep, spool_dep])}
endforeach

# A disk in memory stands in the place of the real one.
memory_disk_dep = declare_dependency(dependencies: spool_dep,
  link_whole: static_library('memory-disk', 'memory_disk.c', 'pieces.c',
    dependencies: [unit_dep, spool_dep]))

foreach name : ['crash', 'damage', 'use']
  unit_programs += {'spool-' + name: executable('test_' + name,
    'test_' + name + '.c', dependencies: [unit_dep, memory_disk_dep])}
endforeach
