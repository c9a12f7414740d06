"""A pair lives through an administrator's work, under real programs.  After a
few steps comes `twinlog check`, and then a failure.  "Ready" must be followed
by a service with nothing lost.  "Not ready" must name a true cause, and its
advice must lead to "ready".  Any finding without a cause fails the test.

TWINLOG_SEED: deals the work; random by default.  With any seed, the four
sites together get every kind of work and of hang, in six rounds each.
TWINLOG_ROUNDS: how many of these rounds run (1).
TWINLOG_STEPS: the steps and failures to run instead, such as
"add-mirror grow plug"; tests/lib/vm/life/deck.py has the names.
"""

import os
import random

from lib import pair
from lib.vm import takeover
from lib.vm.life import deck, harm
from lib.vm.life.rounds import Life


def live(site_name):
    seed = int(os.environ.get('TWINLOG_SEED', random.randrange(1 << 30)))
    site, rounds = deck.deal(site_name, seed)
    count = int(os.environ.get('TWINLOG_ROUNDS', '1'))
    words = os.environ.get('TWINLOG_STEPS', '').split() \
        or sum(rounds[:count], [])
    pair.equal(sorted(set(words) - {*deck.STEPS, *deck.FAILURES}), [],
               'unknown words in TWINLOG_STEPS')
    print(f'TWINLOG_SEED={seed} TWINLOG_STEPS="{" ".join(words)}"', flush=True)
    life = Life(takeover.install(site(disks=4)), f'{site_name} {seed}')
    life.live(words)
    for name, counts in (('steps', life.steps), ('failures', life.failures),
                         ('true verdicts', life.verdicts)):
        print(f'{counts.total()} {name}:', ', '.join(
            f'{count} {word}' for word, count in sorted(counts.items())))
    return life


def test_mirrors():
    harm.is_noticed(live('mirrors'))


def test_raidz():
    live('raidz')


def test_multipath():
    live('multipath')


def test_bonded():
    live('bonded')


if __name__ == '__main__':
    pair.main(test_mirrors, test_raidz, test_multipath, test_bonded)
