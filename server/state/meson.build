state = static_library('twinlog-state',
  'mark.c',
  'record.c',
  'state.c',
  'text.c',
  dependencies: [core_dep, file_dep, jansson, xxhash],
  include_directories: inc, pic: true)
state_dep = declare_dependency(link_with: state, dependencies: core_dep,
  include_directories: inc)

# The facts in a machine's report.  It needs no file and no node.
report_facts = static_library('twinlog-report-facts', 'report.c',
  dependencies: [readiness_dep, jansson], pic: true)
report_facts_dep = declare_dependency(link_with: report_facts,
  dependencies: [base_dep, readiness_dep, jansson])
