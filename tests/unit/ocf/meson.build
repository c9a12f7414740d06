foreach name : ['pacemaker', 'pacemaker_faults']
  unit_programs += {'ocf-' + name: executable('test_' + name,
    'test_' + name + '.c', dependencies: [unit_dep, cores_dep, pacemaker_dep])}
endforeach

if expat.found()
  unit_programs += {'ocf-fencing': executable('test_fencing',
    'test_fencing.c', dependencies: [unit_dep, ocf_dep])}
endif
