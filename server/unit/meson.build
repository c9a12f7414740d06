unit_sources = files(
  'arbiter_disks.c',
  'failover.c',
  'import.c',
  'main.c',
  'partition.c',
  'prepare.c',
  'rdma.c',
  'tables.c')
unit_needs = declare_dependency(include_directories: server_inc,
  dependencies: [arbiter_dep, machine_dep, services_dep])
