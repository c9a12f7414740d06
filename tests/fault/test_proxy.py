"""Frames of the mirror protocol that are lost, late or damaged, and a link
that is cut after each kind of them: nothing that was acknowledged is lost, no
request waits beyond the deadline and a second, and after the next connection
the resync finishes by itself.
"""

import random
import time

from lib import pair
from lib.frames import SIZE
from lib.history import Client, History
from lib.proxy import CUT, CUT_AFTER, DROP, PASS, RESYNC, ProxiedPair, pass_all
from lib.rounds import (Longest, all_equal, check_history, forget_ram,
                        none_failed, same_stores, work_for, work_until)

BLOCKS = 1024
DEADLINE = 1.0


def proxied(**parameters):
    parameters.setdefault('deadline', DEADLINE)
    return ProxiedPair(size=BLOCKS * pair.BLOCK, tls='off',
                       store=pair.make_directory('/dev/shm'),
                       **parameters).create()


def at_rest(both, history=None):
    pair.wait_for(lambda: all_equal(both.a.status()), 'at rest', 20)
    both.wait_complete(both.a)
    same_stores(both)
    if history:
        check_history(both.a, history)


def go_alone(both, client):
    """The link ends, the primary goes on; what it writes is dirty."""
    both.proxy.close()
    work_until(client, lambda: both.a.get('copies') == 1
               and not both.a.get('suspended'), 'alone')
    done = client.completed
    work_until(client, lambda: client.completed > done + 50, 'it goes on')


def no_acks(frame):
    return DROP if frame.kind == 'ack' else PASS


# ---- Lost ----

def lose(kind, arbiter, reason=None):
    """Nothing of KIND arrives for a while; later connections are good."""
    both = proxied(**pair.in_time(arbiter))
    history = History(BLOCKS)
    longest = Longest()
    client = longest.watch(Client(both.a, history))
    work_for(client, 0.1)
    if kind != 'ack' and arbiter:
        go_alone(both, client)
    elif kind != 'ack':
        # What waits for its answer at the cut is copied again.
        both.proxy.rule = no_acks
        work_until(client, lambda: both.a.get('ap-in-flight') == client.depth,
                   'all requests wait')
    lost = []

    def rule(frame):
        if frame.kind != kind:
            return PASS
        lost.append(frame.source)
        return DROP
    both.proxy.rule = rule
    both.proxy.open = True
    if kind != 'ack' and not arbiter:
        both.proxy.cut()
    work_until(client, lambda: lost, f'a {kind} frame is sent')
    work_for(client, 1.2 * DEADLINE)
    if reason:
        both.a.says(reason)
    both.proxy.rule = pass_all
    both.proxy.cut()
    work_until(client, lambda: both.a.get('copies') == 2
               and both.a.get('out-of-sync') == 0, f'mended after {kind}')
    if arbiter:
        pair.equal(client.failed, 0, f'failed requests, {kind}')
    longest.at_most(DEADLINE + 1, f'{kind}: a request')
    client.close()
    at_rest(both, history)
    print(f'  {kind}, {"arbiter" if arbiter else "error"}: {len(lost)} lost,'
          f' longest request {longest.seconds:.2f} s,'
          f' {client.failed} failed', flush=True)
    both.stop()


def test_acks_are_lost():
    """Heartbeats go on, so that only the age of a frame tells."""
    for arbiter in (False, True):
        lose('ack', arbiter, 'did not acknowledge within the deadline')


def test_resync_frames_are_lost():
    for kind in ('bitmap', 'sync-begin', 'sync-chunk', 'sync-done', 'view',
                 'view-ack'):
        lose(kind, True)
    for kind in ('bitmap', 'sync-done'):
        lose(kind, False)


def test_heartbeats_are_lost():
    """Of a pair that is idle: nothing else tells that the other is there."""
    for lost in (('ping',), ('ping', 'pong')):
        both = proxied()
        view = both.a.get('view')
        both.proxy.rule = lambda frame: DROP if frame.kind in lost else PASS
        pair.wait_for(lambda: 'no heartbeat from the peer' in both.a.log()
                      or 'no heartbeat from the peer' in both.b.log(),
                      f'without {lost} the session ends', DEADLINE + 2)
        both.proxy.rule = pass_all
        at_rest(both)
        pair.check(both.a.get('view')['number'] >= view['number'], 'view')
        both.stop()


def test_handshake_is_lossy():
    """LINBIT/drbd 116: of each ten frames of the handshake three are lost."""
    both = proxied()
    history = History(BLOCKS)
    longest = Longest()
    client = longest.watch(Client(both.a, history))
    chance = random.Random()
    lost = []

    def rule(frame):
        if frame.kind in ('hello', 'welcome') and chance.random() < 0.3:
            lost.append(frame.kind)
            return chance.choice((DROP, CUT))
        return PASS
    both.proxy.rule = rule
    cuts = 0
    while cuts < 3 or not lost:  # one handshake in three loses nothing
        work_for(client, 0.05)
        both.proxy.cut()
        work_until(client, lambda: both.a.get('copies') == 2,
                   'they find each other', 60)
        cuts += 1
    none_failed(both.a, client)
    longest.at_most(DEADLINE + 1)
    client.close()
    at_rest(both, history)
    print(f'  {len(lost)} lost, longest request {longest.seconds:.2f} s',
          flush=True)


# ---- Cut ----


class CutAt:
    """A rule: the connection ends at the Nth frame of KIND, once."""

    def __init__(self, kind, number, verdict):
        self.kind = kind
        self.left = number
        self.verdict = verdict

    def __call__(self, frame):
        if frame.kind != self.kind or self.left == 0:
            return PASS
        self.left -= 1
        return PASS if self.left else self.verdict


def cut_everywhere(verdict, full):
    """LINBIT/drbd 40: a link cut at each kind of frame of a resync in turn,
    at the first one and at later ones.
    """
    both = proxied()
    history = History(BLOCKS)
    client = Client(both.a, history, depth=2)
    cuts = 0
    for kind, number in ((kind, number) for number in (1, 3)
                         for kind in RESYNC):
        if full:
            both.b.kill()
            both.proxy.close()
            forget_ram(both.b)
            work_until(client, lambda: both.a.get('copies') == 1, 'alone')
        else:
            go_alone(both, client)
        both.proxy.rule = rule = CutAt(kind, number, verdict)
        both.proxy.open = True
        if full:
            both.b.spawn()
        work_until(client, lambda: both.a.get('copies') == 2
                   and both.a.get('peer-disk-state') == 'UpToDate',
                   f'mended after a cut at {kind} {number}')
        pair.check(number > 1 or rule.left == 0, f'no {kind} was seen')
        cuts += rule.left == 0
    pair.equal(client.failed, 0, 'failed requests')
    client.close()
    both.proxy.rule = pass_all
    at_rest(both, history)
    print(f'  {verdict}, {"full" if full else "partial"}: {cuts} cuts',
          flush=True)
    both.stop()


def test_cut_after_each_frame():
    cut_everywhere(CUT_AFTER, False)
    cut_everywhere(CUT_AFTER, True)


def test_cut_before_each_frame():
    cut_everywhere(CUT, False)
    cut_everywhere(CUT, True)


# ---- Late ----

def test_late():
    """Late by less than the deadline: nobody hears of it.  By more: the
    session ends, and the next one mends.
    """
    both = proxied()
    history = History(BLOCKS)
    longest = Longest()
    client = longest.watch(Client(both.a, history))
    view = both.a.get('view')
    last = {}

    def pauses(frame):
        now = time.monotonic()
        if frame.kind == 'ack' and now > last.get('ack', 0) + DEADLINE / 2:
            time.sleep(DEADLINE / 3)
            last['ack'] = time.monotonic()
        return PASS
    both.proxy.rule = pauses
    work_for(client, 2 * DEADLINE)
    pair.equal(client.failed, 0, 'failed requests')
    pair.equal(both.a.get('view'), view, 'view')
    pair.check(longest.seconds >= DEADLINE / 4, 'nothing was late')

    late = []

    def stalls(frame):
        if frame.kind == 'ack' and not late:
            late.append(frame)
            time.sleep(1.5 * DEADLINE)
        return PASS
    both.proxy.rule = stalls
    work_until(client, lambda: late, 'an ack')
    work_for(client, 1.5 * DEADLINE)
    work_until(client, lambda: both.a.get('copies') == 2, 'two copies')
    pair.check(both.a.get('view') != view, 'the view is the same')
    pair.equal(client.failed, 0, 'failed requests')
    longest.at_most(DEADLINE + 1)
    client.close()
    at_rest(both, history)


# ---- Damaged ----

def damage(place, kind, source):
    """One bit of one frame flips: the connection ends with a line that says
    why, the store that it was for is untouched, and a resync mends.
    """
    both = proxied()
    client = both.a.connect()
    client.pwrite(b'1' * 4096, 8192)
    at_rest(both)
    receiver = both.b if source == 'a' else both.a
    flipped = []

    def rule(frame):
        if flipped:
            return DROP  # a cut could overtake the damaged frame
        if (frame.kind, frame.source) != (kind, source):
            return PASS
        flipped.append(frame)
        both.proxy.open = False
        data = bytearray(frame.data)
        data[place] ^= 0x10
        return bytes(data)
    since = len(receiver.log())
    both.proxy.rule = rule
    results = []
    client.aio_pwrite(
        pair.nbd.Buffer.from_bytearray(bytearray(b'2' * 4096)), 8192,
        lambda error: results.append(getattr(error, 'value', error)) or 1)
    pair.wait_for(lambda: client.poll(0) >= 0 and flipped, f'a {kind} frame')
    pair.wait_for(lambda: any(
        'checksum' in line or 'not a twinlog frame' in line
        for line in receiver.log_lines(since)), 'a line that says why')
    if kind == 'write':
        with open(both.b.parameters['store'], 'rb') as store:
            store.seek(8192)
            pair.equal(store.read(4096), b'1' * 4096, 'the store of b')
    both.proxy.rule = pass_all
    both.proxy.open = True
    pair.wait_for(lambda: client.poll(20) >= 0 and results, 'the write ends')
    pair.equal(results, [0], 'result of the write')
    at_rest(both)
    pair.equal(bytes(client.pread(4096, 8192)), b'2' * 4096, 'content')
    client.shutdown()
    both.stop()


def test_damaged():
    for place in (SIZE + 4095, 4, 26, 45):
        damage(place, 'write', 'a')
    for place in (0, 26):
        damage(place, 'ack', 'b')


# ---- Crossed ----

def test_crossed():
    """Both nodes dial when a connection has ended.  What b dialled reaches a
    when the two have met on a's own: that session stays.
    """
    both = proxied()
    both.proxy.late['b'] = 0.03
    cuts = 50
    for _ in range(cuts):
        both.proxy.cut()
        both.wait_complete(both.a)
        time.sleep(0.06)  # in which nothing is to happen
    for node in both.nodes:
        pair.wait_for(lambda: node.log().count('connected to node') > cuts,
                      'the log has caught up')
        pair.equal(node.log().count('connected to node'), cuts + 1,
                   f'sessions of {node.name}')
    both.stop()


if __name__ == '__main__':
    pair.main(test_acks_are_lost, test_resync_frames_are_lost,
              test_heartbeats_are_lost, test_handshake_is_lossy,
              test_cut_after_each_frame, test_cut_before_each_frame,
              test_late, test_damaged, test_crossed)
