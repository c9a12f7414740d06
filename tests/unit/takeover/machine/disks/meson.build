labels_dep = declare_dependency(compile_args: '-DLABELS="@0@/labels"'.format(
  meson.current_source_dir()), dependencies: label_pack_dep)

foreach name : ['answers', 'labels']
  unit_programs += {'machine-disks-' + name: executable('test_' + name,
    'test_' + name + '.c', dependencies: [unit_dep, machine_dep, labels_dep])}
endforeach

unit_programs += {'machine-disks-trial': executable('test_trial',
  'test_trial.c', dependencies: [unit_dep, machine_dep],
  link_args: ['-Wl,--wrap=ioctl,--wrap=block_find,--wrap=block_start',
    '-Wl,--wrap=block_kind,--wrap=block_list,--wrap=block_node',
    '-Wl,--wrap=label_decode'])}
