"""The failures of twinlog-takeover(7) whose outcome depends on ZFS, the kernel
or the disks, under NFS load.  tests/sim/machines/rows.c has the whole table.
"""

import time

from lib import pair
from lib.pair import check, equal, stays, wait_for
from lib.vm import hangs, scsi, storage, takeover
from lib.vm.machines import SLOW
from lib.vm.storage import VOLUME
from lib.vm.takeover import DEADLINE, LOST_FOR, PROMOTED

ALONE = r'view \d+: .* ONLY copy'


def without_write_through(service):
    """The primary will keep its log on the only copy."""
    for machine in (service.standby, service.active):
        service.begin(f'{machine.name} restarts with write-through=off')
        machine.run(f'echo write-through = off >>/etc/twinlog/{VOLUME}.conf &&'
                    f' sync -f /etc && systemctl restart twinlog@{VOLUME}')
        if machine is service.active:
            service.moves()
        service.rejoins()
        takeover.await_ready(service.active)


def cut_cable(service):
    service.site.cable('down')
    service.await_logged(service.active, ALONE)
    wait_for(lambda: takeover.status(service.standby)['disk-state'] ==
             'Outdated', 'the standby learns that it has lost', SLOW / 4, 3)
    service.stays()
    check(all(takeover.is_reserved(service.active)), 'the disks are reserved')


def link_fails_briefly(service):
    service.begin('the link to the clients fails for less than a minute')
    service.active.link(False)
    time.sleep(LOST_FOR + 10)
    service.active.link(True)
    service.stays()


# ---- The active machine lives, and is fenced ----

def stands_still(service):
    service.begin('the active machine stands still, and wakes')
    service.active.pause()
    service.moves()
    service.standby.resume()
    service.await_reset(service.standby)
    service.rejoins(resets=1)
    service.report()


def send(machine, signal, unit):
    machine.run(f'systemctl kill --kill-whom=main -s {signal} {unit}@{VOLUME}')


def nbdkit_dies(service):
    """If its log returned errors, ZFS would acknowledge writes that no replay
    can reach.  The fence is delayed until the empty node is back, as on a
    machine that restarts nbdkit quickly."""
    service.begin('its nbdkit is killed')
    # Otherwise systemd would replace the stopped agent.
    service.standby.run('systemctl service-watchdogs no')
    send(service.standby, 'STOP', 'twinlog-pools')
    send(service.active, 'KILL', 'twinlog')
    service.await_logged(service.active, 'holding|given up')
    counts = service.load.counts()
    stays(lambda: service.load.counts() == counts, 20,
          'ZFS acknowledges writes without its log', 1)
    check(not service.logged(service.active, 'given up'), 'the log has failed')
    send(service.standby, 'CONT', 'twinlog-pools')
    service.moves()
    service.active.run('systemctl service-watchdogs yes')
    service.await_reset(service.standby)
    service.rejoins(resets=1)


def primary_is_too_slow(service):
    """It learns of the takeover only from the disks."""
    service.begin('the cable is cut, and the primary is too slow to ask')
    service.active.pause()
    service.site.cable('down')
    service.moves()
    service.standby.resume()
    service.await_reset(service.standby)
    service.site.cable('up')
    service.rejoins(resets=1)
    service.report()


def only_nbdkit_dies(service):
    """Nobody can take over, so ZFS must continue without its log."""
    service.begin('nbdkit is killed while it has the only copy')
    cut_cable(service)
    send(service.active, 'KILL', 'twinlog')
    service.site.cable('up')
    service.await_logged(service.active, 'given up')
    service.report()
    check(not service.logged(service.standby, PROMOTED), 'the standby promoted')
    equal(service.new_resets(service.active), 0, 'resets of the active machine')


def only_copy_stays(service):
    service.begin('the sentinel hangs while the machine has the only copy')
    machine = service.active
    service.site.cable('down')
    machine.wait(f'grep -x inactive {hangs.WATCHDOG}')
    sentinel = machine.text('pgrep -x sentinel')
    machine.run(f'kill -STOP {sentinel}')
    stays(lambda: service.new_resets(machine) == 0, hangs.TIMEOUT + 5,
          'the watchdog has reset the only copy', 1)
    machine.run(f'kill -CONT {sentinel}')
    service.site.cable('up')
    machine.wait(f'grep -x active {hangs.WATCHDOG}')
    service.stays()
    takeover.await_ready(machine)


def test_fenced():
    """Without write-through, a cut cable leaves the log on the only copy."""
    service = takeover.new_service(write_through='off')
    hangs.is_taken_over(service, hangs.move, 'so does the move')
    stands_still(service)
    nbdkit_dies(service)
    hangs.give_watchdog(service.active)
    only_copy_stays(service)


def test_cable():
    service = takeover.new_service()
    link_fails_briefly(service)
    takeover.await_ready(service.active)
    primary_is_too_slow(service)
    without_write_through(service)
    only_nbdkit_dies(service)


# ---- The disks and the clients' network ----

def active_loses_disks(service):
    service.begin('the active machine loses its disks')
    old = service.active
    old.unplug()
    service.moves()
    service.await_reset(old)
    old.plug()
    service.rejoins(resets=1)


def watched_link_fails(service):
    service.begin('the link to the clients fails')
    service.active.link(False)
    service.moves()
    service.standby.link(True)
    service.rejoins()


def test_disks():
    service = takeover.new_service(watch_link='eth2')
    active_loses_disks(service)
    takeover.await_ready(service.active)
    watched_link_fails(service)


# ---- The arbiter's disks ----

def arbiter_status(machine):
    return machine.run(f'twinlog-arbiter-disk status {VOLUME}',
                       may_fail=True).status


def one_disk_fails(service):
    """A takeover works without it."""
    service.begin('one of three disks fails')
    for machine in service.site.nodes:
        machine.unplug(3)
    service.stays()
    equal(arbiter_status(service.active), 1, 'status of the arbiter')
    service.pull_the_plug('a power cut with two of three disks')
    service.restart_standby(luns=(1, 2))


def disk_is_replaced(service):
    service.begin('the disk is replaced')
    service.site.target.erase(3)
    for machine in service.site.nodes:
        machine.plug(3)
    active, new = service.active, scsi.by_id(3)
    active.wait(f'test -b {new}')
    takeover.without_zed(active, f'zpool replace -w tank {new}-part1 {new}')
    active.run(f'twinlog-arbiter-disk add {VOLUME} {new}-part9')
    # The standby's agent may have found the partitions, and have one open.
    service.standby.wait(f'blockdev --rereadpt {new} && udevadm settle')
    for machine in service.site.nodes:
        equal(arbiter_status(machine), 0, 'status of the arbiter')
    active.wait('zpool list -H -o health tank | grep ONLINE')
    service.stays()


def two_partitions_fail(service):
    service.begin('two of three arbiter partitions are erased')
    for lun in (1, 2):
        service.active.run(f'dd if=/dev/zero of={scsi.by_id(lun)}-part9 bs=1M'
                           ' count=3 oflag=direct')
    equal(arbiter_status(service.active), 2, 'status of the arbiter')
    stays(lambda: not service.logged(service.standby, PROMOTED), 2 * DEADLINE,
          'the standby has become Primary', 1)
    service.stays()
    check(storage.pool_is_healthy(service.active), 'the pool is healthy')
    service.begin('a power cut without an arbiter')
    service.active.power_cut()
    service.nobody_serves(service.standby)


def test_arbiter():
    service = takeover.new_service()
    one_disk_fails(service)
    disk_is_replaced(service)
    two_partitions_fail(service)


if __name__ == '__main__':
    pair.main(test_fenced, test_cable, test_disks, test_arbiter)
