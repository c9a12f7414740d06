# Planted bugs, each of which the simulator, the exploration or a unit test
# must catch.
test('core-mutations', find_program('mutate'), suite: ['mutation', 'long'],
  timeout: 1800)
# 2,000 seeds take about a minute.
test('agent-mutations', find_program('mutate'),
  args: ['--agent', '--seeds', '2000'], suite: ['mutation', 'long'],
  timeout: 1800)
