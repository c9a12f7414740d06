"""Zero and trim give memory back on both nodes, extents show it, and a resync
copies only what exists.
"""

import errno
import os

from lib import pair
from lib.duration import Duration
from lib.history import extents

MIB = pair.MIB


def resident(node):
    return node.get('resident-bytes')


def test_memory_is_given_back():
    store = pair.make_directory('/dev/shm')
    both = pair.Pair(size='64M', store=store).create()
    client = both.a.connect()
    content = os.urandom(8 * MIB)

    def on_tmpfs(node):
        return os.stat(node.parameters['store']).st_blocks * 512

    for offset in range(0, 64 * MIB, 8 * MIB):
        client.pwrite(content, offset)
    for node in both.nodes:
        pair.check(resident(node) >= 64 * MIB, f'resident-bytes of '
                   f'{node.name}: {resident(node)}')
        pair.check(on_tmpfs(node) >= 64 * MIB, 'bytes on tmpfs')
    client.trim(16 * MIB, 0)
    client.zero(16 * MIB, 32 * MIB)
    for node in both.nodes:
        pair.wait_for(lambda: resident(node) <= 33 * MIB,
                      f'{node.name} gave 32 MiB back')
        pair.check(on_tmpfs(node) <= 33 * MIB, f'bytes on tmpfs of '
                   f'{node.name}: {on_tmpfs(node)}')
    pair.check(not any(client.pread(16 * MIB, 0)), 'trimmed content')
    pair.check(not any(client.pread(16 * MIB, 32 * MIB)), 'zeroed content')
    pair.equal(bytes(client.pread(8 * MIB, 16 * MIB)), content, 'the rest')
    pair.equal(extents(client, 64 * MIB),
               [(16 * MIB, True), (16 * MIB, False),
                (16 * MIB, True), (16 * MIB, False)], 'extents')
    # Edges within a block are zeroed without giving it back.
    client.zero(4096, 16 * MIB + 100)
    pair.equal(client.pread(4296, 16 * MIB),
               content[:100] + bytes(4096) + content[4196:4296], 'edges')
    client.shutdown()
    both.a.kill()
    both.fail_over(both.a)
    client = both.b.connect()
    pair.equal(extents(client, 64 * MIB),
               [(16 * MIB, True), (16 * MIB, False),
                (16 * MIB, True), (16 * MIB, False)],
               'extents on the other node')
    pair.check(not any(client.pread(16 * MIB, 0)), 'trimmed content')


def test_anonymous_memory():
    """The same without store=, with the memory locked."""
    both = pair.Pair(size='64M').create()
    client = both.a.connect()
    for offset in range(0, 64 * MIB, 16 * MIB):
        client.pwrite(os.urandom(16 * MIB), offset)
    before = [resident(node) for node in both.nodes]
    client.zero(64 * MIB, 0)
    for node, bytes_before in zip(both.nodes, before):
        pair.check(bytes_before >= 64 * MIB, f'{bytes_before} resident')
        pair.wait_for(lambda: resident(node) <= MIB,
                      f'{node.name} gave everything back')
    pair.equal(extents(client, 64 * MIB), [(64 * MIB, True)], 'extents')
    client.pwrite(b'x' * 4096, 5 * MIB)
    pair.equal(extents(client, 64 * MIB),
               [(5 * MIB, True), (4096, False),
                (59 * MIB - 4096, True)], 'extents')


def test_fresh_is_empty():
    both = pair.Pair(size='64M').create()
    client = both.a.connect()
    pair.equal(extents(client, 64 * MIB), [(64 * MIB, True)], 'extents')
    pair.check(not any(client.pread(MIB, 63 * MIB)), 'a fresh device')


def test_hole_is_certain():
    """What only one node has trimmed is not told as a hole: the other node may
    still serve what was there.
    """
    both = pair.Pair(size='64M', arbiter=False, deadline='0.5').create()
    client = both.a.connect()
    client.pwrite(b'x' * 4096, 40 * MIB)
    both.b.pause()
    pair.expect_error(lambda: client.trim(4096, 40 * MIB), errno.EIO, 'trim')
    pair.equal(extents(client, 64 * MIB), [(40 * MIB, True)], 'up to it')
    pair.expect_error(lambda: extents(client, 4096, 40 * MIB), errno.EIO,
                      'extents of it')
    both.b.resume()
    both.wait_complete(both.a)
    pair.equal(extents(client, 64 * MIB), [(64 * MIB, True)], 'extents')


def test_resync_copies_what_exists():
    """1 GiB with 4 MiB of content here and there."""
    both = pair.Pair(size='1G', lock='off', arbiter=False)
    both.a.start()
    both.a.twinlog('create', '--alone', expect=pair.DONE)
    client = both.a.connect()
    content = os.urandom(64 * pair.KIB)
    for i in range(64):
        client.pwrite(content, i * 16 * MIB + 4096)
    resync = Duration()
    both.b.start()
    both.wait_complete(both.a)
    print(f'  {resync.end().seconds:.2f} s', flush=True)
    resync.at_most(10, 'the resync')
    both.a.says('full resync to node b: 4096 KiB')
    pair.equal(both.a.get('out-of-sync'), 0, 'out-of-sync')
    both.a.kill()
    both.b.wait(connection_state='Connecting')
    both.b.twinlog('promote', '--fenced', expect=pair.DONE)
    client = both.b.connect()
    runs = extents(client, 1024 * MIB)
    pair.equal(sum(run for run, hole in runs if not hole), 4 * MIB,
               'allocated on the other node')
    for i in range(64):
        pair.equal(bytes(client.pread(64 * pair.KIB, i * 16 * MIB + 4096)),
                   content, f'content of piece {i}')


if __name__ == '__main__':
    pair.main(test_memory_is_given_back, test_anonymous_memory,
              test_fresh_is_empty, test_hole_is_certain,
              test_resync_copies_what_exists)
