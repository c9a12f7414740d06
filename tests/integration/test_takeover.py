"""scripts/twinlog-failover and twinlog move up to the point where a kernel with
NBD and a pool are needed: what they refuse, and that they change nothing then.
"""

import os
import signal

from lib import link, pair
from lib.pair import FAILED, REFUSED, UNREACHABLE, USAGE

SCRIPTS = os.path.join(os.environ['TWINLOG_SOURCE'], 'scripts')


def call(script, node, *options):
    """Words and environment."""
    environment = dict(pair.environment(), TWINLOG_COMMAND=pair.TWINLOG,
                       TWINLOG_SYSROOT=pair.make_directory())
    words = [os.path.join(SCRIPTS, script)] if script == 'twinlog-failover' \
        else [pair.TWINLOG, *script.split()[1:]]
    return ([*words, node.volume, '--control', node.control, *options],
            environment)


def run(script, node, *options):
    words, environment = call(script, node, *options)
    return pair.run(words, env=environment)


def expect(status, text, script, node, *options):
    result = run(script, node, *options)
    pair.check(result.returncode == status and text in result.stderr,
               f'{script} {options}: {result.returncode}, expected {status}'
               f' and "{text}": {result.stderr}')


def test_usage():
    node = pair.Pair().a
    for options, text in (((), '--fence COMMAND or --fenced'),
                          (('--fence',), 'needs a value'),
                          (('--fence', 'x', '--fenced'), 'exclude'),
                          (('--fenced', '--grace', '1x'), 'expected seconds'),
                          (('--fenced=no',), 'takes no value'),
                          (('--fenced', '--pool', '-m'), 'name of a pool'),
                          (('--fenced', 'other'), 'one volume'),
                          (('--bogus',), 'unknown option --bogus')):
        expect(USAGE, text, 'twinlog-failover', node, *options)
    expect(USAGE, 'exclude', 'twinlog move', node, '--take', '--other', 'x')
    for script in ('twinlog-failover', 'twinlog move'):
        expect(UNREACHABLE, '', script, node,
               *(('--fenced',) if 'failover' in script else ()))


def test_primary_lives():
    """Nobody is powered off for a call that was not needed."""
    both = pair.Pair(deadline=1).create()
    fenced = os.path.join(pair.make_directory(), 'fenced')
    expect(REFUSED, 'twinlog move', 'twinlog-failover', both.b, '--fence',
           f'echo >{fenced}')
    pair.check(not os.path.exists(fenced), 'it was fenced')
    both.wait_complete(both.a)


def test_no_data():
    """Nor for a node that could not take over."""
    both = pair.Pair(deadline=1).create()
    fenced = os.path.join(pair.make_directory(), 'fenced')
    both.b.kill()
    both.a.wait(copies=1)
    both.a.pause()
    both.b.spawn()
    both.b.wait(disk_state='Empty')
    for options in ((), ('--dry-run',)):
        expect(REFUSED, 'must not take over', 'twinlog-failover', both.b,
               '--fence', f'echo >{fenced}', *options)
    pair.check(not os.path.exists(fenced), 'it was fenced')
    both.a.signal(signal.SIGCONT)


def test_only_the_link():
    """The primary went on alone: it has the only copy, and keeps its power."""
    both = link.LinkedPair(deadline=1).create()
    fenced = os.path.join(pair.make_directory(), 'fenced')
    both.dark()
    both.a.wait(copies=1)
    both.a.connect().pwrite(b'1' * pair.BLOCK, 0)
    expect(REFUSED, 'must not take over', 'twinlog-failover', both.b,
           '--fence', f'echo >{fenced}')
    pair.check(not os.path.exists(fenced), 'it was fenced')
    pair.equal(both.a.get('role'), 'Primary', 'role')


def test_restarted():
    """No arbiter, and this node was not there all the time: it cannot know
    that it has everything, and its assertion would be refused.
    """
    both = pair.Pair(deadline=1, arbiter=False,
                     store=pair.make_directory('/dev/shm')).create()
    fenced = os.path.join(pair.make_directory(), 'fenced')
    both.a.pause()
    both.b.kill()
    both.b.spawn()
    both.b.wait(disk_state='Consistent')
    expect(REFUSED, 'must not take over', 'twinlog-failover', both.b,
           '--fence', f'echo >{fenced}')
    pair.check(not os.path.exists(fenced), 'it was fenced')
    both.a.signal(signal.SIGCONT)


def test_fencing():
    """A primary that hangs, and nobody but an operator to tell: nothing is
    done until it is off.
    """
    both = pair.Pair(deadline=1, arbiter=False).create()
    both.a.pause()
    expect(FAILED, 'fencing failed', 'twinlog-failover', both.b, '--fence',
           'false')
    pair.equal(both.b.get('role'), 'Secondary', 'role')
    expect(0, 'dry run: promoting', 'twinlog-failover', both.b, '--fence',
           'false', '--dry-run')
    pair.equal(both.b.get('role'), 'Secondary', 'role')
    # How it goes on from there takes a kernel with NBD.
    result = run('twinlog-failover', both.b, '--fence',
                 f'kill -9 {both.a.pid()}', '--socket', '/nonexistent/socket')
    pair.equal(both.b.get('role'), 'Primary', f'role, {result.stderr}')
    pair.check(result.returncode == FAILED
               and 'could not be attached' in result.stderr, result.stderr)
    pair.equal(both.a.wait_end(), -signal.SIGKILL, 'the end of a')


def test_nothing_to_wait_for():
    """The connection would stand for a minute; it is not waited for."""
    for arbiter, how in ((True, '--fence'), (False, '--fence'),
                         (False, '--fenced')):
        both = pair.Pair(deadline=60, arbiter=arbiter).create()
        both.a.pause()
        fenced = os.path.join(pair.make_directory(), 'fenced')
        result = run('twinlog-failover', both.b, how,
                     *([f'echo >{fenced}'] if how == '--fence' else []),
                     '--socket', '/nonexistent/socket')
        pair.equal(both.b.get('role'), 'Primary', f'role, {result.stderr}')
        pair.contains(both.b.get('disconnect-reason'), ['did not answer'],
                      'disconnect-reason')
        pair.equal(os.path.exists(fenced), how == '--fence', 'it was fenced')
        both.a.resume()
        both.stop()


def test_fencing_comes_second():
    """With an arbiter the role comes first, and the fencing is not forgotten
    when it failed and the command is run again; nor when nobody reads what is
    said.
    """
    both = pair.Pair(deadline=1).create()
    fenced = os.path.join(pair.make_directory(), 'fenced')
    both.a.pause()
    expect(FAILED, 'fencing failed', 'twinlog-failover', both.b, '--fence',
           'false')
    pair.equal(both.b.get('role'), 'Primary', 'role')
    words, environment = call('twinlog-failover', both.b, '--fence',
                              f'echo >{fenced}', '--socket', '/nonexistent')
    pair.run(['sh', '-c', 'exec "$@" >/dev/full', 'sh', *words],
             env=environment)
    pair.check(os.path.exists(fenced), 'it was not fenced')
    both.a.signal(signal.SIGCONT)


def test_move_refused():
    """The partner is away; and a second half without the first."""
    both = pair.Pair(deadline=1).create()
    expect(REFUSED, 'not Primary', 'twinlog move', both.b, '--take')
    both.b.kill()
    both.a.wait(copies=1)
    expect(REFUSED, 'UpToDate', 'twinlog move', both.a)
    pair.equal(both.a.get('role'), 'Primary', 'role')


def test_move_exports_first():
    """The role is the other node's already, and the pool is imported here
    still: two machines that import it destroy it.  zpool and the other machine
    are programs that tell what they were asked.
    """
    both = pair.Pair().create()
    both.a.twinlog('switchover', expect=pair.DONE)
    programs = pair.make_directory()
    told = os.path.join(programs, 'told')
    for name in ('zpool', 'other'):
        with open(os.path.join(programs, name), 'w', encoding='utf-8') as file:
            file.write(f'#!/bin/sh\necho "{name} $*" >>{told}\n')
            os.fchmod(file.fileno(), 0o755)
    words, environment = call('twinlog move', both.a, '--pool', 'tank',
                              '--other', os.path.join(programs, 'other'))
    environment['PATH'] = programs + ':' + environment['PATH']
    result = pair.run(words, env=environment)
    pair.equal(result.returncode, 0, f'exit status, {result.stderr}')
    with open(told, encoding='utf-8') as file:
        steps = [line.split()[:2] + ['--dry-run' in line]
                 for line in file if 'zpool list' not in line]
    pair.equal([(step[0], step[2]) for step in steps],
               [('other', True), ('zpool', False), ('other', False)], 'steps')
    pair.equal(steps[1][1], 'export', 'what zpool does')


def test_move_without_arbiter():
    """It could not let the role go: this node serves on."""
    both = pair.Pair(deadline=1).create()
    client = both.a.connect()
    os.rename(both.arbiter_directory, both.arbiter_directory + '.away')
    both.a.twinlog('switchover', '--disconnect', expect=FAILED)
    client.pwrite(b'1' * pair.BLOCK, 0)
    client.shutdown()
    both.a.wait(clients=0)
    # How it takes all back into use takes a kernel with NBD.
    expect(FAILED, 'the role was not handed over', 'twinlog move', both.a,
           '--socket', '/nonexistent')
    pair.equal(both.a.get('role'), 'Primary', 'role')


def test_nobody_reads():
    """What cannot be said ends nothing, and changes no exit status."""
    both = pair.Pair().create()
    words, environment = call('twinlog move', both.b, '--take')
    result = pair.run(['sh', '-c', 'exec "$@" 2>/dev/full', 'sh', *words],
                      env=environment)
    pair.equal(result.returncode, REFUSED, 'exit status')


if __name__ == '__main__':
    pair.main(test_usage, test_primary_lives, test_no_data, test_only_the_link,
              test_restarted, test_fencing, test_nothing_to_wait_for,
              test_fencing_comes_second, test_move_refused,
              test_move_exports_first, test_move_without_arbiter,
              test_nobody_reads)
