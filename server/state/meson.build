state = static_library('twinlog-state',
  'mark.c',
  'record.c',
  'state.c',
  'text.c',
  dependencies: [core_dep, file_dep, jansson, xxhash],
  include_directories: inc, pic: true)
state_dep = declare_dependency(link_with: state, dependencies: core_dep,
  include_directories: inc)
