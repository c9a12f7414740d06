"""On a full link, large writes wait before they are numbered, and small ones
pass them.  The tests drop all packets to the secondary for a while,
so that the window stays as it is.
"""

import errno
import random
import time

from lib import network, pair, raw
from lib.pair import BLOCK, check, equal

LARGE = 128 << 10
WRITES = 15
LAST = (WRITES - 1) * LARGE
FREE = WRITES * LARGE
FLUSH, SMALL = 100, 101
SECTOR = 512
RANDOM = random.Random(1)


def write(client, cookie, offset, data):
    client.send(raw.request(raw.WRITE, offset, len(data), cookie) + data)


def flush(client):
    """It waits for no write, and proves that the node has read them all."""
    client.send(raw.request(raw.FLUSH, LAST + BLOCK, cookie=FLUSH))
    equal(client.answer()[:2], (FLUSH, 0), 'the next answer')


def burst(client):
    data = RANDOM.randbytes(FREE)
    for i in range(WRITES):
        write(client, i, i * LARGE, data[i * LARGE:(i + 1) * LARGE])
    return data


def answers(client, count, errors=(0,)):
    got = [client.answer() for _ in range(count)]
    check(all(error in errors for _, error, _ in got), f'errors in {got}')


def full_window(deadline=60, **parameters):
    """A pair, a client with most of a burst in the window, and its data."""
    network.requires_network()
    both = network.NetworkPair(deadline=deadline, **parameters).create()
    both.limit('80mbit')
    client, both.second = raw.Raw(both.a), raw.Raw(both.a)
    data = None

    def held():
        nonlocal data
        flush(client)
        burst(client)
        answers(client, WRITES)
        both.deafen(both.b)
        data = burst(client)
        flush(client)
        if both.a.get('ap-in-flight') <= WRITES // 2:
            return True
        both.undeafen(both.b)
        answers(client, WRITES)
    pair.wait_for(held, 'writes wait in the window', 30)
    return both, client, data


def expiring_window(**parameters):
    """The same with a short deadline, or with a longer one if the host is so
    slow that it passes during the set-up."""
    for deadline in (3, 12):
        began = time.monotonic()
        try:
            return full_window(deadline, **parameters)
        except pair.Failure:
            if time.monotonic() - began < deadline:
                raise
    return full_window(30, **parameters)


def test_small_write_passes():
    both, client, data = full_window()
    numbered = both.a.get('ap-in-flight')
    write(client, SMALL, FREE, b's' * BLOCK)
    flush(client)
    check(numbered < both.a.get('ap-in-flight'), 'the small write waits')
    both.undeafen(both.b)
    answers(client, WRITES + 1)
    check(both.a.connect().pread(FREE + BLOCK, 0) == data + b's' * BLOCK,
          'the content differs')


def test_overlaps_keep_their_order():
    """The second write overlaps only the first, which waits."""
    both, client, data = full_window()
    write(client, SMALL, FREE - 1, b'11')
    write(client, SMALL, FREE, b'2')
    client.send(raw.request(raw.ZERO, FREE - 3, 1, SMALL))
    flush(client)
    both.undeafen(both.b)
    answers(client, WRITES + 3)
    equal(both.a.connect().pread(4, FREE - 3), b'\0' + data[-2:-1] + b'12',
          'the content')


def test_two_clients():
    """They share the window, and its order."""
    both, client, data = full_window()
    write(both.second, SMALL, FREE - 1, b'2')
    flush(both.second)
    both.undeafen(both.b)
    answers(client, WRITES)
    answers(both.second, 1)
    check(both.a.connect().pread(FREE, 0) == data[:-1] + b'2',
          'the content differs')


def test_wait_is_limited():
    """Or a stream of small writes could use up the deadline of large ones."""
    both, client, _ = full_window(deadline=16)
    pair.wait_for(lambda: flush(client) or both.a.get('ap-in-flight') >= WRITES,
                  'all writes are numbered', 30)
    equal(both.a.get('connection-state'), 'Connected', 'the connection')
    both.a.kill()


def test_client_leaves():
    """The next one is admitted after its writes, also on nbdkit's socket."""
    for own in (True, False):
        both, client, data = full_window()
        client.close()
        both.undeafen(both.b)
        check(both.a.connect(own).pread(BLOCK, FREE - BLOCK) == data[-BLOCK:],
              'a new client has overtaken a write')


def test_peer_is_lost():
    both, client, data = expiring_window(arbiter_timeout=20)
    answers(client, WRITES)
    check(both.a.connect().pread(FREE, 0) == data, 'the content differs')


def test_writes_fail():
    both, client, _ = expiring_window(arbiter=False, on_partner_loss='error')
    answers(client, WRITES, [errno.EIO])


def test_failure_between_pieces():
    """G7.  The primary gets no acknowledgement, so the secondary has only the
    first pieces of a write that does not begin at a block."""
    both, client, _ = full_window()
    both.undeafen(both.b)
    answers(client, WRITES)

    def is_cut():
        nonlocal old, new
        old = burst(client)
        answers(client, WRITES)
        both.deafen(both.a)
        new = bytes(byte ^ 1 for byte in old)
        write(client, 0, SECTOR, new[SECTOR:LARGE * 4])
        flush(client)
        if both.a.get('ap-in-flight') > 1:
            return True
        both.undeafen(both.a)
        answers(client, 1)
    old = new = None
    pair.wait_for(is_cut, 'a write goes in pieces', 30)
    both.a.kill()
    both.b.twinlog('promote')
    content = both.b.connect().pread(FREE, 0)
    kinds = [content[at:at + BLOCK] == old[at:at + BLOCK]
             for at in range(BLOCK, FREE, BLOCK)]
    edge = BLOCK * (1 + kinds.index(True))
    check(edge < LARGE * 4, 'the secondary has the whole write')
    check(content in (old, old[:SECTOR] + new[SECTOR:edge] + old[edge:]),
          'a block is half written')


def test_node_stops():
    both, client, _ = full_window(arbiter=False, on_partner_loss='error')
    both.undeafen(both.b)
    both.a.terminate()
    answers(client, WRITES, [0, errno.ESHUTDOWN])


if __name__ == '__main__':
    pair.main(test_small_write_passes, test_overlaps_keep_their_order,
              test_two_clients, test_wait_is_limited, test_client_leaves,
              test_peer_is_lost, test_writes_fail,
              test_failure_between_pieces, test_node_stops)
