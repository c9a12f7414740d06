"""A node that is process 1, of a container say: what others leave behind is
reaped, and so is all that the node starts.
"""

import os

from lib import pair


def stat_of(process):
    """Its state and its parent, or None where it is gone."""
    try:
        with open(f'/proc/{process}/stat') as file:
            state, parent = file.read().rpartition(')')[2].split()[:2]
            return state, int(parent)
    except (FileNotFoundError, ProcessLookupError):
        return None


def children(process):
    found = {}
    for name in os.listdir('/proc'):
        stat = stat_of(name) if name.isdigit() else None
        if stat and stat[1] == process:
            found[int(name)] = stat[0]
    return found


def test_orphans():
    pair.requires_root()
    both = pair.Pair()
    node = both.b
    gate = node.path('gate')
    os.mkfifo(gate)
    notify = f'sh -c "read line <{gate}" & sh -c "read line <{gate}" &'
    node.spawn(arguments=['unshare', '--pid', '--fork', '--kill-child',
                          '--mount-proc', *node.arguments(notify=notify)])
    node.wait_up()
    server, = children(node.pid())
    both.a.start()
    both.a.wait(connection_state='Connected')
    orphans = pair.wait_for(lambda: len(children(server)) >= 2
                            and children(server), 'orphans')
    with open(gate, 'r+b', 0) as lines:  # also for those that come to it late
        lines.write(b'\n' * 100)
        pair.wait_for(lambda: not orphans.keys() & children(server).keys(),
                      'the orphans are reaped')
    # The status of its own commands is not lost to it.
    both.a.twinlog('create', expect=pair.DONE)
    both.wait_complete(both.a)
    both.a.kill()
    node.wait(connection_state='Connecting')
    node.twinlog('promote', expect=pair.DONE)
    pair.check('was lost' not in node.log(), 'a status was lost')


if __name__ == '__main__':
    pair.main(test_orphans)
