"""A spool that is missing, damaged, in RAM or another volume's when the node
starts, and what `twinlog check` says of it.
"""

import os
import shutil

from lib import pair, spooled
from lib.disks import (content, image_of, mounted, overwrite, own_mounts,
                       partition, run)
from lib.refusals import check, is_refused
from lib.spooled import alone


def starts_empty(node, *words):
    node.start()
    pair.wait_for(lambda: node.get('spool')['state'] == 'waiting', 'no spool')
    pair.equal(node.get('disk-state'), 'Empty', 'disk-state')
    pair.contains(node.get('trouble'), words, 'trouble')
    node.says(*words)


def test_not_mounted():
    """No new spool is made, and the real one is valid at the next start."""
    for arbiter in (True, False):
        disk, place = image_of('ext4'), pair.make_directory()
        with mounted(place, *disk):
            node = alone(f'{place}/spool', arbiter=arbiter)
            node.terminate()
        pair.contains(check(node, pair.FAILED)[1], ['mount'], 'check')
        starts_empty(node, f'{place}/spool', 'mount', 'still Empty')
        node.terminate()
        pair.equal(os.listdir(place), [], 'files under the mount point')
        with mounted(place, *disk):
            node.start().wait(role='Primary')
            spooled.holds(node, b'1')
            node.terminate()


def test_not_mounted_with_peer():
    """The node gets its copy in RAM; a new spool takes an empty file."""
    both, place = spooled.make(spool_lag=1), pair.make_directory()
    both.b.parameters['spool'] = path = f'{place}/spool'
    with mounted(place, *image_of('ext4')):
        spooled.catch_up(both.create())
        both.b.terminate()
    both.b.start()
    both.wait_complete(both.a)
    pair.wait_for(lambda: both.b.get('spool')['state'] == 'failed', 'failed')
    pair.contains(both.b.get('spool')['trouble'], ['empty file'], 'trouble')
    both.b.kill()
    pair.equal(os.listdir(place), [], 'files under the mount point')
    run('touch', path)
    both.b.start().says(path, 'was blank')
    spooled.catch_up(both)
    pair.equal(both.b.get('trouble'), '', 'trouble')


def test_damaged():
    """The node is Empty, and rewrites the spool only once it has the data."""
    def blocks(*numbers):
        return lambda path: [overwrite(path, n * pair.BLOCK + 50)
                             for n in numbers]
    both = spooled.create()
    node, path = both.b, both.b.path('spool')
    for word, harm in (('damaged', blocks(2, 6)),  # both tables
                       ('superblock', blocks(0, 1)),
                       ('end is missing', lambda at: os.truncate(at, 9000)),
                       ('missing', os.unlink)):
        node.terminate()
        harm(path)
        before = content(path)
        if before:
            pair.contains(check(node, pair.FAILED)[1], [word], 'check')
        both.a.wait(copies=1, suspended=False)
        both.a.terminate()
        starts_empty(node, path, word)
        pair.check(content(path) == before, f'{word}: it was written to')
        both.a.start()
        both.wait_complete(both.a)
        spooled.catch_up(both)
        pair.equal(node.get('trouble'), '', 'trouble')
    node.terminate()
    check(node, pair.DONE)
    overwrite(path, content(path).index(b'1' * pair.BLOCK))
    pair.contains(check(node, pair.FAILED)[1], ['damaged'], 'check')


def test_earlier_volume():
    earlier = alone()
    earlier.terminate()
    node = alone()
    node.terminate()
    shutil.copyfile(earlier.path('spool'), node.path('spool'))
    is_refused(node, 'another volume')
    pair.contains(check(node, pair.FAILED)[1], ['another volume'], 'check')


def test_joins_other_volume():
    """It has lost its state file, and is restarted during its resync."""
    both = spooled.make(arbiter=False, resync_rate='64K')
    for node in both.nodes:
        node.start().twinlog('create', '--alone', expect=pair.DONE)
        node.connect().pwrite(b'x' * 4 * pair.MIB, 0)
        node.terminate()
    os.unlink(both.b.state)
    old = content(both.b.path('spool'))[:pair.BLOCK]
    both.a.start().wait(role='Primary')
    both.b.start().wait(disk_state='Inconsistent', uuid=both.a.get('uuid'))
    pair.wait_for(lambda: content(both.b.path('spool'))[:pair.BLOCK] != old,
                  'the spool gives the old volume up')
    both.b.terminate()
    both.b.start().wait(connection_state='SyncTarget')


def test_missing_partition():
    node, place = spooled.make().a, pair.make_directory('/dev')
    link = f'{pair.make_directory()}/link'
    os.symlink(f'{place}/part', link)
    for path in (f'{place}/part', f'{place}/by-id/part', link):
        pair.contains(check(node, pair.FAILED, spool=path)[1], ['missing'],
                      'check')
        is_refused(node, path, 'partition', 'missing', spool=path)
    pair.equal(os.listdir(place), [], 'files in /dev')


def test_state_file():
    """Under another name, and before it exists."""
    node = spooled.make().a
    os.symlink(node.state, node.path('link'))
    for path in (node.path('link'), f'{node.state}.new', f'{node.state}.lock'):
        pair.contains(check(node, pair.FAILED, spool=path)[1], ['state='],
                      'check')
        result = pair.run(node.arguments(spool=path), env=pair.environment())
        pair.equal(result.returncode, 1, 'exit status')
        pair.contains(result.stderr, [path, 'a file of its own'], 'start')


def in_ram(path, kind):
    node = alone(path)
    pair.contains(node.get('trouble'), [path, 'RAM', kind], 'trouble')
    node.terminate()
    pair.contains(check(node, pair.FAILED)[1], ['RAM', kind], 'check')


def test_in_ram():
    for kind in ('tmpfs', 'ramfs'):
        with mounted(pair.make_directory(), '-t', kind, 'none') as place:
            in_ram(f'{place}/spool', kind)
    with mounted(pair.make_directory(), '-t', 'tmpfs', 'none') as place:
        image = shutil.copy(image_of('ext4')[-1], place)
        with mounted(pair.make_directory(), '-o', 'loop', image) as disk:
            node = alone(f'{disk}/spool')
            node.says('warning', 'loop device', 'tmpfs')
            node.kill()


def test_ram_disk():
    """A made-up sysfs puts the device on a partition of each kind of disk."""
    node = spooled.make().a
    for disk, kind in (('zram3', 'zram'), ('ram0', 'brd'), ('sda', None)):
        with partition(16 * pair.MIB) as device, \
                mounted('/sys', '-t', 'tmpfs', 'none'):
            number = os.stat(device).st_rdev
            top = f'/sys/dev/block/{os.major(number)}:{os.minor(number)}'
            for path in (f'{top}/slaves/part', f'/sys/{disk}/part/partition',
                         '/sys/class/block'):
                os.makedirs(path)
            os.symlink(f'/sys/{disk}/part', '/sys/class/block/part')
            problems = check(node, pair.FAILED if kind else pair.DONE,
                             spool=device)[1]
        pair.contains(problems, ['RAM', kind] if kind else [], 'check')


def test_without_fallocate():
    with mounted(pair.make_directory(), *image_of('ext3')) as place:
        with open(f'{place}/spool', 'wb') as file:
            file.write(bytes(pair.MIB))
        alone(f'{place}/spool').kill()


def test_check_while_running():
    """Its own spool is no problem; a new one is looked at in full."""
    node = alone()
    check(node, pair.DONE)
    check(node, pair.DONE, spool=node.path('new'))
    pair.contains(check(node, pair.FAILED, spool=image_of('ext4')[-1])[1],
                  ['something else'], 'check')
    other = alone()
    pair.contains(check(node, pair.FAILED, spool=other.path('spool'))[1],
                  ['in use'], 'check')
    with partition(16 * pair.MIB) as device:
        check(node, pair.DONE, spool=device)
        run('blockdev', '--setro', device)
        try:
            problems = check(node, pair.FAILED, spool=device)[1]
        finally:
            run('blockdev', '--setrw', device)
        pair.contains(problems, ['read-only'], 'check')


if __name__ == '__main__':
    own_mounts()
    pair.main(test_not_mounted, test_not_mounted_with_peer, test_damaged,
              test_earlier_volume, test_joins_other_volume,
              test_missing_partition, test_state_file, test_in_ram,
              test_ram_disk, test_without_fallocate,
              test_check_while_running)
