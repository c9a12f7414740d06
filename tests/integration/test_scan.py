"""The search for pools, with files as disks and a stand-in for zdb."""

import os
from pathlib import Path

from lib import file_disks, pair
from lib.disk_layer import Side
from lib.file_disks import DESTROYED, EXPORTED, log_label, make_pool
from lib.pair import check, contains, equal

A = Side('a', **file_disks.stand_ins('a'))


def paths(pool):
    return [os.path.basename(leaf['path']) for leaf in pool['leaves']]


def test_search():
    """More disks than zdb runs at a time; each has several names."""
    disks, links = pair.make_directory(), pair.make_directory() + '/[a]*'
    os.mkdir(links)
    tank = make_pool(disks, 'tank two', 1, 'raidz', 12, state=EXPORTED)
    make_pool(disks, 'tank two', 2)
    Path(disks, 'blank').touch()
    os.mkfifo(f'{disks}/fifo')
    for name in ('ata-1', 'wwn-1'):
        os.symlink(tank[0].path, f'{links}/{name}')
    os.symlink('nowhere', f'{links}/dangling')
    os.remove(tank[11].path)

    first, second = A.call('scan', f' {links}  /no/such {disks}/')
    equal([(pool['guid'], pool['name'], pool['label'])
           for pool in (first, second)],
          [('1', 'tank two', 'exported'), ('2', 'tank two', 'active')], 'pools')
    equal(paths(first), [f'disk-1-0-{i}' for i in range(11)] + [''],
          'ZFS keeps its names')
    equal(first['leaves'][11], {'path': '', 'whole': '', 'vdev': 0, 'child': 11,
                                'needed': 2, 'found': False}, 'a missing disk')
    (pool,) = A.call('reread', f'{links} {tank[1].path}')
    equal(paths(pool)[:3], ['wwn-1', 'disk-1-0-1', ''], 'names in the path')
    equal(A.call('scan', ''), [], 'an empty path')


def test_hanging_disk():
    directory = pair.make_directory()
    Path(make_pool(directory, 'tank', 1, n=10)[0].path).write_text('hang\n')
    for limit in (700, 4000, 30000):  # longer only on a slow machine
        found = [leaf['found'] for pool in A.call('scan', directory,
                                                  limit=limit)
                 for leaf in pool['leaves']]
        if found == [False] + [True] * 9:
            return
    check(False, f'the disks that answer: {found}')


def test_log():
    directory = pair.make_directory()
    device = f'{directory}/twinlog-slog0'
    equal(A.call('log', device), [], 'no device')
    for suffix, text in {
            '': '',
            '-part1': log_label('one', 1, txg=3),
            '-part2': log_label('one', 1, state=EXPORTED, hostname='b'),
            '-part3': log_label('removed', 3, txg=0),
            '-part4': log_label('destroyed', 4, state=DESTROYED),
            '-part5': log_label('five', 5),
            '1': log_label('of another volume', 6)}.items():
        Path(device + suffix).write_text(text)
    equal([(pool['name'], pool['label'], pool['log'], pool['hostname'])
           for pool in A.call('log', device)],
          [('one', 'unknown', 'exported', 'b'),
           ('five', 'unknown', 'active', 'a')], 'pools')

    Path(device).write_text(log_label('one', 1).replace('pool_guid', 'x'))
    contains(A.call('log', device), 'incomplete label', 'a label without GUID')
    Path(device).write_text('hang\n')
    contains(A.call('log', device, limit=100), 'did not answer', 'it hangs')
    contains(Side('a', PATH=directory).call('log', device),
             'install zfsutils-linux', 'no zdb')


def test_log_without_device():
    """zdb is asked all the same, and may print a label without a heading."""
    directory = pair.make_directory()
    zdb = Path(directory, 'zdb')
    zdb.write_text('#!/bin/sh\nprintf "    %s\\n" "name: \'a b\'" "state: 0"'
                   ' "txg: 40" "pool_guid: 1111"\n')
    zdb.chmod(0o755)
    (pool,) = Side('a', PATH=directory).call('log', f'{directory}/none')
    equal((pool['guid'], pool['name']), ('1111', 'a b'), 'the pool')


if __name__ == '__main__':
    pair.main(test_search, test_hanging_disk, test_log, test_log_without_device)
