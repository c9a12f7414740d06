"""twinlog reload adds, replaces and removes the arbiter of a pair under load.
"""

import os
import shutil

from lib import confine, pair
from lib.arbiter_disks import SEED, Disks, blank, one_line
from lib.busy import Busy
from lib.pair import contains, equal
from lib.rounds import check_history, work_until


def new_arbiter():
    directory = pair.make_directory()
    confine.give(directory)
    return f'{pair.ARBITER} {directory}'


def settle(busy, **states):
    """The view has changed, but the pair never had less than two copies."""
    busy.until('all is well', lambda status: status['trouble'] == '' and all(
        status[key.replace('_', '-')] == states[key] for key in states))
    busy.view = busy.both.a.get('view')
    for node in busy.both.nodes:
        counters = node.get('counters')
        equal((counters['connections'], counters['resyncs-full']),
              busy.counted[node], f'connections and resyncs of {node.name}')


def begin(**parameters):
    busy = Busy(**parameters)
    busy.counted = {
        node: tuple(node.get('counters')[key]
                    for key in ('connections', 'resyncs-full'))
        for node in busy.both.nodes}
    return busy


def test_replaced():
    """The old arbiter is gone for good."""
    busy, new = begin(), new_arbiter()
    a, b = busy.both.nodes
    shutil.rmtree(busy.both.arbiter_directory)
    contains(busy.reload(a, arbiter=f'{new}/missing', expect=pair.FAILED),
             ['arbiter=', 'missing'], 'an arbiter that does not answer')
    contains(busy.reload(b, arbiter=new, expect=pair.REFUSED),
             ['reload the primary first'], 'the secondary')
    contains(busy.reload(a, arbiter=new),
             ['changed arbiter=', 'the peer cannot be promoted'], 'the primary')
    busy.reload(b)
    settle(busy, arbiter_answers=True)
    busy.end()


def test_half_replaced():
    """The secondary knows that its arbiter would not promote it."""
    busy = begin()
    a, b = busy.both.nodes
    busy.reload(a, arbiter=new_arbiter())
    work_until(busy.client, lambda: b.get('arbiter-answers') is False,
               'b finds its record outdated')
    busy.client.close()
    a.kill()
    b.wait(connection_state='Connecting')
    b.twinlog('promote', expect=pair.FAILED)
    busy.edit(b, arbiter=busy.lines[a]['arbiter'])
    b.twinlog('reload', expect=pair.REFUSED)
    b.twinlog('reload', 'slog0', '--force', expect=pair.DONE)
    check_history(busy.both.fail_over(a), busy.history)


def test_added():
    busy, new = begin(arbiter=False), new_arbiter()
    a, b = busy.both.nodes
    contains(busy.reload(a, arbiter=new), ['when the peer is reloaded too'],
             'the first reload')
    equal((a.get('arbiter'), a.get('policy')), (False, 'freeze'), 'until then')
    contains(a.get('trouble'), ['not in effect yet'], 'trouble')
    busy.reload(b, arbiter=new)
    settle(busy, arbiter_answers=True, policy='arbiter')
    busy.end()


def test_removed():
    busy = begin()
    a, b = busy.both.nodes
    for node in (b, a):
        busy.reload(node, arbiter=None)
    settle(busy, arbiter=False, policy='freeze')
    busy.rest()
    a.kill()
    b.wait(connection_state='Connecting')
    b.twinlog('promote', expect=pair.REFUSED)
    b.twinlog('promote', '--fenced', expect=pair.DONE)
    check_history(b, busy.history)


def test_disks():
    """From the file arbiter to three disks, and one of these is replaced."""
    busy, disks = begin(), Disks().init()
    confine.give(disks.directory)
    for node in busy.both.nodes:
        contains(busy.reload(node, arbiter=None, arbiter_disks=disks.list()),
                 ['arbiter-disks='], 'reload')
    settle(busy, arbiter_answers=True)
    os.unlink(disks.paths[0])
    disks.paths[0] = blank(disks.path('new'))
    confine.give(disks.directory)
    added = disks.run('a', 'add', disks.paths[0])
    equal(added.returncode, pair.DONE, added.stderr)
    for node in busy.both.nodes:
        busy.reload(node, arbiter_disks=disks.list())
    settle(busy, arbiter_answers=True)
    disks.settle()
    blank(disks.paths[1])  # the new disk is needed
    busy.end()


def test_seed_knows_of_a_reload():
    busy = begin()
    a = busy.both.a
    path = a.parameters['config']
    busy.lines[a].update(a.parameters, config=None)
    busy.edit(a)
    os.unlink(f'{busy.both.arbiter_directory}/slog0.record')
    seed = [SEED, '--config', path, 'slog0']
    one_line(pair.run(seed), pair.REFUSED, 'has changed since the node read')
    a.twinlog('reload', expect=pair.DONE)
    contains(pair.run(seed).stdout, ['now has view'], 'seed')
    settle(busy, arbiter_shared=True)
    busy.end()


if __name__ == '__main__':
    pair.main(test_replaced, test_half_replaced, test_added, test_removed,
              test_disks, test_seed_knows_of_a_reload)
