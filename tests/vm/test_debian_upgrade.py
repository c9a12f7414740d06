"""The package under a pool that is written to: an upgrade restarts nothing, a
removal is refused while a node runs and keeps its state afterwards, and a purge
says what it deletes.  Nothing that was acknowledged is lost.

TWINLOG_OLD_PACKAGE: what to upgrade from (the same with a lower version).
"""

import os
import time
from pathlib import Path

from lib import pair
from lib.pair import check, equal
from lib.vm import debian, storage
from lib.vm.storage import NAME, VOLUME

KEPT = (f'/etc/twinlog/{VOLUME}.conf', f'/var/lib/twinlog/{VOLUME}.state')


def old_package():
    if 'TWINLOG_OLD_PACKAGE' in os.environ:
        return Path(os.environ['TWINLOG_OLD_PACKAGE']).read_bytes()
    return debian.with_version('~old')


def processes(machine):
    return machine.text('systemctl show -p Id,MainPID,InvocationID '
                        + machine.units('', '-attach', '-pools'))


def upgrade(lab):
    lab.a.write_files('upgrade')
    for machine in lab.nodes:
        before, began = processes(machine), time.monotonic()
        said = debian.by_apt(machine)
        print(f'{machine.name} was upgraded in'
              f' {time.monotonic() - began:.1f} s', flush=True)
        check('these go on with version' in said, said)
        refused = machine.run('apt-get remove -y twinlog', may_fail=True)
        check(refused.status != 0 and b'is not removed' in refused.output,
              f'a removal while the node runs: {refused}')
        equal(machine.text('dpkg --audit twinlog'), '',
              'what dpkg has left undone')
        storage.more_files(lab.a, 'after the upgrade')
        equal(processes(machine), before, 'the processes of the units')
    storage.log_is_whole(lab.a)


def restart(lab):
    """The new version on `b` takes over from the old one, which loses its
    power."""
    lab.b.run(f'systemctl restart {lab.b.units("")}')
    storage.await_states(lab.b, 'UpToDate')
    storage.await_pair(lab.a)
    storage.more_files(lab.a, 'with the new node')
    storage.log_is_whole(lab.a)
    debian.power_cut(lab)


def remove(machine):
    machine.run(f'systemctl disable --now {machine.units("")}')
    machine.run('apt-get remove -y twinlog')
    machine.run('! command -v twinlog && ! pidof nbdkit twinlog &&'
                f' ls {" ".join(KEPT)}')


def install_again(machine):
    """It goes on with what was kept."""
    debian.by_apt(machine)
    machine.run(f'systemctl enable --now {machine.units("")}')
    storage.await_states(machine, 'Secondary', 'UpToDate')


def purge(machine):
    said = machine.text('apt-get purge -y twinlog')
    for path in KEPT:
        check(f'deleted {path}' in said, said)
    equal(machine.text('find /etc /usr/bin /usr/lib/systemd /usr/lib/udev'
                       ' /usr/share/ /var/lib -maxdepth 4 -name "*twinlog*"'
                       ' ! -name "twinlog-agent*"'),
          '', 'what a purge leaves')
    machine.no_unit_failed()


def test_upgrade_and_removal():
    old = old_package()
    lab = debian.new_pool(debian.NOTIFY,
                          install=lambda machine: debian.by_apt(machine, old))
    upgrade(lab)
    restart(lab)
    lab.b.write_files('removal')
    remove(lab.a)
    storage.more_files(lab.b, 'without the other node')
    install_again(lab.a)
    storage.log_is_whole(lab.b)
    lab.b.run(f'zpool remove tank {NAME}')
    storage.detach(lab.b)
    for machine in lab.nodes:
        remove(machine)
    # The last node has saved the volume, which a purge would keep.
    lab.b.run(f'rm {KEPT[1]}.saved')
    for machine in lab.nodes:
        purge(machine)
    storage.more_files(lab.b, 'without twinlog')
    lab.b.power_cut()
    lab.a.run('zpool import -f -o cachefile=none tank')
    storage.nothing_is_lost(lab.a)


if __name__ == '__main__':
    pair.main(test_upgrade_and_removal)
