rooms += files(
  'busy.c',
  'call.c',
  'check.c',
  'checkpoint.c',
  'client.c',
  'config.c',
  'cpu_latency.c',
  'execute.c',
  'follow.c',
  'fs_probe.c',
  'fs_warning.c',
  'histogram.c',
  'history.c',
  'hold.c',
  'latency.c',
  'lock.c',
  'log.c',
  'look.c',
  'loop.c',
  'manager.c',
  'node.c',
  'paths.c',
  'persist.c',
  'request.c',
  'review.c',
  'socket.c',
  'spooling.c',
  'trace.c',
  'trouble.c',
)

# The rooms call each other, so that they are one library.
node_needs = [core_dep, readiness_dep, store_dep, state_dep, spool_dep, tls_dep,
  parameters_dep, uv, uring, jansson, lz4, netlink, threads]
node = static_library('twinlog-node', rooms,
  dependencies: node_needs, include_directories: inc, pic: true)
node_dep = declare_dependency(link_with: node, dependencies: node_needs,
  include_directories: inc)
