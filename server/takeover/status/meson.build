# The takeover's keys of the status, and the facts in a report.  Pure.
status_needs = [more_rules_dep, report_dep]
status_lib = static_library('twinlog-status',
  'detection.c',
  'keys.c',
  'readiness.c',
  'report.c',
  'report_decode.c',
  'report_encode.c',
  'report_fit.c',
  'report_keys.c',
  'write_through.c',
  dependencies: status_needs)
status_dep = declare_dependency(link_with: status_lib,
  dependencies: status_needs)

status_read_dep = declare_dependency(dependencies: [facts_dep, status_dep],
  link_with: static_library('twinlog-status-read', 'read.c',
    'headline.c', 'headline_no_primary.c', 'headline_primary.c',
    'headline_served.c',
    dependencies: [facts_dep, status_dep]))
