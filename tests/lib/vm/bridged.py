"""A site with the habits of a hypervisor, such as Proxmox VE.  Each server has
its address on a bridge, whose ports are eth2 and a running guest's interface.
"""

from lib.pair import equal
from lib.vm import nfs, site, storage

UNIT = '''[Unit]
DefaultDependencies=no
Before=sysinit.target
[Service]
Type=oneshot
ExecStart=sh -e /etc/bridge
[Install]
WantedBy=sysinit.target
'''
BRIDGE = '''modprobe -a bridge veth
ip link add vmbr0 address $(cat /sys/class/net/eth2/address) type bridge \\
  forward_delay 0
ip address flush dev eth2
ip link set eth2 master vmbr0
ip link add tap100i0 type veth peer name guest
ip link set tap100i0 master vmbr0 up
ip link set guest up
ip address add 192.0.2.{}/24 dev vmbr0
ip link set vmbr0 up
'''


class Server(site.Server):

    def prepare(self):
        self.write('/etc/bridge', BRIDGE.format(self.lab.nodes.index(self) + 1))
        self.write('/etc/systemd/system/bridge.service', UNIT)
        self.run('systemctl enable --now bridge && sync -f /etc')


class Site(site.Site):

    machine = Server


class Guest:
    """A writer on a server, whose storage is the floating address."""

    NOTES = '/run/guest.notes'

    def __init__(self, server):
        self.server, self.file = server, f'guest-{server.name}'
        server.run(f'mkdir -p /mnt/pve && mount.nfs {nfs.ADDRESS}:'
                   f'{storage.DATA} /mnt/pve -o hard,vers=4.2')
        server.spawn(f'nfs-writer write append /mnt/pve/{self.file} 2000',
                     self.NOTES)
        self.acknowledged = 0
        self.continues()

    def results(self):
        return self.server.text(f'cut -d " " -f 3 {self.NOTES}').split()

    def continues(self):
        """Without an error so far."""
        enough = len(self.results()) + 2
        self.server.wait(f'[ $(wc -l <{self.NOTES}) -ge {enough} ]')
        results = self.results()
        equal(set(results), {'ack'}, f'the results of {self.file}')
        self.acknowledged = len(results)

    def has_lost_nothing(self, active):
        equal(active.text(f'nfs-writer verify append {storage.DATA}/{self.file}'
                          f' {self.acknowledged}'), '0',
              f'lost records of {self.file}')
