"""The search for pools, with files as disks."""

import contextlib
import glob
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


def test_nvme_names():
    """The name without a namespace sorts first, and may move to another one."""
    links = pair.make_directory()
    wwids = ['nvme-eui.1', 'nvme-uuid.2', 'nvme-nvme.3']
    disks = make_pool(pair.make_directory(), 'tank', 1, n=len(wwids))
    for number, (disk, wwid) in enumerate(zip(disks, wwids)):
        for name in (f'nvme-Array_{number}', wwid):
            os.symlink(disk.path, f'{links}/{name}')
    (pool,) = A.call('scan', links)
    equal([os.path.basename(leaf['whole']) for leaf in pool['leaves']], wwids,
          'the names for the fence and the arbiter')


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


def test_descriptors():
    """A thread that hangs keeps no other disk open."""
    directory = os.path.realpath(pair.make_directory())
    disks = make_pool(directory, 'tank', 1)
    for disk in disks:
        Path(disk.path).write_text('hang\n')
    a = Side('a', TWINLOG_SYSROOT=pair.make_directory(), **A.variables)
    a.call('scan', directory, limit=1000)

    def held():
        tables = {}
        for link in glob.glob('/proc/[0-9]*/task/*/fd/*'):
            with contextlib.suppress(OSError):
                if (path := os.readlink(link)).startswith(f'{directory}/disk'):
                    tables.setdefault(os.path.dirname(link), set()).add(path)
        return sorted(map(sorted, tables.values()))

    pair.wait_for(lambda: held() == [[disk.path] for disk in disks],
                  'each thread has its own disk', 25)


def real_label(padding=b''):
    """The beginning of a leaf, as OpenZFS wrote it."""
    label = Path(pair.SOURCE,
                 'tests/unit/takeover/machine/disks/labels/raidz2.bytes')
    pairs, checksum = label.read_bytes()[:-40], label.read_bytes()[-40:]
    start = (bytes(16 << 10) + pairs + padding).ljust((128 << 10) - 40, b'\0')
    return (start + checksum).ljust(1 << 20, b'\0')


def test_image():
    """Without any stand-in."""
    image = Path(pair.make_directory(), 'image')
    for padding, names in ((b'', ['tank two']), (b'\0' * 999 + b'x', [])):
        image.write_bytes(real_label(padding))
        equal([pool['name'] for pool in
               Side('a', PATH='').call('scan', str(image))], names, 'pools')


def test_tables():
    """The other machine partitions a disk, and grows it."""
    pair.requires_root()
    image = Path(pair.make_directory(), 'image')
    image.touch()
    os.truncate(image, 100 << 20)
    loop = pair.run(['losetup', '-fP', '--show', image]).stdout.strip()
    if not loop:
        pair.skip('no loop device')

    def lay_out(size):
        os.truncate(image, (size + 20) << 20)
        equal(pair.run(['sh', '-c', f'printf "label: gpt\\n1MiB,{size}MiB" |'
                        ' sfdisk -q -w never -W never "$0"', image]).returncode,
              0, 'exit status of sfdisk')

    def sizes():
        Side('a').call('reread', loop)
        return [int(file.read_text()) >> 11 for file in
                Path('/sys/block', Path(loop).name).glob('loop*/size')]

    with open(loop, 'rb'), open(image, 'r+b') as file:
        pair.run(['losetup', '--detach', loop])  # once it is closed
        lay_out(80)
        equal(sizes(), [], 'partitions without ZFS')
        os.pwrite(file.fileno(), real_label(), 1 << 20)
        equal(sizes(), [80], 'partitions of a new vdev')
        lay_out(180)
        equal(sizes(), [80], 'partitions while the disk seems too small')
        pair.run(['losetup', '--set-capacity', loop])
        equal(sizes(), [180], 'partitions of a grown vdev')
        os.truncate(image, 0)
        os.truncate(image, 200 << 20)
        equal(sizes(), [180], 'partitions of a blank disk')
        os.pwrite(file.fileno(), real_label(), 0)
        equal(sizes(), [], 'partitions of a vdev on the whole disk')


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
    pair.main(test_search, test_nvme_names, test_hanging_disk,
              test_descriptors, test_image, test_log, test_tables)
