foreach name : ['findings', 'mounts', 'preconditions', 'probes', 'proof',
  'readiness', 'replay',
  'takeover', 'takeover_attach', 'takeover_both', 'takeover_facts',
  'takeover_fence', 'takeover_give', 'takeover_hang', 'takeover_keys',
  'takeover_loss', 'takeover_maintenance', 'takeover_marked',
  'takeover_service', 'takeover_watch', 'write_through', 'write_through_logs']
  unit_programs += {'rules-' + name: executable('test_' + name,
    'test_' + name + '.c', dependencies: [unit_dep, cores_dep, more_rules_dep])}
endforeach
