"""The volume holds the log of a real XFS and the journal of a real ext4, and
its nodes have spool= and no other setting.  A crash of both nodes loses no
synced file, and damages neither file system.
"""

import contextlib
import os
import re
import shutil
import subprocess
from pathlib import Path

from lib import disks, pair, spooled
from lib.pair import MIB

XFS_LOG, JOURNAL = 64 * MIB, 8 * MIB
DISK = 320 * MIB  # mkfs.xfs makes no smaller file system
KINDS = ('xfs', 'ext4')


@contextlib.contextmanager
def loop(*words):
    made = pair.run(['losetup', '--find', '--show', *words])
    if made.returncode != 0:
        pair.skip('there is no loop device here')
    try:
        yield made.stdout.strip()
    finally:
        pair.run(['losetup', '--detach', made.stdout.strip()])


@contextlib.contextmanager
def as_a_file(node):
    place = pair.make_directory()
    fuse = subprocess.Popen(['nbdfuse', f'{place}/volume', '--unix', node.nbd],
                            preexec_fn=pair.die_with_parent)
    try:
        pair.wait_for(lambda: os.listdir(place) or fuse.poll(), 'nbdfuse')
        if fuse.poll():
            pair.skip('FUSE does not work here')
        yield f'{place}/volume'
    finally:
        pair.run(['umount', '--lazy', place])
        fuse.kill()
        fuse.wait()


class Machine(contextlib.ExitStack):
    """It has the logs on the volume of NODE, and the data disks in HOME."""

    def __init__(self, node, home):
        super().__init__()
        self.node, self.home = node, home

    def attach(self):
        volume = self.enter_context(as_a_file(self.node))
        self.log = {
            kind: self.enter_context(loop(
                '--direct-io=on', '--offset', offset, '--sizelimit', size,
                volume))
            for kind, offset, size in (('xfs', 0, XFS_LOG),
                                       ('ext4', XFS_LOG, JOURNAL))}
        self.disk = {kind: self.enter_context(loop(self.home / kind))
                     for kind in KINDS}

    def make_file_systems(self):
        disks.run('mkfs.xfs', '-q', '-l', f'logdev={self.log["xfs"]}',
                  self.disk['xfs'])
        disks.run('mke2fs', '-qF', '-O', 'journal_dev', '-b', '4096',
                  self.log['ext4'])
        disks.run('mkfs.ext4', '-qF', '-b', '4096', '-J',
                  f'device={self.log["ext4"]}', self.disk['ext4'])

    @contextlib.contextmanager
    def mounted(self, kind):
        place = Path(pair.make_directory())
        option = {'xfs': 'logdev', 'ext4': 'journal_path'}[kind]
        disks.run('mount', '-t', kind, '-o', f'{option}={self.log[kind]}',
                  self.disk[kind], place)
        try:
            yield place
        finally:
            pair.run(['umount', place])

    def checker(self, kind):
        words = {'xfs': ['xfs_repair', '-n', '-l'],
                 'ext4': ['e2fsck', '-fn', '-j']}[kind]
        return pair.run([*words, self.log[kind], self.disk[kind]])


def files(directory):
    return {f'{directory}/{n}': f'{directory} {n:4}'.encode() * 1000
            for n in range(20)}


def write(places, directory):
    for place in places:
        (place / directory).mkdir()
        for name, content in files(directory).items():
            (place / name).write_bytes(content)


def promote_as_advised(both):
    node = pair.wait_for(lambda: next(
        (node for node in both.nodes if node.get('may-promote-restored')),
        None), 'a node may be promoted')
    status = node.twinlog('status', expect=pair.DONE).stdout
    advice = re.search(r'twinlog promote( slog0)? --restored', status)
    pair.check(advice, f'no advice in {status}')
    node.twinlog(*advice[0].split()[1:], expect=pair.DONE)
    return node


def test_both_crash():
    with open('/proc/filesystems') as known:
        if set(KINDS) - set(known.read().split()):
            pair.skip('this kernel lacks XFS or ext4')
    for program in ('nbdfuse', 'mkfs.xfs', 'mkfs.ext4'):
        pair.requires_program(program)
    both = pair.Pair(size=XFS_LOG + JOURNAL, arbiter=False, spool=True).create()
    before, after = Path(pair.make_directory()), Path(pair.make_directory())
    disks.run('truncate', '-s', DISK, *(before / kind for kind in KINDS))
    with Machine(both.a, before) as machine:
        machine.attach()
        machine.make_file_systems()
        places = [machine.enter_context(machine.mounted(kind))
                  for kind in KINDS]
        machine.callback(spooled.crash, both)  # so that no unmount waits
        write(places, 'old')
        disks.run('sync', '-f', *places)
        spooled.catch_up(both)
        # New files take the blocks of the old ones, which a log that was rolled
        # back would bring back.
        for place in places:
            shutil.rmtree(place / 'old')
        disks.run('sync', '-f', *places)
        write(places, 'new')
        disks.run('sync', '-f', *places)
        spooled.crash(both)
        # A machine that has crashed writes no more to its data disks.
        disks.run('cp', *(before / kind for kind in KINDS), after)

    faults = []
    with Machine(promote_as_advised(both.start()), after) as machine:
        machine.attach()
        for kind in KINDS:
            with machine.mounted(kind) as place:
                found = {str(path.relative_to(place)): disks.content(path)
                         for path in place.glob('*/*')}
            if found != files('new'):
                faults.append(f'{kind} has other files than were synced')
            if (result := machine.checker(kind)).returncode != 0:
                faults.append(f'{kind}: {result.stdout}{result.stderr}')
    pair.equal(faults, [], 'faults')


if __name__ == '__main__':
    disks.own_mounts()
    pair.main(test_both_crash)
