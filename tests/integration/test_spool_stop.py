"""Both nodes are stopped in order, and start again: nothing is missing."""

import shutil

from lib import pair, spooled


def stop(*nodes):
    for node in nodes:
        node.terminate()


def test_both_back():
    """Whichever stops first, the primary goes on by itself."""
    for arbiter in (True, False):
        for first in (0, 1):
            both = spooled.create(arbiter=arbiter)
            spooled.write(both.a, b'2')
            stop(both.nodes[first], both.nodes[1 - first])
            both.start()
            both.wait_complete(both.a)
            spooled.holds(both.a, b'2')
            both.stop()


def test_one_back():
    """It cannot know what the other one did after it had stopped."""
    for arbiter in (True, False):
        both = spooled.create(arbiter=arbiter)
        spooled.write(both.a, b'2')
        stop(both.a, both.b)
        both.a.start()
        restored = spooled.read_back(both.a)
        pair.equal((restored['clean'], restored['complete']), (True, False),
                   'clean and complete')
        pair.contains(both.a.twinlog('status', expect=pair.DONE).stdout,
                      ['the peer may have served since',
                       'may-promote:unknown' if arbiter else 'may-promote:no'],
                      'status')
        if arbiter:
            both.a.twinlog('promote', expect=pair.DONE)
        else:
            spooled.refuses(both.a, words=['--force'])
            both.a.twinlog('promote', 'slog0', '--force', expect=pair.DONE)
        spooled.holds(both.a, b'2')
        both.stop()


def test_last_one_back():
    """The only member knows that nobody went on."""
    both = spooled.create()
    stop(both.b)
    both.a.wait(copies=1, suspended=False)
    spooled.write(both.a, b'2')
    stop(both.a)
    both.a.start()
    both.a.wait(role='Primary')
    spooled.holds(both.a, b'2')
    both.b.start()
    both.wait_complete(both.a)


def test_used_again():
    """What was complete is not, once somebody has written again."""
    both = spooled.create()
    stop(both.b, both.a)
    both.start()
    both.wait_complete(both.a)
    spooled.write(both.a, b'2')
    spooled.crash(both)
    both.start()
    for node in both.nodes:
        pair.equal(spooled.read_back(node)['complete'], False, 'complete')
    both.b.wait(peer_disk_state='Restored')
    pair.wait_for(lambda: any(node.get('may-promote-restored')
                              for node in both.nodes), 'one may go on')
    for node in both.nodes:
        spooled.refuses(node)


def test_complete_long_ago():
    """A spool that was complete once, and has missed what came then."""
    both = spooled.create()
    stop(both.b)
    shutil.copyfile(both.b.path('spool'), both.b.path('old'))
    both.a.wait(copies=1, suspended=False)
    spooled.write(both.a, b'2')
    both.b.start()
    both.wait_complete(both.a)
    spooled.crash(both)
    shutil.copyfile(both.b.path('old'), both.b.path('spool'))
    restored = spooled.read_back(both.b.start())
    pair.equal((restored['complete'], restored['counts']), (False, False),
               'complete and counts')


def test_one_node_restarts():
    """It is filled by the other one, whatever its spool has."""
    both = spooled.create()
    for node in (both.b, both.a):
        stop(node)
        other = both.other(node)
        if node is both.a:
            other.twinlog('promote', expect=pair.DONE)
        other.wait(copies=1, suspended=False)
        spooled.write(other, b'2')
        node.start()
        both.wait_complete(other)
        spooled.holds(other, b'2')


if __name__ == '__main__':
    pair.main(test_both_back, test_one_back, test_last_one_back,
              test_used_again, test_complete_long_ago, test_one_node_restarts)
