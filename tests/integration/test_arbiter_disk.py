"""twinlog-arbiter-disk on files and loop devices: races, kills, faulty disks.

From the environment: TWINLOG_ROUNDS, TWINLOG_SEED.
"""

import contextlib
import os
import random
import signal
import struct
import time

import xxhash

from lib import confine, pair
from lib.arbiter_disks import LOST, UNKNOWN, Disks, blank, one_line

ROUNDS = int(os.environ.get('TWINLOG_ROUNDS', 60))
SEED = int(os.environ.get('TWINLOG_SEED', 1))
PLACES = 4  # processes that may wait for one disk


def kill(process):
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGKILL)


def winner(disks, process, node, old, new):
    """The record that this cas reports in the end."""
    out, _ = process.communicate(timeout=60)
    status = process.returncode
    for _ in range(5):
        if status in (pair.DONE, LOST):
            return out.strip() if status == LOST else new
        result = disks.run(node, 'cas', old, new)
        status, out = result.returncode, result.stdout
    raise pair.Failure(f'no answer: {result.stderr}')


def replace(disks, number, node='a'):
    disks.settle()
    blank(disks.paths[number])
    result = disks.run(node, 'add', disks.paths[number])
    pair.equal(result.returncode, pair.DONE, f'add: {result.stderr}')


def test_races():
    """Both nodes learn one winner, also after kills and added disks."""
    print(f'  seed {SEED}')
    chance = random.Random(SEED)
    disks = Disks().init()
    record = 'none'
    for number in range(ROUNDS):
        calls = [(node, 'cas', record, f'{node}{number}')
                 for node in chance.sample('ab', 2)]
        processes = [disks.start(*call) for call in calls]
        if number % 2:
            time.sleep(chance.random() * 0.01)
            kill(chance.choice(processes))
        winners = {winner(disks, process, call[0], *call[2:])
                   for process, call in zip(processes, calls)}
        pair.equal(len(winners), 1, f'winners {winners} of round {number}')
        record = winners.pop()
        pair.check(record in [call[3] for call in calls], f'record {record}')
        if number % 15 == 14:
            replace(disks, number // 15 % 3, chance.choice('ab'))
    disks.expect(pair.DONE, record, 'b', 'read')
    pair.check(disks.status()[1]['ballot'] >= ROUNDS, 'too few ballots')


def test_ring_wraps():
    disks = Disks(1).init()
    disks.swap('a', 'none', '0')
    for number in range(130):
        disks.swap('a', str(number), str(number + 1))
    pair.equal(disks.status()[1]['ballot'], 262, 'ballot')
    disks.expect(LOST, '130', 'b', 'cas', '2', 'x')


def test_format():
    """As twinlog-protocol(7) describes it."""
    disks = Disks().init()
    disks.swap('b', 'none', 'first')
    disks.settle()
    with open(disks.paths[2], 'rb') as file:
        data = file.read()

    def block(number, layout):
        part = data[number * pair.BLOCK:][:768]
        pair.equal(part[:16], b'twinarb1' + xxhash.xxh3_64_digest(part[16:]),
                   f'the start of block {number}')
        return [field.rstrip(b'\0') if isinstance(field, bytes) else field
                for field in struct.unpack_from(layout, part, 16)]
    header = block(0, '>QQQII64s64s')
    pair.equal(header, [3, header[1], 0, 2, 3, b'a', b'slog0'], 'header')
    bid = block(257 + 1, '>QQQQ64s3Q512s')
    pair.equal(bid, [1, header[1], 1, bid[3], b'b', 0, 0, 0, b''], 'bid')
    pair.equal(block(1 + 1, '>QQQQ64s3Q512s'), [2, *bid[1:-1], b'first'],
               'value')


def test_hanging_disk():
    """It holds up nothing, and only a few processes wait for it."""
    disks = Disks().init()
    disks.swap('a', 'none', '0')
    disks.settle()
    with disks.fault('hangs', 0):
        for number in range(3 * PLACES):
            # It would fail, if it waited for its time to be up.
            disks.expect(pair.DONE, '', 'a', 'cas', str(number),
                         str(number + 1), '--timeout', '3600')
        pair.wait_for(lambda: len(disks.processes()) == PLACES,
                      f'{PLACES} processes are left')
        for seconds in ('0.5', '5', '40'):  # longer on a busy machine
            result, status = disks.status('--timeout', seconds)
            if status['usable']:
                break
        one_line(result, 1, 'only 2 of 3', 'disk0: no answer in time')
        pair.equal([disk['state'] for disk in status['disks']],
                   ['silent', 'ok', 'ok'], 'states')
        with disks.fault('hangs', 1):
            one_line(disks.run('b', 'read', '--timeout', '0.3'), UNKNOWN,
                     'too few', 'no answer in time')
            # A node finds nothing left of the process group that it killed.
            process = disks.start('b', 'cas', '12', 'x')
            pair.wait_for(lambda: process.pid in disks.processes(), 'it runs')
            kill(process)
            process.communicate(timeout=60)

            def gone():
                try:
                    return os.killpg(process.pid, 0)
                except ProcessLookupError:
                    return True
            pair.wait_for(gone, 'the process group is empty')
        disks.expect(pair.DONE, '12', 'b', 'read')
    disks.settle()
    pair.equal(disks.status()[0].returncode, pair.DONE, 'status afterwards')


def test_late_write():
    """The write of a killed command lands after newer views."""
    disks = Disks().init()
    disks.swap('a', 'none', 'first')
    disks.settle()
    with disks.fault('late', 0):
        with disks.fault('hangs', 1):
            process = disks.start('a', 'cas', 'first', 'late')
            pair.wait_for(lambda: os.path.exists(disks.paths[0] + '.waits'),
                          'a write waits')
            kill(process)
            process.communicate(timeout=60)
        disks.swap('b', 'first', 'second')
        disks.swap('a', 'second', 'third')
    disks.settle()
    with disks.fault('hangs', 2):
        disks.expect(pair.DONE, 'third', 'b', 'read')


def test_fenced():
    disks = Disks().init()
    disks.swap('a', 'none', 'first')
    disks.settle()
    with disks.fault('fenced', 0):
        disks.swap('b', 'first', 'second')
        disks.settle()
    with disks.fault('fenced', 0, 1, 2):
        for _ in range(10):  # whichever two disks answer first
            disks.expect(pair.DONE, 'second', 'a', 'read')
            disks.expect(LOST, 'second', 'a', 'cas', 'first', 'mine')
        one_line(disks.run('a', 'cas', 'second', 'mine'), UNKNOWN,
                 'can be written', 'reserved by another machine')
    disks.expect(pair.DONE, 'second', 'b', 'read')


def test_add():
    """The record survives the replacement of every disk."""
    disks = Disks().init()
    disks.swap('b', 'none', 'kept')
    one_line(disks.run('a', 'add', disks.paths[0]), UNKNOWN, 'already')
    one_line(disks.run('a', 'add', blank(disks.path('new'))), UNKNOWN,
             'arbiter-disks=')
    for number in range(3):
        replace(disks, number)
        pair.equal(disks.status()[1]['answering'], 3, 'disks that answer')
    disks.expect(pair.DONE, 'kept', 'a', 'read')
    one_line(disks.run('c', 'read'), UNKNOWN, 'a and b', 'not to c')
    disks.settle()
    blank(disks.paths[0])
    blank(disks.paths[1])
    before = disks.contents()
    one_line(disks.run('a', 'add', disks.paths[0]), UNKNOWN, 'both other disks')
    one_line(disks.run('a', 'read'), UNKNOWN, 'too few')
    pair.equal(disks.contents(), before, 'the disks')


def test_replaced_disk_returns():
    """The peer still lists the old disk, and must not win with it."""
    disks = Disks().init()
    disks.swap('a', 'none', 'first')
    old = list(disks.paths)
    disks.paths[2] = disks.path('new')
    replace(disks, 2)
    with disks.fault('fenced', 1):
        disks.swap('a', 'first', 'second')
        disks.settle()
    os.rename(old[0], disks.path('away'))
    one_line(disks.run('b', 'cas', 'first', 'other', disks=old), UNKNOWN,
             'disk2: was replaced')
    os.rename(disks.path('away'), old[0])
    disks.expect(LOST, 'second', 'b', 'cas', 'first', 'other', disks=old)


def test_one_disk_twice():
    disks = Disks()
    alias = disks.path('alias')
    os.symlink(disks.paths[0], alias)
    twice = [disks.paths[0], alias, disks.paths[1]]
    before = disks.contents()
    one_line(disks.run('a', 'init', disks=twice), UNKNOWN, 'different disks')
    pair.equal(disks.contents(), before, 'the disks')
    disks.init()
    result, status = disks.status(disks=twice)
    one_line(result, 1, 'alias: the same disk')
    pair.equal(status['answering'], 2, 'disks that answer')
    twice[2] = disks.path('missing')
    one_line(disks.run('a', 'cas', 'none', 'x', disks=twice), UNKNOWN,
             'too few')


def test_two_machines_of_one_name():
    disks = Disks().init()
    disks.swap('a', 'none', 'first')
    disks.expect(pair.DONE, '', 'a', 'cas', 'first', 'second', '--locks',
                 pair.make_directory())
    one_line(disks.run('a', 'cas', 'second', 'third'), UNKNOWN,
             'another machine', 'slog0@a.arbiter')
    result, status = disks.status()
    pair.equal((result.returncode, status['usable']), (UNKNOWN, False),
               'status')
    os.unlink(disks.path('slog0@a.arbiter'))
    disks.swap('a', 'second', 'third')


def test_block_devices():
    """With sectors of 512 and 4096 bytes.  A user of the lock's directory can
    use the lock file that root has made there, and other users cannot.
    """
    pair.requires_root()
    disks, locks = Disks(), pair.make_directory()
    os.setxattr(locks, 'system.posix_acl_access', confine.INHERITED)
    with contextlib.ExitStack() as loops:
        for i, sector in enumerate((512, 4096, 512)):
            made = pair.run(['losetup', '--find', '--show', '--sector-size',
                             sector, disks.paths[i]])
            if made.returncode != 0:
                pair.skip('no loop device can be made here')
            loops.callback(pair.run, ['losetup', '-d', made.stdout.strip()])
            disks.paths[i] = pair.twin_of(made.stdout.strip())
            os.chmod(disks.paths[i], 0o666)
        held = os.open(disks.paths[1], os.O_RDONLY | os.O_EXCL)
        one_line(disks.run('a', 'init'), UNKNOWN, 'busy')
        os.close(held)
        disks.init().expect(pair.DONE, '', 'a', 'cas', 'none', 'first',
                            '--locks', locks)
        if not confine.ON:
            return
        words = [word for word in disks.words('a', 'cas', 'first', 'second',
                                              '--locks', locks)
                 if not word.startswith('LD_PRELOAD')]
        os.chmod(locks, 0o1775)
        one_line(pair.run([*confine.as_user(confine.USER + 1), *words]),
                 UNKNOWN, 'lock file', 'Permission denied')
        result = pair.run([*confine.words(), *words])
        pair.equal((result.returncode, result.stderr), (0, ''), 'as a node')


if __name__ == '__main__':
    pair.main(test_races, test_ring_wraps, test_format, test_hanging_disk,
              test_late_write, test_fenced, test_add,
              test_replaced_disk_returns, test_one_disk_twice,
              test_two_machines_of_one_name, test_block_devices)
