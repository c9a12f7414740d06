# What scripts/quickstart drives: writers that know what was acknowledged to
# them, and the failover with its stop watch; and the proof that the comparison
# can fail.
oracle_history = static_library('oracle-history', 'history.c',
  dependencies: xxhash)
oracle_tools = []
foreach name : ['fsync-writer', 'record-writer', 'kill-and-promote']
  oracle_tools += executable(name, name + '.c', link_with: oracle_history,
    dependencies: [libnbd, threads, xxhash])
endforeach

foreach name, seconds : {'compare': 60, 'double_crash': 240, 'interrupt': 180,
    'stale': 180, 'usage': 60}
  test('oracle-' + name, find_program('bash'),
    args: files('test_@0@.sh'.format(name)),
    env: test_environment,
    depends: [oracle_tools, plugin, twinlog],
    suite: 'integration',
    timeout: seconds)
endforeach
