"""A pair at home on Debian: the package is installed and units are enabled
once, and from then on a reboot under load or a stop of the other machine loses
nothing that was acknowledged and waits for nobody.

TWINLOG_REBOOTS: how many of the active machine (2).
"""

import os
import time

from lib import pair
from lib.vm import debian, storage

REBOOTS = int(os.environ.get('TWINLOG_REBOOTS', '2'))


def test_reboots():
    lab = debian.new_pool()
    active = lab.a
    for number in range(1, REBOOTS + 1):
        active = debian.reboot(lab, active, number)


def test_without_package():
    lab = debian.new_pool(install=debian.by_meson)
    debian.reboot(lab, lab.a, 1)


def test_stops():
    """All that stops a node takes the pool to the other machine first; what a
    program uses stays, and the program does not notice."""
    lab = debian.new_pool()
    active = lab.a
    active.write_files('used')
    active.run(f'systemctl stop {active.units("-pools")}', may_fail=True)
    storage.more_files(active, 'in use')
    active.run(f'systemctl start {active.units("-pools")};'
               ' systemctl stop load')
    for command in (f'systemctl restart {active.units("")}',
                    'systemctl isolate rescue.target'):
        began = time.monotonic()
        active.run(command)
        lab.other(active).await_pool()
        print(f'{command}: {lab.other(active).name} served after'
              f' {time.monotonic() - began:.1f} s', flush=True)
        storage.nothing_is_lost(lab.other(active))
        active.run('systemctl isolate multi-user.target')
        active = lab.other(active)
        storage.await_pair(active)
        active.write_files(f'more-{active.name}')


def test_alone():
    """The other machine is off: the pool comes back with this one."""
    lab = debian.new_pool('spool = /var/lib/twinlog/slog0.spool\n')
    lab.b.turn_off('systemctl poweroff')
    lab.a.write_files('alone')
    lab.a.turn_off('systemctl reboot')
    lab.a.start()
    lab.a.await_pool()
    storage.nothing_is_lost(lab.a)


def test_by_hand():
    """Without the unit of the pools a reboot does not wait for the log, and
    loses nothing either.  Nor does a node miss anything when that of another
    volume ends."""
    lab = debian.new_pool(units=('',))
    lab.a.run('cd /etc/twinlog && sed "s/slog0/slog1/; s/:10810/:10811/"'
              ' slog0.conf >slog1.conf && systemctl start twinlog@slog1 &&'
              ' systemctl stop twinlog@slog1')
    lab.a.run('twinlog status slog0 && test -S /run/twinlog/slog0.nbd')
    # Only at the top of the hierarchy does the weight count against ZFS.
    lab.a.run('grep -x 10000 /sys/fs/cgroup/twinlog@slog0.service/cpu.weight')
    lab.a.write_files('hand')
    took = lab.a.turn_off('systemctl reboot')
    print(f'off after {took:.1f} s')
    lab.b.run('twinlog-failover slog0 --fenced --pool tank')
    storage.nothing_is_lost(lab.b)


if __name__ == '__main__':
    pair.main(test_reboots, test_without_package, test_stops, test_alone,
              test_by_hand)
