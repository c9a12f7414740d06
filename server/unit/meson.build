unit_sources = files(
  'arbiter_disks.c',
  'failover.c',
  'import.c',
  'main.c',
  'partition.c',
  'prepare.c',
  'rdma.c',
  'tables.c')
unit_needs = [arbiter_dep, facts_dep, node_dep, pools_read_dep, services_dep]
