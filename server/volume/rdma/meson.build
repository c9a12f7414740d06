# An RDMA connection, for the node and for twinlog bench.
rdma_sources = files('verbs_none.c')
if rdmacm.found()
  rdma_sources = files('verbs.c', 'verbs_connect.c', 'verbs_device.c')
endif

rdma_needs = [parameters_dep, threads,
  rdmacm.partial_dependency(compile_args: true, includes: true)]
rdma_lib = static_library('twinlog-rdma',
  rdma_sources,
  dependencies: rdma_needs)
rdma_dep = declare_dependency(link_with: rdma_lib,
  dependencies: rdma_needs)
