parameters = static_library('twinlog-parameters',
  'ini_file.c',
  'parameters.c',
  'taken.c',
  'typed.c',
  'typed_group.c',
  'typed_path.c',
  'values.c',
  dependencies: [core_dep, file_dep], include_directories: inc, pic: true)
parameters_dep = declare_dependency(link_with: parameters,
  include_directories: include_directories('.'),
  dependencies: [core_dep, file_dep])

# Only plugin_init and the debug flags are seen from outside.
plugin = shared_module('nbdkit-twinlog-plugin',
  'log.c',
  'progress.c',
  'quit.c',
  'reload.c',
  'twinlog.c',
  name_prefix: '',
  c_args: '-DTWINLOG_VERSION="@0@"'.format(meson.project_version()),
  gnu_symbol_visibility: 'hidden',
  link_args: '-Wl,--exclude-libs,ALL',
  dependencies: [
    parameters_dep,
    node_dep,
    nbdkit.partial_dependency(compile_args: true, includes: true),
    threads,
  ],
  include_directories: inc,
  install: true,
  install_dir: nbdkit.get_variable('plugindir'))
