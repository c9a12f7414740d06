"""Reservations of multipath devices.  In a mount namespace, maps have files
as their paths.  A script stands in for the program multipathd, and a thread for
its socket, in a network namespace of the test.
"""

import ctypes
import fcntl
import os
import socket
import stat
import struct
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from lib import disk_layer, file_disks, pair
from lib.disk_layer import KEYS
from lib.pair import check, contains, equal

CLONE_NEWNET = 0x40000000
CHANGE = 0x5f  # PERSISTENT RESERVE OUT
HELD = {'keys': {'b': KEYS['b']}, 'holder': 'b', 'type': 5}
TIMEOUT = 'sys/class/block/path0/device/timeout'
ENTER = '''set -e
mount --bind /dev/null "$0/dev/null"
mount --rbind "$0/dev" /dev
mount --bind "$0/sys" /sys
exec "$@"'''
KEY_FILE = 'defaults {\n\treservation_key "file"\n}\n'


class Maps(disk_layer.Side):
    def __init__(self, n=2):
        pair.requires_root()
        if ctypes.CDLL(None).unshare(CLONE_NEWNET) != 0:
            pair.skip('no network namespace')
        super().__init__('a', [f'/dev/dm-{i}' for i in range(n)])
        self.root = root = Path(pair.make_directory())
        self.write('dev/null', '')
        (root / 'run').mkdir()
        (root / 'sys/dev/block').mkdir(parents=True)
        self.paths = [file_disks.Disk(f'{root}/dev/path{i}')
                      for i in range(2 * n)]
        for i in range(n):  # no driver has the major number 0
            block = f'class/block/dm-{i}'
            os.mknod(root / f'dev/dm-{i}', stat.S_IFBLK, os.makedev(0, i + 1))
            os.symlink(f'../../{block}', root / f'sys/dev/block/0:{i + 1}')
            self.write(f'sys/{block}/dm/uuid', f'mpath-35{i}\n')
            for path in (2 * i, 2 * i + 1):
                self.write(f'sys/{block}/slaves/path{path}', '')

    def join_paths(self, i, **state):
        """The paths of map I become the initiators a0 and a1 of one disk."""
        disk, other = self.paths[2 * i:2 * i + 2]
        os.unlink(other.scsi)
        os.symlink(os.path.basename(disk.scsi), other.scsi)
        disk.change(paths={f'path{2 * i + k}': f'a{k}' for k in (0, 1)},
                    **state)
        return disk

    def listen(self, answers=True):
        """The list of the requests to multipathd."""
        server, requests = socket.socket(socket.AF_UNIX), []
        server.bind('\0/org/kernel/linux/storage/multipathd')
        server.listen()

        def serve():
            while True:
                with server.accept()[0] as client:
                    while head := client.recv(struct.calcsize('N')):
                        text = client.recv(*struct.unpack('N', head))
                        requests.append(text.decode().removesuffix('\0'))
                        if answers:
                            client.sendall(struct.pack('N', 4) + b'ok\n\0')
        threading.Thread(target=serve, daemon=True).start()
        return requests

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


def held_by_b():
    maps = Maps(1)
    return maps, maps.join_paths(0, **HELD)


def commands(disk):
    return [(who, option) for who, option, _ in disk.state()['commands']]


def register_both(maps, disk):
    """A path that is half a second late is left to multipathd."""
    pair.wait_for(lambda: maps.send('register')[0]['result'] == 'done'
                  and {'a0', 'a1'} <= set(disk.state()['keys']), 'the keys', 60)


def test_fence():
    for aptpl in (True, False):
        maps, disk = held_by_b()
        requests = maps.listen()
        disk.change(aptpl=aptpl)
        register_both(maps, disk)
        for command in ('preempt', 'reserve', 'reserve'):
            maps.expect(command)
        equal(disk.state()['keys'], {'a0': KEYS['a'], 'a1': KEYS['a']}, 'keys')
        check(not maps.is_aborting(), 'the abort has ended')
        equal([option for _, option in commands(disk)].count('-A'), 1, 'aborts')
        key = f'{KEYS["a"]:#x}' + ':aptpl' * aptpl
        for command in ('register', 'tend'):
            requests.clear()
            pair.wait_for(lambda: maps.send(command) is not None and
                          'setprstatus map dm-0' in requests, command, 60)
            equal(set(requests), {f'setprkey map dm-0 key {key}',
                                  'setprstatus map dm-0'}, 'the requests')
        maps.expect('clear')
        maps.sees('none:')


def test_many():
    """The steps of a takeover on 240 maps."""
    maps = Maps(240)
    disks = [maps.join_paths(i, **HELD) for i in range(240)]
    requests, times, before = maps.listen(), [], sum(os.times()[2:4])
    for command in ('register', 'read', 'preempt', 'read'):
        maps.expect(command)
        times.append(maps.milliseconds)
    print(f'  240 maps are fenced in {sum(times)} ms {times}, with'
          f' {sum(os.times()[2:4]) - before:.2f} s of CPU')
    check(not any(disk.accepts_writes('b') for disk in disks), 'b is fenced')
    check(requests, 'multipathd is told')


def test_silent_multipathd():
    maps = Maps()
    requests = maps.listen(answers=False)
    maps.expect('register')
    pair.wait_for(lambda: requests, 'a request', 60)
    equal(len(requests), 1, 'requests')


def test_one_bad_path():
    """It hangs, is not ready, or stays busy, and gets no change."""
    for bad, good in (('a0', 'a1'), ('a1', 'a0')):
        for state in ({'faults': {bad: 'hang'}}, {'faults': {bad: 2}},
                      {'attention': {bad: 10 ** 6}}):
            maps, disk = held_by_b()
            disk.change(**state)
            maps.expect('preempt', 'refused')
            for command in ('register', 'preempt', 'reserve'):
                maps.expect(command)
            equal({who for who, _ in commands(disk)}, {good}, f'with {state}')


def test_path_without_key():
    """The other path sends the change."""
    for path in ('a0', 'a1'):
        maps, disk = held_by_b()
        disk.change(keys={'b': KEYS['b'], path: KEYS['a']})
        pair.wait_for(lambda: maps.send('preempt')[0]['result'] == 'done',
                      'the preemption', 60)
        equal(disk.state()['holder'], path, 'the holder')


def test_path_fails_in_abort():
    """The conflict on the other path does not prove the end of the abort."""
    for runs, result in ((0, 'done'), (1, 'failed')):
        maps, disk = held_by_b()
        register_both(maps, disk)
        maps.write(TIMEOUT, '123')
        disk.change(replies=[{'opcode': CHANGE, 'host': 15, 'runs': runs}],
                    holds='a0', attention={'a1': 10 ** 6})
        with ThreadPoolExecutor() as pool:
            preempt = pool.submit(maps.expect, 'preempt', result)
            pair.wait_for(lambda: ('a0', '-A') in commands(disk), 'the abort',
                          60)
            meanwhile = (maps.root / TIMEOUT).read_text()
            disk.change(holds=None, faults={'a0': 2}, attention={})
        preempt.result()
        equal((meanwhile, (maps.root / TIMEOUT).read_text()), ('300', '123'),
              "the path's timeout")
        equal(maps.is_aborting(), bool(runs), 'the abort may still run')
        disk.change(faults={})
        pair.wait_for(lambda: not maps.is_aborting(), 'the path is back', 60)


def test_cache_mode():
    """A path that is down gets the mode of the other one, without a rescan."""
    for command in ('register', 'tend'):
        maps = Maps(1)
        maps.join_paths(0, faults={'a1': 2}, keys={'a0': KEYS['a']})
        mode = 'sys/class/block/path{}/device/scsi_disk/0:0:0:0/cache_type'
        rescan = 'sys/class/block/path1/device/rescan'
        maps.write(mode.format(0), 'write back\n')
        maps.write(mode.format(1), 'write through\n')
        maps.write(rescan, '')
        maps.send(command)
        equal([(maps.root / name).read_text()
               for name in (mode.format(0), mode.format(1), rescan)],
              ['write back\n', 'temporary write back', ''], f'after {command}')


def test_standby_flushes():
    """MODE SENSE gets a conflict, or the disk has no caching page."""
    for reply, expected in (
            ({'status': 0x18}, 'temporary write back'),
            ({'status': 2, 'sense': 0x052400}, 'write through')):
        maps = Maps(1)
        disk = maps.join_paths(0, replies=[reply] * 4, **HELD)
        modes = [f'sys/class/block/path{i}/device/scsi_disk/0:0:0:0/cache_type'
                 for i in (0, 1)]
        for mode in modes:
            maps.write(mode, 'write through')
        maps.send('flushes')
        equal([(maps.root / mode).read_text() for mode in modes],
              [expected] * 2, f'the modes after {reply}')
        equal(list(commands(disk)), [], 'changes of the keys')


def test_no_multipathd():
    """sdb is a second path to the disk sda, or another disk."""
    maps = Maps()
    maps.disks = ['/dev/disk']
    os.mknod(maps.root / 'dev/disk', stat.S_IFBLK, os.makedev(0, 9))
    os.symlink('../../class/block/sda', maps.root / 'sys/dev/block/0:9')
    maps.write('sys/class/block/sda/device/scsi_disk/0:0:0:0', '')
    for name, wwid in (('sda', 'naa.51'), ('sdb', 'naa.52')):
        maps.write(f'sys/class/block/{name}/device/wwid', wwid)
    equal(maps.send('supported'), [], 'two disks')
    maps.write('sys/class/block/sdb/device/wwid', 'naa.51')
    contains(maps.send('supported')[0], ['sda and sdb', 'run multipathd'],
             'two paths')


if __name__ == '__main__':
    pair.main(test_paths, test_pile, test_key_file, test_fence, test_many,
              test_silent_multipathd, test_one_bad_path, test_path_without_key,
              test_path_fails_in_abort, test_cache_mode, test_standby_flushes,
              test_no_multipathd)
