"""The node's own NBD socket: what clients ask for, and what they get when they
ask for too much.
"""

import errno
import json
import os
import random
import select
import shutil

import nbd

from lib import pair, proxy, raw

EINVAL, ENOSPC = errno.EINVAL, errno.ENOSPC
SIZE = 16 * pair.MIB
LONGEST = 64 * pair.MIB


def connect(node, structured=True):
    """A client that may ask for whatever it wants."""
    client = pair.new_client()
    client.set_strict_mode(0)
    client.set_request_structured_replies(structured)
    client.connect_unix(node.nbd)
    pair.equal(client.get_structured_replies_negotiated(), structured,
               'structured replies')
    return client


def extents(client, length, offset=0, flags=0):
    """(length, it is a hole) of each."""
    found = []

    def extent(context, at, entries, error):
        found.extend((size, kind == nbd.STATE_HOLE | nbd.STATE_ZERO)
                     for size, kind in zip(entries[::2], entries[1::2]))
        return 0
    client.block_status(length, offset, extent, flags)
    return found


def test_each_command():
    """Each one and its flags, at odd offsets too, with both kinds of replies;
    the other node has the same then.
    """
    both = pair.Pair(size=SIZE).create()
    image = bytearray(SIZE)
    chance = random.Random(1)
    for structured in (True, False):
        client = connect(both.a, structured)
        pair.equal(client.get_size(), SIZE, 'size')
        for offset, length, flags in (
                (0, 10000, 0), (511, 1, nbd.CMD_FLAG_FUA),
                (5 * pair.MIB + 3, 3 * pair.MIB + 5, 0), (SIZE - 1, 1, 0),
                (SIZE - 4097, 4097, nbd.CMD_FLAG_FUA)):
            content = chance.randbytes(length)
            client.pwrite(content, offset, flags)
            image[offset:offset + length] = content
        for ask, offset, length, flags in (
                (client.zero, 100, 5000, 0),
                (client.zero, 4096, 8192, nbd.CMD_FLAG_FUA),
                (client.zero, 6 * pair.MIB + 1, 70000,
                 nbd.CMD_FLAG_NO_HOLE | nbd.CMD_FLAG_FUA),
                (client.zero, 7 * pair.MIB, 65536, nbd.CMD_FLAG_FAST_ZERO),
                (client.trim, 5 * pair.MIB + 8192, 65536, 0),
                (client.trim, 8 * pair.MIB, 4096, nbd.CMD_FLAG_FUA)):
            ask(length, offset, flags)
            image[offset:offset + length] = bytes(length)
        client.cache(65536, 0)
        client.flush()
        flags = nbd.CMD_FLAG_DF if structured else 0
        pair.check(client.pread(SIZE, 0, flags) == image, 'content')
        pair.check(client.pread(70001, 4095) == image[4095:74096], 'a part')
        client.shutdown()
    counters = both.a.status()['counters']
    pair.equal(counters['failed'], 0, 'failed requests')
    pair.check(counters['flushes'] >= 2, 'no flush was counted')
    both.a.kill()
    both.fail_over(both.a)
    pair.check(connect(both.b).pread(SIZE, 0) == image, 'the other node')


def test_bad_requests():
    """Each is refused with the error of the protocol, changes nothing, and the
    connection goes on.
    """
    both = pair.Pair(size=SIZE).create()
    content = random.Random(2).randbytes(SIZE)
    for structured in (True, False):
        client = connect(both.a, structured)
        client.pwrite(content, 0)
        commands = {
            'read': (lambda length, offset, flags=0:
                     client.pread(length, offset, flags), EINVAL, 2),
            'write': (lambda length, offset, flags=0:
                      client.pwrite(bytes(length), offset, flags), ENOSPC, 4),
            'zero': (lambda length, offset, flags=0:
                     client.zero(length, offset, flags), ENOSPC, 8),
            'trim': (lambda length, offset, flags=0:
                     client.trim(length, offset, flags), EINVAL, 2),
            'cache': (lambda length, offset, flags=0:
                      client.cache(length, offset, flags), EINVAL, 4),
        }
        if structured:
            commands['status'] = (lambda length, offset, flags=0:
                                  extents(client, length, offset, flags),
                                  EINVAL, 2)
        for name, (ask, beyond, misplaced) in commands.items():
            for length, offset in ((1, SIZE), (2, SIZE - 1), (4096, 1 << 40),
                                   (4096, (1 << 63) - 1)):
                pair.expect_error(lambda: ask(length, offset), beyond,
                                  f'{name} of {length} at {offset}')
            for flags in (misplaced, 1 << 9):
                pair.expect_error(lambda: ask(4096, 0, flags), EINVAL,
                                  f'{name} with the flags {flags}')
        pair.check(client.pread(SIZE, 0) == content, 'something was changed')
        client.shutdown()


def test_odd_requests():
    """What libnbd does not send."""
    both = pair.Pair(size=SIZE).create()
    client = raw.Raw(both.a)
    last = (1 << 64) - 1
    for command, flags, offset, length, error in (
            (99, 0, 0, 0, EINVAL), (8, 0, 0, 4096, EINVAL),
            (raw.STATUS, 0, 0, 4096, EINVAL),  # it has agreed on no context
            (raw.READ, 0, last, 2, EINVAL), (raw.TRIM, 0, last, 2, EINVAL),
            (raw.ZERO, 0, last, 2, ENOSPC), (raw.READ, 0, 0, 0, 0),
            (raw.WRITE, 0, SIZE, 0, 0), (raw.FLUSH, 0, 0, 0, 0),
            (raw.FLUSH, 2, 0, 0, EINVAL),
            (raw.READ, 0, 0, (1 << 32) - 1, EINVAL)):
        client.send(raw.request(command, offset, length, 7, flags))
        pair.equal(client.answer()[:2], (7, error),
                   f'command {command} of {length} at {offset}')
    # Its payload is passed over, whole.
    client.send(raw.request(raw.WRITE, last, 5000, 8) + b'x' * 5000
                + raw.request(raw.READ, 0, 1, 9))
    pair.equal(client.answer()[:2], (8, ENOSPC), 'a write that ends at 0')
    pair.equal(client.answer(1), (9, 0, b'\0'), 'the next request')
    client.send(raw.request(raw.WRITE, 1, 1, 1) + b'x'
                + raw.request(raw.DISC))
    pair.equal(client.answer()[:2], (1, 0), 'a write before the end')
    pair.equal(client.take(1), b'', 'what follows the last answer')
    client.close()


def test_refused_writes():
    """The reply to each kind comes only after the last byte of its payload."""
    node = pair.Pair(size=SIZE).create().a
    client, other = raw.Raw(node), connect(node)
    for offset, length, flags, error in (
            (SIZE, 1, 0, ENOSPC), (SIZE - 1, 8 * pair.MIB, 0, ENOSPC),
            (0, 4096, 1 << 9, EINVAL), (0, LONGEST + 1, 0, EINVAL)):
        client.send(raw.request(raw.WRITE, offset, length, 1, flags)
                    + b'x' * (length - 1))
        for _ in range(10):  # the node reads the rest meanwhile
            other.flush()
        pair.check(not select.select([client.socket], [], [], 0)[0],
                   f'an early reply to a write of {length} at {offset}')
        client.send(b'x' + raw.request(raw.READ, 0, 1, 2))
        pair.equal(client.answer()[:2], (1, error), 'the refusal')
        pair.equal(client.answer(1), (2, 0, b'\0'), 'the next request')


def test_longest_request():
    """64 MiB at an odd offset; one byte more is refused."""
    both = pair.Pair(size=LONGEST + pair.MIB).create()
    client = raw.Raw(both.a)
    part = random.Random(3).randbytes(pair.MIB - 1)
    content = (part * (LONGEST // len(part) + 1))[:LONGEST]
    client.send(raw.request(raw.WRITE, 12345, LONGEST, 1) + content)
    pair.equal(client.answer()[:2], (1, 0), 'a write of 64 MiB')
    client.send(raw.request(raw.WRITE, 0, LONGEST + 1, 2)
                + bytes(LONGEST + 1))
    pair.equal(client.answer()[:2], (2, EINVAL), 'a longer one')
    client.send(raw.request(raw.READ, 0, LONGEST + 1, 3))
    pair.equal(client.answer()[:2], (3, EINVAL), 'a longer read')
    client.send(raw.request(raw.READ, 12345, LONGEST, 4))
    pair.check(client.answer(LONGEST) == (4, 0, content), 'a read of 64 MiB')
    client.send(raw.request(raw.ZERO, 0, LONGEST + pair.MIB, 5))
    pair.equal(client.answer()[:2], (5, 0), 'zeroes everywhere')
    client.send(raw.request(raw.READ, LONGEST, pair.MIB, 6))
    pair.check(client.answer(pair.MIB) == (6, 0, bytes(pair.MIB)), 'zeroed')


def test_names():
    """"" and the volume's; to another one the node says what there is."""
    both = pair.Pair(volume='vault').create()
    for name in ('', 'vault'):
        client = nbd.NBD()
        client.set_export_name(name)
        client.connect_unix(both.a.nbd)
        pair.equal(client.get_size(), SIZE, f'size of {name!r}')
        client.shutdown()
    client = raw.Raw(both.a, greeted=True)
    kind, text = client.ask(raw.go(b'other'))
    pair.equal(kind, raw.ERR_UNKNOWN, 'reply to another name')
    pair.contains(text.decode(), ['no such export', 'vault'], 'refusal')
    pair.equal(client.ask(raw.go(b'vault'))[0], raw.REP_ACK, 'a second try')
    client.send(raw.request(raw.READ, 0, 1, 1))
    pair.equal(client.answer(1), (1, 0, b'\0'), 'a read')


def test_secondary():
    """It lets nobody in, and says why; once promoted, it does."""
    both = pair.Pair().create()
    client = raw.Raw(both.b, greeted=True)
    kind, text = client.ask(raw.go())
    pair.equal(kind, raw.ERR_UNKNOWN, 'reply of a secondary')
    pair.contains(text.decode(), ['secondary', 'node a is primary'],
                  'refusal')
    pair.equal(client.ask(raw.info()), (kind, text), 'reply to INFO')
    pair.equal(both.b.get('clients'), 0, 'clients of the secondary')
    both.b.says('client refused', 'secondary')
    both.a.kill()
    both.fail_over(both.a)
    pair.equal(client.ask(raw.info())[0], raw.REP_ACK, 'INFO of the primary')
    pair.equal(both.b.get('clients'), 0, 'clients after INFO')
    pair.equal(client.ask(raw.go())[0], raw.REP_ACK, 'reply of the primary')


def test_block_status():
    """Content and holes in turn: more than one answer has room for, and one by
    one.
    """
    both = pair.Pair(size=SIZE).create()
    client = connect(both.a)
    pair.equal(extents(client, SIZE), [(SIZE, True)], 'extents when new')
    blocks = SIZE // pair.BLOCK
    for block in range(1, blocks, 2):
        client.aio_pwrite(bytearray(b'x' * pair.BLOCK), block * pair.BLOCK,
                          lambda error: 1)
    pair.wait_for(lambda: client.poll(20) >= 0
                  and not client.aio_in_flight(), 'the writes end', pause=0)
    found, answers = [], 0
    while len(found) < blocks:
        more = extents(client, SIZE - len(found) * pair.BLOCK,
                       len(found) * pair.BLOCK)
        pair.check(more, 'an answer without an extent')
        found += more
        answers += 1
    pair.check(found == [(pair.BLOCK, block % 2 == 0)
                         for block in range(blocks)], 'extents')
    pair.check(answers > 1, f'{len(found)} extents in one answer')
    one = nbd.CMD_FLAG_REQ_ONE
    pair.equal(extents(client, SIZE, 0, one), [(pair.BLOCK, True)], 'a hole')
    pair.equal(extents(client, pair.MIB, pair.BLOCK, one),
               [(pair.BLOCK, False)], 'a block')
    pair.equal(extents(client, 10, 100, one), [(10, True)], 'part of a hole')
    client.zero(SIZE, 0)
    pair.equal(extents(client, SIZE, 0, one), [(SIZE, True)], 'a long hole')


def test_nbdinfo():
    both = pair.Pair().create()
    uri = both.a.uri(own=True)

    def ask(*words):
        result = pair.run(['nbdinfo', '--no-content', *words, uri])
        pair.equal(result.returncode, 0, f'nbdinfo {words}: {result.stderr}')
        return result.stdout
    pair.equal(int(ask('--size')), SIZE, 'size')
    shown, = json.loads(ask('--json'))['exports']
    pair.equal(shown['is_read_only'], False, 'is_read_only')
    for name in ('can_multi_conn', 'can_fua', 'can_zero', 'can_trim',
                 'can_cache', 'can_flush', 'can_df'):
        pair.equal(shown[name], True, name)
    pair.equal(shown['contexts'], ['base:allocation'], 'contexts')
    listed, = json.loads(ask('--list', '--json'))['exports']
    pair.contains(listed['description'], ['primary', 'slog0'], 'description')
    both.a.connect(own=True).pwrite(b'x' * pair.MIB, pair.MIB)
    pair.equal([(part['offset'], part['length'], part['type'])
                for part in json.loads(ask('--map', '--json'))],
               [(0, pair.MIB, 3), (pair.MIB, pair.MIB, 0),
                (2 * pair.MIB, 14 * pair.MIB, 3)], 'map')


def run(*words):
    result = pair.run(words)
    pair.equal(result.returncode, 0, f'{words}: {result.stderr}')
    return result.stdout


def test_images():
    """nbdcopy and qemu-img take an image there and back."""
    both = pair.Pair().create()
    uri = both.a.uri(own=True)
    image, back = (os.path.join(both.directory, name)
                   for name in ('image', 'back'))
    chance = random.Random(4)
    copies = [('nbdcopy', '--flush'), ('nbdcopy', '--connections=4')]
    if shutil.which('qemu-img'):
        copies.append(('qemu-img', 'convert', '-n', '-f', 'raw', '-O', 'raw'))
    for words in copies:
        with open(image, 'wb') as out:  # content and holes
            out.truncate(SIZE)
            for _ in range(20):
                out.seek(chance.randrange(SIZE - pair.MIB))
                out.write(chance.randbytes(chance.randrange(pair.MIB)))
        with open(back, 'wb') as out:
            out.truncate(SIZE)
        run(*words, image, uri)
        run(*words, uri, back)
        run('cmp', image, back)


def test_qemu_io():
    pair.requires_program('qemu-io')
    both = pair.Pair().create()
    said = run('qemu-io', '-f', 'raw', '-c', 'write -P 7 1M 3M',
               '-c', 'write -z -u 2M 64k', '-c', 'discard 3M 64k',
               '-c', 'flush', '-c', 'read -P 7 1M 1M', '-c', 'read -P 0 2M 64k',
               '-c', 'read -P 0 3M 64k', '-c', 'read -P 7 3136k 64k',
               both.a.uri(own=True))
    pair.check('failed' not in said, said)


def test_fio_verify():
    pair.requires_program('fio')
    if 'nbd' not in pair.run(['fio', '--enghelp']).stdout:
        pair.skip('fio has no nbd engine')
    both = pair.Pair(size='32M').create()
    said = pair.run(
        ['fio', '--name=verify', '--ioengine=nbd',
         f'--uri={both.a.uri(own=True)}', '--rw=randwrite',
         '--bsrange=512-64k', '--iodepth=32', '--size=32M', '--fsync=8',
         '--verify=crc32c', '--verify_fatal=1', '--do_verify=1',
         '--output-format=json'], cwd=both.directory)
    pair.equal(said.returncode, 0, f'fio: {said.stdout[-500:]}{said.stderr}')
    job = json.loads(said.stdout[said.stdout.index('{'):])['jobs'][0]
    pair.equal(job['error'], 0, 'error of fio')
    pair.check(job['read']['io_bytes'] > 0, 'fio verified nothing')
    pair.equal(both.a.status()['counters']['failed'], 0, 'failed requests')


def test_round_trips():
    """A request across a multiple of 4 MiB takes no more frames than others."""
    both, sent = proxy.ProxiedPair(tls='off').create(), []
    both.proxy.rule = lambda frame: sent.append(frame.kind) or proxy.PASS
    at, data = 4 * pair.MIB - pair.BLOCK, os.urandom(2 * pair.MIB)
    for own in (True, False):
        client = both.a.connect(own)
        client.set_strict_mode(0)
        for frames, request, *arguments in (
                (1, client.pwrite, data[:128 << 10], at),
                (1, client.pwrite, data[:pair.MIB], at + 1),
                (2, client.pwrite, data, at),
                (1, client.pread, pair.MIB, at + 1),
                (1, client.zero, pair.MIB, at, nbd.CMD_FLAG_NO_HOLE),
                (1, client.trim, 4 * pair.MIB, at)):
            sent.clear()
            request(*arguments)
            pair.equal(sent.count('write') + sent.count('zero'), frames,
                       f'frames of {request.__name__}')
            both.a.twinlog('verify', expect=pair.DONE)
        client.shutdown()


def test_most_extents():
    """An unaligned MiB touches 257 blocks."""
    client = connect(pair.Pair().create().a)
    for block in range(0, 257, 2):
        client.pwrite(b'x', block * pair.BLOCK)
    pair.equal(extents(client, pair.MIB, 512),
               [(pair.BLOCK - 512, False),
                *((pair.BLOCK, i % 2 == 1) for i in range(1, 256)),
                (512, False)], 'extents')


def test_off():
    """No socket, and nbdkit's goes on."""
    both = pair.Pair(nbd='off').create()
    pair.equal(both.a.get('nbd-socket'), None, 'nbd-socket')
    pair.check(not os.path.exists(both.a.nbd), 'there is a socket')
    both.a.connect(own=False).pwrite(b'x', 0)


if __name__ == '__main__':
    pair.main(test_each_command, test_bad_requests, test_odd_requests,
              test_refused_writes, test_longest_request, test_names,
              test_secondary,
              test_block_status, test_nbdinfo, test_images, test_qemu_io,
              test_fio_verify, test_round_trips, test_most_extents, test_off)
