"""Both nodes live and do not hear each other: one of them at most goes on,
nothing that was acknowledged is lost, and they find together again.
"""

import os
import threading
import time

from lib import pair
from lib.arbiters import handicap
from lib.history import Client, History, nothing_lost, settle
from lib.link import LinkedPair

BLOCKS = 2048
ROUNDS = 4


def work_for(client, seconds):
    end = time.monotonic() + seconds
    client.work(lambda: time.monotonic() > end)


def linked(**parameters):
    return LinkedPair(size=BLOCKS * pair.BLOCK, **parameters).create(), \
        History(BLOCKS)


def healed(both, primary, history):
    """After light (): complete again, and what it shows is right."""
    both.wait_complete(primary)
    client = primary.connect()
    settle(client, history)
    client.shutdown()
    nothing_lost(history)


def primaries(both):
    return [node for node in both.nodes if node.get('role') == 'Primary']


def serves_alone(both):
    """The node whose view without its peer was agreed; None until then."""
    for node in both.nodes:
        status = node.status()
        if status['role'] == 'Primary' and not status['suspended'] \
                and status['view']['members'] == [node.name]:
            return node
    return None


def race(both, primary, history, number, held):
    """Cut the link and promote the secondary.  The file HELD is removed once
    a node has won.  The winner, and the client of the old primary.
    """
    other = both.other(primary)
    old = Client(primary, history, seed=number)
    work_for(old, 0.1)
    both.dark(towards=(None, primary, other)[number % 3])
    answers = []

    def take_over():
        while not answers or not serves_alone(both):
            answers.append(other.twinlog('promote').returncode)
    thread = threading.Thread(target=take_over, daemon=True)
    thread.start()
    give_up = time.monotonic() + 60
    old.work(lambda: not thread.is_alive() or not old.alive()
             or time.monotonic() > give_up)
    # A promote that timed out may still win: only the view tells.
    winner = pair.wait_for(lambda: serves_alone(both), 'one node wins')
    os.unlink(held)
    thread.join()
    print(f'  round {number}: {"kept" if winner is primary else "taken over"},'
          f' promote ended with {sorted(set(answers))}', flush=True)
    if winner is other:
        new = Client(other, history, seed=-number)
        work_for(new, 0.1)
        # The one that was overtaken may not know it yet.
        completed = history.acknowledged
        work_for(old, 0.3)
        pair.equal(history.acknowledged, completed,
                   'acknowledged by the old primary')
        new.close()
    else:
        pair.check(pair.DONE not in answers, 'the loser was promoted')
        work_for(old, 0.1)
    return winner, old


def test_race_for_the_arbiter():
    """Both want to go on alone; whoever wins, the other acknowledges nothing
    more, whichever way the link is cut.
    """
    both = LinkedPair(size=BLOCKS * pair.BLOCK, deadline=pair.patient(0.5))
    script = handicap(both)
    both.create()
    history = History(BLOCKS)
    primary = both.a
    for number in range(ROUNDS):
        loser = (primary, both.other(primary))[number % 2]
        held = f'{script}.{loser.name}.held'
        open(held, 'w').close()
        primary, old = race(both, primary, history, number, held)
        pair.check(primary is not loser, 'a node won without the arbiter')
        both.light()
        pair.wait_for(lambda: primaries(both) == [primary],
                      'one primary is left', 10)
        old.abandon()
        healed(both, primary, history)


def test_no_stale_read():
    """A primary that was overtaken and does not know it yet (it is the more
    patient one) answers no read with what was overwritten.
    """
    both = LinkedPair(size=BLOCKS * pair.BLOCK, deadline=0.5)
    both.a.parameters['deadline'] = 5
    both.create()
    old = both.a.connect()
    old.pwrite(b'1' * 4096, 0)
    both.dark()
    both.b.wait(5, connection_state='Connecting')
    both.b.twinlog('promote', expect=pair.DONE)
    both.b.connect().pwrite(b'2' * 4096, 0)
    pair.equal(both.a.get('role'), 'Primary', 'role of the one overtaken')
    buffer = pair.nbd.Buffer(4096)
    errors = []

    def done(error):
        errors.append(getattr(error, 'value', error))
        return 1
    old.aio_pread(buffer, 0, done)
    lit = time.monotonic() + 0.3
    end = lit + 1
    while not errors and (time.monotonic() < end
                          or both.a.get('role') == 'Primary'):
        if lit and time.monotonic() > lit:
            both.light()
            lit = None
        old.poll(50)
    if errors == [0]:
        pair.equal(bytes(buffer.to_bytearray()), b'2' * 4096,
                   'read from the one overtaken')
    both.wait_complete(both.b)


def test_cut_without_arbiter():
    """Writes fail at the deadline; when the link is back they go on, and only
    what was in doubt is copied.
    """
    both, history = linked(arbiter=False, on_partner_loss='error', deadline=0.5)
    for towards in (None, both.a, both.b):
        client = Client(both.a, history)
        work_for(client, 0.1)
        failed = client.failed
        both.dark(towards=towards)
        end = time.monotonic() + 10
        client.work(lambda: client.failed > failed
                    or time.monotonic() > end)
        pair.check(client.failed > failed, 'nothing failed')
        both.light()
        client.drain()
        client.close()
        healed(both, both.a, history)
    for node in both.nodes:
        pair.equal(node.status()['counters']['resyncs-full'], 0,
                   'full resyncs')
    pair.equal(both.a.get('copies'), 2, 'copies')


def test_short_cut():
    """Shorter than the deadline: no client hears of it."""
    both, history = linked(deadline=5)
    client = Client(both.a, history)
    for _ in range(10):
        work_for(client, 0.05)
        both.dark()
        work_for(client, 0.02)
        both.light()
    client.drain()
    pair.equal(client.failed, 0, 'failed requests')
    client.close()
    healed(both, both.a, history)


def test_cut_during_resync():
    """Cut again and again while a node is being filled: it finishes."""
    both, history = linked(deadline=1)
    client = Client(both.a, history)
    work_for(client, 0.3)
    for number in range(10):
        if number % 3 == 0:
            both.b.kill()
            both.a.wait(copies=1, suspended=False)
            both.b.start()
        both.dark(towards=(None, both.a, both.b)[number % 3])
        work_for(client, 0.02)
        both.light()
        work_for(client, 0.02 * number / 10)
    client.drain()
    pair.equal(client.failed, 0, 'failed requests')
    client.close()
    healed(both, both.a, history)


if __name__ == '__main__':
    pair.main(test_race_for_the_arbiter, test_no_stale_read,
              test_cut_without_arbiter, test_short_cut,
              test_cut_during_resync)
