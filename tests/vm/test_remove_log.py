"""`zpool remove` takes the volume out of a pool under fsync load, also while
the partner is away, or the device dead; nothing that was acknowledged is lost.

With the device dead, the kernel may wait for ever for the blocks of the log of
a dataset that is not mounted: these tests follow twinlog-recovery(7).
"""

from lib import pair
from lib.pair import check
from lib.vm import storage
from lib.vm.attached import FAILS
from lib.vm.machines import Lab
from lib.vm.storage import NAME, PATIENT, more_files

DEADLINE = 5


def remove(machine):
    machine.run(f'zpool remove tank {NAME}')
    check('logs' not in machine.text('zpool status tank'), 'the log is removed')
    more_files(machine, 'without a log device')


def leave_blocks(machine):
    """In the log, of a dataset that nobody has mounted."""
    machine.run('zfs create tank/other && dd if=/dev/zero bs=4k count=9'
                ' of=/tank/other/file conv=fsync && zfs unmount tank/other')


def judge_after_power_cut(lab):
    """The log is not needed for the import any more."""
    lab.a.power_cut()
    lab.b.run('zpool import -f -o cachefile=none -d /dev/vda1 tank')
    storage.nothing_is_lost(lab.b)


def test_normal():
    """And back again, on a device that has been a log before."""
    lab = Lab().start()
    storage.pool_under_load(lab, 'remove', **PATIENT)
    remove(lab.a)
    before = storage.log_writes(lab.a)
    lab.a.run(f'zpool add -f tank log {NAME}')
    more_files(lab.a, 'with the log device again')
    check(storage.log_writes(lab.a) > before, 'the log device is used again')
    storage.log_is_whole(lab.a)
    remove(lab.a)
    storage.detach(lab.a)
    judge_after_power_cut(lab)


def test_degraded():
    """The partner lost its power, and the log fails."""
    lab = Lab().start()
    storage.pool_under_load(lab, 'remove', deadline=DEADLINE, **FAILS)
    lab.b.power_cut()
    storage.await_states(lab.a, 'Connecting')
    more_files(lab.a, 'without the partner')
    remove(lab.a)
    lab.b.start()
    judge_after_power_cut(lab)


def test_given_up():
    """... and ZFS uses the log no more: first the node, then ZFS go on."""
    lab = Lab().start()
    storage.pool_under_load(lab, 'remove', deadline=DEADLINE, **FAILS)
    leave_blocks(lab.a)
    lab.b.power_cut()
    lab.a.wait('zpool status tank | grep -E "slog0 +(FAULTED|UNAVAIL)"')
    storage.twinlog(lab.a, 'degrade --fenced')
    lab.a.run(f'zpool clear tank {NAME}')
    remove(lab.a)
    lab.b.start()
    judge_after_power_cut(lab)


def test_dead():
    """The device fails every request, and stays so."""
    lab = Lab().start()
    storage.pool_under_load(lab, 'remove', **PATIENT)
    leave_blocks(lab.a)
    said = storage.detach(lab.a, '--disconnect')
    check('zpool set failmode=continue POOL' in said, said)
    more_files(lab.a, 'without the device')
    lab.a.run('zpool set failmode=continue tank')
    remove(lab.a)
    lab.a.run('zpool set failmode=wait tank')
    judge_after_power_cut(lab)


if __name__ == '__main__':
    pair.main(test_normal, test_degraded, test_given_up, test_dead)
