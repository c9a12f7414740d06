"""Zeroes in one request, as large as a client likes: with NO_HOLE, as Linux
sends them for blkdiscard -z, and without.
"""

import os
import threading

from lib import pair
from lib.history import extents

MIB = pair.MIB
SIZE = 72 * MIB  # more than nbdkit writes at once
NO_HOLE, FAST = pair.nbd.CMD_FLAG_NO_HOLE, pair.nbd.CMD_FLAG_FAST_ZERO


def content_of(client):
    return b''.join(client.pread(8 * MIB, offset)
                    for offset in range(0, SIZE, 8 * MIB))


def test_whole_range():
    """Whatever the flags, all of it is zero on both nodes and nothing else is;
    only NO_HOLE keeps the memory, and makes no hole.
    """
    both = pair.Pair(size=SIZE, lock='off').create()
    client = both.a.connect()
    content = os.urandom(8 * MIB)
    begin, end = 2 * MIB + 100, SIZE - MIB - 7
    expected = b''.join((content[:begin], bytes(end - begin),
                         content[end % len(content):]))
    for flags in (0, FAST, NO_HOLE, NO_HOLE | FAST):
        for offset in range(0, SIZE, len(content)):
            client.pwrite(content, offset)
        client.zero(end - begin, begin, flags)
        pair.check(content_of(client) == expected, f'flags {flags}: content')
        keeps = bool(flags & NO_HOLE)
        for node in both.nodes:
            pair.equal(node.get('resident-bytes') == SIZE, keeps,
                       f'flags {flags}: {node.name} has all its memory')
        pair.equal(any(hole for _, hole in extents(client, SIZE)), not keeps,
                   f'flags {flags}: there is a hole')
    both.a.kill()
    pair.check(content_of(both.fail_over(both.a).connect()) == expected,
               'content on the other node')


def test_holes_are_filled():
    """NO_HOLE gives a hole its memory back, on both nodes."""
    both = pair.Pair(size=SIZE, lock='off').create()
    client = both.a.connect()
    client.pwrite(b'x' * MIB, 0)
    client.trim(SIZE, 0)
    for node in both.nodes:
        pair.equal(node.get('resident-bytes'), 0, f'memory of {node.name}')
    client.zero(SIZE - 2, 1, NO_HOLE)
    for node in both.nodes:
        pair.equal(node.get('resident-bytes'), SIZE, f'memory of {node.name}')
    pair.equal(extents(client, SIZE), [(SIZE, False)], 'extents')
    pair.check(not any(client.pread(MIB, 0)), 'content')


def test_zero_of_a_dead_client():
    """The client dies in the middle of its zero; the next one is let in once
    all of that has ended, so that no part of it comes after its writes.
    """
    both = pair.Pair(size=SIZE, lock='off', deadline=10).create()
    offsets = range(0, SIZE, 8 * MIB)
    served = []

    def next_client(letter):
        client = both.a.connect()
        for offset in offsets:
            client.pwrite(letter * pair.BLOCK, offset)
        served.append(client)
    for letter in (b'a', b'b', b'c', b'd', b'e'):
        old = both.a.connect()
        both.b.pause()
        old.aio_zero(SIZE, 0, flags=NO_HOLE)
        pair.wait_for(lambda: both.a.get('ap-in-flight'), 'it is under way')
        del old
        thread = threading.Thread(target=next_client, args=(letter,))
        thread.start()
        both.b.resume()
        thread.join(20)
        pair.check(served, 'the next client was not served')
        client = served.pop()
        for offset in offsets:
            pair.equal(bytes(client.pread(pair.BLOCK, offset)),
                       letter * pair.BLOCK, f'{letter}, {offset // MIB} MiB')
        client.shutdown()


if __name__ == '__main__':
    pair.main(test_whole_range, test_holes_are_filled,
              test_zero_of_a_dead_client)
