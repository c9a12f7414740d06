# The rules of the disk arbiter: world.h says what is explored.
explore_ballot = executable('twinlog-explore-ballot',
  'disks.c',
  'main.c',
  'moves.c',
  'search.c',
  'world.c',
  dependencies: [ballot_dep, xxhash])

test('ballot-one', explore_ballot, args: 'one', suite: 'explore')
foreach name : ['one-long', 'reboots', 'three', 'wrap']
  test('ballot-' + name, explore_ballot, args: name, suite: 'explore')
endforeach

foreach name : ['walk-lost', 'walk-one', 'walk-places', 'walk-replaced',
  'walk-small', 'walk-three']
  test('ballot-' + name, explore_ballot, args: [name, '500'],
    suite: 'explore')
  test('ballot-' + name + '-long', explore_ballot, args: [name, '30000', '501'],
    suite: 'explore')
endforeach

test('ballot-mutations', find_program('mutate'), suite: 'mutation')
