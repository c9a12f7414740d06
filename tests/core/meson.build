# Planted bugs, each of which the simulator, the exploration or a unit test
# must catch.
test('core-mutations', find_program('mutate'), suite: ['mutation', 'long'],
  timeout: 1800)
