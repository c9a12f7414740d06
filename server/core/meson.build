core = static_library('twinlog-core',
  'adopt.c',
  'advise.c',
  'agree.c',
  'agree_failed.c',
  'arbiter.c',
  'command.c',
  'compare.c',
  'connect.c',
  'core.c',
  'create.c',
  'deadline.c',
  'discard.c',
  'filling.c',
  'frame.c',
  'handshake.c',
  'hello.c',
  'hold.c',
  'invariants.c',
  'lossless.c',
  'map.c',
  'mark.c',
  'meet.c',
  'member.c',
  'migrate.c',
  'node_facts.c',
  'partner_loss.c',
  'position.c',
  'presence.c',
  'promote.c',
  'receive.c',
  'reload.c',
  'request.c',
  'restore.c',
  'role.c',
  'rollback.c',
  'saved.c',
  'session.c',
  'sharing.c',
  'source.c',
  'split.c',
  'spool.c',
  'spool_report.c',
  'status.c',
  'succeed.c',
  'switchover.c',
  'takeover/takeover.c',
  'takeover/both.c',
  'takeover/by_hand.c',
  'takeover/done.c',
  'takeover/duty.c',
  'takeover/facts.c',
  'takeover/fence.c',
  'takeover/give.c',
  'takeover/hang.c',
  'takeover/keys.c',
  'takeover/loss.c',
  'takeover/progress.c',
  'takeover/reset.c',
  'takeover/service.c',
  'takeover/watch.c',
  'takeover/words.c',
  'takeover/write_through.c',
  'takeover/write_through_logs.c',
  'target.c',
  'trace.c',
  'update.c',
  'verify.c',
  'view.c',
  'waive.c',
  dependencies: xxhash, include_directories: inc, pic: true)
core_dep = declare_dependency(link_with: core, include_directories: inc)

# The rules of the arbiter's programs.  Neither a node nor the simulator links
# them: tests/ballot and the unit tests check them.
ballot = static_library('twinlog-ballot',
  'disk_arbiter/ballot.c',
  'disk_arbiter/format.c',
  'disk_arbiter/visit.c',
  'seed.c',
  dependencies: xxhash, include_directories: inc)
ballot_dep = declare_dependency(link_with: ballot, dependencies: core_dep)

# The verdicts in the status.  The unit tests check them.
readiness = static_library('twinlog-readiness',
  'takeover/findings.c',
  'takeover/readiness.c',
  'survival.c',
  dependencies: core_dep, include_directories: inc, pic: true)
readiness_dep = declare_dependency(link_with: readiness, dependencies: core_dep)

# The rules of the resource agent.  No node links them: a unit test runs them
# on two cores, under random faults.
pacemaker = static_library('twinlog-pacemaker', 'pacemaker/pacemaker.c',
  include_directories: inc)
pacemaker_dep = declare_dependency(link_with: pacemaker, dependencies: core_dep)

# The proof of the fence.  No node links it: a unit test runs it beside the
# fence, under random faults.
proof = static_library('twinlog-proof', 'takeover/proof.c',
  include_directories: inc)
proof_dep = declare_dependency(link_with: proof, dependencies: core_dep)

# The replay and the mounts of datasets.  No node links them.
replay = static_library('twinlog-replay', 'takeover/replay.c',
  'takeover/mounts.c', include_directories: inc)
replay_dep = declare_dependency(link_with: replay, include_directories: inc)

# A node applies this rule before it has a core: a unit test checks it.
resize = static_library('twinlog-resize', 'resize.c',
  include_directories: inc, pic: true)
resize_dep = declare_dependency(link_with: resize, dependencies: core_dep)

# The leases of NFS clients.  Only twinlog-serve links it: a unit test runs it
# under random outages.
expiry = static_library('twinlog-expiry', 'takeover/expiry.c',
  'takeover/lease.c',
  include_directories: inc)
expiry_dep = declare_dependency(link_with: expiry, include_directories: inc)

# The verdict on the other machine.  A unit test runs it with two cores under
# random faults, and the simulator gives its cores right and wrong verdicts.
probes = static_library('twinlog-probes', 'probes.c', include_directories: inc)
probes_dep = declare_dependency(link_with: probes, dependencies: core_dep)

# The steps of twinlog setup.  No node links them: a unit test tries every
# combination of facts.
setup = static_library('twinlog-setup', 'setup.c', 'undo.c',
  include_directories: inc)
setup_dep = declare_dependency(link_with: setup, include_directories: inc)
