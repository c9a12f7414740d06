"""Two agents probe each other, in network namespaces: over a direct cable, and
through a switch that has an address of its own.  Probes count after a minute,
so all sites of a test start first."""

import shutil

from lib import agents, network, pair, verdicts
from lib.pair import check, equal, stays, wait_for

DEADLINE = 20
ARMED = 240  # seconds, at most
CLIENTS = {4: '203.0.113.{}', 6: 'fd00:7::{}'}
SILENT = 'silent on both networks'
DEAD = 'seems dead: asking to be promoted'


class Machine(agents.Machine):

    @property
    def space(self):
        return self.site.pair.space(self.node)

    def words(self, *words):
        return self.space.inside(super().words(*words))

    def hardware(self, **interfaces):
        """Each one has a PCI address, or a list of the interfaces below it."""
        net = self.root / 'sys/class/net'
        shutil.rmtree(net)
        for name, below in interfaces.items():
            self.write(f'sys/class/net/{name}/carrier', '1\n')
            if isinstance(below, list):
                for lower in below:
                    (net / name / f'lower_{lower}').symlink_to(f'../{lower}')
            else:
                card = self.root / 'sys/devices/pci0000:00/0000:00:01.0' / below
                card.mkdir(parents=True, exist_ok=True)
                (net / name / 'device').symlink_to(card)

    def drop(self, rule=''):
        """Its kernel ignores these packets, by default all; None: none."""
        self.space.run('nft', 'flush ruleset' if rule is None else
                       'add table inet f; add chain inet f in { type filter'
                       ' hook input priority 0; };'
                       f' add rule inet f in {rule} drop')

    def freeze(self):
        self.pause()
        self.drop()

    def logged(self, text):
        return any(text in line for line in self.node.log_lines())

    def detects(self, primary, standby):
        """Each is the evidence, or the reason why only the deadline applies."""
        seen = []

        def agrees():
            seen[:] = [way['reason'] or way['by'] for way in
                       (self.node.get('detection') or {}).values()]
            return seen == [primary, standby]
        try:
            wait_for(agrees, f'detection by {primary}, {standby}', ARMED, 1)
        finally:
            print(f'{self.name} says {seen}')


class Site(agents.Site):

    machine = Machine
    pair_type = network.NetworkPair

    def __init__(self, family=4, **parameters):
        network.requires_network()
        pair.requires_program('nft')
        super().__init__(deadline=DEADLINE, family=family,
                         **{'watch_link': 'clients', **parameters})
        # A busy host gets a longer deadline.
        self.round = float(self.a.node.parameters['deadline']) / 50
        self.switch = network.Namespace()
        self.pair.spaces.append(self.switch)
        self.switch.run('ip', 'link', 'add', 'clients', 'type', 'bridge')
        for machine in self.nodes:
            machine.hardware(cable='0000:01:00.0', clients='0000:02:00.0')
            self.switch.run('ip', 'link', 'add', f'to-{machine.name}', 'master',
                            'clients', 'up', 'type', 'veth', 'peer', 'name',
                            'clients', 'netns', str(machine.space.pid))
        for number, space in enumerate(self.pair.spaces, 1):
            space.run('ip', 'address', 'add', CLIENTS[family].format(number)
                      + f'/{network.LENGTH[family]}', 'dev', 'clients',
                      *(['nodad'] if family == 6 else []))
            space.run('ip', 'link', 'set', 'clients', 'up')
        self.start()
        # Only the primary has a neighbour.
        self.a.space.run('bash', '-c',
                         f'echo >/dev/udp/{CLIENTS[family].format(3)}/9')

    def pull_the_plug(self, machine):
        """One system call, since a late loss of the carrier does not count."""
        machine.pause()
        machine.space.run('ip', 'link', 'set', 'group', 'default', 'down')

    def add_guest(self):
        """The standby's interface becomes a bridge, with a guest on it."""
        guest = network.Namespace()
        self.pair.spaces.append(guest)
        own, its = CLIENTS[4].format(2), CLIENTS[4].format(9)
        self.b.space.run('sh', '-ec', f"""
            ip link set clients down
            ip address flush dev clients
            ip link set clients name uplink
            ip link add clients up address 02:00:00:00:00:02 type bridge
            ip link set uplink master clients up
            ip link add tap type veth peer name eth netns {guest.pid}
            ip link set tap master clients up
            ip address add {own}/24 dev clients""")
        self.b.hardware(cable='0000:01:00.0', clients=['uplink', 'tap'],
                        uplink='0000:02:00.0', tap=[])
        guest.run('bash', '-ec', f"""
            ip address add {its}/24 dev eth
            ip link set eth up
            echo >/dev/udp/{own}/9""")

    def has_no_verdict(self):
        stays(lambda: not self.b.logged(SILENT) and not self.b.logged(DEAD),
              22 * self.round, 'the primary was taken for dead', 0.5)

    def takes_over(self):
        wait_for(lambda: self.b.logged('asking to be promoted'), 'the request',
                 200 * self.round)
        check(self.b.logged(DEAD), 'the standby has waited for the deadline')
        self.b.serves()


def test_deaths():
    first, second = Site(), Site(family=6)
    first.add_guest()
    for machine in first.nodes:
        machine.detects('carrier', 'silence')
    said = verdicts.run_check(first.a).stdout
    check(f'dead primary: {15 * first.round:g} s if the replication' in said
          and f'dead standby: {5 * first.round:g} s, by silence' in said, said)
    first.pull_the_plug(first.a)
    first.takes_over()

    second.a.detects('carrier', 'silence')
    second.b.freeze()
    wait_for(lambda: second.a.logged('running degraded'), 'one copy',
             100 * second.round)
    check(second.a.logged(SILENT), 'the primary has waited for the deadline')
    equal(second.a.node.get('detection'), None, 'detection without a peer')


def test_lookalikes():
    frozen, isolated, stalled, silent = \
        Site(), Site(), Site(), Site(detection='silence')
    for site in (frozen, isolated, stalled):
        site.b.detects('carrier', 'silence')
    frozen.a.freeze()
    frozen.has_no_verdict()

    isolated.a.pause()
    isolated.switch.run('ip', 'link', 'set', 'clients', 'down')
    isolated.pull_the_plug(isolated.a)
    isolated.has_no_verdict()

    stalled.a.pause()
    stalled.a.space.run('ip', 'link', 'set', 'cable', 'down')
    stalled.has_no_verdict()

    silent.b.detects('silence', 'silence')
    silent.a.freeze()
    silent.takes_over()


def test_limits():
    site = Site()
    site.add_guest()  # it is no witness
    a = site.a
    a.hardware(cable=['bond'], clients=['bond'], bond=['p', 'q'],
               p='0000:01:00.0', q='0000:02:00.0')
    a.detects('shared-port', 'shared-port')
    a.hardware(cable='0000:01:00.0/virtio0', clients='0000:01:00.1/virtio1')
    a.detects('one-card', 'arming')
    a.hardware(cable='0000:01:00.0', clients=[])
    a.detects('shared-port', 'shared-port')
    a.hardware(cable='0000:01:00.0', clients=['p', 'q'], p='0000:01:00.1',
               q='0000:02:00.0')
    a.write('sys/class/net/q/operstate', 'down\n')
    a.detects('one-card', 'arming')
    a.write('sys/class/net/q/operstate', 'up\n')
    a.drop('iifname clients icmp type echo-request')
    a.detects('clients-silent', 'arming')
    a.drop(None)
    a.detects('carrier', 'silence')
    site.switch.run('ip', 'address', 'flush', 'dev', 'clients')
    a.detects('no-witness', 'silence')
    site.b.stop_agent()
    a.detects('no-report', 'silence')


def test_several_addresses():
    """The watched interface is probed, or else that of the lowest address."""
    for watched, other in (('clients', '10.0.0.9'), (None, '203.0.113.200')):
        site = Site(watch_link=watched, serve_address=f'{other}/24 cable,'
                    f' {CLIENTS[4].format(10)}/24 clients, fd07::9/64 cable')
        wait_for(lambda: site.a.node.get('machine')['probes']['address']
                 == CLIENTS[4].format(1), "the clients' network", ARMED, 0.5)


if __name__ == '__main__':
    pair.main(test_deaths, test_lookalikes, test_limits, test_several_addresses)
