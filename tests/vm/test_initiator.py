"""The servers reach the shared disks with Debian's open-iscsi and its units.

A shutdown keeps the disks until the pool is exported.  A machine that has
booted beside reserved disks sends flushes after an import by hand.
"""

from lib import pair, printed
from lib.pair import check, equal, wait_for
from lib.vm import iscsi, scsi, takeover
from lib.vm.machines import SLOW
from lib.vm.site import Site
from lib.vm.storage import VOLUME

ARRAY = '192.0.2.9'
LOG_IN = f'''set -e
echo InitiatorName=iqn.2000-01.test:$(hostname) >/etc/iscsi/initiatorname.iscsi
printf 'crc32c_generic\\niscsi_tcp\\nsd_mod\\n' >/etc/modules-load.d/iscsi.conf
modprobe -a iscsi_tcp sd_mod
iscsiadm -m node -T {scsi.TARGET} -p {ARRAY} -o new
# An emulator misses the pings.
iscsiadm -m node -T {scsi.TARGET} -o update -n node.startup -v automatic \\
  -n 'node.conn[0].timeo.noop_out_interval' -v 0 \\
  -n 'node.conn[0].timeo.noop_out_timeout' -v 0
systemctl enable --now iscsid open-iscsi
sync -f /etc'''


def new_site():
    site = takeover.install(Site())
    site.space.run('ip', 'address', 'add', f'{ARRAY}/24', 'dev', 'clients')
    site.target.admin('new', 'portal', '--param', f'portal={ARRAY}:3260')
    site.target.admin('bind', 'target', '--tid', 1, '-I', '192.0.2.0/24')
    for machine in site.nodes:
        machine.unplug()
    iscsi.unpack(site.nodes, 'open-iscsi')
    takeover.each(site.nodes, lambda machine: (
        machine.run(LOG_IN, 240), machine.await_disks(site.target.luns)))
    takeover.set_up(site)
    return site


def modes(machine):
    return set(machine.text('cat /sys/block/sd?/queue/write_cache').split('\n'))


def flushes(machine):
    return [int(line.split()[15]) for line in
            machine.text('cat /sys/block/sd?/stat').splitlines()]


def test_initiator():
    a, b = new_site().nodes
    takeover.await_ready(a)
    a.turn_off('poweroff')
    takeover.await_service(b)
    check('zpool export' in b.text('zpool history tank'),
          'the shutdown did not export the pool')

    a.start()
    wait_for(lambda: modes(a) == {'write back'}, 'the standby turns flushes on',
             SLOW / 4, 3)

    # As in a rescue system, no agent has seen the disks.
    a.run(f'systemctl stop twinlog@{VOLUME} && iscsiadm -m node --logout'
          ' && udevadm settle && iscsiadm -m node --login')
    a.await_disks(a.lab.target.luns)
    equal(modes(a), {'write through'}, 'the modes beside the reservation')
    b.power_cut()
    recipe, = printed.examples('twinlog-recovery', 'Clearing a reservation')
    for disk in takeover.disks().split():
        a.run(f'sg_turs {disk}; set -e\n' + recipe.replace('DISK', disk))
    a.run('udevadm settle; zpool import -f -m tank')
    before = flushes(a)
    a.run('echo >/tank/data/file; zpool sync')
    check(all(old < new for old, new in zip(before, flushes(a))),
          'a disk got no flush')


if __name__ == '__main__':
    pair.main(test_initiator)
