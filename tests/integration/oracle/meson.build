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

alias_target('quickstart', oracle_tools, plugin, twinlog)

foreach name : ['compare', 'double_crash', 'interrupt', 'stale', 'usage']
  test('oracle-' + name, find_program('bash'),
    args: files('test_@0@.sh'.format(name)),
    env: test_environment,
    depends: [oracle_tools, plugin, twinlog],
    suite: 'integration')
endforeach

test('quickstart', find_program('sh'),
  args: ['-c', 'exec "$@" --rounds "${TWINLOG_QUICKSTART_ROUNDS:-2}"', 'sh',
    meson.project_source_root() / 'scripts/quickstart',
    '--built', meson.project_build_root()],
  depends: [oracle_tools, plugin, twinlog],
  suite: 'integration')
