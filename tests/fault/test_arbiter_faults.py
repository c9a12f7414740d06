"""Arbiters that hang, fail, talk nonsense, are killed, or swap and do not say
so: while the outcome is unknown nothing is acknowledged alone and nobody is
promoted; the same swap is asked again until it is known, also after a
restart; what was acknowledged is there in the end.
"""


from lib import pair
from lib.arbiters import BLOCKS, DEADLINE, FAULTS, faulty_pair, record
from lib.duration import Duration
from lib.history import Client, History
from lib.link import LinkedPair
from lib.rounds import check_history, work_for, work_until

# Until it is told to go on.
WAITS = 'while [ ! -e "${0%/*}/go" ]; do sleep 0.02; done'


def test_going_on_alone():
    """The partner is killed under load while the arbiter is bad."""
    for name, commands in FAULTS.items():
        both, arbiter = faulty_pair()
        history = History(BLOCKS)
        client = Client(both.a, history)
        work_for(client, 0.1)
        arbiter.fault(both.a, commands)
        both.b.kill()
        # One that swapped is known to have, once it is asked again.
        work_for(client, DEADLINE + 1.2)
        pair.check(arbiter.met() > 0, 'the fault was not met')
        if 'swapped' not in name:
            acknowledged = history.acknowledged
            work_for(client, 0.1)
            pair.equal(history.acknowledged, acknowledged, f'{name}: writes')
            status = both.a.status()
            pair.equal(status['suspended'], True, f'{name}: suspended')
            pair.equal(status['role'], 'Primary', f'{name}: role')
            pair.check('arbiter' in status['trouble'],
                       f'{name}: trouble {status["trouble"]!r}')
        arbiter.good(both.a)
        work_until(client, lambda: both.a.get('copies') == 1
                   and not both.a.get('suspended'), f'{name}: alone')
        done = client.completed
        work_until(client, lambda: client.completed > done + 50,
                   f'{name}: it goes on')
        pair.wait_for(lambda: not arbiter.left(),
                      f'{name}: the processes of the arbiter end',
                      DEADLINE + 2)
        both.b.spawn()
        work_until(client, lambda: both.a.get('copies') == 2,
                   f'{name}: two copies')
        client.close()
        pair.equal(client.failed, 0, f'{name}: failed requests')
        both.wait_complete(both.a)
        check_history(both.a, history)
        print(f'  {name}: acknowledged {history.acknowledged}, lost 0',
              flush=True)
        both.stop()


def test_promotion():
    """The primary is killed, and the other's arbiter is bad: it is answered
    in time, and once the arbiter is good the promotion is done.
    """
    for name in ('hangs', 'fails', 'says nonsense', 'swapped, hangs',
                 'swapped, is killed'):
        commands = FAULTS[name]
        both, arbiter = faulty_pair()
        history = History(BLOCKS)
        client = Client(both.a, history)
        work_for(client, 0.1)
        both.a.kill()
        client.work(lambda: not client.alive())
        both.b.wait(connection_state='Connecting')
        arbiter.fault(both.b, commands)
        promotion = Duration()
        answer = both.b.twinlog('promote')
        promotion.end().at_most(DEADLINE + 2, f'{name}: a promotion')
        pair.check(arbiter.met() > 0, 'the fault was not met')
        if answer.returncode != pair.DONE:
            pair.check(answer.returncode in (pair.FAILED, pair.TIMED_OUT),
                       f'{name}: exit status {answer.returncode}')
            pair.contains(answer.stderr, ['arbiter'], name)
        if 'swapped' not in name:
            pair.equal(both.b.get('role'), 'Secondary', f'{name}: role')
        arbiter.good(both.b)

        def promoted():
            return both.b.twinlog('promote').returncode == pair.DONE
        pair.wait_for(promoted, f'{name}: promoted in the end', 10)
        check_history(both.b, history)
        both.a.start()
        both.wait_complete(both.b)
        both.stop()


def test_restart_while_unknown():
    """The swap is made, nobody hears of it, and the node is killed: with kept
    RAM it asks again, and is what the arbiter made it.
    """
    both, arbiter = faulty_pair(store=pair.make_directory('/dev/shm'))
    history = History(BLOCKS)
    client = Client(both.a, history)
    work_for(client, 0.1)
    for commands in (FAULTS['swapped, hangs'], FAULTS['hangs']):
        arbiter.fault(both.a, commands)
        met = arbiter.met()
        both.b.kill()
        work_until(client, lambda: arbiter.met() > met, 'it is asked')
        work_for(client, 0.2)
        both.a.kill()
        client.work(lambda: not client.alive())
        arbiter.good(both.a)
        both.a.start()
        both.a.wait(role='Primary', copies=1, suspended=False)
        check_history(both.a, history)
        client = Client(both.a, history)
        work_for(client, 0.1)
        both.b.spawn()
        work_until(client, lambda: both.a.get('copies') == 2, 'two copies')
    client.close()
    both.wait_complete(both.a)
    check_history(both.a, history)


def test_overtaken_while_late():
    """The link is cut; the primary's question arrives late.  If the other's
    came first, the primary steps down and acknowledges nothing; if its own
    swap was made and only the answer is late, the other is refused.
    """
    for late, wins in ((WAITS, 'b'), (FAULTS['swapped, hangs'], 'a')):
        both, arbiter = faulty_pair(LinkedPair)
        history = History(BLOCKS)
        client = Client(both.a, history)
        work_for(client, 0.1)
        before = record(both)
        arbiter.fault(both.a, late)
        both.dark()
        work_until(client, lambda: arbiter.met() > 0, 'a asks the arbiter')
        acknowledged = history.acknowledged
        both.b.wait(5, connection_state='Connecting')
        # Where a's swap is to come first, it has to be there.
        if wins == 'a':
            pair.wait_for(lambda: record(both) != before, 'a has swapped')
        answer = both.b.outcome('promote')
        if wins == 'b':
            pair.equal(answer.returncode, pair.DONE, 'promote')
            new = Client(both.b, history, seed=1)
            work_for(new, 0.2)
            acknowledged = history.acknowledged
            arbiter.go()
            work_until(client, lambda: both.a.get('role') == 'Secondary',
                       'a steps down')
            pair.equal(history.acknowledged, acknowledged,
                       'acknowledged by the one that was overtaken')
            new.close()
            client.abandon()
        else:
            pair.equal(answer.returncode, pair.REFUSED, 'promote')
            arbiter.good(both.a)
            work_until(client, lambda: not both.a.get('suspended'),
                       'a goes on')
            client.close()
        both.light()
        primary = both.a if wins == 'a' else both.b
        both.wait_complete(primary, 20)
        check_history(primary, history)
        both.stop()


if __name__ == '__main__':
    pair.main(test_going_on_alone, test_promotion,
              test_restart_while_unknown, test_overtaken_while_late)
