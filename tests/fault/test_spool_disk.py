"""The disk of a spool fails, is full, answers nothing or is taken away, on a
busy pair: no request waits beyond the deadline, nothing is lost, status says
what happened, and the spool follows again once the disk works.  Where both
machines crash meanwhile, the other node goes on.
"""

import contextlib
import os
import random
import signal

from lib import pair
from lib.disks import fill, own_mounts
from lib.history import Client, History
from lib.ordered import Writers
from lib.rounds import Longest, check_history, work_for, work_until
from lib.spool_faults import faulty, preload

BLOCKS = 1024
DEADLINE = pair.patient(2.0)
LAG = 0.3


@contextlib.contextmanager
def small_disk():
    """The directory of a file system of its own."""
    place = pair.make_directory()
    made = pair.run(['mount', '-t', 'tmpfs', '-o', 'size=32m', 'none', place])
    if made.returncode != 0:
        pair.skip('no tmpfs can be mounted here')
    try:
        yield place
    finally:
        pair.run(['umount', '--lazy', place])


def spool_pair(place=None, **parameters):
    both = pair.Pair(spool=True, spool_lag=LAG, **parameters)
    if place:
        both.a.parameters['spool'] = os.path.join(place, 'spool')
    both.create()
    for node in both.nodes:
        pair.wait_for(lambda node=node: follows(node),
                      f'the spool of {node.name} follows')
    return both


def follows(node):
    return node.get('spool')['state'] == 'follows'


class Busy:
    """A pair with a client that never rests."""

    def __init__(self, place=None):
        self.both = spool_pair(place, size=BLOCKS * pair.BLOCK,
                               deadline=DEADLINE)
        self.history = History(BLOCKS)
        self.longest = Longest()
        self.client = self.longest.watch(Client(self.both.a, self.history))
        work_for(self.client, 0.2)

    def follows(self, *nodes):
        for node in nodes:
            work_until(self.client, lambda node=node: follows(node),
                       f'the spool of {node.name} follows', 30)

    def tells(self, *nodes, words):
        """Status does, and the log."""
        for node in nodes:
            work_until(self.client,
                       lambda node=node: words in node.get('spool')['trouble'],
                       f'{node.name}: {words}', 30, pause=0.2)
            # On a busy disk it is left out before the fault.
            node.says('the spool is bypassed')
            node.says('the spool', words)

    def suffers(self, *nodes, word, says):
        """The disks of NODES do; status SAYS so, and the client goes on."""
        with faulty(*nodes, word=word):
            self.tells(*nodes, words=says)
            acknowledged = self.history.acknowledged
            work_for(self.client, DEADLINE)
            pair.check(self.history.acknowledged > acknowledged,
                       'nothing is acknowledged without the spool')
        self.recovers(*nodes, word=word)

    def recovers(self, *nodes, word):
        self.follows(*nodes)
        for node in nodes:
            pair.equal(node.get('spool')['trouble'], '', 'trouble')
        names = ' and '.join(node.name for node in nodes)
        print(f'  {word}, {names}: longest request {self.longest.seconds:.2f}'
              f' s of {DEADLINE}', flush=True)
        pair.equal(self.client.failed, 0, 'failed requests')
        self.longest.at_most(DEADLINE)
        self.longest.forget()

    def end(self):
        self.client.close()
        check_history(self.both.a, self.history)
        self.both.stop()


def test_error():
    busy = Busy()
    busy.suffers(busy.both.a, word='EIO', says='Input/output error')
    busy.suffers(*busy.both.nodes, word='ENOSPC', says='No space left')
    busy.end()


def test_hang():
    busy = Busy()
    a, b = busy.both.nodes
    for nodes in ((a,), (b,), (a, b)):
        busy.suffers(*nodes, word='hang', says='takes too long')
    # The only member waits for its spool with every write.
    b.kill()
    work_until(busy.client, lambda: a.get('copies') == 1
               and not a.get('suspended'), 'a is alone')
    busy.suffers(a, word='hang', says='takes too long')
    busy.end()


def test_removed():
    """It is made anew, once there is room.  What is there already needs none.
    """
    with small_disk() as place:
        busy = Busy(place)
        node = busy.both.a
        path = node.parameters['spool']
        filler = fill(place)
        work_for(busy.client, 3 * LAG)
        busy.follows(node)
        pair.check('No space' not in node.log(), 'it needs more space')
        os.unlink(path)
        busy.tells(node, words=f'{path}: the spool was removed')

        def no_room():
            fill(place)
            return 'no room' in node.get('spool')['trouble']
        work_until(busy.client, no_room, 'no room', 30, pause=0.5)
        os.unlink(filler)
        busy.recovers(node, word='removed')
        pair.check(os.path.exists(path), 'there is no spool')
        busy.end()


def test_crash_meanwhile():
    """What the spool has that was left out is of no use."""
    for bad in (0, 1):
        both = spool_pair(deadline=20)
        failed, other = both.nodes[bad], both.nodes[1 - bad]
        writers = Writers(16 * pair.MIB)
        writers.attach(both.a, random.Random(bad))
        work_for(writers, 0.2)
        with faulty(failed, word='EIO'):
            work_until(writers, lambda: failed.get('spool')['trouble'],
                       'trouble')
            work_for(writers, 2 * LAG)
            for node in both.nodes:
                node.signal(signal.SIGKILL)
        for node in both.nodes:
            node.kill()
            node.spawn()
        for node in both.nodes:
            node.wait(disk_state='Restored')
        pair.wait_for(lambda: other.get('may-promote-restored'),
                      f'{other.name} can go on')
        pair.equal(failed.get('may-promote-restored'), False,
                   f'may-promote-restored of {failed.name}')
        pair.equal(failed.get('spool')['restored']['counts'], False, 'counts')
        other.twinlog('promote', '--restored', expect=pair.DONE)
        missing = writers.settle(other)
        pair.check(missing.seconds() <= LAG, f'{missing.seconds()} s missing')
        print(f'  the spool of {failed.name} had failed: {missing.count()}'
              f' missing, of {missing.seconds():.3f} s', flush=True)
        both.wait_complete(other)
        both.stop()


if __name__ == '__main__':
    if os.geteuid() == 0:
        own_mounts()
    preload()
    pair.main(test_error, test_hang, test_removed, test_crash_meanwhile)
