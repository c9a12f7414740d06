"""Persistent reservations, with stand-ins for the programs that send them."""

import os

from lib import file_disks, pair
from lib.disk_layer import KEYS, Side, take_and_give_back
from lib.pair import check, contains, equal


def sides(n=1, **state):
    disks = file_disks.make_pool(pair.make_directory(), 'tank', 1, n=n)
    for disk in disks:
        disk.change(**state)
    return *(Side(name, [disk.path for disk in disks],
                  **file_disks.stand_ins(name)) for name in 'ab'), disks


def options(disk):
    return ' '.join(option for _, option, _ in disk.state()['commands'])


def test_fence():
    a, b, (disk,) = sides()
    take_and_give_back(a, b, lambda side: disk.accepts_writes(side.name))
    check(disk.state()['lasting'], 'the keys survive a power loss')
    check('-P' not in options(disk), 'each preemption aborts')


def test_fallbacks():
    a, b, (disk,) = sides(aptpl=False, abort=False)
    a.expect('register')
    b.expect('register')
    b.expect('preempt')
    equal(options(disk), '-I -I -I -I -A -P', 'commands')
    b.sees('none: own')


def test_unit_attention():
    """It is no reason to do without APTPL."""
    a, _, (disk,) = sides(attention={'a': 3})
    a.expect('register')
    check(disk.state()['lasting'], 'the key survives a power loss')
    disk.change(attention={'a': 1000})
    a.expect('reserve', 'failed')


def test_strangers():
    a, _, (disk,) = sides(keys={'c': KEYS['c'], 'b': KEYS['b']}, holder='c',
                          type=5)
    a.sees('stranger: peer stranger')
    disk.change(keys={'a': KEYS['a'], 'x': KEYS['a']}, holder='x', type=1)
    a.sees('stranger: own')
    a.expect('reserve', 'refused')
    disk.change(type=5)  # another path of this machine holds it
    a.expect('reserve')


def test_one_command_for_each_disk():
    a, _, (first, second) = sides(2)
    a.disks = [f'-{first.path}', first.path, first.path, f'-{second.path}', '']
    equal([answer['result'] for answer in a.send('register')],
          ['unused', 'done', 'done', 'unused', 'failed'], 'results')
    equal((options(first), options(second)), ('-I', ''), 'commands')


def test_hanging_disk():
    """The other disk needs two programs, one after the other."""
    a, _, (dead, _) = sides(2, keys={'b': KEYS['b']})
    dead.change(faults={'a': 'hang'})
    for limit in (1000, 4000, 30000):  # longer only on a slow machine
        first, second = a.send('read', limit)
        equal(first, {'result': 'failed', 'why': 'no answer to sg_persist'},
              'the disk that hangs')
        if second.get('keys') == 'none: peer':
            return
    check(False, f'the disk that answers: {second}')


def test_failures():
    a, _, (disk,) = sides(faults={'a': 0})  # status 0, and no output
    (answer,) = a.send('read')
    equal(answer, {'result': 'failed', 'why': 'the answer of sg_persist has an'
                                              ' unknown form'}, 'no output')
    disk.change(faults={'a': 2})
    contains(a.send('register')[0]['why'], 'status 2', 'a disk is not ready')
    equal(options(disk), '-I', 'commands')
    disk.change(faults={}, types=[1, 3])
    contains(a.send('supported')[0], f'{disk.path}: it lacks', 'no type 5')
    disk.change(types=[])
    contains(a.send('supported')[0], 'does not support', 'no reservations')
    a.sees(None)
    a.variables['PATH'] = os.path.dirname(disk.path)
    contains(a.send('supported')[0], 'install sg3-utils', 'no program')
    a.disks = ['/dev/null']
    contains(a.send('supported')[0], 'neither a SCSI nor an NVMe', 'no disk')


if __name__ == '__main__':
    pair.main(test_fence, test_fallbacks, test_unit_attention, test_strangers,
              test_one_command_for_each_disk, test_hanging_disk, test_failures)
