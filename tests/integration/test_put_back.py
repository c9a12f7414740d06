"""A node starts with an older copy of its RAM: its partner knows, and what it
lacks is copied, though both have the same incarnation and no map tells of it.
"""

from lib import pair

MIB = pair.MIB


def files(node):
    return [node.parameters['store'] + end for end in ('', '.header')]


def contents(node):
    """The RAM of a node that is down."""
    found = []
    for path in files(node):
        with open(path, 'rb') as file:
            found.append(file.read())
    return found


def put_back(node, found):
    """In place, since the header knows the file."""
    for path, content in zip(files(node), found):
        with open(path, 'r+b') as file:
            file.write(content)


def write(node, block, content):
    client = node.connect()
    client.pwrite(content * pair.BLOCK, block * pair.BLOCK)
    client.shutdown()


def older_copy(back):
    """Node a is primary.  BACK, a or b, is put back behind a write; the pair,
    while that is still down.
    """
    both = pair.Pair(size=4 * MIB, arbiter=False,
                     store=pair.make_directory('/dev/shm')).create()
    node = getattr(both, back)
    write(both.a, 1, b'a')
    node.kill()
    before = contents(node)
    node.start()
    both.wait_complete(both.a)
    write(both.a, 1, b'b')
    write(both.a, 2, b'b')
    node.kill()
    put_back(node, before)
    return both


def check_equal(both):
    stores = [contents(node)[0] for node in both.nodes]
    pair.check(stores[0] == stores[1], 'the copies differ')
    pair.equal(stores[0][pair.BLOCK:][:1], b'b', 'what was written last')


def test_secondary():
    both = older_copy('b')
    both.b.start()
    both.a.says('node b was rolled back to a memory snapshot')
    both.b.says('node b was rolled back to a memory snapshot')
    both.wait_complete(both.a)
    pair.equal(both.a.status()['counters']['resyncs-full'], 1, 'full resyncs')
    check_equal(both)


def test_primary():
    """It serves no more until the other one has filled it."""
    both = older_copy('a')
    both.a.start()
    both.a.says('node a was rolled back to a memory snapshot')
    both.a.wait(10, disk_state='Outdated', connection_state='Connected')
    both.b.wait(peer_disk_state='Outdated', connection_state='Connected')
    both.a.twinlog('promote', expect=pair.REFUSED)
    both.b.twinlog('promote', expect=pair.DONE)
    both.wait_complete(both.b)
    check_equal(both)


if __name__ == '__main__':
    pair.main(test_secondary, test_primary)
