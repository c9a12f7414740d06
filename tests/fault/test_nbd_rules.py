"""What holds for the clients of nbdkit's socket holds for those of the node's
own: who is let in and when, and what they are told.
"""

import errno
import select
import signal

import nbd

from lib import nodes, pair, raw, shutdown
from lib.duration import Duration
from lib.history import Client, History
from lib.proxy import PASS, ProxiedPair
from lib.rounds import check_history, work_for, work_while

EIO, ESHUTDOWN = errno.EIO, errno.ESHUTDOWN
LARGE, PIECE = 128 * pair.KIB, 16 * pair.KIB
MANY = 2000  # requests: more than a client may have under way


def is_over(client, what):
    """It is served no more, though its connection stands."""
    for ask in (lambda: client.pread(4096, 0),
                lambda: client.pwrite(bytes(4096), 0),
                lambda: client.zero(4096, 0), client.flush):
        pair.expect_error(ask, ESHUTDOWN, what)


def left(node):
    pair.wait_for(lambda: node.get('clients') == 0, 'the clients left')


def test_demoted():
    both = pair.Pair().create()
    client, second = both.a.connect(), both.a.connect(own=False)
    client.pwrite(b'1' * 4096, 0)
    pair.equal(both.a.get('clients'), 2, 'clients')
    answer = both.a.twinlog('demote', expect=pair.REFUSED)
    pair.contains(answer.stderr, ['2 NBD clients'], 'refusal')
    both.a.twinlog('demote', '--disconnect', expect=pair.DONE)
    is_over(client, 'a client of a secondary')
    both.a.twinlog('promote', expect=pair.DONE)
    is_over(client, 'a client of the time before')
    new = both.a.connect()
    pair.equal(new.pread(4096, 0), b'1' * 4096, 'content')
    for old in (client, second, new):
        old.shutdown()
    left(both.a)


def test_switchover():
    """With 32 requests in flight: what was acknowledged is on the other side,
    what comes later fails.
    """
    both = pair.Pair().create()
    history = History(4096)
    client = Client(both.a, history, depth=32)
    work_for(client, 0.1)
    work_while(client, lambda: both.a.twinlog('switchover', '--disconnect',
                                              expect=pair.DONE))
    client.drain()
    pair.check(client.failed > 0, 'no request of the old client failed')
    is_over(client.handle, 'a client of the old primary')
    client.close()
    left(both.a)
    check_history(both.b, history)


def frozen(**parameters):
    """A pair whose partner is dead, and where a request waits that a client
    has left behind.
    """
    both = pair.Pair(arbiter=False, on_partner_loss='freeze',
                     **parameters).create()
    both.b.kill()
    client = raw.Raw(both.a)
    client.send(raw.request(raw.WRITE, 0, 4096) + b'x' * 4096)
    both.a.wait(ap_in_flight=1)
    client.close()
    return both


def test_left_behind():
    """A new client is let in once the requests of a dead one have ended."""
    both = frozen(deadline=60)
    client = raw.Raw(both.a, greeted=True)
    client.send(raw.go())
    pair.stays(lambda: not select.select([client.socket], [], [], 0)[0], 0.3,
               'it was let in, or refused')
    # One that waits in vain and goes leaves nothing behind.
    other = raw.Raw(both.a, greeted=True)
    other.send(raw.go())
    other.close()
    both.b.start()
    kind, text = client.ask(b'')
    pair.equal(kind, raw.REP_ACK, f'reply to GO, with {text!r}')
    client.send(raw.request(raw.READ, 0, 4096, 1))
    pair.equal(client.answer(4096), (1, 0, b'x' * 4096), 'content')
    pair.wait_for(lambda: both.a.get('clients') == 1, 'one client')


def test_left_behind_for_good():
    """... and refused once the deadline has passed."""
    both = frozen(deadline=0.3)
    client = raw.Raw(both.a, greeted=True)
    kind, text = client.ask(raw.go())
    pair.equal(kind, raw.ERR_UNKNOWN, 'reply to GO')
    pair.contains(text.decode(), ['earlier client'], 'refusal')


def test_sent_and_gone():
    """A client sends writes and goes without a look at the answers: all of
    them are done, and before the first request of the next client.
    """
    node = pair.Pair().create().a
    for last in (b'', raw.request(raw.DISC)):
        gone = raw.Raw(node)
        gone.send(b''.join(raw.request(raw.WRITE, i * pair.BLOCK, pair.BLOCK)
                           + b'o' * pair.BLOCK for i in range(MANY)) + last)
        gone.close()
        client = raw.Raw(node)
        client.send(raw.request(raw.WRITE, (MANY - 1) * pair.BLOCK, pair.BLOCK)
                    + b'n' * pair.BLOCK)
        pair.equal(client.answer()[1], 0, 'a write of the next client')
        client.send(raw.request(raw.READ, 0, MANY * pair.BLOCK))
        content = client.answer(MANY * pair.BLOCK)[2]
        wanted = b'o' * (MANY - 1) * pair.BLOCK + b'n' * pair.BLOCK
        pair.check(content == wanted, 'something is missing, or came later')
        client.send(raw.request(raw.ZERO, 0, MANY * pair.BLOCK))
        pair.equal(client.answer()[1], 0, 'zeroes')
        client.close()


def test_counts():
    """Requests, latencies and clients are in the status."""
    both = pair.Pair().create()
    before = both.a.status()
    client = both.a.connect()
    for i in range(100):
        client.pwrite(b'x' * 4096, i * 4096)
        client.pread(4096, i * 4096)
    status = both.a.status()
    pair.equal((before['clients'], status['clients']), (0, 1), 'clients')
    for kind in ('write', 'read'):
        pair.check(status['latency-us'][kind]['p50'] > 0,
                   f'latency of a {kind}: {status["latency-us"]}')
    for key in ('reads', 'writes'):
        pair.equal(status['counters'][key] - before['counters'][key], 100, key)


def test_extents_end():
    """... before a part that the node cannot tell, on either socket."""
    both = pair.Pair(arbiter=False, on_partner_loss='error',
                     deadline=0.3).create()
    clients = [both.a.connect(own) for own in (True, False)]
    both.b.kill()
    pair.expect_error(lambda: clients[0].pwrite(b'x', 5 * pair.MIB), EIO,
                      'a write without a partner')
    for client in clients:
        found = []
        client.block_status(16 * pair.MIB, 0, lambda context, at, entries,
                            error: found.extend(entries) or 0)
        pair.equal(found, [5 * pair.MIB, nbd.STATE_HOLE | nbd.STATE_ZERO],
                   'extents')
        pair.expect_error(lambda: client.block_status(
            4096, 5 * pair.MIB, lambda *_: 0), EIO, 'extents of that part')


def test_reads_go_on():
    """While writes of another client wait for a partner that is gone, what is
    on both nodes can be read.
    """
    both = pair.Pair(arbiter=False, on_partner_loss='freeze').create()
    both.a.connect().pwrite(b'1' * 4096, 0)
    writer, reader = raw.Raw(both.a), raw.Raw(both.a)
    both.b.kill()
    for i in range(8):
        writer.send(raw.request(raw.WRITE, (1 + i) * pair.MIB, pair.MIB)
                    + bytes(pair.MIB))
    both.a.wait(ap_in_flight=(*range(1, 9),))
    reader.send(raw.request(raw.READ, 0, 4096, 1))
    pair.equal(reader.answer(4096), (1, 0, b'1' * 4096), 'content')
    both.b.start()
    for _ in range(8):
        pair.equal(writer.answer()[1], 0, 'a write once it is back')


def test_large_and_small():
    """Large writes go to the partner whole, and piece by piece as long as
    another client has small ones; each counts once.
    """
    both = ProxiedPair(tls='off').create()
    large, small = raw.Raw(both.a), raw.Raw(both.a)
    seen, written = set(), both.a.get('counters')['writes']
    starts = range(0, LARGE, PIECE)
    whole = {(0, LARGE)}
    pieces = {(LARGE, 4096), *((start, PIECE) for start in starts)}
    # Whenever the small ones pause, what is left of a write goes at once.
    rests = {(start, LARGE - start) for start in starts}

    def look(frame):
        if frame.kind == 'write':
            seen.add((int.from_bytes(frame.data[32:40], 'big'),
                      int.from_bytes(frame.data[40:44], 'big')))
        return PASS

    def write(others=()):
        nonlocal written
        large.send(8 * (raw.request(raw.WRITE, 0, LARGE) + b'l' * LARGE))
        for other in others:
            other.send(raw.request(raw.WRITE, LARGE, 4096) + b's' * 4096)
        for client in (*others, *8 * [large]):
            pair.equal(client.answer()[1], 0, 'a write')
            written += 1
        pair.equal(seen - pieces - rests, set(), 'other frames')

    def alone():
        seen.clear()
        write()
        return seen

    both.proxy.rule = look
    pair.equal(alone(), whole, 'frames without another client')
    pair.wait_for(lambda: write([small]) or pieces <= seen, 'each piece')
    pair.wait_for(lambda: alone() == whole, 'whole writes again')
    pair.equal(both.a.get('counters')['writes'], written, 'writes')
    small.send(raw.request(raw.READ, 0, LARGE))
    pair.check(small.answer(LARGE)[2] == b'l' * LARGE, 'content')


def test_ends():
    """The node ends while requests wait: they get ESHUTDOWN."""
    both = pair.Pair(arbiter=False, on_partner_loss='error',
                     deadline=60).create()
    idle, client = raw.Raw(both.a), raw.Raw(both.a)
    both.b.kill()
    for i in range(40):
        client.send(raw.request(raw.WRITE, i * 4096, 4096, i) + bytes(4096))
    both.a.wait(ap_in_flight=40)
    both.a.signal(signal.SIGTERM)
    end = Duration()
    pair.equal(sorted(client.answer()[:2] for _ in range(40)),
               [(i, ESHUTDOWN) for i in range(40)], 'answers')
    for one in (idle, client):
        one.gone()
    pair.wait_for(lambda: not both.a.running(), 'the node is gone')
    end.end().at_most(shutdown.BOUND, 'the end')


if __name__ == '__main__':
    nodes.own_socket = True
    pair.main(test_demoted, test_switchover, test_left_behind,
              test_left_behind_for_good, test_sent_and_gone, test_counts,
              test_extents_end, test_reads_go_on, test_large_and_small,
              test_ends)
