foreach name : ['changes', 'copies', 'full', 'kept', 'limit', 'stale', 'store',
  'store_file']
  unit_programs += {'store-' + name: executable('test_' + name,
    'test_' + name + '.c', dependencies: [unit_dep, store_dep, state_dep])}
endforeach

unit_programs += {'store-holes': executable('test_holes',
  'test_holes.c', '../../../fault/memory.c',
  dependencies: [unit_dep, store_dep])}
