"""Memory that trim gave back is gone when it is wanted again, on either node:
vm.overcommit_memory=2, a full tmpfs.  Where it is the primary's, the client
hears ENOSPC.  Where it is the secondary's, that one leaves, and both say why.
No process ends, and with memory again the pair is whole by itself.
"""

import contextlib
import errno
import os

from lib import pair

LIBRARY = pair.built('tests/fault/libtwinlog-memory.so')
MIB = pair.MIB
WORDS = 'node b has no memory left for a write'


class Machines:
    """A pair whose nodes have no more memory while their file exists."""

    def __init__(self, **parameters):
        self.both = both = pair.Pair(**parameters)
        self.full = {node: os.path.join(node.directory, f'full-{node.name}')
                     for node in both.nodes}
        for node in both.nodes:
            os.environ['TWINLOG_PRELOAD'] = LIBRARY
            os.environ['TWINLOG_NO_MEMORY'] = self.full[node]
            try:
                node.start()
            finally:
                del os.environ['TWINLOG_PRELOAD']
        for node in both.nodes:
            node.wait(connection_state='Connected')
        both.a.twinlog('create', expect=pair.DONE)
        both.wait_complete(both.a)

    @contextlib.contextmanager
    def without_memory(self, node):
        with open(self.full[node], 'w'):
            pass
        yield
        os.unlink(self.full[node])


def kinds():
    """Stores of all kinds: filled at the start and locked, small and not; and
    on tmpfs.
    """
    yield {'size': 32 * MIB}
    yield {'size': 4 * MIB, 'lock': 'off'}
    yield {'size': 4 * MIB, 'lock': 'off',
           'store': pair.make_directory('/dev/shm')}


def requests(client):
    """Each wants memory at MIB, which was given back."""
    yield 'write', lambda: client.pwrite(b'y' * 65536, MIB)
    yield 'part of a block', lambda: client.pwrite(b'y', MIB + 5)
    yield 'zero', lambda: client.zero(65536, MIB, pair.nbd.CMD_FLAG_NO_HOLE)


def test_primary():
    for parameters in kinds():
        machines = Machines(**parameters)
        both, client = machines.both, machines.both.a.connect()
        client.pwrite(b'x' * 3 * MIB, 0)
        client.trim(MIB, MIB)
        with machines.without_memory(both.a):
            for what, request in requests(client):
                pair.expect_error(request, errno.ENOSPC, what)
            client.pwrite(b'z' * MIB, 0)  # has its memory
            client.zero(100, MIB + 100)  # needs none
            client.trim(MIB, 2 * MIB)
            pair.check(not any(client.pread(2 * MIB, MIB)), 'it is as it was')
        for _, request in requests(client):
            request()
        pair.equal(both.a.get('copies'), 2, 'copies')
        both.stop()


def test_secondary():
    """The primary goes on alone, and takes it back later."""
    for parameters in kinds():
        machines = Machines(deadline=1, **parameters)
        both, client = machines.both, machines.both.a.connect()
        client.pwrite(b'x' * 3 * MIB, 0)
        for what, request in requests(client):
            client.trim(MIB, MIB)
            since = [len(node.log()) for node in both.nodes]
            with machines.without_memory(both.b):
                request()
                both.a.wait(copies=1, suspended=False)
                for node, start in zip(both.nodes, since):
                    node.says(WORDS, since=start)
                    pair.wait_for(lambda: WORDS in node.get(
                        'disconnect-reason'), f'{what}: {node.name} says why')
            both.wait_complete(both.a)
        pair.equal(bytes(client.pread(MIB, 0)), b'x' * MIB, 'content')
        both.a.twinlog('verify', expect=pair.DONE)
        pair.equal(both.a.get('verify')['different-bytes'], 0, 'differences')
        both.stop()


if __name__ == '__main__':
    pair.main(test_primary, test_secondary)
