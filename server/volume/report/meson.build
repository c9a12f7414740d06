# What a node tells its peer and the takeover about its machine.
report_needs = [base_dep, parameters_dep]
report_lib = static_library('twinlog-report',
  'report_json.c',
  c_args: '-DTWINLOG_VERSION="@0@"'.format(meson.project_version()),
  dependencies: report_needs)
report_dep = declare_dependency(link_with: report_lib,
  dependencies: report_needs)
