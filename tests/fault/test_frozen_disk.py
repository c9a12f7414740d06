"""A disk that answers nothing, so that not even SIGKILL ends who waits for it:
status names it within the deadline, SIGTERM ends the node all the same, and all
goes on once the disk answers.
"""

import os

from lib import pair
from lib.disks import frozen, new_disk, own_mounts
from lib.duration import Duration

DEADLINE = pair.patient(2.0)
BOUND = 2.0  # for the end of a node


def tells(node, *words):
    """Its status names the trouble within the deadline."""
    begin = Duration()
    pair.wait_for(lambda: all(word in node.get('trouble') for word in words),
                  f'{words} in the trouble of {node.name}', 2 * DEADLINE + 5)
    begin.end().at_most(DEADLINE + 1, 'the trouble')
    node.says(*words)


def ends(node):
    end = Duration()
    node.terminate()
    end.end().at_most(BOUND, 'the end')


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
        view = node.get('view')
        with frozen(disk):
            tells(node, 'state=', 'has not answered')
            ends(node)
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
