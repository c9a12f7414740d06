"""The disk arbiter leaves a partition alone that has moved, and a disk that was
replaced.  The program has a /run of its own.
"""

import contextlib
import json
import os
import signal
import socket
import struct
import sys

from lib import confine, pair
from lib.arbiter_disks import PROGRAM, UNKNOWN, Disks, blank, one_line
from lib.files import write
from lib.pair import MIB, equal

UNIT = os.path.join(pair.BUILD, 'client/twinlog-unit')
SOCKET = '/run/twinlog-slog0.tables'
NOBODY = ['setpriv', '--reuid=nobody', '--regid=nogroup', '--clear-groups']
TABLES = {
    9: 'label: gpt\nx1: start=1MiB, size=1MiB\nx9: start={}MiB, size=4MiB',
    2: 'label: dos\nx1: start=1MiB, size=1MiB\nx2: start={}MiB, size=4MiB',
    6: 'label: dos\nx1: start=1MiB, type=5\nx5: start=2MiB, size=1MiB\n'
       'x6: start={}MiB, size=4MiB'}


def must(*words, **options):
    result = pair.run(words, **options)
    equal(result.returncode, 0, f'{words}: {result.stderr}')
    return result.stdout


class Lun:
    """A disk of 16 MiB, whose partition NUMBER is the arbiter."""

    def __init__(self, number=9, sector=512):
        self.number, self.sector, self.nodes = number, sector, ()
        self.image = blank(f'{pair.make_directory()}/image')
        self.files = contextlib.ExitStack()
        pair.stop_at_end(self)
        self.lay_out(16)
        self.disk = self.attach('--partscan')
        pair.run(['partx', '--add', self.disk])  # unless the kernel has
        self.partition = pair.twin_of(f'{self.disk}p{number}')
        equal(self.run('init').stderr, '', 'init')

    def attach(self, *options):
        loop = pair.run(['losetup', '--find', '--show', '--sector-size',
                         self.sector, *options, self.image]).stdout.strip()
        if not loop:
            pair.skip('no loop device')
        self.files.enter_context(open(loop, 'rb'))
        must('losetup', '--detach', loop)  # once it is closed
        return loop

    def lay_out(self, size):
        """As the other machine would: this kernel is not told."""
        os.truncate(self.image, size * MIB)
        must('sh', '-c', 'echo "$1" | sfdisk -q --no-reread --no-tell-kernel '
             '-w never -W never "$0"', self.attach(),
             TABLES[self.number].format(size - 6))

    def run(self, verb, *more, user=()):
        return pair.run([*user, 'env', 'TWINLOG_NODE=a', PROGRAM, '--disks',
                         self.partition, verb, 'slog0', *more])

    def state(self, **user):
        disk, = json.loads(self.run('status', '--json', **user).stdout)['disks']
        return disk['state'], disk.get('unchecked', False)

    def grows(self, **user):
        equal(self.run('cas', 'none', 'x', **user).stderr, '', 'a swap')
        self.lay_out(32)
        before = must('cksum', self.image)
        for words in (['read'], ['cas', 'x', 'y'], ['init'],
                      ['erase', self.partition, '--force']):
            one_line(self.run(*words, **user), UNKNOWN, 'moved', 'rereadpt')
        equal(self.state(**user), ('moved', False), 'the status')
        equal(must('cksum', self.image), before, 'the disk')

    def stop(self):
        self.files.close()


def test_tables():
    for number in TABLES:
        for sector in 512, 4096:
            Lun(number, sector).grows()


def test_deleted():
    for number in TABLES:
        lun = Lun(number)
        must('sfdisk', '--delete', lun.image, number)
        equal(lun.state(), ('moved', False), 'the status')


def test_damaged():
    """A kernel that read this table again would drop all partitions."""
    lun = Lun()
    for sector in 1, 4:  # the header, and the entry of partition 9
        must('dd', 'if=/dev/zero', f'of={lun.image}', f'seek={sector}',
             'count=1', 'conv=notrunc,fsync')
        for verb in 'read', 'init':
            one_line(lun.run(verb), UNKNOWN, 'GPT of its disk is damaged')
        equal(lun.state(), ('moved', False), 'the status')
        must('sh', '-ec', 'table=$(sfdisk --dump "$0"); echo "$table" | sfdisk'
             ' --no-reread --no-tell-kernel -w never -W never "$0"',
             lun.attach())
        equal(lun.run('read').stderr, '', 'a read after the repair')
    equal(lun.run('erase', lun.partition, '--force').stderr, '', 'erase')
    equal(lun.run('init').stderr, '', 'init after erase')


def kill_helper():
    with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as helper:
        helper.connect(SOCKET)
        pid, = struct.unpack('i', helper.getsockopt(
            socket.SOL_SOCKET, socket.SO_PEERCRED, 4))
    os.kill(pid, signal.SIGKILL)


def test_as_a_user():
    """The user cannot read the disk, so twinlog-unit compares the tables."""
    lun = Lun()
    config = write('/run/slog0.conf', f'''name = slog0\nnode = a\nsize = 1M
listen = 127.0.0.1:1\npeer = 127.0.0.1:2\nstate = /run/state/slog0
arbiter-disks = {lun.partition}\n''')
    lun.files.callback(must, UNIT, 'release', config)
    must(UNIT, 'prepare', config, 'nobody')
    equal(lun.state(user=NOBODY), ('ok', False), 'with the helper')
    kill_helper()
    pair.wait_for(lambda: 'reload' in lun.run('read', user=NOBODY).stderr,
                  'the arbiter misses the helper')
    os.unlink(SOCKET)
    equal(lun.state(user=NOBODY), ('ok', True), 'without the unit')
    must(UNIT, 'reload', config, 'nobody')
    lun.grows(user=NOBODY)
    equal(pair.run([*NOBODY, 'test', '-r', lun.disk]).returncode, 1, 'access')
    must(UNIT, 'release', config)
    pair.check(not os.path.exists(SOCKET), 'the socket is left')


def test_replaced():
    """Node b still lists the old disk."""
    disks = Disks().init()
    new = [blank(disks.path('new')), *disks.paths[1:]]
    equal(disks.run('a', 'add', new[0], disks=new).stderr, '', 'add')
    before = disks.contents()[0]
    disks.swap('b', 'none', 'x')
    equal(disks.contents()[0], before, 'the replaced disk')


if __name__ == '__main__':
    if not confine.ON:
        pair.skip('the nodes are not confined')
    pair.requires_program('sfdisk')
    if 'TWINLOG_OWN_RUN' not in os.environ:
        os.environ['TWINLOG_OWN_RUN'] = 'yes'
        os.execvp('unshare', [
            'unshare', '-m', '--propagation', 'private', 'sh', '-c',
            'mount -t tmpfs -o mode=755 none /run && exec "$@"', 'sh',
            sys.executable, *sys.argv])
    pair.main(test_tables, test_deleted, test_damaged,
              test_as_a_user, test_replaced)
