node_sources = files(
  'busy.c',
  'call.c',
  'checkpoint.c',
  'client.c',
  'cpus.c',
  'execute.c',
  'file_watch.c',
  'fs_probe.c',
  'history.c',
  'hold.c',
  'latency.c',
  'lock.c',
  'log.c',
  'loop.c',
  'node.c',
  'persist.c',
  'request.c',
  'resize.c',
  'review.c',
  'saved.c',
  'spool_writer.c',
  'spooling.c',
  'trace.c',
  'trim.c',
  'trouble.c',
)

subdir('control')
subdir('hooks')
subdir('mirror')
subdir('nbd')

# The folders call each other, so they are one library.
node_needs = [blockdev_dep, rdma_dep, report_dep, resources_dep, uv, lz4]
node = static_library('twinlog-node', node_sources,
  c_args: '-DTWINLOG_VERSION="@0@"'.format(meson.project_version()),
  dependencies: [node_needs, xxhash])
node_dep = declare_dependency(link_with: node, dependencies: node_needs)
