base_needs = [file_dep, jansson]
base_lib = static_library('twinlog-base',
  'block.c',
  'clock.c',
  'fields.c',
  'histogram.c',
  'host.c',
  'journal.c',
  'manager.c',
  'module.c',
  'options.c',
  'record.c',
  'run.c',
  'say.c',
  'task.c',
  c_args: '-DTWINLOG_VERSION="@0@"'.format(meson.project_version()),
  dependencies: base_needs)
base_dep = declare_dependency(link_with: base_lib,
  dependencies: base_needs)
