"""A spool that is not in sync: what waits for it, and what the node says."""

import errno
import os
import subprocess

from lib import pair, spooled
from lib.spool_faults import faulty, preload


def restart_b(both):
    """Node b is a member again, and its spool has not been written since."""
    both.b.terminate()
    both.a.pause()
    spooled.read_back(both.b.start())


def wait(node, state, expect):
    seconds = '30' if expect == pair.DONE else '0'
    return node.twinlog('wait', '--for', state, '--timeout', seconds,
                        expect=expect)


def test_rolling_restart():
    both = spooled.create(deadline=60, arbiter=False)
    restart_b(both)
    with faulty(both.b, word='hang'):
        both.a.resume()
        both.wait_complete(both.a)
        both.a.wait(peer_spool_state='filling')
        wait(both.a, 'Spooled', pair.DONE)
        pair.contains(wait(both.a, 'peer:Spooled', pair.TIMED_OUT).stderr,
                      ['peer-spool:filling'], 'wait')
        wait(both.b, 'Spooled', pair.TIMED_OUT)
        both.a.twinlog('switchover', '--timeout', '0.2', expect=pair.REFUSED)
        waiting = subprocess.Popen(
            [pair.TWINLOG, '--control', both.a.control, 'switchover'],
            stderr=subprocess.PIPE, text=True)
        pair.contains(waiting.stderr.readline(), ['waiting'], 'switchover')
    pair.equal(waiting.wait(60), pair.DONE, 'switchover')
    wait(both.b, 'Spooled', pair.DONE)
    both.a.terminate()
    both.b.twinlog('degrade', '--fenced', expect=pair.DONE)
    spooled.write(both.b, b'2')
    both.b.kill()
    both.start()
    both.wait_complete(both.b)
    spooled.holds(both.b, b'2')


def test_scripts_wait():
    """They wait before they take anything out of use."""
    tools = pair.make_directory()
    for name in ('zpool', 'zfs'):
        os.symlink('/bin/true', os.path.join(tools, name))
    for words in (['move'], ['pools', 'leave']):
        both = spooled.create(deadline=60, arbiter=False)
        restart_b(both)
        with faulty(both.b, word='hang'):
            both.a.resume()
            both.wait_complete(both.a)
            said = pair.run(
                [pair.TWINLOG, *words, 'slog0', '--control', both.a.control,
                 '--dry-run'],
                env=dict(pair.environment(),
                         PATH=f'{tools}:{os.environ["PATH"]}',
                         TWINLOG_SYSROOT=pair.make_directory())).stderr
            pair.check(0 <= said.find('spool is in sync')
                       < said.find('detaching'), said)
            both.a.twinlog('switchover', 'slog0', '--force', expect=pair.DONE)
        both.stop()


def test_ram_only():
    """The primary dies first."""
    both = spooled.create(deadline=60, arbiter=False, spool_lag=1)
    restart_b(both)
    with faulty(both.b, word='hang'):
        both.a.resume()
        both.wait_complete(both.a)
        both.a.kill()
        both.b.twinlog('promote', '--fenced', expect=pair.DONE)
        spooled.write(both.b, b'2')
        pair.contains(both.b.get('trouble'), ['not in sync'], 'trouble')
        both.b.says('not in sync')
        pair.contains(both.b.twinlog('metrics', expect=pair.DONE).stdout,
                      ['twinlog_spool_ram_only{volume="slog0",node="b"} 1'],
                      'metrics')
    wait(both.b, 'Spooled', pair.DONE)
    pair.equal((both.b.get('trouble'), both.b.get('spool')['ram-only']),
               ('', False), 'trouble and ram-only')


def test_hangs_while_filling():
    both = spooled.create(arbiter=False)
    restart_b(both)
    with faulty(both.b, word='hang'):
        both.a.resume()
        both.a.wait(seconds=60, peer_spool_state='failed')
        both.b.says('the spool has failed', 'does not answer')
    spooled.catch_up(both)


def test_required():
    """With on-spool-failure=error, writes fail while either disk hangs."""
    both = spooled.create(spool_lag=0, on_spool_failure='error')
    for node in both.nodes:
        with faulty(node, word='hang'):
            pair.expect_error(lambda: spooled.write(both.a, b'2'), errno.EIO,
                              f'a write while the spool of {node.name} hangs')
            pair.contains(both.a.get('suspended-reason'),
                          [f'the spool of node {node.name}'], 'the reason')
        spooled.catch_up(both)
        both.a.wait(suspended=False)
        spooled.write(both.a, b'3')
        spooled.holds(both.a, b'3')


def test_both_stall():
    """With spool-lag=0 alone, a crash loses no write even then."""
    both = spooled.create(arbiter=False, spool_lag=0)
    with faulty(*both.nodes, word='hang'):
        write = pair.Waiting(both.a.connect(), b'2')
        pair.wait_for(lambda: all(node.get('spool')['state'] == 'failed'
                                  for node in both.nodes), 'both have failed')
        write.lasts(both.a.get('deadline-seconds'))
        spooled.crash(both)
    both.start()
    spooled.read_back(both.a)
    # The state file no longer vouches for a spool that has failed.
    both.a.twinlog('promote', 'slog0', '--force', expect=pair.DONE)
    spooled.holds(both.a, b'1')


def test_without_a_spool():
    both = pair.Pair().create()
    for state in ('Spooled', 'peer:Spooled'):
        wait(both.a, state, pair.DONE)


if __name__ == '__main__':
    preload()
    pair.main(test_rolling_restart, test_scripts_wait, test_ram_only,
              test_hangs_while_filling, test_required, test_both_stall,
              test_without_a_spool)
