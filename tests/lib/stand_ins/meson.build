label_pack_dep = declare_dependency(sources: files('label_pack.c'),
  include_directories: include_directories('.'))

# For LD_PRELOAD: see file_disks.py.  Every program of a test loads it.
stand_ins = shared_module('stand-ins', 'labels.c', 'reservations.c',
  name_prefix: '',
  c_args: '-fvisibility=default',
  dependencies: [label_pack_dep, jansson],
  override_options: 'b_sanitize=none')
