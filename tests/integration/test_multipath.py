"""Reservations of multipath devices.  In a mount namespace, two maps have files
as their paths; scripts stand in for mpathpersist and multipathd.
"""

import fcntl
import os
import stat
from pathlib import Path

from lib import disk_layer, file_disks, pair
from lib.pair import check, contains, equal

ENTER = '''set -e
mount --bind /dev/null "$0/dev/null"
mount --rbind "$0/dev" /dev
mount --bind "$0/sys" /sys
exec "$@"'''
KEY_FILE = 'defaults {\n\treservation_key "file"\n}\n'


class Maps(disk_layer.Side):
    def __init__(self):
        pair.requires_root()
        super().__init__('a', ['/dev/dm-0', '/dev/dm-1'])
        self.root = root = Path(pair.make_directory())
        self.write('dev/null', '')
        (root / 'sys/dev/block').mkdir(parents=True)
        self.paths = [file_disks.Disk(f'{root}/dev/path{i}') for i in range(4)]
        for i in range(2):  # no driver has the major number 0
            block = f'class/block/dm-{i}'
            os.mknod(root / f'dev/dm-{i}', stat.S_IFBLK, os.makedev(0, i + 1))
            os.symlink(f'../../{block}', root / f'sys/dev/block/0:{i + 1}')
            self.write(f'sys/{block}/dm/uuid', f'mpath-35{i}\n')
            for path in (2 * i, 2 * i + 1):
                self.write(f'sys/{block}/slaves/path{path}', '')

    def write(self, name, text):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(0o755)

    def program(self, name, script):
        self.write('calls', '')
        self.write(f'bin/{name}', f'#!/bin/sh\ncd {self.root}\n'
                                  f'echo "$*" >>calls\n{script}\n')

    def calls(self):
        return (self.root / 'calls').read_text().splitlines()

    def output(self, words):
        done = pair.run(
            ['unshare', '--mount', 'sh', '-c', ENTER, self.root, 'env',
             f'PATH={self.root}/bin', f'TWINLOG_SYSROOT={self.root}',
             f'LD_PRELOAD={file_disks.preload()}', disk_layer.PROGRAM, *words],
            timeout=100)
        check(done.returncode == 0, f'{words}: {done.stderr}')
        return done.stdout


def test_paths():
    maps = Maps()
    for fault in ('hang', 2):
        for i in (0, 3):
            maps.paths[i].change(faults={'a': fault})
        maps.sees('none:')
    os.unlink(maps.paths[1].path)
    contains(maps.send('read')[0]['why'], 'not ready', 'no path is left')


def test_pile():
    """Four threads hang in the open of the only path."""
    maps = Maps()
    maps.disks.pop()
    os.unlink(maps.paths[1].path)
    rescan = 'sys/class/block/path0/device/rescan'
    maps.write(rescan, '')
    with open(maps.root / rescan, 'w') as file:
        fcntl.lockf(file, fcntl.LOCK_EX, 4, 4)
        equal(maps.send('read', 500)[0]['result'], 'failed', 'the fifth')
        fcntl.lockf(file, fcntl.LOCK_UN, 1, 6)
        maps.sees('none:')


def test_key_file():
    maps = Maps()
    maps.program('multipathd', f"echo '{KEY_FILE}'")
    equal(maps.send('supported'), [], 'what the maps lack')
    equal(maps.calls(), ['show config'], 'questions to multipathd')
    maps.program('multipathd', f"echo '{KEY_FILE}multipaths {{\nmultipath {{\n"
                               "wwid 351\nreservation_key 0xa\n}\n}'")
    contains(maps.send('supported')[0], ['dm-1', 'reservation_key file'],
             'a map with its own key')


def test_changes():
    """Descriptor sense turns an illegal request into status 4 or 6, and a unit
    attention into 15.
    """
    maps = Maps()
    maps.disks.pop()
    contains(maps.send('clear')[0]['why'], 'install multipath-tools', 'advice')
    for status in (4, 5, 6):
        maps.program('mpathpersist', f'case $* in *-[ZA]*) exit {status}; esac')
        maps.expect('register')
        maps.expect('preempt')
    maps.program('mpathpersist', '[ -e once ] || { : >once; exit 15; }')
    maps.expect('register')
    equal(['-Z' in call for call in maps.calls()], [True] * 2, 'APTPL')
    maps.program('mpathpersist', 'exit 15')
    maps.expect('preempt', 'failed')
    maps.program('mpathpersist', 'exit 11')
    maps.expect('reserve', 'refused')
    for path in maps.paths:
        path.change(keys={'a': disk_layer.KEYS['a']}, holder='a', type=5)
    maps.expect('reserve')


if __name__ == '__main__':
    pair.main(test_paths, test_pile, test_key_file, test_changes)
