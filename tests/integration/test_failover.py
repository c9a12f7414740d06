"""The primary is killed at a random moment under 16 requests in flight, the
other node is promoted, and nothing that was acknowledged is lost; the killed
node comes back empty, is filled while writes go on, and the next round kills
the other side.  In half of the rounds the link between the nodes drops
everything, or what goes one way, from a moment before the kill: as where a
machine dies, not only a process.

TWINLOG_ROUNDS: how many rounds (10).  TWINLOG_SEED: of the random numbers.
"""

import os
import random
import signal
import threading
import time

from lib import pair
from lib.history import Client, History, nothing_lost, pattern, settle
from lib.link import LinkedPair

ROUNDS = int(os.environ.get('TWINLOG_ROUNDS', '10'))
SEED = int(os.environ.get('TWINLOG_SEED', str(random.randrange(1 << 32))))
BLOCKS = 4096


def kill_under_load(client, both, primary, chance):
    """Kill PRIMARY at a random moment; how many requests had no answer."""
    delay = chance.uniform(0.01, 0.4)
    how = chance.choice(('kill', 'kill', 'dark', 'one way'))
    towards = chance.choice(both.nodes) if how == 'one way' else None
    moments = chance.uniform(0, 0.05)

    def kill():
        if how != 'kill':
            both.dark(towards)
            time.sleep(moments)
        primary.signal(signal.SIGKILL)
    thread = threading.Timer(delay, kill)
    thread.start()
    end = time.monotonic() + delay + 10
    unanswered = client.work(lambda: not client.alive()
                             or time.monotonic() > end)
    thread.join()
    pair.check(not client.alive(), 'the connection outlives its server')
    primary.kill()
    both.light()
    return unanswered


def refill_under_load(client, both, primary, killed):
    """Bring KILLED back; it is filled while CLIENT goes on."""
    resyncs = primary.status()['counters']['resyncs-full']
    killed.start()
    end = time.monotonic() + 30
    failed = client.failed
    looked = [0.0]

    def complete():
        now = time.monotonic()
        pair.check(now < end, f'{killed.name} is not filled within 30 s: '
                   f'{primary.status()}')
        if now < looked[0] + 0.02:
            return False
        looked[0] = now
        status = primary.status()
        return status['copies'] == 2 \
            and status['peer-disk-state'] == 'UpToDate'
    client.work(complete)
    pair.equal(client.failed, failed, 'requests failed during the resync')
    both.wait_complete(primary)
    pair.check(primary.status()['counters']['resyncs-full'] > resyncs,
               'a node that lost its RAM was filled without a full resync')


def test_rounds():
    print(f'seed {SEED}', flush=True)
    chance = random.Random(SEED)
    history = History(BLOCKS)
    both = LinkedPair(size=BLOCKS * pair.BLOCK).create()
    primary = both.a
    client = Client(primary, history, seed=chance.random())
    lost = unanswered = 0
    for number in range(1, ROUNDS + 1):
        unanswered += kill_under_load(client, both, primary, chance)
        killed, primary = primary, both.fail_over(primary)
        pair.equal(primary.get('copies'), 1, 'copies of a lone primary')
        client = Client(primary, history, seed=chance.random())
        lost += settle(client.handle, history)
        if lost:
            print(f'round {number}: {lost} lost', flush=True)
        nothing_lost(history)
        refill_under_load(client, both, primary, killed)
        # Every tenth round, see that the two agree at rest.
        if number % 10 == 0:
            client.drain()
            lost += settle(client.handle, history)
            nothing_lost(history)
    client.drain()
    lost += settle(client.handle, history)
    client.close()
    nothing_lost(history)
    pair.check(unanswered > 0, 'no kill met a request in flight')
    pair.check(history.acknowledged > 100 * ROUNDS,
               f'only {history.acknowledged} acknowledged writes')
    print(f'unanswered at the kills {unanswered}')
    print(f'rounds {ROUNDS}, acknowledged {history.acknowledged},'
          f' lost {lost}')


def test_comparison_can_fail():
    """A block that went back to an older write is seen, a torn one too."""
    history = History(16)
    first = history.issue(3, 1, False)
    history.acknowledge(first, 3, 1)
    second = history.issue(3, 1, False)
    history.acknowledge(second, 3, 1)
    old, new = pattern(first.number, 3), pattern(second.number, 3)
    for content, losses in ((new, 0), (old, 1), (bytes(4096), 1),
                            (new[:2048] + old[2048:], 1)):
        history.lost.clear()
        saved = list(history.candidates[3])
        history.settle(3, content)
        history.candidates[3] = saved
        pair.equal(len(history.lost), losses, 'losses that were seen')
    # Not acknowledged: either, but once seen it stays.
    history.lost.clear()
    third = history.issue(3, 1, False)
    history.settle(3, pattern(third.number, 3))
    history.settle(3, new)
    pair.equal(len(history.lost), 1, 'a write that flipped back')


if __name__ == '__main__':
    pair.main(test_comparison_can_fail, test_rounds)
