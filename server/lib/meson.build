# Shared by all programs.  It is compiled without client/ in its include path.
client_lib = static_library('twinlog-client-lib',
  'clock.c',
  'host.c',
  'options.c',
  'record.c',
  'run.c',
  'say.c',
  'status.c',
  'task.c',
  'volume.c',
  'volume_file.c',
  'volume_socket.c',
  c_args: '-DTWINLOG_VERSION="@0@"'.format(meson.project_version()),
  dependencies: [parameters_dep, jansson])
lib_dep = declare_dependency(link_with: client_lib,
  dependencies: [parameters_dep, jansson])
