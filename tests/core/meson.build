# Planted bugs, each of which the simulator, the exploration or a unit test
# must catch.
foreach name, what : {
  'core': [10, []],
  'agent': [6, ['--agent', '--seeds', '2000']],
}
  foreach part : range(1, what[0] + 1)
    test('@0@-mutations-@1@'.format(name, part), find_program('mutate'),
      args: [what[1], '--part', part.to_string(), what[0].to_string()],
      suite: 'mutation')
  endforeach
endforeach
