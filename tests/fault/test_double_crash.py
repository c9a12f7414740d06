"""Both nodes are killed under sixteen writers, and go on with what their spools
have: the volume as it was at one moment, no more than spool-lag= before the
last acknowledgement.  Nothing is missing where a node goes on without being
asked, as after an orderly end of both, or of one that was alone.

TWINLOG_ROUNDS: how many double crashes (10), half of them without an arbiter.
TWINLOG_SEED: of the random numbers.
"""

import itertools
import os
import random
import signal
import threading
import time

from lib import pair
from lib.ordered import Writers
from lib.rounds import work_for, work_until

ROUNDS = int(os.environ.get('TWINLOG_ROUNDS', '10'))
SEED = int(os.environ.get('TWINLOG_SEED', str(random.randrange(1 << 32))))
SIZE = 16 * pair.MIB
LAGS = (1, 0.3, 1, 0)  # spool-lag=, in turn
# Half of it is what a disk may take before the spool is left out.
DEADLINE = 20


class Rounds:
    """A pair, its primary, and the writers that are attached to it."""

    def __init__(self, chance, **parameters):
        self.chance = chance
        self.lags = itertools.cycle(LAGS)
        self.both = pair.Pair(size=SIZE, spool=True, deadline=DEADLINE,
                              **parameters)
        self.new_lag()
        self.both.create()
        self.arbiter = parameters.get('arbiter', True)
        self.primary = self.both.a
        self.writers = Writers(SIZE)
        self.taken = 0
        self.attach()

    def new_lag(self):
        self.lag = next(self.lags)
        for node in self.both.nodes:
            node.parameters['spool_lag'] = self.lag

    def attach(self):
        self.writers.attach(self.primary, self.chance)

    # ---- Crashes ----

    def end(self, steps):
        """Each of STEPS is how long to wait, a signal, and for which node.  The
        writers go on as long as somebody serves them.
        """
        def act():
            for delay, number, node in steps:
                time.sleep(delay)
                node.signal(number)
        thread = threading.Thread(target=act)
        thread.start()
        self.writers.work(lambda: not self.writers.alive())
        thread.join()
        for _, number, node in steps:
            if number == signal.SIGKILL:
                node.kill()
            else:
                node.wait_end(60)

    def soon(self):
        return self.chance.uniform(0.05, 1.5)

    def at_once(self):
        first, second = self.chance.sample(self.both.nodes, 2)
        self.end([(self.soon(), signal.SIGKILL, first),
                  (0, signal.SIGKILL, second)])
        self.go_on()

    def one_by_one(self):
        first, second = self.chance.sample(self.both.nodes, 2)
        self.end([(self.soon(), signal.SIGKILL, first),
                  (self.soon(), signal.SIGKILL, second)])
        self.go_on()

    def after_failover(self):
        """The crash of both comes at any moment of the resync, or later."""
        killed = self.primary
        self.end([(self.soon(), signal.SIGKILL, killed)])
        options = () if self.arbiter else ('--fenced',)
        self.primary = self.both.other(killed)
        self.primary.wait(connection_state='Connecting')
        self.primary.twinlog('promote', *options, expect=pair.DONE)
        pair.equal(self.writers.settle(self.primary).count(), 0, 'missing')
        self.attach()
        killed.spawn()
        self.at_once()

    def alone(self):
        """All that the only member acknowledges is in its spool."""
        other = self.both.other(self.primary)
        other.signal(signal.SIGKILL)
        other.kill()
        if not self.arbiter:
            self.primary.wait(connection_state='Connecting')
            self.primary.twinlog('degrade', '--fenced', expect=pair.DONE)
        self.primary.wait(copies=1, suspended=False)
        self.end([(self.soon(), signal.SIGKILL, self.primary)])
        self.go_on(complete=True)

    def closed(self):
        """Both are told to end."""
        first, second = self.chance.sample(self.both.nodes, 2)
        self.end([(self.soon(), signal.SIGTERM, first),
                  (self.chance.choice((0, 0.5)), signal.SIGTERM, second)])
        self.go_on(complete=True)

    # ---- And what comes back ----

    def go_on(self, complete=False):
        lag = self.lag
        self.new_lag()
        for node in self.chance.sample(self.both.nodes, 2):
            node.spawn()
        asked = self.choose(complete)
        missing = self.writers.settle(self.primary)
        pair.check(asked or missing.count() == 0, f'{missing.count()} records'
                   f' are missing, and {self.primary.name} asked nobody')
        pair.check(missing.seconds() <= lag, 'a record is missing that was'
                   f' acknowledged {missing.seconds():.3f} s before another'
                   f' one was begun, which was as well; spool-lag={lag}')
        self.taken += missing.count()
        print(f'    {self.primary.name} went on{" when asked" * asked}:'
              f' {missing.count()} missing, of {missing.seconds():.3f} s',
              flush=True)
        self.attach()

    def choose(self, complete):
        """Wait until one serves, or promote the one that status names.  Was
        that one to be asked?
        """
        def look():
            every = [(node, node.status()) for node in self.both.nodes]
            for node, status in every:
                if status and status['role'] == 'Primary':
                    return node, False
            if all(status and status['spool']['state'] != 'reading'
                   for _, status in every):
                for node, status in every:
                    if status['may-promote-restored'] \
                            and not status['may-promote'] and not complete:
                        return node, True
            return None
        self.primary, asked = pair.wait_for(look, 'one can go on', 30)
        if asked:
            self.primary.twinlog('promote', '--restored', expect=pair.DONE)
        return asked

    def whole(self):
        """Two copies again; the spools follow, or just begin to."""
        work_until(self.writers, lambda: self.primary.get('copies') == 2,
                   'two copies')
        if self.chance.random() < 0.5:
            for node in self.both.nodes:
                pair.wait_for(lambda node=node: node.get('spool')['state']
                              == 'follows', f'the spool of {node.name}')


KINDS = (Rounds.at_once, Rounds.one_by_one, Rounds.after_failover,
         Rounds.alone, Rounds.closed)


def run_rounds(rounds, **parameters):
    print(f'  seed {SEED}', flush=True)
    chance = random.Random(SEED)
    for first in range(0, rounds, len(KINDS)):
        these = Rounds(chance, **parameters)
        kinds = KINDS[:rounds - first]
        for kind in chance.sample(kinds, len(kinds)):
            print(f'  {kind.__name__}, spool-lag={these.lag}', flush=True)
            kind(these)
            these.whole()
        print(f'  acknowledged {these.writers.acknowledged()}, missing'
              f' {these.taken}', flush=True)
        these.both.stop()


def test_with_arbiter():
    run_rounds(ROUNDS - ROUNDS // 2)


def test_without_arbiter():
    run_rounds(ROUNDS // 2, arbiter=False)


def test_judge():
    """What the rounds look for is found: a record that is not there while the
    next one is, and one writer that has lost more than another.
    """
    node = pair.Pair(size=SIZE).create().a
    writers = Writers(SIZE)
    writers.attach(node, random.Random(SEED))
    work_for(writers, 0.2)
    writers.drain()
    client = node.connect()
    older = client.pread(writers.length, 0)
    work_for(writers, 0.2)
    writers.drain()
    pair.equal(writers.settle(node).count(), 0, 'missing')
    newer = client.pread(writers.length, 0)
    for content, words in (
            (bytes(writers.all[0].size) + newer[writers.all[0].size:],
             'is not there'),
            (older, 'begun after the acknowledgement')):
        client.pwrite(content, 0)
        try:
            writers.settle(node)
        except pair.Failure as failure:
            pair.contains(str(failure), [words], 'what was found')
        else:
            raise pair.Failure(f'nothing was found: {words}')


if __name__ == '__main__':
    pair.main(test_judge, test_with_arbiter, test_without_arbiter)
