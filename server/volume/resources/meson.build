# The files, sockets and commands that the parameters name.  They need no
# running node, so the commands can check and prepare them.
resources_needs = [base_dep, parameters_dep, spool_dep, state_dep, store_dep,
  tls_dep, verdicts_dep]
resources_lib = static_library('twinlog-resources',
  'arbiter_call.c',
  'arbiter_command.c',
  'check.c',
  'cpu_latency.c',
  'listener.c',
  'paths.c',
  'process.c',
  'saved_file.c',
  'size.c',
  'socket.c',
  'spool_path.c',
  'tcp.c',
  dependencies: resources_needs)
resources_dep = declare_dependency(link_with: resources_lib,
  dependencies: resources_needs)
