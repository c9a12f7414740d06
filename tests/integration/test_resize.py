"""Nodes that start with another size=: rule W11.  The test drains the volume in
place of the agent.
"""

import itertools
import os

from lib import disks, pair, refusals, spooled
from lib.pair import BLOCK, DONE, FAILED, MIB, check, contains, equal

OLD, LARGER, SMALLER = 4 * MIB, 6 * MIB, 2 * MIB
NO_SPOOLS = ('a', 'b')


def create(**parameters):
    return spooled.create(**{'size': OLD, 'takeover': 'on', **parameters})


def drain(node):
    pair.wait_for(lambda: node.ask({
        'command': 'drain', 'stamp': node.get('mark')['stamp'],
        'pools': ['1']})['status'] == DONE, 'the volume is drained')


def undrain(node):
    """As the agent does before it brings the log back."""
    pair.wait_for(lambda: node.ask({'command': 'undrain'})['status'] == DONE,
                  'the volume takes writes')


def restart(node, size):
    node.terminate()
    node.parameters['size'] = size
    node.start()


def resize(both, size):
    """Afterwards the volume is blank, and both nodes get its last block."""
    drain(both.a)
    restart(both.b, size)
    equal(both.b.get('size'), size, 'size of b')
    both.a.says('size= must be the same', 'Resizing a volume')
    restart(both.a, size)
    both.wait_complete(both.a, 60)
    for own in (False, True):
        equal(both.a.connect(own).get_size(), size, 'size of the export')
    check(both.a.connect().pread(size, 0) == bytes(size), 'the volume is blank')
    undrain(both.a)
    spooled.write(both.a, b'2', size // BLOCK - 1)
    both.a.twinlog('verify', expect=DONE)
    spooled.catch_up(both)
    for node in both.nodes:
        node.wait(trouble='')


def keeps_size(node, *words, size=OLD):
    equal(node.get('size'), size, f'size of {node.name}')
    contains(node.get('trouble'), ('not in force', *words, 'restart this node'),
             'trouble')


def test_ram_and_store():
    both = spooled.make(NO_SPOOLS, size=OLD, takeover='on')
    both.a.parameters['store'] = both.a.path('ram')
    spooled.write(both.create().a, b'1')
    for size in (LARGER, SMALLER):
        resize(both, size)
        equal(os.path.getsize(both.a.path('ram')), size, 'size of the store')


def test_spool_files():
    both = create()
    before = os.path.getsize(both.a.path('spool'))
    for size in (LARGER, SMALLER):
        resize(both, size)
    check(os.path.getsize(both.a.path('spool')) < before, 'the spool shrinks')
    spooled.crash(both)
    both.start()
    both.a.wait(may_promote_restored=True)
    both.a.twinlog('promote', '--restored', expect=DONE)
    spooled.holds(both.a, b'2', SMALLER // BLOCK - 1)


def test_spool_partition():
    with disks.partition(16 * MIB) as device:
        node = spooled.alone(device, size=OLD, takeover='on')
        drain(node)
        contains(refusals.check(node, FAILED, size='8M')[1],
                 ('new size=', 'larger partition'), 'check')
        restart(node, '8M')
        keeps_size(node, 'larger partition')
        node.wait(role='Primary')
        restart(node, LARGER)
        node.wait(role='Primary', size=LARGER, trouble='')
        spooled.holds(node, b'\0')
        node.kill()


def test_crash_after_the_edit():
    """The pair gets its second copy back, and a reload uses the old size."""
    both = create(without=NO_SPOOLS)
    file = both.b.path('node.conf')
    with open(file, 'w') as text:
        text.write(f'size = {LARGER}\n')
    both.b.kill()
    both.b.start(size=None, config=file)
    keeps_size(both.b, 'twinlog write-through slog0 on', 'and off when')
    both.wait_complete(both.a)
    with open(file, 'a') as text:
        text.write(f'spool = {both.b.path("spool")}\n')
    contains(both.b.twinlog('reload', expect=DONE).stdout,
             ('restart changes size=', 'Resizing a volume'), 'reload')
    pair.wait_for(lambda: spooled.has_all(both.b), 'the spool is in sync')
    both.a.kill()
    both.b.wait(role='Primary')
    both.b.terminate()
    both.b.start(size=None, config=file).wait(role='Primary')
    equal(both.b.connect(False).get_size(), OLD, 'size of the export')
    spooled.holds(both.b, b'1')


def test_crash_after_the_erasure():
    """The state file has the old size, and the blank file is no copy."""
    for kind, size in itertools.product(('spool', 'store'), (OLD, SMALLER)):
        both = spooled.make(NO_SPOOLS, size=OLD, takeover='on')
        both.b.parameters[kind] = both.b.path(kind)
        spooled.write(both.create().a, b'1')
        drain(both.a)
        both.b.terminate()
        both.a.terminate()
        os.truncate(both.b.path(kind), 0)
        both.b.start(size=size).wait(size=size, disk_state='Empty')
        both.b.kill()


def test_mark_removed_meanwhile():
    both = create()
    drain(both.a)
    pair.wait_for(lambda: both.b.get('mark')['drained'], 'b has the mark')
    both.b.terminate()
    undrain(both.a)
    spooled.write(both.a, b'2')
    keeps_size(both.b.start(size=LARGER), 'not drained')
    both.wait_complete(both.a)


def test_obstacles():
    node = spooled.alone(size='64M', takeover='on')
    drain(node)
    node.terminate()
    for changes, words in (({'size': '16M'}, '64 MiB'),
                           ({'size': '64T'}, 'size='),
                           ({'size': '65M', 'arbiter': 'false'}, 'not answer'),
                           ({'size': '65M', 'arbiter': 'true'}, 'missing')):
        keeps_size(node.start(**changes), words, size=64 * MIB)
        node.terminate()
    node.start().wait(role='Primary')
    spooled.holds(node, b'1')


def test_refusals():
    """A drained volume is no licence for other files, or without takeover=."""
    node = spooled.alone(size=OLD, takeover='on')
    drain(node)
    node.terminate()
    equal(refusals.check(node, FAILED, size=LARGER)[1], '',
          'problems, besides that the node is stopped')
    refusals.refused(node, ('created with size', 'set size= back'), size=LARGER,
                     takeover=None)
    other = node.path('other')
    with open(other, 'wb') as file:
        file.write(b'precious' * BLOCK)
    refusals.refused(node, ('something else',), size=LARGER, spool=other)
    refusals.refused(node, ('cannot be the store',), size=LARGER, spool=None,
                     store=other)


if __name__ == '__main__':
    pair.main(test_ram_and_store, test_spool_files, test_spool_partition,
              test_crash_after_the_edit, test_crash_after_the_erasure,
              test_mark_removed_meanwhile, test_obstacles, test_refusals)
