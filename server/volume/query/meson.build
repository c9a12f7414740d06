# How a program finds a volume, and asks its node.
query_needs = [base_dep, parameters_dep]
query_lib = static_library('twinlog-query',
  'control.c',
  'dialog.c',
  'pacemaker.c',
  'status.c',
  'volume.c',
  'volume_file.c',
  'volume_socket.c',
  'wake.c',
  dependencies: query_needs)
query_dep = declare_dependency(link_with: query_lib,
  dependencies: query_needs)

# The typed status.  The small programs do not link it.
facts_needs = [query_dep, report_dep, state_dep]
facts_dep = declare_dependency(dependencies: facts_needs,
  link_with: static_library('twinlog-facts', 'facts.c', 'in_force.c',
    dependencies: facts_needs))
