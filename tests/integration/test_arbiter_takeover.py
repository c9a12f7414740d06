"""With an arbiter and auto-promote=on, a pair recovers without an operator."""

import os
import time

from lib import arbiters, pair, proxy

DATA = b'd' * pair.BLOCK
# For what must not wait for the deadline: no test lasts so long.
LONG = 300


def written(kind=pair.Pair, deadline=arbiters.DEADLINE, **parameters):
    """A pair with DATA at its start, and its arbiter."""
    both = kind(size='1M', deadline=deadline, **parameters)
    arbiter = arbiters.FaultyArbiter(both)
    client = both.create().a.connect()
    client.pwrite(DATA, 0)
    return both, arbiter, client


def has_taken_over(both):
    both.wait_complete(both.b, 40)
    pair.equal(bytes(both.b.connect().pread(len(DATA), 0)), DATA, 'content')
    pair.equal(both.b.get('handed-over'), False, 'handed-over')


def darken(both, arbiter):
    """The link loses every frame, and the arbiter needs 3 s for each answer."""
    for node in both.nodes:
        arbiter.fault(node, 'sleep 3')
    both.proxy.rule = lambda frame: proxy.DROP


def test_slow_arbiter():
    """A cut cable fails no write, and the primary that lives wins."""
    both, arbiter, client = written(proxy.ProxiedPair, 2, auto_promote='on',
                                    arbiter_timeout=20)
    pair.equal(both.a.get('arbiter-timeout-seconds'), 20, 'the timeout')
    darken(both, arbiter)
    for block in range(1, 9):
        client.pwrite(DATA, block * pair.BLOCK)
    both.a.wait(role='Primary', copies=1, suspended=False)
    pair.equal(both.a.get('counters')['failed'], 0, 'failed requests')
    both.proxy.close()  # a secondary stops asking whenever its peer connects
    both.b.wait(40, role='Secondary', disk_state='Outdated')
    pair.equal(both.a.get('handed-over'), True, 'handed-over in a later view')


def test_slower_than_its_time():
    """The write waits for the arbiter's next answer."""
    both, arbiter, client = written(proxy.ProxiedPair, arbiter_timeout=1)
    darken(both, arbiter)
    write = pair.Waiting(client)
    both.a.wait(arbiter_reason='no answer from the arbiter in 1.0 s')
    write.lasts(2)
    arbiter.good(both.a)
    write.ends()


def test_no_error_before_a_takeover():
    """With takeover=, neither a late write nor a lost role is an error."""
    both, arbiter, _ = written(proxy.ProxiedPair, takeover='on',
                               arbiter_timeout=1)
    late, superseded = both.a.connect(own=True), both.a.connect(own=True)
    arbiter.fault(both.a, 'exit 2')
    both.proxy.rule = lambda frame: proxy.DROP
    pair.Waiting(late).lasts(both.a.get('deadline-seconds') + 3)
    both.proxy.close()
    both.b.wait(40, role='Primary')
    arbiter.fault(both.a, '')
    both.a.wait(40, role='Secondary')
    pair.Waiting(superseded).lasts(1)


def test_it_hangs_and_the_link_returns():
    """The primary gives up on the arbiter while its requests still wait."""
    both, arbiter, client = written(proxy.ProxiedPair, 5, arbiter_timeout=4,
                                    auto_promote='on')
    for node in both.nodes:
        arbiter.fault(node, arbiters.FAULTS['hangs'])
    both.proxy.close()
    pair.wait_for(arbiter.met, 'the arbiter is asked')
    both.proxy.open = True
    client.pwrite(DATA, 0)
    both.wait_complete(both.a)


def test_reset_while_it_is_away():
    """The old primary is back, Empty, before or after the other has asked."""
    for asked in (True, False):
        both, arbiter, _ = written(auto_promote='on')
        for node in both.nodes:
            arbiter.fault(node, arbiters.FAULTS['fails'])
        both.a.kill()
        if asked:
            both.b.wait(arbiter_answers=False)
        both.a.start().wait(disk_state='Empty', connection_state='Connected')
        both.b.wait(arbiter_answers=False, role='Secondary')
        for node in both.nodes:
            arbiter.good(node)
        has_taken_over(both)


def test_restarted_at_once():
    """An Empty peer shows that the deadline is not worth waiting for."""
    for spool in (False, True):
        both, _, _ = written(deadline=LONG, auto_promote='on', spool=spool)
        both.a.kill()
        both.a.start()
        has_taken_over(both)


def test_fenced():
    """A node that can only read the arbiter learns that it has lost."""
    both, arbiter, client = written(proxy.ProxiedPair, auto_promote='on')
    record = os.path.join(both.arbiter_directory, 'slog0.record')
    arbiter.fault(both.a, f'[ "$1" = read ] || [ "$3" != "$(cat {record})" ]'
                          ' || { echo reservation conflict >&2; exit 2; }')
    both.proxy.close()
    both.b.wait(role='Primary')
    both.a.wait(role='Secondary', disk_state='Outdated')
    pair.check('reservation conflict' in both.a.log(),
               'its own round did not fail')
    pair.Waiting(client).lasts(1)
    pair.hang_up(client)
    both.proxy.open = True
    has_taken_over(both)
    arbiter.good(both.a)
    both.a.wait(trouble='', arbiter_answers=True)
    both.b.kill()
    both.a.wait(role='Primary')


def test_noticed():
    """A healthy pair says that its arbiter is lost, and serves on."""
    both, arbiter, client = written(arbiter_timeout=arbiters.DEADLINE)
    connections = both.a.get('counters')['connections']
    arbiter.fault(both.a, 'echo "no disks on $TWINLOG_NODE" >&2; exit 2')
    arbiter.fault(both.b, 'exit 0')  # as a directory that is not mounted
    seconds = 20 + 6 * arbiters.DEADLINE
    both.a.wait(seconds, arbiter_answers=False, arbiter_reason='no disks on a')
    both.b.wait(seconds, arbiter_answers=False)
    pair.contains(both.b.twinlog('status').stdout,
                  ['  arbiter: it has no record of this volume'], 'status')
    client.pwrite(DATA, 0)
    for node in both.nodes:
        arbiter.good(node)
    for node in both.nodes:
        node.wait(arbiter_answers=True, arbiter_reason='', trouble='',
                  arbiter_shared=True, copies=2)
    pair.equal(both.a.get('counters')['connections'], connections, 'sessions')
    pair.equal(pair.Pair(arbiter=False).a.start().get('arbiter-answers'), None,
               'without an arbiter')


def test_how_the_role_came():
    both = pair.Pair(size='1M').create()
    both.a.wait(handed_over=True, peer_stopped=False, takeover='off')
    both.a.twinlog('switchover', expect=pair.DONE)
    both.b.wait(role='Primary', handed_over=True)
    both.a.wait(handed_over=False)
    for end, clean in ((both.a.terminate, True), (both.a.kill, False)):
        both.wait_complete(both.b)
        end()
        both.b.wait(connection_state='Connecting', copies=1, suspended=False)
        time.sleep(0.1)  # it tries to connect meanwhile
        both.b.wait(0.1, peer_stopped=clean, handed_over=True)
        both.a.start()
        both.b.wait(connection_state='Connected', peer_stopped=False)


if __name__ == '__main__':
    pair.main(test_no_error_before_a_takeover,
              test_slow_arbiter, test_slower_than_its_time,
              test_it_hangs_and_the_link_returns, test_reset_while_it_is_away,
              test_restarted_at_once, test_fenced, test_noticed,
              test_how_the_role_came)
