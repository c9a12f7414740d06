"""Zero and trim give memory back on both nodes, extents show it, and a resync
copies only what exists.  A ZFS log keeps its memory.
"""

import errno
import os
import re
import struct
from pathlib import Path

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


def label(client, start=0):
    """As much of a ZFS label as a node reads."""
    client.pwrite(b'\1\1\0\0', start + (16 << 10))
    client.pwrite(struct.pack('<Q', 0x210da7ab10c7a11),
                  start + (128 << 10) - 40)


def pages(node):
    """KiB of the volume's mapping that are locked, and in huge pages."""
    maps = Path(f'/proc/{node.pid()}/smaps').read_text()
    mapping = maps[maps.index('memfd:twinlog'):]
    return [int(re.search(rf'{key}: *(\d+)', mapping)[1])
            for key in ('Locked', 'ShmemPmdMapped')]


def keeps_memory(both, primary):
    """Through the built-in server and through nbdkit."""
    before = [pages(node) for node in both.nodes]
    for own in (True, False):
        client = primary.connect(own)
        client.pwrite(b'x' * 12 * MIB, 4 * MIB)
        client.trim(4096, 4 * MIB)
        client.zero(6 * MIB - 4096, 4 * MIB + 4096)
        client.trim(22 * MIB, 10 * MIB)
        pair.check(not any(client.pread(12 * MIB, 4 * MIB)), 'trimmed content')
        pair.equal(extents(client, 28 * MIB, 4 * MIB), [(28 * MIB, True)],
                   'extents')
        client.pwrite(b'y', 5 * MIB)
        pair.equal(bytes(client.pread(4096, 5 * MIB)), b'y' + bytes(4095),
                   'a block that is written in part')
        client.shutdown()
        pair.equal([pages(node) for node in both.nodes], before, 'the pages')
        pair.equal([resident(node) for node in both.nodes], [32 * MIB] * 2,
                   f'resident-bytes after a trim on {primary.door(own)}')


def test_log_keeps_its_memory():
    """Known by takeover=, or by its label; also after a resync."""
    for takeover in ('on', 'off'):
        both = pair.Pair(size='32M', takeover=takeover).create()
        if takeover == 'off':
            client = both.a.connect()
            label(client, MIB)
            client.shutdown()
        keeps_memory(both, both.a)
        both.b.kill()
        both.b.start()
        both.wait_complete(both.a)
        keeps_memory(both, both.a)
        both.a.twinlog('switchover', expect=pair.DONE)
        both.wait_complete(both.b)
        keeps_memory(both, both.b)


def test_log_takes_memory_back():
    """The volume was discarded before it became a log, and is afterwards."""
    both = pair.Pair(size='32M').create()
    client = both.a.connect()

    def have(size):
        pair.wait_for(lambda: [resident(n) for n in both.nodes] == [size] * 2,
                      f'both nodes have {size} bytes', 60)
    client.trim(32 * MIB, 0)
    have(0)
    client.pwrite(b'x' * 4096, 9 * MIB)
    label(client)
    have(32 * MIB)
    pair.equal([pages(node)[0] for node in both.nodes], [32 << 10] * 2,
               'locked KiB')
    pair.equal(bytes(client.pread(8192, 9 * MIB)), b'x' * 4096 + bytes(4096),
               'the content')
    for _ in range(2):  # the first trim removes the label
        client.trim(32 * MIB, 0)
    have(0)


def test_fresh_is_empty():
    both = pair.Pair(size='64M').create()
    client = both.a.connect()
    pair.equal(extents(client, 64 * MIB), [(64 * MIB, True)], 'extents')
    pair.check(not any(client.pread(MIB, 63 * MIB)), 'a fresh device')


def test_hole_is_certain():
    """What only one node has trimmed is not told as a hole: the other node may
    still serve what was there.
    """
    both = pair.Pair(size='64M', arbiter=False, on_partner_loss='error',
                     deadline='0.5').create()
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
              test_log_keeps_its_memory, test_log_takes_memory_back,
              test_fresh_is_empty, test_hole_is_certain,
              test_resync_copies_what_exists)
