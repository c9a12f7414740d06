"""Persistent reservations, on disks whose SG_IO is mocked."""

import fcntl
import os
import subprocess
from pathlib import Path

from lib import file_disks, pair
from lib.disk_layer import KEYS, PROGRAM, Side, take_and_give_back
from lib.disks import full
from lib.pair import check, contains, equal

CHANGE = 0x5f  # PERSISTENT RESERVE OUT
LOST = {'opcode': CHANGE, 'runs': 1, 'host': 0x0e}  # an answer


def sides(n=1, **state):
    disks = file_disks.make_pool(pair.make_directory(), 'tank', 1, n=n)
    for disk in disks:
        disk.change(**state)
    root = pair.make_directory()
    os.mkdir(f'{root}/run')
    return *(Side(name, [disk.path for disk in disks], TWINLOG_SYSROOT=root,
                  **file_disks.stand_ins(name)) for name in 'ab'), disks


def options(disk):
    return ' '.join(option for _, option, _ in disk.state()['commands'])


def test_fence():
    a, b, (disk,) = sides()
    take_and_give_back(a, b, lambda side: disk.accepts_writes(side.name))
    check(disk.state()['lasting'], 'the keys survive a power loss')
    check('-P' not in options(disk), 'each preemption aborts')
    equal((a.send('register'), b.send('register'), b.send('preempt')),
          ([{'result': 'done', 'why': ''}],) * 3, 'without a fallback')


def test_fallbacks():
    for descriptor in (False, True):
        a, b, (disk,) = sides(aptpl=False, abort=False, descriptor=descriptor)
        a.expect('register')
        check(b.send('register')[0].get('no_aptpl'), 'APTPL is missed')
        check(b.send('preempt')[0].get('no_abort'), 'the abort is missed')
        equal(options(disk), '-I -I -I -I -A -P', 'commands')
        b.sees('none: own')


def test_replies():
    """The result of a registration, and the number of its commands."""
    for reply, result, commands in (
            *(({'host': host}, 'done', 2) for host in (1, 3, 11, 15, 17)),
            ({'driver': 6}, 'done', 2),
            ({'status': 2}, 'done', 2),  # without sense data
            ({'status': 0x18}, 'refused', 1),
            ({'status': 0x18, 'host': 17}, 'refused', 1),
            ({'sense': 0x052600, 'host': 1}, 'done', 2),
            ({'sense': 0x015d00}, 'done', 1),
            *(({'status': status}, 'done', 2) for status in (8, 0x28, 0x40)),
            *(({'sense': sense}, 'done', 2) for sense in (
                0x062a05, 0x0b4700, 0x02040a, 0x1010c01, 0x1052400, 0x031100))):
        for descriptor in (False, True)[:1 + ('sense' in reply)]:
            a, _, (disk,) = sides(replies=[reply], descriptor=descriptor)
            equal((a.send('register')[0]['result'], options(disk).count('-I'),
                   disk.state()['lasting']), (result, commands, commands == 2),
                  f'{reply}, descriptor sense: {descriptor}')


def test_lasting_errors():
    """An error that may pass is repeated for as long as the limit allows."""
    soft = [{'sense': 0x020401}, {'sense': 0x02040a}, {'host': 0x0b},
            {'host': 0x0e}, {'status': 8}]
    a, _, (disk,) = sides(replies=[reply for reply in soft for _ in range(6)])
    a.expect('register')
    for reply in ({'host': 1}, {'host': 15}, {'sense': 0x020402},
                  {'sense': 0x044400}):
        disk.change(replies=[reply] * 6, commands=[])
        a.expect('register', 'failed')
        equal(options(disk).count('-I'), 5, f'commands after {reply}')


def test_not_stored():
    """LIO without its directory registers a key, and then reports an error."""
    error = {'opcode': CHANGE, 'sense': 0x020800}
    a, _, (disk,) = sides(replies=[error] * 99)
    a.expect('register', 'failed')
    disk.change(replies=[{**error, 'runs': 1}] * 99)
    equal(a.send('register'), [{'result': 'done', 'why': '', 'no_aptpl': True}],
          'a key that is not stored')


def held_by_a():
    """b has registered."""
    a, b, (disk,) = sides(keys={name: KEYS[name] for name in 'ab'}, holder='a',
                          type=5)
    return a, b, disk


def test_evict():
    a, b, disk = held_by_a()
    b.expect('evict', 'refused')
    disk.change(replies=[LOST])
    a.expect('evict')
    a.sees('self: own')
    a.expect('evict')
    equal(options(disk), '-P -P', 'commands')


def abort_until_limit(side, disk):
    for limit in (1000, 8000, 60_000):  # longer only on a slow machine
        (answer,) = side.send('preempt', limit)
        if options(disk):
            break
    contains(answer['why'], 'still aborting', 'at the limit')


def abort_until_killed(side, disk):
    words = ['preempt', f'{KEYS["b"]:x}', f'{KEYS["a"]:x}', disk.path]
    with subprocess.Popen([PROGRAM, '300000', *words],
                          env={**os.environ, **side.variables}) as caller:
        try:
            pair.wait_for(lambda: options(disk), 'the command', 60)
        finally:
            caller.kill()


def test_slow_abort():
    """The abort outlasts its limit and its caller, and is sent only once."""
    for begin in (abort_until_limit, abort_until_killed):
        _, b, disk = held_by_a()
        check(not b.is_aborting(), 'no abort has begun')
        disk.change(holds='b')
        begin(b, disk)
        b.sees('self: own')
        for command in ('preempt', 'register', 'reserve'):
            equal(b.send(command, 300)[0]['result'], 'failed', command)
        check(b.is_aborting(), 'the abort runs')
        equal(b.call('aborting', 'c', 'd', *b.disks), [False], 'another volume')
        equal((options(disk), disk.state()['timeout']), ('-A', 300_000),
              'the command and its timeout')
        disk.change(holds=None)
        pair.wait_for(lambda: not b.is_aborting(), 'the end of the abort', 60)
        equal(list(Path(b.variables['TWINLOG_SYSROOT']).glob('run/*abort*')),
              [], 'locks')


def test_lost_answers():
    """The repeat meets a conflict."""
    _, b, disk = held_by_a()
    for command in ('preempt', 'clear'):
        disk.change(replies=[LOST])
        b.expect(command)
    check(not b.is_aborting(), 'the repeat was answered')
    for runs in (0, 1):  # and no repeat is answered
        _, b, disk = held_by_a()
        disk.change(replies=[{**LOST, 'host': 1, 'runs': runs}]
                    + [{**LOST, 'host': 1, 'runs': 0}] * 999)
        b.expect('preempt', 'failed')
        check(b.is_aborting(), 'the result is unknown')
        b.sees('self: own' if runs else 'peer: own peer')
        equal(b.is_aborting(), bool(runs), 'after a read')
        disk.change(replies=[])
        pair.wait_for(lambda: not b.is_aborting(), 'the path is back', 60)


def test_full_run():
    """The abort is sent, and its lost answer is not forgotten."""
    _, b, disk = held_by_a()
    with full(f'{b.variables["TWINLOG_SYSROOT"]}/run'):
        disk.change(replies=[{**LOST, 'host': 1}]
                    + [{**LOST, 'host': 1, 'runs': 0}] * 999)
        b.expect('preempt', 'failed')
        b.sees('self: own')
        check(b.is_aborting(), 'the result is unknown')
        equal(b.call('aborting', 'c', 'd', *b.disks), [False], 'another volume')
        disk.change(replies=[])
        pair.wait_for(lambda: not b.is_aborting(), 'the path is back', 60)


def test_lost_data():
    """None of these means that the disk has no keys."""
    a, _, (disk,) = sides()
    for reply in ({}, {'zeroes': 1, 'host': 1}, {'zeroes': 1, 'resid': 1020},
                  {'zeroes': 1, 'resid': 99999}):
        disk.change(replies=[reply] * 9)
        a.sees(None)


def test_many_keys():
    keys = {f'path{i}': KEYS['b'] for i in range(2000)}
    a, _, _ = sides(keys={**keys, 'c': KEYS['c']})
    a.sees('none: peer stranger')


def test_pile():
    """Four commands that hang have marked the first disk."""
    a, _, (disk,) = sides()
    with open(disk.path) as file:
        fcntl.lockf(file, fcntl.LOCK_SH, 4, 4)
        equal(a.send('register', 500)[0]['result'], 'failed', 'the fifth')
        equal(options(disk), '', 'commands')
        fcntl.lockf(file, fcntl.LOCK_UN, 1, 6)
        a.expect('register')


def test_unit_attention():
    """It is no reason to do without APTPL."""
    a, _, (disk,) = sides(attention={'a': 3})
    a.expect('register')
    check(disk.state()['lasting'], 'the key survives a power loss')
    disk.change(attention={'a': 1000})
    equal(a.send('reserve', 1000)[0]['result'], 'failed', 'without end')


def test_strangers():
    a, _, (disk,) = sides(keys={'c': KEYS['c'], 'b': KEYS['b']}, holder='c',
                          type=5)
    a.sees('stranger: peer stranger')
    disk.change(keys={'a': KEYS['a'], 'x': KEYS['a']}, holder='x', type=1)
    a.sees('stranger: own')
    a.expect('reserve', 'refused')
    disk.change(type=5)  # another path of this machine holds it
    a.expect('reserve')


def test_one_command_for_each_disk():
    a, _, (first, second) = sides(2)
    a.disks = [f'-{first.path}', first.path, first.path, f'-{second.path}', '']
    equal([answer['result'] for answer in a.send('register')],
          ['unused', 'done', 'done', 'unused', 'failed'], 'results')
    equal((options(first), options(second)), ('-I', ''), 'commands')


def test_hanging_disk():
    a, _, (dead, _) = sides(2, keys={'b': KEYS['b']})
    dead.change(faults={'a': 'hang'})
    for limit in (1000, 4000, 30000):  # longer only on a slow machine
        first, second = a.send('read', limit)
        equal(first, {'result': 'failed', 'why': 'it does not answer'},
              'the disk that hangs')
        if second.get('keys') == 'none: peer':
            return
    check(False, f'the disk that answers: {second}')


def test_known_to_hang():
    """Disks that hung answer again, but slowly.  A raidz1 can spare one."""
    for slow, delay, result in ((1, 600_000, 'failed'), (2, 1000, 'done')):
        a, _, disks = sides(3)
        a.disks = a.disks[:slow]
        for disk in disks[:slow]:
            disk.change(delays={'a': 600_000})
        marks = Path(a.variables['TWINLOG_SYSROOT'], 'run/twinlog.silent')
        pair.wait_for(lambda: a.send('read', 100) and marks.exists(), 'a mark',
                      60)
        for mark in marks.iterdir():  # silent since the boot
            mark.write_bytes(bytes(8) + mark.read_bytes()[8:])
        for disk in disks[:slow]:
            disk.change(delays={'a': delay})
        a.disks = [disk.path for disk in disks]
        equal([answer['result'] for answer in a.send('register', 30_000)],
              [result, 'done', 'done'], f'{slow} slow disks')
        check(a.milliseconds < 30_000, 'the registration waits for its limit')
        equal(options(disks[0]), '-I' * (result == 'done'), 'its commands')


def test_recovered():
    """After an outage, the labels have their full time again."""
    a, _, (disk,) = sides(faults={'a': 'hang'})
    marks = Path(a.variables['TWINLOG_SYSROOT'], 'run/twinlog.silent')
    pair.wait_for(lambda: a.send('read', 100) and marks.exists(), 'a mark', 60)
    for mark in marks.iterdir():
        mark.write_bytes(bytes(8) + mark.read_bytes()[8:])
    disk.change(faults={})
    disk.relabel(delay_ms=500)
    a.sees('none:')
    equal(len(a.call('scan', disk.path, limit=30_000)), 1, 'pools')


def test_failed_probe():
    """A broken disk does not lack reservations, nor hide one that does."""
    a, _, (broken, other) = sides(2)
    broken.change(faults={'a': 'hang'})
    equal(a.send('supported', 300), [], 'a disk that hangs')
    for reply in ({'host': 1}, {'sense': 0x020400}, {'sense': 0x044400}):
        broken.change(faults={}, replies=[reply] * 9)
        equal(a.send('supported'), [], str(reply))
    os.unlink(broken.path)
    other.change(types=[])
    contains(a.send('supported')[0], other.path, 'the cause')


def test_failures():
    a, _, (disk,) = sides(faults={'a': 2})
    contains(a.send('register')[0]['why'], 'not ready', 'a disk is not ready')
    disk.change(faults={}, types=[1, 3])
    contains(a.send('supported')[0], f'{disk.path}: it lacks', 'no type 5')
    disk.change(types=[])
    contains(a.send('supported')[0], 'does not support', 'no reservations')
    a.sees(None)
    a.disks = ['/dev/null']
    contains(a.send('supported')[0], 'neither a SCSI nor an NVMe', 'no disk')


if __name__ == '__main__':
    pair.main(test_fence, test_fallbacks, test_unit_attention, test_strangers,
              test_replies, test_lasting_errors, test_not_stored, test_evict,
              test_slow_abort, test_lost_answers, test_full_run,
              test_lost_data, test_many_keys, test_pile,
              test_one_command_for_each_disk, test_hanging_disk,
              test_known_to_hang, test_recovered, test_failed_probe,
              test_failures)
