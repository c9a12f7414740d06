state = static_library('twinlog-state',
  'mark.c',
  'record.c',
  'state.c',
  'text.c',
  dependencies: [base_dep, core_dep, xxhash], pic: true)
state_dep = declare_dependency(link_with: state, dependencies: core_dep)
