parameters = static_library('twinlog-parameters',
  'ini_file.c',
  'machine.c',
  'parameters.c',
  'taken.c',
  'together.c',
  'typed.c',
  'typed_group.c',
  'typed_number.c',
  'typed_path.c',
  'values.c',
  dependencies: [core_dep, file_dep], include_directories: inc, pic: true)
parameters_dep = declare_dependency(link_with: parameters,
  dependencies: [core_dep, file_dep], include_directories: inc)
