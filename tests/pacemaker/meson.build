# Real corosync and Pacemaker in namespaces.  Each function of test_cluster.py
# is a test of its own.
pacemaker_depends = integration_depends + ocf_agents
foreach name : ['power_cut', 'series', 'cables', 'frozen', 'moves',
  'lost_in_move', 'lost_in_stop', 'fence_fails', 'cold_start', 'lossless',
  'stale', 'survivor', 'arbiter', 'rivals']
  test('pacemaker-' + name, python,
    args: [files('test_cluster.py'), 'test_' + name],
    env: test_environment,
    depends: pacemaker_depends,
    suite: 'pacemaker')
endforeach

# Without a cluster.
foreach name : ['agents', 'lost_log']
  test('pacemaker-' + name, python,
    args: files('test_' + name + '.py'),
    env: test_environment,
    depends: pacemaker_depends,
    suite: 'pacemaker')
endforeach
