# The pure rules: tests/ballot and the unit tests check them.
ballot = static_library('twinlog-ballot',
  'rules/ballot.c',
  'rules/format.c',
  'rules/seed.c',
  'rules/visit.c',
  dependencies: [core_dep, xxhash])
ballot_dep = declare_dependency(link_with: ballot, dependencies: core_dep)

# The parts that twinlog, twinlog-unit and twinlog-arbiter-seed use.
arbiter_needs = [facts_dep, resources_dep, blkid]
arbiter_lib = static_library('twinlog-arbiter',
  'check.c',
  'table.c',
  dependencies: arbiter_needs)
arbiter_dep = declare_dependency(link_with: arbiter_lib,
  dependencies: arbiter_needs)

arbiter_disk_sources = files(
  'common.c',
  'device.c',
  'lock.c',
  'main.c',
  'prepare.c',
  'report.c',
  'settings.c',
  'steps.c',
  'table.c',
  'words.c',
  'worker.c')
# The node runs it for every view, so it links few libraries.
arbiter_disk_needs = [ballot_dep, query_dep, state_dep, jansson, xxhash, blkid]

arbiter_etcd_sources = files('common.c', 'etcd/none.c')
if curl.found()
  arbiter_etcd_sources = files(
    'common.c',
    'etcd/ask.c',
    'etcd/config.c',
    'etcd/http.c',
    'etcd/main.c',
    'etcd/record.c',
    'settings.c',
    'words.c')
endif
arbiter_etcd_needs = [ballot_dep, query_dep, jansson, gnutls, curl]

arbiter_seed_sources = files('common.c', 'seed.c', 'settings.c')
arbiter_seed_needs = [arbiter_dep, ballot_dep]

arbiter_test_sources = files('common.c', 'trial.c', 'trial_call.c')
