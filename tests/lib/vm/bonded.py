"""A site with only IPv6, under systemd-networkd.  The clients are on a VLAN,
and each server reaches it through a bond of eth2 and eth3.

  eth0      2001:db8:1::1 (a) and ::2 (b): the replication link
  bond0.7   2001:db8:7::1 and ::2: the clients' network, with the client at ::3
"""

from pathlib import Path

from lib import pair
from lib.vm import debian, nfs, site

FILES = {
    'eth0.network': '[Match]\nName=eth0\n'
                    '[Network]\nAddress=2001:db8:1::{0}/64\nIPv6AcceptRA=no\n',
    'ports.network': '[Match]\nName=eth2 eth3\n[Network]\nBond=bond0\n',
    'bond.netdev': '[NetDev]\nName=bond0\nKind=bond\n'
                   'MACAddress=02:00:00:00:07:0{0}\n'
                   '[Bond]\nMode=active-backup\nMIIMonitorSec=0.5\n',
    'bond.network': '[Match]\nName=bond0\n'
                    '[Network]\nVLAN=bond0.7\nLinkLocalAddressing=no\n',
    'vlan.netdev': '[NetDev]\nName=bond0.7\nKind=vlan\n[VLAN]\nId=7\n',
    'vlan.network': '[Match]\nName=bond0.7\n'
                    '[Network]\nAddress=2001:db8:7::{0}/64\nIPv6AcceptRA=no\n',
}


def add_modules(machine):
    release = machine.text('uname -r')
    archive = Path(machine.lab.path(f'{machine.name}.modules'))
    debian.outside(Path(pair.SOURCE, 'tests/vm/more-modules'), release,
                   archive)
    machine.run(f'tar -C /lib/modules/{release} -x', data=archive.read_bytes())


class Server(site.Server):
    """`link` is that of eth2, so the bond outlasts its loss."""

    def devices(self):
        return [*super().devices(), *self.interface('backup', 2)]

    def prepare(self):
        add_modules(self)
        for name, text in FILES.items():
            self.write(f'/etc/systemd/network/{name}',
                       text.format(self.lab.nodes.index(self) + 1))
        self.run('depmod && systemctl unmask systemd-networkd.service'
                 ' systemd-networkd.socket systemd-networkd-wait-online &&'
                 ' systemctl start systemd-networkd-wait-online')

    def restart_network(self):
        self.run('systemctl restart systemd-networkd &&'
                 ' networkctl reconfigure eth0 bond0.7')


class Client(nfs.Client):

    ipv6 = True

    def prepare(self):
        add_modules(self)
        self.run('''set -e
            modprobe stp
            for name in garp mrp 8021q; do insmod /lib/modules/*/$name.ko; done
            echo 0 >/proc/sys/net/ipv6/conf/default/accept_dad
            ip address flush dev eth0
            ip link add link eth0 name eth0.7 type vlan id 7
            ip link set eth0.7 up
            ip address add 2001:db8:7::3/64 dev eth0.7''')


class Site(site.Site):

    machine = Server
    client_machine = Client
    floating = '2001:db8:7::100'
    clients = '2001:db8:7::/64'
    share = 'sharenfs=rw,no_root_squash'
    parameters = {'serve-address': f'{floating}/64 bond0.7',
                  'watch-link': 'bond0.7'}
    replication = {'a': '2001:db8:1::1', 'b': '2001:db8:1::2'}

    def __init__(self, **keywords):
        super().__init__(**keywords)
        for machine in self.nodes:
            self.add_tap(f'backup-{machine.name}', 'clients')

    def start(self, package=None, fresh=False):
        # The client cannot reach restored servers on the VLAN.
        super().start(package, fresh=True)
        self.client.prepare()
        return self
