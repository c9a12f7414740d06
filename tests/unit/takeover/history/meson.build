foreach name : ['observer', 'sending']
  unit_programs += {'history-' + name: executable('test_' + name,
    'test_@0@.c'.format(name), dependencies: [unit_dep, history_dep])}
endforeach
