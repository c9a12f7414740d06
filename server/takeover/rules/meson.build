# tests/sim/coverage accounts for every line of these.
rules_needs = [takeover_headers, core_dep]
rules_lib = static_library('twinlog-rules',
  'both.c',
  'by_hand.c',
  'done.c',
  'duty.c',
  'facts.c',
  'facts_log.c',
  'fence.c',
  'give.c',
  'give_way.c',
  'hang.c',
  'keys.c',
  'loss.c',
  'maintenance.c',
  'preconditions.c',
  'progress.c',
  'reset.c',
  'served.c',
  'takeover.c',
  'watch.c',
  'words.c',
  'write_through.c',
  'write_through_logs.c',
  dependencies: rules_needs)
rules_dep = declare_dependency(link_with: rules_lib,
  dependencies: rules_needs)

# Unit tests check these, some of them under random faults.
more_rules_dep = declare_dependency(dependencies: rules_dep,
  link_with: static_library('twinlog-more-rules',
    'findings.c',
    'mounts.c',
    'probes.c',
    'proof.c',
    'readiness.c',
    'replay.c',
    dependencies: rules_dep))
