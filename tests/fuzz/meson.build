# The targets of scripts/fuzz: the functions that each one stands in for, and
# what else it is made of.
fuzz_targets = {
  'arbiter': {'wraps': ['tl_arbiter_command']},
  'ballot': {},
  'config': {'wraps': ['access', 'getgrnam', 'getpwnam', 'if_nametoindex']},
  'control': {'wraps': ['accept4', 'tl_reload_begin', 'tl_step', 'tl_turn']},
  'disks': {'needs': [machine_dep, labels_dep]},
  'frames': {'wraps': ['tl_poke', 'tl_step', 'tl_store_reserve',
    'tl_store_take']},
  'fs_probe': {},
  'hello': {},
  'nbd_options': {},
  'nbd_requests': {'wraps': ['tl_nbd_take']},
  'peer': {'sources': files('../unit/volume/core/lone.c',
    '../unit/volume/core/strange/peer.c',
    '../unit/volume/core/strange/shell.c')},
  'psk': {},
  'report': {'needs': [status_dep]},
  'sim': {'sources': sim_sources, 'needs': [sim_needs]},
  'spool': {'wraps': ['getrandom'],
    'sources': files('../unit/volume/spool/pieces.c')},
  'state': {},
  'store': {'wraps': ['tl_store_fill']},
}

fuzz_needs = declare_dependency(dependencies: [ballot_dep, parameters_dep,
    node_dep],
  include_directories: include_directories('..'))
fuzz_common = static_library('fuzz', 'fuzz.c', dependencies: fuzz_needs)

foreach name, target : fuzz_targets
  needs = [fuzz_needs] + target.get('needs', [])
  # Every build compiles them; only that of scripts/fuzz has libFuzzer.
  compiled = static_library('fuzz-' + name, name + '.c', dependencies: needs)
  if '-fsanitize=fuzzer-no-link' in get_option('c_args')
    arguments = ['-fsanitize=fuzzer']
    foreach function : ['tl_now'] + target.get('wraps', [])
      arguments += '-Wl,--wrap=' + function
    endforeach
    # What only drives the code under test does not guide the search.
    executable(name, target.get('sources', []),
      c_args: '-fno-sanitize=fuzzer-no-link', link_args: arguments,
      link_whole: [compiled, fuzz_common], dependencies: needs)
  endif
endforeach
