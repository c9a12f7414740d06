"""Real nodes with arbiter-disks=: a failover, and restarts that give an
existing volume this arbiter.
"""

import os

from lib import pair
from lib.arbiter_disks import (SEED, Disks, blank, one_line, seed,
                               write_config)

DATA = b'kept' * 1024


def write(node):
    client = node.connect()
    client.pwrite(DATA, 0)
    client.shutdown()


def fails_over(both, primary):
    """The peer takes over with the data, and PRIMARY comes back."""
    primary.kill()
    other = both.fail_over(primary)
    client = other.connect()
    pair.equal(bytes(client.pread(len(DATA), 0)), DATA, 'the data')
    client.shutdown()
    primary.start()
    both.wait_complete(other)


def seeded(node):
    result = seed(node)
    pair.equal((result.returncode, result.stderr), (pair.DONE, ''), 'seed')


def test_failover():
    """Automatic in both directions, the second time with only two disks."""
    disks = Disks().init()
    both = pair.Pair(arbiter=False, arbiter_disks=disks.list(),
                     auto_promote='on', deadline=pair.patient(1)).create()
    write(both.a)
    for node in both.nodes:
        other = both.other(node)
        node.kill()
        other.wait(role='Primary')
        client = other.connect()
        pair.equal(bytes(client.pread(len(DATA), 0)), DATA, 'the data')
        client.shutdown()
        node.start()
        both.wait_complete(other)
        pair.contains(disks.run('a', 'read').stdout, [other.get('view')['id']],
                      'the record')
        disks.settle()
        blank(disks.paths[0])


def test_init_is_missing():
    disks = Disks()
    both = pair.Pair(arbiter=False, arbiter_disks=disks.list()).start()
    both.a.says('twinlog arbiter init')
    disks.init()
    both.b.wait(trouble='')
    both.b.twinlog('create', expect=pair.DONE)
    both.wait_complete(both.b)


def test_from_the_file_arbiter():
    """One node after the other, and without a spool."""
    both = pair.Pair().create()
    write(both.a)
    both.a.parameters.update(arbiter=f'{pair.ARBITER} {pair.make_directory()}')
    edited = write_config(both.a)
    os.utime(edited)
    one_line(pair.run([SEED, '--config', edited, 'slog0']), pair.REFUSED,
             'Changing the arbiter')
    disks = Disks().init()
    for node in both.nodes:
        node.parameters.update(arbiter=None, arbiter_disks=disks.list())
    one_line(seed(both.a), pair.REFUSED, 'Changing the arbiter')
    both.b.terminate()
    both.b.start()
    both.wait_complete(both.a)
    both.a.twinlog('switchover', expect=pair.DONE)
    both.wait_complete(both.b)
    os.unlink(os.path.join(both.arbiter_directory, 'slog0.record'))
    seeded(both.b)
    both.a.terminate()
    both.a.start()
    both.wait_complete(both.b)
    fails_over(both, both.b)


def test_from_no_arbiter():
    """Both nodes stop, and their spools keep the data."""
    both = pair.Pair(arbiter=False, spool=True).create()
    write(both.a)
    for node in both.nodes:
        pair.wait_for(lambda n=node: n.get('spool')['state'] == 'follows',
                      'the spool is in sync')
    disks = Disks().init()
    for node in both.nodes:
        node.terminate()
        node.parameters.update(arbiter_disks=disks.list())
    one_line(seed(both.a), pair.REFUSED, 'does not answer')
    both.start()
    for node in both.nodes:
        node.wait(disk_state=('Restored', 'Consistent', 'UpToDate', 'Outdated'))
    seeded(both.a)
    both.a.twinlog('promote', expect=pair.DONE)
    both.wait_complete(both.a)
    fails_over(both, both.a)


def test_from_no_arbiter_blank():
    """Without spools the volume starts again blank."""
    both = pair.Pair(arbiter=False).create()
    disks = Disks().init()
    for node in both.nodes:
        node.terminate()
        node.parameters.update(arbiter_disks=disks.list())
    seeded(both.start().a)
    both.a.twinlog('promote', 'slog0', '--force', expect=pair.DONE)
    both.wait_complete(both.a)
    write(both.a)
    fails_over(both, both.a)


def test_starting_over():
    """Two disks are lost under a running pair, which keeps serving."""
    disks = Disks().init()
    both = pair.Pair(arbiter=False, arbiter_disks=disks.list()).create()
    disks.settle()
    for path in disks.paths:
        blank(path)
    one_line(seed(both.a), pair.FAILED, 'too few')
    write(both.a)
    pair.equal(disks.run('b', 'init').returncode, pair.DONE, 'init')
    one_line(seed(both.b), pair.REFUSED, 'the peer is primary')
    seeded(both.a)
    pair.contains(seed(both.b).stdout, ['already has view 2'], 'a second seed')
    fails_over(both, both.a)


def test_stale_node_does_not_seed():
    disks = Disks().init()
    both = pair.Pair(arbiter=False, arbiter_disks=disks.list(),
                     deadline=pair.patient(1)).create()
    both.b.kill()
    both.a.wait(copies=1, suspended=False)
    both.a.kill()
    both.b.start()
    one_line(seed(both.b, '--force'), pair.REFUSED, 'view that this node lacks')
    disks.settle()
    for path in disks.paths:
        blank(path)
    disks.init()
    one_line(seed(both.b), pair.REFUSED, 'not connected')
    disks.expect(pair.DONE, '', 'a', 'read')


if __name__ == '__main__':
    pair.main(test_failover, test_init_is_missing, test_from_the_file_arbiter,
              test_from_no_arbiter, test_from_no_arbiter_blank,
              test_starting_over, test_stale_node_does_not_seed)
