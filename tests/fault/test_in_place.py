"""Large writes go straight into the primary's store when it is behind, and are
sent from there.  The copies stay equal, and no peer gets later content.

A stopped peer leaves the frames in its socket.  With tls=off and over loopback,
those still refer to the primary's store, so an early overwrite would show as a
bad checksum.
"""

import errno
import os
import random
import select
import socket

from lib import history, judge, pair, raw, spooled
from lib.pair import BLOCK, DONE, KIB, MIB, check, equal, stays, wait_for

LARGE = 32 * KIB
FAR = 8 * MIB  # an offset that the tests use for nothing else
CHANCE = random.Random(1)


def in_place(node):
    return node.get('counters')['writes-in-place']


def write(offset, data):
    return raw.request(raw.WRITE, offset, len(data)) + data


class Client(raw.Raw):
    def __init__(self, node):
        super().__init__(node)
        self.node = node
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, MIB)
        self.prepare()

    def prepare(self):
        """After a large write, the node leaves the next payload unread."""
        wait_for(lambda: self.node.get('clients') == 1, 'others have left')
        self.send(write(FAR, bytes(LARGE)))
        self.expect(0)

    def burst(self, *requests):
        """They arrive while the node is stopped, behind a large write that is
        alone and therefore ordinary.  That one is answered too."""
        self.node.pause()
        self.send(write(FAR, bytes(LARGE)) + b''.join(requests))
        self.node.resume()

    def place(self, count=3, offset=0):
        """Begin COUNT writes in place; their data."""
        goal = in_place(self.node) + count
        data = CHANCE.randbytes(count * LARGE)
        self.burst(*(write(offset + at, data[at:at + LARGE])
                     for at in range(0, len(data), LARGE)))
        wait_for(lambda: in_place(self.node) == goal, 'writes in place')
        return data

    def expect(self, *errors):
        equal(sorted(self.answer()[1] for _ in errors), sorted(errors),
              'errors of the requests')


def both_have(both, data, offset=0):
    both.wait_complete(both.a)
    both.a.twinlog('verify', expect=DONE)
    equal(both.a.get('verify')['different-bytes'], 0, 'differences')
    reader = both.a.connect()
    check(reader.pread(len(data), offset) == data, 'other data was read')
    reader.shutdown()


def undisturbed(both):
    equal(both.a.get('counters')['connections'], 1, 'sessions')


def test_which_writes():
    both = pair.Pair().create()
    client = Client(both.a)
    padded = CHANCE.randbytes(5000).ljust(LARGE, b'\0')
    for offset, data, count in ((BLOCK, CHANCE.randbytes(LARGE), 1),
                                (0, CHANCE.randbytes(128 * KIB), 1),
                                (0, padded, 1), (0, bytes(LARGE), 1),
                                (0, CHANCE.randbytes(LARGE - BLOCK), 0),
                                (512, CHANCE.randbytes(LARGE), 0),
                                (0, CHANCE.randbytes(LARGE + 512), 0)):
        before = in_place(both.a)
        client.burst(write(offset, data))
        client.expect(0, 0)
        equal(in_place(both.a) - before, count, f'{offset}+{len(data)}')
        both_have(both, data, offset)
        client.prepare()
    undisturbed(both)


def test_which_pairs():
    for count, parameters in (
            (1, {'spool': True}), (1, {'spool': True, 'spool_lag': 1}),
            (1, {'compress': 'none'}), (1, {'tls': 'off'}),
            (0, {'store': pair.make_directory('/dev/shm')})):
        both = pair.Pair(**parameters).create()
        client, data = Client(both.a), CHANCE.randbytes(LARGE)
        client.burst(write(0, data))
        client.expect(0, 0)
        equal(in_place(both.a), count, f'writes in place with {parameters}')
        both_have(both, data)
        both.stop()


def test_overlapping():
    """Changes wait for the acknowledgement, and keep their order."""
    both = pair.Pair(deadline=60, tls='off').create()
    client, later = Client(both.a), CHANCE.randbytes(LARGE)
    for change, offset, result in (
            (write(BLOCK, later), BLOCK, later),
            (write(7, b'small') + write(9, b'X'), 7, b'smXll'),
            (raw.request(raw.ZERO, BLOCK, LARGE), BLOCK, bytes(LARGE)),
            (raw.request(raw.TRIM, 0, BLOCK), 0, bytes(BLOCK))):
        both.b.pause()
        data = client.place()
        client.send(change)
        count = 4 + change.count(raw.request(raw.WRITE)[:4])
        check(not select.select([client.socket], [], [], 0.1)[0], 'an answer')
        both.b.resume()
        client.expect(*[0] * count)
        both_have(both, data[:offset] + result + data[offset + len(result):])
        client.prepare()
    undisturbed(both)


def test_second_client():
    """It waits for the writes in place, and there are none beside it."""
    both = pair.Pair(deadline=60).create()
    client = Client(both.a)
    both.b.pause()
    client.place()
    second = raw.Raw(both.a, greeted=True, path=both.a.socket)
    second.send(raw.go())
    stays(lambda: both.a.get('clients') == 1, 0.3, 'the second one waits')
    both.b.resume()
    client.expect(0, 0, 0, 0)
    wait_for(lambda: both.a.get('clients') == 2, 'the second one is in')
    client.burst(write(0, bytes(LARGE)))
    client.expect(0, 0)
    equal(in_place(both.a), 3, 'writes in place')


def test_client_leaves():
    """Its whole writes are carried out, and nothing of the last one."""
    both = pair.Pair().create()
    client, data = Client(both.a), CHANCE.randbytes(LARGE)
    both.a.pause()
    client.send(write(FAR, data) + write(0, data) + write(LARGE, data)[:-1])
    client.close()
    both.a.resume()
    both_have(both, data + bytes(LARGE))
    equal(in_place(both.a), 1, 'writes in place')


def test_urgent_data():
    """FIONREAD counts an urgent byte, which a read skips by default (G7)."""
    both = pair.Pair().create()
    client, data = Client(both.a), CHANCE.randbytes(LARGE)
    both.a.pause()
    client.send(write(FAR, data) + write(0, data)[:-1])
    try:
        client.socket.send(b'!', socket.MSG_OOB)
    except OSError:
        print('  this kernel has no urgent data on Unix sockets', flush=True)
        return
    both.a.resume()
    client.expect(0, 0)
    equal(in_place(both.a), 1, 'writes in place')
    both_have(both, data[:-1] + b'!')
    undisturbed(both)


def test_refused():
    """The payload of a write that the core refuses leaves the stream."""
    both = pair.Pair(deadline=60).create()
    client = Client(both.a)
    both.b.pause()
    data = client.place()
    both.a.twinlog('demote', '--disconnect', expect=DONE)
    client.expect(*[errno.ESHUTDOWN] * 4)
    client.burst(*[write(0, bytes(LARGE))] * 3)
    client.expect(*[errno.ESHUTDOWN] * 4)
    equal(in_place(both.a), 3, 'writes in place')
    both.b.resume()
    both.a.wait(connection_state='Connected')
    both.a.twinlog('promote', expect=DONE)
    both_have(both, data)


def unsent(both):
    """Bytes in the sockets of the link, whether or not they were closed."""
    with open('/proc/net/tcp') as table:
        rows = [line.split() for line in table][1:]
    return sum(int(row[4].split(':')[0], 16) for row in rows
               if any(int(end.split(':')[1], 16) in both.ports
                      for end in row[1:3]))


def test_peer_dropped():
    """Before the writes end, the socket no longer refers to the store."""
    both = pair.Pair(deadline=3, tls='off').create()
    client = Client(both.a)
    both.b.pause()
    count = 0
    while unsent(both) < 2 * LARGE:
        client.place(offset=count // 4 * 3 * LARGE)
        count += 4
    client.expect(*[0] * count)
    check(unsent(both) < BLOCK, 'the old connection goes on sending')
    data = client.place()
    client.expect(0, 0, 0, 0)
    both.b.resume()
    both_have(both, data)


class Own:
    """NODE, with all clients on its built-in server."""

    def __init__(self, node):
        self.connect = lambda own: node.connect(own=True)


def load(node, record):
    """A client with requests in flight, of which many went in place."""
    client = history.Bulk(Own(node), record, seed=CHANCE.random())
    goal = in_place(node) + 20

    def burst():
        node.pause()  # so that it is behind, however fast it is
        while client.in_flight < client.depth:
            client.issue()
        node.resume()
        client.work(lambda: client.in_flight < client.depth // 2, refill=False)
        equal(client.failed, 0, 'requests that failed')
        return in_place(node) >= goal
    wait_for(burst, 'writes in place', 30, 0)
    return client


def judged(node, record):
    reader = node.connect()
    history.settle(reader, record)
    reader.shutdown()
    record.judge()
    history.nothing_lost(record)


def test_killed():
    both = pair.Pair(size='4M').create()
    record, node = judge.Record(4 * MIB // BLOCK), both.a
    for _ in range(int(os.environ.get('TWINLOG_ROUNDS', '3'))):
        client = load(node, record)
        node.kill()
        client.work(lambda: False)
        dead, node = node, both.fail_over(node)
        judged(node, record)
        dead.start()
        both.wait_complete(node)


def test_both_killed():
    """With spool-lag=0, a spool has every acknowledged write, and whole."""
    both = pair.Pair(size='4M', spool=True, spool_lag=0).create()
    record = judge.Record(4 * MIB // BLOCK)
    spooled.catch_up(both)
    client = load(both.a, record)
    for node in both.nodes:
        node.kill()
    client.work(lambda: False)
    both.a.start()
    spooled.read_back(both.a)
    both.a.twinlog('promote', '--restored', '--fenced', expect=DONE)
    judged(both.a, record)


if __name__ == '__main__':
    pair.main(test_which_writes, test_which_pairs, test_overlapping,
              test_second_client, test_client_leaves, test_urgent_data,
              test_refused, test_peer_dropped, test_killed, test_both_killed)
