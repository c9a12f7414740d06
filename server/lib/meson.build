# Shared by all programs.
common_lib = static_library('twinlog-lib',
  'control.c',
  'exports.c',
  'exports_names.c',
  'host.c',
  'journal.c',
  'module.c',
  'options.c',
  'pacemaker.c',
  'record.c',
  'run.c',
  'say.c',
  'status.c',
  'task.c',
  'volume.c',
  'volume_file.c',
  'volume_socket.c',
  'wake.c',
  c_args: '-DTWINLOG_VERSION="@0@"'.format(meson.project_version()),
  dependencies: [parameters_dep, jansson])
lib_dep = declare_dependency(link_with: common_lib,
  dependencies: [parameters_dep, jansson])

# These files need the node's code, which the small programs do not link.
facts_needs = [lib_dep, node_dep]
facts_lib = static_library('twinlog-facts',
  'facts.c',
  'in_force.c',
  '../status/read.c',
  dependencies: facts_needs)
facts_dep = declare_dependency(link_with: facts_lib, dependencies: facts_needs)
