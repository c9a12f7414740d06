"""A disk that answers nothing, so that not even SIGKILL ends who waits for it:
status names it within the deadline, the node can still be ended, and all goes
on once the disk answers.
"""

import os
import signal

from lib import pair, spooled
from lib.disks import frozen, new_disk, own_mounts
from lib.duration import Duration

DEADLINE = pair.patient(2.0)
BOUND = 2.0  # for the end of a node


def tells(node, *words):
    """Its status names the trouble within the deadline."""
    begin = Duration()
    pair.wait_for(lambda: pair.has_all(node.get('trouble'), words),
                  f'{words} in the trouble of {node.name}', 2 * DEADLINE + 5)
    begin.end().at_most(DEADLINE + 1, 'the trouble')
    node.says(*words)


def ends(node):
    end = Duration()
    node.terminate()
    end.end().at_most(BOUND, 'the end')


def waits_to_save(node):
    """A clean stop does not give up the only copy."""
    since = len(node.log())
    tells(node, 'state=', 'has not answered')
    node.signal(signal.SIGTERM)
    node.says('waiting for its disk', 'SIGKILL', since=since, seconds=30)


def test_state():
    both = pair.Pair(arbiter=False, deadline=DEADLINE)
    node = both.a
    with new_disk() as disk:
        node.parameters['state'] = os.path.join(disk, 'state')
        both.create()
        with frozen(disk):
            # Before anything has to be written.
            tells(node, 'state=', 'has not answered')
            both.b.kill()
            node.wait(connection_state='Connecting')
            answer = node.twinlog('degrade', '--fenced')
            pair.equal(answer.returncode, pair.TIMED_OUT, 'degrade')
            pair.contains(answer.stderr, ['has not answered'], 'degrade')
        node.wait(copies=1, suspended=False, trouble='')
        spooled.write(node, b'1')
        with frozen(disk):
            waits_to_save(node)
        pair.equal(node.wait_end(), 0, 'exit status')
        node.start().wait(role='Primary')
        spooled.holds(node, b'1')
        view = node.get('view')
        # No signal would end the removal on a frozen disk.
        pair.wait_for(lambda: not os.path.exists(f'{disk}/state.saved'),
                      'the saved copy is removed')
        with frozen(disk):
            waits_to_save(node)
            node.kill()
            # What it has left behind keeps others off the file.
            node.spawn()
            pair.equal(node.wait_end(), 1, 'exit status of a second start')
            node.says('state file is in use', 'still hangs')
        node.start()
        pair.equal(node.get('view'), view, 'view')
        both.stop()


def test_arbiter():
    with new_disk() as disk:
        both = pair.Pair(arbiter=f'{pair.ARBITER} {disk}', deadline=DEADLINE)
        node = both.a
        both.create()
        with frozen(disk):
            both.b.kill()
            tells(node, 'arbiter', 'cannot be killed')
        node.wait(copies=1, suspended=False, trouble='')
        node.connect().pwrite(b'x' * 4096, 0)
        both.b.start()
        both.wait_complete(node)
        with frozen(disk):
            both.b.kill()
            tells(node, 'arbiter')
            ends(node)
        both.stop()


if __name__ == '__main__':
    pair.requires_root()
    pair.requires_program('mkfs.ext4')
    own_mounts()
    pair.main(test_state, test_arbiter)
