"""machine/disks/disks.h through twinlog-disks, here or in a virtual
machine.
"""

import json
import os

from lib import pair
from lib.pair import check, equal

PROGRAM = os.path.join(pair.BUILD, 'tests/integration/twinlog-disks')
KEYS = {'a': 0xf234567890abcdea, 'b': 0x1b, 'c': 0xc}
PATIENT = 300_000  # milliseconds


class Side:
    """The disk layer of machine NAME, with these VARIABLES."""

    def __init__(self, name, disks=(), **variables):
        self.name = name
        self.disks = list(disks)
        self.variables = variables
        self.milliseconds = None  # of the last call

    def output(self, words):
        done = pair.run([PROGRAM, *words], timeout=600,
                        env={**os.environ, **self.variables})
        check(done.returncode == 0, f'{words}: {done.stderr}')
        return done.stdout

    def call(self, *words, limit=PATIENT):
        answer = json.loads(self.output([str(limit), *words]))
        self.milliseconds = answer['milliseconds']
        return answer['result']

    def send(self, command, limit=PATIENT):
        peer = 'b' if self.name == 'a' else 'a'
        return self.call(command, f'{KEYS[self.name]:x}', f'{KEYS[peer]:x}',
                         *self.disks, limit=limit)

    def expect(self, command, *results):
        answers = self.send(command)
        equal([answer['result'] in (results or ('done',))
               for answer in answers],
              [True] * len(self.disks), f'{self.name}: {command}: {answers}')

    def is_aborting(self):
        return any(self.send('aborting'))

    def sees(self, keys):
        """KEYS is "HOLDER: KEY...", such as "self: own peer"."""
        answers = self.send('read')
        equal([answer.get('keys') for answer in answers],
              [keys] * len(self.disks), f'{self.name} reads {answers}')


def take_and_give_back(a, b, writes, keyless=('refused',)):
    """F1, F3 and F5, for every kind of disk.  WRITES(SIDE) tries the disks.
    KEYLESS has the results that a side without a key may get.
    """
    equal(a.send('supported'), [], 'what the disks lack')
    a.sees('none:')
    for command in ('preempt', 'reserve', 'clear'):
        a.expect(command, *keyless)
    for command in ('register', 'register', 'reserve', 'reserve'):
        a.expect(command)
    a.expect('preempt', 'refused')
    a.sees('self: own')
    b.sees('peer: peer')
    check(writes(a) and not writes(b), 'only a can write')

    b.expect('register')
    b.expect('reserve', 'refused')
    b.sees('peer: own peer')
    b.expect('preempt')
    b.expect('reserve')
    b.sees('self: own')
    a.sees('peer: peer')
    for command in ('preempt', 'reserve', 'clear'):
        a.expect(command, *keyless)
    check(writes(b) and not writes(a), 'only b can write')

    a.expect('register')
    b.sees('self: own peer')
    b.expect('clear')
    a.sees('none:')
    check(writes(a) and writes(b), 'both can write')
