foreach name : ['file']
  unit_programs += {'file-' + name: executable('test_' + name,
    'test_' + name + '.c', dependencies: [unit_dep, file_dep])}
endforeach
