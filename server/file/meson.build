file = static_library('twinlog-file',
  'file.c',
  'mounts.c',
  'place.c',
  'replace.c',
  'rights.c',
  dependencies: dependency('libacl'), include_directories: inc, pic: true)
file_dep = declare_dependency(link_with: file, include_directories: inc)
