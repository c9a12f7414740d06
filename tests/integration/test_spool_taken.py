"""A spool is taken from a node that runs, mostly an idle one: it notices."""

import os

from lib import pair, spooled
from lib.disks import (content, image_of, mounted, overwrite, own_mounts,
                       partition, run)
from lib.spooled import alone


def fails(node, words):
    pair.wait_for(lambda: words in node.get('spool')['trouble'], words, 40)
    pair.equal(node.get('spool')['state'], 'failed', 'state')
    trouble = node.get('spool')['trouble']
    pair.check('restart' not in trouble, f'advice for the only copy: {trouble}')


def replace(path):
    run('cp', '-p', path, f'{path}.copy')
    os.replace(f'{path}.copy', path)


def harm_content(path):
    overwrite(path, content(path).index(b'1' * pair.BLOCK))


def harm_tables(path):
    for block in (2, 6):
        overwrite(path, block * pair.BLOCK + 50)


def test_idle():
    """Each is written again, and then has the volume."""
    harms = [('removed', os.unlink),
             ('renamed', lambda path: os.rename(path, f'{path}.old')),
             ('replaced', replace),
             ('truncated', lambda path: os.truncate(path, 2 * pair.MIB)),
             ('overwritten', lambda path: overwrite(path, 0, bytes(pair.MIB))),
             ('overwritten', harm_content),
             ('overwritten', harm_tables)]
    nodes = [alone() for _ in harms]  # side by side: a retry takes 10 s
    for node, (words, harm) in zip(nodes, harms):
        harm(node.path('spool'))
        node.says('the spool is bypassed', words)
    for node in nodes:
        pair.wait_for(lambda node=node: spooled.has_all(node), 'in sync', 40)
        pair.equal(node.get('trouble'), '', 'trouble')
        node.kill()
        node.start().wait(role='Primary')
        spooled.holds(node, b'1')


def test_touched():
    """A new mtime alone is no failure."""
    node = alone()
    os.utime(node.path('spool'), (0, 0))

    def read():
        with open(f'/proc/{node.pid()}/io') as file:
            return int(file.readline().split()[1])
    enough = read() + 8 * 65536  # several probes
    pair.wait_for(lambda: read() > enough, 'probes', 40)
    spooled.write(node, b'2')
    pair.check('bypassed' not in node.log(), node.log())


def test_gone():
    """The retry makes no file where a partition or a file system was."""
    place = pair.nodes_directory()
    with partition(16 * pair.MIB) as device:
        with mounted(place, *image_of('ext4')):
            on_file, on_device = alone(f'{place}/spool'), alone(device)
        run('touch', f'{place}/other')  # so it is no bare mount point
        os.unlink(device)
        fails(on_file, 'mount its file system')
        fails(on_device, 'partition of the spool is missing')
        pair.equal(os.listdir(place), ['other'], 'files under the mount point')
        pair.check(not os.path.exists(device), 'a file was made in /dev')


def test_mounted_again():
    """The advice works as it is: the only copy stays in RAM."""
    disk, place = image_of('ext4'), pair.nodes_directory()
    with mounted(place, *disk):
        node = alone(f'{place}/spool', on_spool_failure='continue')
    fails(node, 'mount its file system')
    spooled.write(node, b'2')
    with mounted(place, *disk):
        pair.wait_for(lambda: spooled.has_all(node), 'in sync', 40)
        node.kill()
        node.start().wait(role='Primary')
        spooled.holds(node, b'2')
        node.terminate()


def test_shared_disk():
    """Two machines see one partition, each through its own cache."""
    with partition(16 * pair.MIB) as here:
        image = pair.run(['losetup', '-nO', 'BACK-FILE', here]).stdout.strip()
        loop = pair.run(['losetup', '--find', '--show', image]).stdout.strip()
        with open(loop, 'rb'):
            run('losetup', '--detach', loop)  # once it is closed
            both = spooled.make()
            both.a.parameters['spool'] = here
            both.b.parameters['spool'] = there = pair.twin_of(loop)
            both.a.start().twinlog('create', '--alone', expect=pair.DONE)
            pair.wait_for(lambda: spooled.has_all(both.a), 'in sync')
            spooled.write(both.a, b'1')  # its flush leaves no superblock dirty
            run('blkdiscard', '-f', '-z', there)
            both.b.start()
            both.a.says('the spool is bypassed', 'overwritten')
            both.stop()


if __name__ == '__main__':
    own_mounts()
    pair.main(test_idle, test_touched, test_gone, test_mounted_again,
              test_shared_disk)
