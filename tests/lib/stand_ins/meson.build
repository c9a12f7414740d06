label_pack_dep = declare_dependency(
  link_with: static_library('label-pack', 'label_pack.c',
    override_options: 'b_sanitize=none'),
  include_directories: include_directories('.'))

# For LD_PRELOAD: see file_disks.py.  Every program of a test loads it.
stand_ins = shared_module('stand-ins', 'labels.c', 'reservations.c',
  name_prefix: '',
  c_args: '-fvisibility=default',
  dependencies: [label_pack_dep, jansson],
  override_options: 'b_sanitize=none')

subdir('rdma')
