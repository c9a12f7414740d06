"""The search for pools, with files as disks."""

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
    """A disk has several names."""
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
    directory, root = pair.make_directory(), Path(pair.make_directory())
    (root / 'run').mkdir()
    a = Side('a', TWINLOG_SYSROOT=str(root), **A.variables)
    dead, slow, _ = make_pool(directory, 'tank', 1, n=3)

    def found(limit):
        return [leaf['found'] for pool in a.call('scan', directory, limit=limit)
                for leaf in pool['leaves']]

    Path(dead.path).write_text('hang\n')
    for limit in (1500, 6000, 30000):  # longer only on a slow machine
        slow.relabel(delay_ms=400)
        if found(limit) == found(limit) == [False, True, True] \
                and a.milliseconds < limit:
            break
    else:
        check(False, 'the second scan waits only for the slow disk')
    slow.relabel(delay_ms=0)
    dead.relabel(delay_ms=600)
    pair.wait_for(lambda: found(limit) == [True] * 3, 'the disk is back', 60)


def test_image():
    """A label that OpenZFS wrote, without any stand-in."""
    label = Path(pair.SOURCE, 'tests/unit/client/labels/raidz2.bytes')
    pairs, checksum = label.read_bytes()[:-40], label.read_bytes()[-40:]
    image = Path(pair.make_directory(), 'image')
    for padding, names in ((b'\0', ['tank two']), (b'\0' * 999 + b'x', [])):
        start = (bytes(16 << 10) + pairs + padding).ljust((128 << 10) - 40,
                                                          b'\0')
        image.write_bytes((start + checksum).ljust(1 << 20, b'\0'))
        equal([pool['name'] for pool in
               Side('a', PATH='').call('scan', str(image))], names, 'pools')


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


if __name__ == '__main__':
    pair.main(test_search, test_hanging_disk, test_image, test_log)
