"""The recipe of twinlog-services(7), as printed, under open-iscsi and NFS: a
planned move, pulled plugs, and a zvol that goes missing.  Only the password
admits the initiator, also to a target that was restored from the pool.

TWINLOG_PLUGS: how many plugs (2).
"""

import os
import re
import time

from lib import pair
from lib.pair import check, contains, equal
from lib.vm import iscsi, takeover
from lib.vm.site import Site
from lib.vm.storage import PARAMETERS, VOLUME

PLUGS = int(os.environ.get('TWINLOG_PLUGS', '2'))
SIZE = 65536  # bytes that are written without a flush
AS_NOBODY = '/usr/bin/setpriv --reuid 65534 --regid 65534 --clear-groups'


def mark(initiator, key):
    """Give the second disk, which nobody flushes, a new key and new data.  The
    initiator does not ask for APTPL."""
    disk = initiator.disks[1]
    initiator.client.run(
        f'sg_persist -n -o --register -K {key - 1:x} -S {key:x} {disk} &&'
        f' sg_persist -n -o --reserve -K {key:x} -T 1 {disk} &&'
        f' head -c {SIZE} /dev/urandom >/tmp/mark &&'
        f' dd if=/tmp/mark of={disk} bs={SIZE} oflag=direct')


def judge(service, initiator, since, key):
    count, disk = initiator.is_unharmed(), initiator.disks[1]
    initiator.client.run(f'dd if={disk} bs={SIZE} count=1 iflag=direct |'
                         ' cmp - /tmp/mark')
    contains(initiator.client.text(f'sg_persist -n -r {disk}'),
             [f'Key={key:#x}\n', 'Write Exclusive'], 'the reservation')
    print(f'{service.name}: {count} blocks flushed so far, 0 lost, no errors,'
          ' same WWIDs and reservation; pause of iSCSI'
          f' {initiator.longest_pause(since):.1f} s', flush=True)


def move(service, initiator):
    since = initiator.count()
    mark(initiator, 1)
    service.begin('a move')
    service.active.run(f'twinlog move {VOLUME}')
    service.moves()
    judge(service, initiator, since, 1)
    service.rejoins()


def print_returns(service, initiator):
    """From the address to each client's first write, which needs no grace."""
    address, target = (
        service.await_logged(service.active, f'Finished {unit}').time
        for unit in ('twinlog-address@', iscsi.UNIT))
    promoted = service.logged(service.active, takeover.PROMOTED).time
    uptime = float(initiator.client.text('cat /proc/uptime').split()[0])
    boot, notes = time.monotonic() - uptime, service.load.notes()
    times = {name: min(boot + note.seconds for note in its
                       if boot + note.seconds > promoted)
             for name, its in (('NFSv3', notes['v3-append']),
                               ('NFSv4.2', notes['v4.2-append']),
                               ('iSCSI', initiator.notes()))}
    print(f'{service.name}: seconds after the address:', ', '.join(
        f'{name} {at - address:.1f}'
        for name, at in (times | {'the target': target}).items()), flush=True)


def plug(service, initiator, number):
    """No transaction group may save the writes that only the log should."""
    takeover.await_ready(service.active)
    service.active.run(f'echo 3600 >{PARAMETERS}/zfs_txg_timeout; zpool sync')
    since = initiator.count()
    mark(initiator, number + 1)
    service.pull_the_plug(f'plug {number}')
    service.standby.switch_on()
    judge(service, initiator, since, number + 1)
    print_returns(service, initiator)
    service.standby.wait_up()
    service.rejoins()


def lose_a_lun(server, initiator):
    """The other disk is served throughout."""
    restart = f'zvol_wait && systemctl restart {iscsi.UNIT}'
    for command, words in (
            ('zfs rename tank/disk1 tank/old && zvol_wait && udevadm settle',
             '/dev/zvol/tank/disk1 does not exist'),
            (f'{restart} && zfs rename tank/old tank/disk1 && zvol_wait',
             'LIO lacks the saved LUN of /backstores/block/disk1')):
        server.run(command)
        contains(''.join(takeover.warnings(server, 'lun-missing')), [words],
                 f'the warning after {command}')
    server.run(restart)
    equal(takeover.warnings(server, 'lun-missing'), [], 'after the remedy')
    initiator.is_unharmed()


def keeps_the_secret(site, server):
    """The modes of configfs say nothing, since the kernel checks the reader."""
    secret = site.chap_password.encode()
    for machine, places in (
            (server, f'/etc/rtslib-fb-target /root/.targetcli {iscsi.AUTH}'),
            (site.client, '/etc/iscsi /var/lib/iscsi')):
        of_root, of_nobody = (
            machine.run(f'{user} grep -rlF -f - {places} 2>/dev/null',
                        data=secret, may_fail=True).output
            for user in ('', AS_NOBODY))
        check(of_root.startswith(b'/'), f'root finds no password: {of_root}')
        equal(of_nobody, b'', 'the files with it that any user can read')


def test_iscsi():
    site = takeover.install(Site())
    takeover.set_up(site)
    iscsi.set_up(site.a, disks=2)
    service = takeover.Service(site, pause=6)
    initiator = iscsi.Initiator(site, disks=2, pause=1)
    initiator.is_refused(None)
    initiator.is_refused('another-password')
    initiator.start()
    keeps_the_secret(site, site.a)
    wwids = initiator.first_wwids
    print('WWIDs:', *wwids, flush=True)
    check(len(set(wwids)) == 2 and all(
        re.fullmatch('naa.6001405[0-9a-f]{25}', wwid) for wwid in wwids),
        'each disk has a WWID of its own')
    equal(takeover.warnings(service.active, 'early-ack', 'loses-writes',
                            'lun-missing', 'unit-down'), [],
          'warnings about the recipe')
    move(service, initiator)
    for number in range(1, PLUGS + 1):
        plug(service, initiator, number)
    lose_a_lun(service.active, initiator)
    site.client.run(f'{iscsi.NODE} --logout')
    initiator.is_refused(None)


if __name__ == '__main__':
    pair.main(test_iscsi)
