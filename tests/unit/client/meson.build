labels_dep = declare_dependency(compile_args: '-DLABELS="@0@/labels"'.format(
  meson.current_source_dir()), dependencies: label_pack_dep)

foreach name : ['answers', 'arguments', 'control', 'exports', 'help',
  'labels', 'listing', 'live', 'metrics', 'run', 'show', 'size', 'wake']
  unit_programs += {'client-' + name: executable('test_' + name,
    'test_' + name + '.c', dependencies: [unit_dep, table_dep, labels_dep])}
endforeach

if expat.found()
  unit_programs += {'client-fencing': executable('test_fencing',
    'test_fencing.c', dependencies: [unit_dep, ocf_dep])}
endif

unit_programs += {'client-trial': executable('test_trial', 'test_trial.c',
  dependencies: [unit_dep, client_dep],
  link_args: ['-Wl,--wrap=ioctl,--wrap=block_find,--wrap=block_start',
    '-Wl,--wrap=block_kind,--wrap=block_list,--wrap=block_node',
    '-Wl,--wrap=label_decode'])}
