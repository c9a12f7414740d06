"""After a move or a takeover, the same datasets are mounted and shared."""

import json

from lib import mounts, pair
from lib.mounts import notes, served, zfs
from lib.pair import check, contains, equal
from lib.verdicts import WAIT, prepared, verdict


def test_carried():
    site = mounts.install(prepared()).start()
    a, b = site.nodes
    zfs(a, 'create sharenfs=rw=* tank/closed', 'create tank/replica',
        'create canmount=noauto sharenfs=rw=* tank/hand', 'share tank/hand',
        'create canmount=noauto tank/hand/heir',
        'create canmount=noauto tank/ro', 'mount -oro tank/ro',
        'set receive_resume_token=1-e604 tank/ro',
        'create mountpoint=/tank/ro/in tank/in', 'mount tank/in',
        'create mountpoint=/far tank/in/far', 'mount tank/in/far')
    before = served(a)
    a.run('move')
    site.settle(b)
    equal(served(b), before, 'the mounts and shares after a move')
    verdict(b, 'ready', [], ['left-unmounted@b'])

    # An outdated note unmounts nothing under the clients.
    b.stop_agent()
    zfs(b, 'mount tank/replica')
    before = served(b)
    b.follow()
    b.says('this machine serves', 2)
    equal(served(b), before, 'the mounts and shares after a restart')

    # Nobody asks for a check.
    zfs(b, 'share tank/closed', 'set sharenfs=off tank/hand',
        'unmount tank/hand', 'unmount tank/replica')
    before = served(b)
    pair.wait_for(lambda: notes(b) == {'tank/ro': 'ro', 'tank/replica': 'no'},
                  'the notes follow', WAIT, 0.5)
    b.power_cut()
    pair.wait_for(a.has, 'the takeover', 2 * WAIT)
    a.serves()
    equal(served(a), before, 'the mounts and shares after a takeover')


def test_left_alone():
    """Backups are not mounted for a moment, even if they are too new to be
    noted, and a network mount gives way."""
    site = mounts.install(prepared())
    a, b = site.nodes
    a.zpool('import', '-d', site.shelf, 'tank')
    zfs(a, 'create mountpoint=/home tank/home', 'mount -a',
        'create sharenfs=rw=* tank/adopted')
    site.start()
    zfs(a, 'create mountpoint=/etc tank/backup')
    verdict(a, 'ready', [], ['left-unmounted@a'])
    check('adopted' not in a.read('proc/self/mounts'), 'the agent mounts it')
    a.stop_agent()
    zfs(a, 'create mountpoint=/var/lib sharenfs=rw=* tank/new-backup',
        'create mountpoint=/home tank/new-twin', 'create tank/new')
    b.write('home/user/file', '')
    b.write('proc/self/mounts', 'pair:/home /home nfs4 rw 0 0\n'
            'far:/x /tanker nfs4 rw 0 0\n')
    b.write('bin/umount', '#!/bin/sh\nsed -i "\\| $5 nfs|d"'
            ' "$TWINLOG_SYSROOT/proc/self/mounts"; sleep 600\n')
    a.power_cut()
    pair.wait_for(b.has, 'the takeover', 2 * WAIT)
    b.serves()
    equal([line.split()[0] for line in served(b)],
          ['far:/x', 'tank', 'tank/home', 'tank/new'], 'the mounts and shares')
    b.says('tank/new-backup stays unmounted, since it would hide')


def test_not_carried():
    site = mounts.install(prepared()).start()
    a, b = site.nodes
    zfs(a, 'create tank/data', 'mount tank/data',
        'create canmount=noauto mountpoint=/tank/data tank/twin')

    # An outdated note covers no other dataset.
    a.stop_agent()
    zfs(a, 'set twinlog:mounted=yes tank/twin')
    a.follow()
    a.says('this machine serves', 2)
    check('twin' not in a.read('proc/self/mounts'), 'the twin is mounted')

    # A mount that has failed is tried again.
    b.write('blocked/tank/data', '')
    a.run('move', expect=pair.FAILED)
    verdict(b, 'ready', [], ['not-served@b', 'extra-mount@b'])
    b.run('move')
    check('tank/data' in a.read('proc/self/mounts'), 'tank/data is mounted')


def test_shutdown():
    """It notes the last mounts, but no unmount."""
    a, b = mounts.install(prepared()).start().nodes
    zfs(a, 'create tank/late', 'create tank/data', 'mount tank/data')
    verdict(a, 'ready')
    a.write('bin/systemctl', a.read('bin/systemctl').replace(
        '\n', '\n[ "$1" != is-system-running ] || exec echo stopping\n', 1))
    zfs(a, 'unmount tank/data')
    verdict(a, 'ready', [], ['extra-mount@a'])
    a.stop_agent()
    zfs(a, 'mount tank/late')
    a.run('pools leave')
    b.serves()
    contains(b.read('proc/self/mounts'), ['tank/late', 'tank/data'], 'mounts')


def test_write_through():
    """It does not wait for notes that would take a quarter of an hour."""
    site = mounts.install(prepared()).start()
    a, b = site.nodes
    a.write('bin/zfs', mounts.ZFS.replace(
        '\n', '\ncase $* in set*:mounted=*) sleep 1 ;; esac\n', 1))
    a.write('file-systems', json.dumps(
        {'tank': {}} | {f'tank/{n}': {} for n in range(900)}))
    zfs(a, 'mount tank/0')
    a.says('noting the state')
    b.power_cut()
    pair.wait_for(lambda: site.logs() == ['OFFLINE'], 'write-through', 2 * WAIT)


if __name__ == '__main__':
    pair.main(test_carried, test_left_alone, test_not_carried, test_shutdown,
              test_write_through)
