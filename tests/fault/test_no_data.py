"""A partner that connects and answers, and that no data reaches, makes no
write wait: what large packets that are lost do after a mistake with the MTU.
That a write did not wait for the partner is seen by the session: it is still
the same one afterwards, in which nothing was acknowledged.
"""

import errno
import os
import shlex

from lib import pair
from lib.network import NetworkPair, requires_network

DEADLINE = 3
CONNECTED = 'connected to node b'


def large_packets(both, action):
    """'-A': none reaches the other node from now on; '-D': they do."""
    for space in both.spaces:
        done = space.run('iptables', action, 'INPUT', '-p', 'tcp', '-m',
                         'length', '--length', '1001:', '-j', 'DROP',
                         may_fail=True)
        if done.returncode != 0:
            pair.skip(f'no iptables: {done.stderr.strip()}')


def within_a_session(node, act, what, state='SyncSource'):
    """ACT () once while the partner is connected and takes nothing: it ends
    before that session does.
    """
    def session():
        if node.get('connection-state') not in (state, 'SyncSource'):
            return 0
        return node.log().count(CONNECTED)

    def holds():
        before = session()
        if not before:
            return False
        act()
        return session() == before
    pair.wait_for(holds, what, 60)


def whole(both):
    """Data gets through again: the partner is filled, by itself."""
    both.wait_complete(both.a, 60)
    both.a.wait(out_of_sync=0)
    both.a.twinlog('verify', expect=pair.DONE)
    both.stop()


def test_lone_primary():
    """It goes on alone, and writes do not wait for who is to be filled."""
    both = NetworkPair(deadline=DEADLINE, arbiter=True).create()
    client = both.a.connect()
    large_packets(both, '-A')
    client.pwrite(b'1' * 4096, 0)
    both.a.wait(copies=1, suspended=False)
    for number in range(3):
        def write():
            for block in range(50):
                client.pwrite(bytes([number]) * 4096, block * 4096)
        within_a_session(both.a, write, 'writes that do not wait')
    pair.contains(both.a.twinlog('status', expect=pair.DONE).stdout,
                  'ONE COPY', 'status')
    large_packets(both, '-D')
    whole(both)


def test_member():
    """Policy error: the partner stays a member, and writes fail at once, also
    while it is connected.
    """
    both = NetworkPair(deadline=DEADLINE, arbiter=False,
                       on_partner_loss='error').create()
    client = both.a.connect()

    def fails():
        for block in range(50):
            pair.expect_error(lambda: client.pwrite(bytes(4096), block * 4096),
                              errno.EIO, 'a write')
    large_packets(both, '-A')
    pair.expect_error(lambda: client.pwrite(b'1' * 4096, 0), errno.EIO,
                      'the first write')
    within_a_session(both.a, fails, 'writes that fail at once')
    both.a.wait(suspended=True)
    large_packets(both, '-D')
    whole(both)


def test_target_stops():
    """The one that is being filled stops for less than the deadline."""
    both = pair.Pair(deadline=10, resync_rate='256K').create()
    client = both.a.connect()
    both.b.kill()
    both.a.wait(copies=1, suspended=False)
    client.pwrite(b'1' * pair.MIB, 0)
    both.b.start()
    both.a.wait(connection_state='SyncSource')
    both.b.pause()

    def write():
        for block in range(50):
            client.pwrite(b'2' * 4096, block * 4096)
    within_a_session(both.a, write, 'writes that do not wait')
    both.b.resume()
    whole(both)


def test_target_stops_at_the_end():
    """It has everything, and stops while the arbiter is asked for the view that
    makes it a member: what waits for it does so for a moment only, and large
    writes that had not left yet are in nobody's way.
    """
    directory = pair.make_directory()
    hold = os.path.join(directory, 'hold')
    script = os.path.join(directory, 'arbiter')
    with open(script, 'w') as file:
        file.write(f'while [ -e {hold} ]; do sleep 0.05; done\n'
                   f'exec {shlex.quote(pair.ARBITER)} "$@"\n')
    both = pair.Pair(deadline=10, size=64 * pair.MIB,
                     arbiter=f'sh {script} {directory}').create()
    client = both.a.connect()
    both.b.kill()
    both.a.wait(copies=1, suspended=False)
    client.pwrite(b'1' * 4096, 0)
    with open(hold, 'w'):
        pass
    both.b.start()
    both.a.wait(connection_state='Connected', copies=1, out_of_sync=0)
    both.b.pause()

    def write():
        buffers = [pair.nbd.Buffer.from_bytearray(bytearray(
            os.urandom(pair.MIB))) for _ in range(48)]
        cookies = [client.aio_pwrite(buffer, number * pair.MIB)
                   for number, buffer in enumerate(buffers)]
        while cookies:
            client.poll(100)
            cookies = [cookie for cookie in cookies
                       if not client.aio_command_completed(cookie)]

    within_a_session(both.a, write, 'writes that wait for a moment',
                     'Connected')
    both.b.resume()
    os.unlink(hold)
    whole(both)


if __name__ == '__main__':
    requires_network()
    pair.main(test_lone_primary, test_member, test_target_stops,
              test_target_stops_at_the_end)
