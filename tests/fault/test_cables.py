"""Two cables between the machines, and addresses that are not there yet: the
nodes are connected over whatever works, within a bounded time.  With one
address for each cable that needs no multipath TCP; with it one is enough,
once the nodes have been connected.
"""

import contextlib
import os

import nbd

from lib import pair
from lib.duration import Duration
from lib.network import PORT, SECOND, NetworkPair, has_mptcp, requires_network

SOON = 3.0  # s, to be connected once both nodes can be


def addresses(hosts):
    return ','.join(pair.address(host, PORT) for host in hosts)


def two_cables(**parameters):
    """Both nodes know the addresses of both cables."""
    both = NetworkPair(arbiter=False, **parameters)
    both.add_second_cable()
    for i, node in enumerate(both.nodes):
        node.parameters['listen'] = addresses((both.hosts[i], SECOND[i]))
        node.parameters['peer'] = addresses((both.hosts[1 - i],
                                             SECOND[1 - i]))
    return both


def connected(both, host=None):
    """Wait until they are, to that HOST of node b where it is given."""
    for node in both.nodes:
        node.wait(connection_state='Connected')
    if host:
        pair.equal(both.a.get('peer-address'), pair.address(host, PORT),
                   'address in use')


def in_use(both):
    """The cable that they are connected over, and node b's host on the other:
    on a busy machine the second one may have been first.
    """
    connected(both)
    if both.a.get('peer-address') == pair.address(both.hosts[1], PORT):
        return 'cable', SECOND[1]
    return 'cable2', both.hosts[1]


def test_dead_from_the_start():
    """Either cable, pulled out on either side; then both work."""
    for mptcp in ('off', 'on') if has_mptcp() else ('off',):
        both = two_cables(mptcp=mptcp)
        for name, left in (('cable', SECOND[1]), ('cable2', both.hosts[1])):
            for space in both.spaces:
                space.run('ip', 'link', 'set', name, 'down')
                for node in both.nodes:
                    node.start()
                took = Duration()
                connected(both, left)
                took.end().at_most(SOON, f'mptcp={mptcp}, {name} is dead')
                for node in both.nodes:
                    node.kill()
                space.run('ip', 'link', 'set', name, 'up')
        for node in both.nodes:
            node.start()
        both.a.wait(paths=2 if mptcp == 'on' else 1)
        both.stop()


def test_pulled_out():
    """The nodes notice by the deadline, and meet over the other cable."""
    both = two_cables(deadline=1).create()
    for _ in range(2):
        name, left = in_use(both)
        took = Duration()
        both.cable('down', name)
        pair.wait_for(lambda: both.a.get('peer-address')
                      == pair.address(left, PORT), f'connected to {left}')
        both.wait_complete(both.a)
        took.end().at_most(1 + SOON, f'{name} pulled out: connecting')
        both.cable('up', name)
    both.stop()


def test_silent_cable():
    """It swallows what it is given, and its ends look well."""
    both = two_cables()
    for node in both.nodes:
        both.deafen(node)
        node.start()
    took = Duration()
    connected(both, SECOND[1])
    took.end().at_most(SOON, 'connecting')
    both.stop()


def test_cable_that_loses_large_packets():
    """The nodes connect over it, but no data gets through."""
    pair.requires_program('iptables')
    both = two_cables(deadline=1).create()
    name, left = in_use(both)
    for space in both.spaces:
        made = space.run('iptables', '-A', 'INPUT', '-i', name, '-p', 'tcp',
                         '-m', 'length', '--length', '1001:', '-j', 'DROP',
                         may_fail=True)
        if made.returncode != 0:
            pair.skip(f'no iptables: {made.stderr.strip()}')
    with contextlib.suppress(nbd.Error):  # it may come too late
        both.a.connect().pwrite(b'1' * 4096, 0)
    both.wait_complete(both.a, 20)
    connected(both, left)
    both.stop()


def test_node_that_comes_back():
    """It is not there for long, and then met over the cable that works."""
    both = two_cables()
    both.cable('down', 'cable')
    both.a.start()
    both.a.says('no connection', both.hosts[1], SECOND[1], 'refused')
    both.b.start()
    took = Duration()
    connected(both, SECOND[1])
    took.end().at_most(SOON, 'connecting')
    both.stop()


def test_joined_cable():
    """peer= names one cable, and multipath TCP has shown the other."""
    if not has_mptcp():
        pair.skip('no multipath TCP')
    both = NetworkPair(arbiter=False, mptcp='on')
    both.add_second_cable()
    both.create()
    for node in both.nodes:
        pair.wait_for(lambda: os.path.exists(f'{node.state}.peer'),
                      f'{node.name} has met both addresses')
        with open(f'{node.state}.peer') as file:
            lines = file.read().splitlines()
        i = 1 - both.nodes.index(node)
        pair.equal(lines, [addresses([both.hosts[i]]), addresses([SECOND[i]])],
                   f'what {node.name} remembers')
    both.b.kill()
    both.cable('down', 'cable')
    both.b.start()
    connected(both, SECOND[1])
    both.wait_complete(both.a)
    # With another peer= it is forgotten.
    both.b.kill()
    both.b.start(peer=f'192.0.2.77:{PORT}')
    both.b.says('192.0.2.77')
    pair.check(SECOND[0] not in both.b.get('disconnect-reason'),
               'an address of the old peer is dialled')
    both.stop()


def test_option_dropped():
    """A firewall that does not know multipath TCP lets plain TCP through."""
    if not has_mptcp():
        pair.skip('no multipath TCP')
    pair.requires_program('iptables')
    for target in (['DROP'], ['REJECT', '--reject-with', 'tcp-reset']):
        both = NetworkPair(arbiter=False, mptcp='on')
        for space in both.spaces:
            made = space.run('iptables', '-A', 'INPUT', '-p', 'tcp', '--syn',
                             '--dport', str(PORT), '--tcp-option', '30', '-j',
                             *target, may_fail=True)
            if made.returncode != 0:
                pair.skip(f'no iptables: {made.stderr.strip()}')
        for node in both.nodes:  # that nobody listens elsewhere misleads none
            host = both.hosts[1 - both.nodes.index(node)]
            node.parameters['peer'] += f',{host}:{PORT + 1}'
            node.start()
        took = Duration()
        connected(both)
        took.end().at_most(2 * SOON, f'{target[0]}: connecting')
        pair.wait_for(
            lambda: any('option 30' in node.log() for node in both.nodes),
            'a node says why there is one path')
        both.stop()


def test_address_comes_later():
    """The node starts, says what it lacks, and is connected once it is there.
    """
    for family in (4, 6):
        both = NetworkPair(family=family, arbiter=False)
        length = '24' if family == 4 else '64'
        host = f'{both.hosts[0]}/{length}'
        both.spaces[0].run('ip', 'address', 'del', host, 'dev', 'cable')
        both.b.start()
        both.a.start()
        both.a.says(both.hosts[0], 'does not have the address')
        pair.contains(both.a.get('trouble'), [both.hosts[0]], 'trouble')
        both.spaces[0].run('ip', 'address', 'add', host, 'dev', 'cable')
        took = Duration()
        connected(both)
        # The kernel checks for two seconds that nobody else has it.
        took.end().at_most(2 * SOON, 'connecting')
        both.a.wait(trouble='')
        both.stop()


def test_any_takes_both():
    """[::] does, whatever the system's default; 0.0.0.0 may stand beside it.
    """
    for listen in (f'[::]:{PORT}', f'0.0.0.0:{PORT},[::]:{PORT}'):
        for family in (4, 6):
            both = NetworkPair(family=family, arbiter=False)
            for node, space in zip(both.nodes, both.spaces):
                space.run('sysctl', '-q', '-w', 'net.ipv6.bindv6only=1')
                node.parameters['listen'] = listen
            both.start()
            both.stop()


if __name__ == '__main__':
    requires_network()
    pair.main(test_dead_from_the_start, test_pulled_out, test_silent_cable,
              test_cable_that_loses_large_packets,
              test_node_that_comes_back, test_joined_cable,
              test_option_dropped, test_address_comes_later,
              test_any_takes_both)
