"""rdma=auto on the cards of lib/rdma.py: whatever happens to a card, the
session continues, no request fails, and no write is lost.

TWINLOG_SEED chooses the faults, and TWINLOG_ROUNDS their number.
"""

import contextlib
import os
import random
import struct

from lib import frames, pair, rdma
from lib.busy import BLOCKS
from lib.history import Client
from lib.pair import DONE, check, equal, wait_for
from lib.proxy import PASS
from lib.rdma_site import Site
from lib.rounds import check_history, fill, work_for

SEED = int(os.environ.get('TWINLOG_SEED', 1))
ROUNDS = int(os.environ.get('TWINLOG_ROUNDS', 24))
LOUD = (rdma.ERROR, rdma.LATE_ERROR, rdma.REMOVAL)
NOTICE = 1


def fallbacks(tls):
    print(f'  seed {SEED}', flush=True)
    chance = random.Random(SEED + 1000 * tls)
    site = Site(tls=tls)
    site.client.drain()
    fill(site.a, site.history)
    wait_for(lambda: site.a.card.completed >= BLOCKS * pair.BLOCK,
             'the card has carried the writes')
    for number in range(ROUNDS):
        site.client.close()
        equal(site.client.failed, 0, 'failed requests')
        site.client = Client(site.a, site.history, chance.choice((1, 16, 64)),
                             chance.random())
        node = chance.choice(site.both.nodes)
        for one in site.both.nodes:
            one.card.delay = chance.choice((0, 0, 1000))
        node.card.fail(chance.choice(LOUD), chance.randrange(100))
        if number % 4 == 0:  # frames that span many messages
            fill(site.a, site.history)
        site.recover(node)
    for node in site.both.nodes:
        equal(node.get('rdma')['fallbacks'], ROUNDS, 'fallbacks')
    site.end()


def test_fallbacks():
    fallbacks(False)


def test_fallbacks_tls():
    fallbacks(True)


def test_first_messages():
    """The probe, and bytes of which none is confirmed.  Each round also turns
    RDMA off and on under load.
    """
    site = Site()
    for node in site.both.nodes:
        for after in range(4):
            for fault in (rdma.ERROR, rdma.LATE_ERROR):
                for switched in site.both.nodes:
                    site.set(switched, rdma='off')
                    site.released()
                    node.card.fail(fault, after)
                    site.set(switched, rdma='auto')
                    site.recover(node)
    site.end()


def test_full_queues():
    """Late completions fill the send queue.  Then large writes use up the
    credits, and TCP has to repeat the whole window.
    """
    site = Site('off')
    a, b = site.both.nodes
    a.card.delay = b.card.delay = 20000  # the listener must wait for the probe
    for node in a, b:
        site.set(node, rdma='auto')
    site.on_rdma()
    for card in a.card, b.card:
        card.delay, card.late = 0, 100000
    goal = b.card.sent + 150
    site.work(lambda: b.card.sent > goal, 'the send queues have been full')
    a.card.late = b.card.late = 0
    site.client.drain()
    equal(a.get('rdma')['fallbacks'], 0, 'fallbacks')
    before = a.card.sent
    a.card.fail(rdma.LOSS)
    for first in range(0, BLOCKS, 256):  # a larger write would be split
        site.client.issue_write(first, 256, False, False)
        site.client.in_flight += 1
    site.work(lambda: a.card.sent >= before + 45, 'the credits run out')
    work_for(site.client, 0.2)
    check(a.card.sent <= before + 64 or a.get('rdma')['fallbacks'],
          'a message is sent without a credit')
    site.set(b, rdma='off')
    site.end()


def test_silent_loss():
    """In each direction.  RDMA returns without a command."""
    site = Site(deadline=pair.patient(4))
    for node in site.both.nodes:
        site.set(node)
        before = node.get('rdma')['fallbacks']
        node.card.fail(rdma.LOSS, 20)
        site.work(lambda: node.get('rdma')['fallbacks'] > before, 'a fallback')
        if node is site.a:
            site.on_rdma()
    site.a.says('not RDMA', 'not confirmed')
    site.end()


def test_corruption():
    """The frames' checksums and TLS still apply, and end the session."""
    for tls, words in ((False, 'checksum'), (True, 'TLS record')):
        site = Site(tls=tls)
        site.client.drain()
        site.a.card.byte = 30000
        site.a.card.fail(rdma.CORRUPTION)
        fill(site.a, site.history)
        site.b.says(words)
        site.both.wait_complete(site.a)
        site.a.kill()
        check_history(site.both.fail_over(site.a), site.history)


def test_reasons():
    """Both nodes name the obstacle, and use RDMA once it is gone."""
    site = Site('off')
    a, b = site.both.nodes
    equal(a.get('rdma'), {
        'mode': 'off', 'device': '', 'reason': '', 'fallbacks': 0}, 'rdma')
    # A damaged library also hides the machine's own.
    os.rename(site.fabric.library, site.fabric.library + '.good')
    open(site.fabric.library, 'w').close()
    site.set(a, rdma='auto')
    site.on_tcp(a, 'librdmacm.so.1')
    os.rename(site.fabric.library + '.good', site.fabric.library)
    site.set(a)
    site.on_tcp(a, 'on the peer: rdma=off')
    for field, value, words in (('absent', 1, 'cannot open an RDMA device'),
                                ('no_memory', 1, 'locked memory'),
                                ('largest', 1024, 'MTU')):
        setattr(b.card, field, value)
        site.set(b, rdma='auto')
        site.on_tcp(b, words)
        site.released()
        site.set(a)
        site.on_tcp(a, words)
        equal((a.get('rdma')['device'], a.get('rdma')['fallbacks']), ('', 0),
              'device and fallbacks')
        site.set(b, rdma='off')
        site.released()
        setattr(b.card, field, 0)
    site.set(b, rdma='auto')
    site.on_rdma()
    site.end()


def is_notice(frame):
    return frame.kind == 'report' and frame.data[5]


def like(frame, payload, flags=None):
    """FRAME with another payload."""
    kind, own, *fields = struct.unpack_from('>4xBB2xQQQQI', frame.data)
    return frames.frame(kind, payload, flags or own, *fields)


def test_wrong_token():
    """Strangers connect before the offer arrives, and the peer still joins."""
    accepted = []

    def rule(frame):
        if is_notice(frame):
            token, port = struct.unpack_from('>32sH', frame.data, frames.SIZE)
            wrong = [b'', bytes(32), token[:8], token[16:]] + [
                (int.from_bytes(token[:16], 'big') ^ 1 << bit)
                .to_bytes(16, 'big') for bit in range(128)]
            with contextlib.suppress(OSError):  # no offer, or a withdrawn one
                for one in wrong:
                    accepted.append(site.fabric.accepts(port, one))
        return PASS
    site = Site('off', rule=rule)
    for node in site.both.nodes:
        site.set(node, rdma='auto')
    site.on_rdma()
    equal(set(accepted), {False}, 'acceptance of strangers')
    site.end()


def test_malformed_offers():
    chance = random.Random(SEED)

    def rule(frame):
        if not is_notice(frame):
            return PASS
        token = frame.data[frames.SIZE:][:32]
        if frame.source == 'b':
            return like(frame, token + b'\0\0\x1b\xff\n%s\0' + b'x' * 20000)
        return b''.join(like(frame, chance.randbytes(size), flags)
                        for size in (1, 32, 33, 34, 300, 25000)
                        for flags in (NOTICE, 2, 255)) + frame.data
    site = Site('off', rule=rule)
    site.set(site.a, rdma='auto')
    site.on_tcp(site.a, 'on the peer: ???%s?xxx')

    def other_port(frame):
        payload = frame.data[frames.SIZE:]
        is_offer = is_notice(frame) and any(payload[32:34])
        return like(frame, payload[:32] + b'\0\1') if is_offer else PASS
    site.proxy.rule = other_port
    site.set(site.b, rdma='auto')
    site.on_tcp(site.b, 'REJECTED')
    site.end()


def test_stopped_peer():
    """A completion is no acknowledgement.  The fallback is counted even if the
    peer stalls until the next attempt.
    """
    site = Site()
    a, b = site.both.nodes
    site.client.drain()
    b.pause()
    before = a.card.completed
    site.client.issue_write(0, 8, False, False)
    site.client.in_flight += 1
    wait_for(lambda: a.card.completed >= before + 8 * pair.BLOCK,
             'the card has completed the write')
    pair.stays(lambda: not site.client.handle.poll(0), 0.3, 'the write waits')
    for mode in ('off', 'auto'):
        site.set(a, rdma=mode)
        wait_for(lambda: mode == 'auto' or not a.card.objects, 'a fallback')
    b.resume()
    site.on_rdma()
    equal([a.get('rdma')['fallbacks'], b.get('rdma')['fallbacks']], [1, 1],
          'fallbacks')
    site.end()


def test_last_frames():
    """A switchover, and a clean stop whose farewell never leaves the card."""
    for tls in (False, True):
        site = Site(tls=tls)
        a, b = site.both.nodes
        site.rest()
        a.card.delay = 20000
        a.twinlog('switchover', expect=DONE)
        site.both.wait_complete(b)
        equal((b.get('rdma')['device'], site.connections()),
              (rdma.DEVICE, site.sessions), 'device and connections')
        a.card.fail(rdma.LOSS)
        a.terminate()
        b.wait(peer_stopped=True)
        equal(a.card.objects, 0, 'objects after a clean stop')
        check_history(b, site.history)


def test_idle_connection():
    """A firewall would forget the connection that the fallback needs."""
    pair.requires_program('ss')
    site = Site()
    site.client.drain()
    ends = ' or '.join(f'{end} = {port}' for end in ('sport', 'dport')
                       for port in site.both.ports)
    wait_for(lambda: pair.run(['ss', '-tno', 'state', 'established', ends])
             .stdout.count('keepalive') == 2, 'both ends send keepalives')


def test_hanging_card():
    site = Site()
    cards = site.a.card, site.b.card
    for card in cards:
        card.hangs = 1
    site.a.card.fail(rdma.REMOVAL)
    site.work(lambda: all(card.hanging for card in cards), 'both cards hang')
    site.set(site.a)
    site.on_tcp(site.a, 'removed')
    site.on_tcp(site.b, 'removed')
    for card in cards:
        card.hangs = 0
    site.on_rdma()
    site.end()


if __name__ == '__main__':
    rdma.requires_stand_in()
    pair.main(test_fallbacks, test_fallbacks_tls, test_first_messages,
              test_full_queues, test_silent_loss, test_corruption, test_reasons,
              test_wrong_token, test_malformed_offers, test_stopped_peer,
              test_last_frames, test_idle_connection, test_hanging_card)
