"""The guide's "Growing a volume", as printed but for the names of the disks
and the size, under an NFS client that writes.  The services do not stop, and
the larger log then survives a power cut.
"""

import re
import shlex
import time

from lib import pair, printed
from lib.pair import MIB, REFUSED, check, equal
from lib.vm import storage, takeover
from lib.vm.site import Site
from lib.vm.storage import VOLUME

LARGER = 2 * storage.SIZE  # MiB
SPOOL = f'/dev/disk/by-partlabel/{VOLUME}-spool'
SERVICES = f'twinlog-nfs@{VOLUME} twinlog-address@{VOLUME}'


def size_spool(machine, size):
    """A loop device stands for the partition; SIZE is the volume's, in MiB."""
    machine.run(f'truncate -s {size * 21 // 10}M /var/spool.img &&'
                f' if test -b {SPOOL}; then losetup -c {SPOOL}; else'
                ' modprobe loop && mkdir -p /dev/disk/by-partlabel &&'
                f' ln -s $(losetup -f --show /var/spool.img) {SPOOL}; fi')


def room_of_log(machine):
    """In MiB, as ZFS has it."""
    said = machine.text('zpool list -Hpv tank')
    found = re.search(rf'twinlog-{VOLUME}\t\d+\t(\d+)\t(\d+)', said)
    return (int(found[1]) + int(found[2])) // MIB


def starts_of_services(machine):
    return machine.text('systemctl show -p ActiveState -p InvocationID'
                        f' {SERVICES}')


def test_grow():
    remove, stop, erase, blank, start, add = printed.examples(
        'twinlog-guide', 'Growing a volume')
    site = takeover.install(Site())
    for machine in site.nodes:
        size_spool(machine, storage.SIZE)
    takeover.set_up(site, spool=SPOOL)
    service = takeover.Service(site, pause=0.5)

    # The disks of a pair with a past have seen the keys of the old volume.
    service.begin('a planned move')
    site.a.run(f'twinlog-move {VOLUME}')
    service.moves()
    service.rejoins()
    primary, secondary = service.active, service.standby
    room, starts = room_of_log(primary), starts_of_services(primary)
    storage.detach(primary, expect=REFUSED)

    def follow(step, *machines):
        for machine in machines:
            print(machine.text(f'bash -exc {shlex.quote(step)}'), flush=True)
            service.load.await_progress()

    service.begin('the volume grows')
    follow(remove, primary)
    follow(stop, secondary, primary)
    follow(erase.replace('/dev/disk/by-id/wwn-{A,B,C}-part9',
                         takeover.disks(suffix='-part9')), primary)
    for machine in site.nodes:
        size_spool(machine, LARGER)
    follow(blank, secondary, primary)
    follow(start.replace('16G', f'{LARGER}M'), secondary, primary)
    follow(add, primary)
    print(f'the log has grown from {room} to {room_of_log(primary)} MiB in'
          f' {time.monotonic() - service.began:.0f} s', flush=True)
    check(room_of_log(primary) > storage.SIZE > room, 'the log is larger')
    equal(starts_of_services(primary), starts, 'the services')
    service.stays()
    for machine in site.nodes:
        storage.await_states(machine, 'Spooled')
        check('--leave' in machine.text(
            f'systemctl show -P ExecStop twinlog-pools@{VOLUME}'),
            'the drop-in is gone')

    written = storage.log_writes(primary)
    service.load.await_progress()
    check(storage.log_writes(primary) > written, 'ZFS uses the new log')
    service.pull_the_plug('a power cut with the larger log')


if __name__ == '__main__':
    pair.main(test_grow)
