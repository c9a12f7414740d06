foreach name : ['state', 'text']
  unit_programs += {'state-' + name: executable('test_' + name,
    'test_' + name + '.c', dependencies: [unit_dep, state_dep])}
endforeach

unit_programs += {'state-report': executable('test_report',
  'test_report.c', dependencies: [unit_dep, report_facts_dep])}
