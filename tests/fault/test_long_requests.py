"""Requests that take long keep nobody waiting: not other clients, not the
control socket, and not the peer.  The checks count work, and measure no time.
"""

import time

from lib import pair, raw
from lib.proxy import PASS, ProxiedPair

MIB = pair.MIB
SIZE = 64 * MIB
NO_HOLE = 2
MANY = 1000  # zeroes of the whole volume: far more than any test waits for


def alone():
    node = pair.Pair(size=SIZE, arbiter=False, lock='off').a.start()
    node.twinlog('create', '--alone', expect=pair.DONE)
    return node


def zeroes(n, length=SIZE):
    return raw.request(raw.ZERO, 0, length, 0, NO_HOLE) * n


def write(client):
    """Returns the number of replies that came before the reply to it."""
    client.send(raw.request(raw.WRITE, 0, 1, 1) + b'x')
    before = 0
    while (reply := client.answer()[:2]) != (1, 0):
        pair.equal(reply, (0, 0), 'a reply')
        before += 1
    return before


def others_are_served(node):
    other, client = raw.Raw(node), raw.Raw(node)
    client.send(zeroes(MANY))
    pair.equal(client.answer()[1], 0, 'the first zero')
    write(other)
    pair.check(write(client) < MANY // 2, 'its own write waited')
    pair.check(node.get('counters')['zeroes'] < MANY // 2, 'others waited')


def test_zeroes_alone():
    others_are_served(alone())


def test_zeroes_on_a_pair():
    others_are_served(pair.Pair(size=SIZE, lock='off').create().a)


def test_zeroes_through_nbdkit():
    """Its 16 workers keep the lock from nobody for a whole request."""
    node = alone()
    other, client = raw.Raw(node), node.connect(own=False)
    client.zero(SIZE, 0, NO_HOLE)

    def served_in_between():
        writes = 0
        for _ in range(16):
            client.aio_zero(SIZE, 0, flags=NO_HOLE)
        while client.aio_in_flight():
            write(other)
            writes += 1
            while client.aio_in_flight() and client.poll(0) == 1:
                pass
        return writes >= 16 * SIZE // MIB // 2
    pair.wait_for(served_in_between, 'a write for every other piece')


def test_pieces():
    """The peer gets short pieces, one at a time, however many zeroes wait."""
    both = ProxiedPair(size=SIZE, lock='off', tls='off', deadline=60).create()
    client, lengths = raw.Raw(both.a), []

    def look(frame):
        if frame.kind == 'zero':
            lengths.append(int.from_bytes(frame.data[40:44], 'big'))
        return PASS
    both.proxy.rule = look
    for command, flags, piece in ((raw.ZERO, NO_HOLE, MIB),
                                  (raw.TRIM, 0, 4 * MIB)):
        lengths.clear()
        both.b.pause()
        client.send(raw.request(command, 0, SIZE, 0, flags) * 4)
        pair.wait_for(lambda: lengths, 'a piece')
        pair.equal(both.a.get('ap-in-flight'), 1, 'pieces in flight')
        both.b.resume()
        for _ in range(4):
            pair.equal(client.answer()[1], 0, 'a zero')
        pair.equal(lengths, [piece] * (4 * SIZE // piece), 'pieces')


def test_waiting_reads():
    """Only a few are copied at once when the peer returns."""
    both = pair.Pair(arbiter=False, on_partner_loss='freeze').create()
    client = raw.Raw(both.a)
    both.b.kill()
    both.a.wait(connection_state='Connecting')
    client.send(raw.request(raw.WRITE, 0, 1) + b'x'
                + raw.request(raw.READ, 0, MIB, 1) * 40)
    both.a.wait(ap_in_flight=9)
    pair.stays(lambda: both.a.get('ap-in-flight') == 9, 0.2, 'no more begin')
    both.b.start()
    for _ in range(41):
        cookie, error, _ = client.answer()
        pair.equal(error, 0, 'a request')
        pair.equal(client.take(cookie * MIB)[:1], b'x' * cookie, 'content')


def test_backlog_of_the_secondary():
    """Many zeroes arrive at once, as an older primary sends them.  The
    secondary acknowledges some before it has applied all.
    """
    both = ProxiedPair(size=SIZE, lock='off', tls='off', deadline=60).create()
    clients = [raw.Raw(both.a) for _ in range(SIZE // MIB)]
    kinds = []

    def look(frame):
        kinds.append(frame.kind)
        return PASS
    clients[0].send(raw.request(raw.TRIM, 0, SIZE))
    pair.equal(clients[0].answer()[1], 0, 'a trim')
    both.b.pause()
    both.proxy.rule = look
    for i, client in enumerate(clients):
        client.send(raw.request(raw.ZERO, i * MIB, MIB, 0, NO_HOLE))
    pair.wait_for(lambda: kinds.count('zero') == len(clients), 'all are sent')
    both.b.resume()
    for client in clients:
        pair.equal(client.answer()[1], 0, 'a zero')
    pair.check(kinds.count('ack') > 1, 'one acknowledgement for all')
    pair.equal(both.b.get('resident-bytes'), SIZE, 'memory of the secondary')


def test_longer_than_the_deadline():
    """A zero succeeds as long as the peer acknowledges each piece in time."""
    both = ProxiedPair(size=SIZE, lock='off', tls='off', deadline=2).create()

    def slowly(frame):
        if frame.kind == 'zero':
            time.sleep(0.06)  # 64 times: more than the deadline and its grace
        return PASS
    both.proxy.rule = slowly
    client = raw.Raw(both.a)
    client.send(zeroes(1))
    pair.equal(client.answer()[1], 0, 'the zero')
    pair.equal(both.a.get('view')['number'], 1, 'view')


if __name__ == '__main__':
    pair.main(test_zeroes_alone, test_zeroes_on_a_pair,
              test_zeroes_through_nbdkit, test_pieces, test_waiting_reads,
              test_backlog_of_the_secondary, test_longer_than_the_deadline)
