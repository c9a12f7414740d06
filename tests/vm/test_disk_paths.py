"""The disk layer on LIO and nvmet: paths that fail and return, aborts that the
target holds, and setups in which the fence is weaker or cannot hold.
"""

import contextlib

from lib import pair
from lib.pair import check, contains, equal, wait_for
from lib.vm import one_guest, targets
from lib.vm.machines import SLOW
from lib.vm.one_guest import Lio, Nvmet, Side

WAIT = SLOW // 4
# Less than the 100 seconds for which Linux waits for a path in transition.
LIMIT = 60_000


def hold(side):
    side.expect('register')
    side.expect('reserve')


def take(side):
    for command in ('register', 'preempt', 'reserve'):
        (answer,) = side.send(command, LIMIT)
        equal(answer, {'result': 'done', 'why': ''}, command)
        check(side.milliseconds < LIMIT, f'{command} waits for its limit')
        print(f'    {command}: {side.milliseconds} ms')


def attribute(guest, device, name):
    return guest.text(f'cat /sys/block/{device[5:]}/{name}')


def in_use(guest, map_, path):
    """Does the kernel send the map's requests to PATH?"""
    return f' {attribute(guest, path, "dev")} A ' in guest.text(
        f'dmsetup status {attribute(guest, map_, "dm/name")}')


def forget_cache(guest, path):
    """As after a MODE SENSE that a reserved disk has refused."""
    guest.run('echo temporary write through | tee'
              f' /sys/block/{path[5:]}/device/scsi_disk/*/cache_type')


@contextlib.contextmanager
def writing(guest, device):
    """No write to DEVICE may fail meanwhile."""
    guest.run('touch /tmp/writing')
    guest.spawn(f'while [ -e /tmp/writing ]; do dd if=/dev/zero of={device}'
                ' bs=4k count=4 oflag=direct 2>/dev/null && echo ok ||'
                ' echo failed; sleep 0.2; done; echo end', '/tmp/writes')
    yield
    guest.run('rm /tmp/writing')
    guest.wait('grep end /tmp/writes', WAIT)
    equal(set(guest.text('cat /tmp/writes').split()), {'ok', 'end'}, 'writes')


def only_through(guest, disk, b, path, others):
    """PATH returns, or is new, under load, and then is the last one."""
    with writing(guest, b.disks[0]):
        disk.alua(path, 'active')
        wait_for(lambda: in_use(guest, b.disks[0], path), path, WAIT, 1)
        for other in others:
            disk.alua(other, 'unavailable')
        guest.run(one_guest.write(b.disks[0], path), WAIT)
    equal(disk.content(), path, 'the block')
    for other in others:
        disk.alua(other, 'active')
        wait_for(lambda: in_use(guest, b.disks[0], other), other, WAIT, 1)


def alua(guest):
    disk = Lio(guest)
    a = Side(guest, 'a', disk.path('a'))
    good, away = disk.path('b'), disk.path('b')
    size = attribute(guest, away, 'size')
    with one_guest.multipath(guest, [good, away]) as map_:
        b = Side(guest, 'b', map_)
        for state in ('unavailable', 'transitioning'):
            print(f'  a path is {state}', flush=True)
            hold(a)
            forget_cache(guest, away)
            # multipathd neither notices the path nor answers.
            stop = 'kill -%s $(pidof multipathd)'
            guest.run(stop % 'STOP' if state == 'unavailable' else 'true')
            disk.alua(away, state)
            take(b)
            check(not in_use(guest, map_, away), 'the path has no key')
            guest.run(stop % 'CONT')
            b.send('tend')
            check(b.writes() and not a.writes(), 'only b can write')
            b.call('resize', map_, limit=LIMIT)
            check(b.milliseconds < LIMIT, 'the rescan waits for the path')
            equal([attribute(guest, away, name)
                   for name in ('size', 'queue/write_cache')],
                  [size, 'write back'], 'the path')
            only_through(guest, disk, b, away, [good])
            b.expect('clear')

        print('  a new session', flush=True)
        guest.run("sed -i 's/devnode.*/devnode \"!^sd\"\\n devnode \"^%s$\"/'"
                  ' /etc/multipath.conf; multipathd reconfigure'
                  % a.disks[0][5:])
        hold(b)
        with writing(guest, map_):
            new = disk.path('b')
            guest.wait(f'ls /sys/block/{new[5:]}/holders | grep dm-', WAIT)
        print(f'    it has {attribute(guest, new, "queue/write_cache")}')
        only_through(guest, disk, b, new, [good, away])
        forget_cache(guest, new)
        b.send('tend')
        equal(attribute(guest, new, 'queue/write_cache'), 'write back', new)


def held_abort(guest, kind):
    """The abort outlives every process that has sent it."""
    disk = kind(guest)
    a, b = (Side(guest, name, disk.path(name)) for name in 'ab')
    hold(a)
    b.expect('register')
    a.expect('evict')
    a.sees('self: own')
    check(a.writes() and not b.writes(), 'only a can write')
    b.expect('register')
    disk.hold(a.disks[0], 'old')
    contains(b.send('preempt', 5000)[0]['why'], 'still aborting', 'the limit')
    # LIO holds these too.  They must not end the session, which takes 45 s.
    guest.spawn(f'dd if={b.disks[0]} count=1 iflag=direct', '/dev/null')
    b.send('read', 50_000)
    guest.run('kill -9 $(pidof twinlog-disks)')
    equal(b.send('register', 1000)[0]['result'], 'failed', 'a later change')
    check(b.is_aborting(), 'the abort runs')
    disk.release()
    wait_for(lambda: not b.is_aborting(), 'the end of the abort', WAIT)
    b.sees('self: own')
    if kind is Lio:
        equal(attribute(guest, b.disks[0], 'device/timeout'), '30', 'timeout')
    check(b.writes() and not a.writes(), 'only b can write')
    a.expect('register')
    b.expect('preempt')
    b.sees('self: own')


def not_stored(guest):
    for kind in (Lio, Nvmet):
        disk = kind(guest)
        a, b = (Side(guest, name, disk.path(name)) for name in 'ab')
        guest.run(f'rm -rf {targets.PR_DIRECTORY}')
        hold(a)
        check(b.send('register')[0].get('no_aptpl'), 'the key is not stored')
        b.expect('preempt')
        check(b.writes() and not a.writes(), 'only b can write')
    guest.run(f'mkdir {targets.PR_DIRECTORY}')


def same_host(guest):
    disk = Nvmet(guest)
    a, b, clone = (Side(guest, name, disk.path(host))
                   for name, host in ('aa', 'bb', 'ba'))
    hold(a)
    equal([side.send('read')[0].get('same_host') for side in (a, b, clone)],
          [None, None, True], 'the same host identifier')
    contains(clone.send('register')[0]['why'], 'same NVMe host', 'the cause')
    a.sees('self: own')


def two_paths(guest):
    disk = Lio(guest)
    devices = {'a': [disk.path('a')], 'b': [disk.path('b'), disk.path('b')]}
    both = one_guest.Pair(guest, [disk], devices).start()
    wait_for(lambda: 'run multipathd' in both.check(), 'the advice', WAIT, 5)
    for name in 'ab':
        both.crash(name)


def test_paths():
    guest = one_guest.Lab().start()
    for part, *more in ((alua,), (held_abort, Lio), (held_abort, Nvmet),
                        (not_stored,), (same_host,), (two_paths,)):
        print(f'  {part.__name__}', flush=True)
        part(guest, *more)


if __name__ == '__main__':
    pair.main(test_paths)
