"""One file for both machines, and mistaken values that must stop no node."""

import json
from pathlib import Path

from lib import keys, pair
from lib.pair import DONE, FAILED, contains, equal


def started(more=''):
    """A pair, and its file."""
    both = pair.Pair()
    file = Path(both.directory, 'slog0.conf')
    file.write_text('listen@a = {}\nlisten@b = {}\n'.format(*both.addresses)
                    + more)
    for node in both.nodes:
        Path(node.path('etc')).mkdir()
        Path(node.path('etc/twinlog-node')).write_text(f'{node.name}\n')
        node.variables['TWINLOG_SYSROOT'] = node.directory
        node.parameters.update(node=None, listen=None, peer=None, config=file)
    both.create()
    return both, file


def run(node, program, *words):
    return pair.run([f'{pair.BUILD}/client/{program}', *words],
                    env=pair.environment() | node.variables)


def test_readers():
    both, file = started()
    file.write_text(file.read_text() + 'deadline = 7\ndeadline@b = 9\n'
                    'serve-address = 127.0.0.9/8 absent-a\n'
                    'serve-address@b = 127.0.0.9/8 absent-b\n')
    for node, deadline in zip(both.nodes, (7, 9)):
        node.twinlog('reload', expect=DONE)
        node.wait(node=node.name, deadline_seconds=deadline)
        contains(run(node, 'twinlog-serve', 'check', file).stdout,
                 [f'absent-{node.name}'], 'twinlog-serve')
    name = Path(both.a.path('etc/twinlog-node'))
    name.write_text('b\n')
    contains(both.a.twinlog('reload', expect=FAILED).stderr,
             ['says b, but this node runs as a'], 'a reload')
    both.b.terminate()
    both.a.terminate()
    both.a.spawn()
    equal(both.a.wait_end(), 1, 'a start under the name of the peer')
    contains(both.a.log(), ['belongs to node a'], 'the log')


def test_mistakes():
    both, file = started('watch-link = off\nserve-check = true ; false\n')
    a, text = both.a, file.read_text()
    a.says('warning: watch-link=off', 'remove the line')
    a.says('could belong to the value of serve-check')
    result = run(a, 'twinlog', 'check', '--json', *(
        f'{key}={value}' for key, value in a.parameters.items() if value))
    equal(result.returncode, FAILED, 'check')
    contains(json.loads(result.stdout)['problems'][0], ['watch-link=off'],
             'check')
    file.write_text(text + 'deadline = 7\n')
    a.twinlog('reload', expect=DONE)
    for changed, cause in ((text + 'serve-nfs = /a, /b', 'one directory'),
                           (text + 'notify = a #b', 'could belong'),
                           (text.replace('off', 'no'), 'watch-link=no')):
        file.write_text(changed)
        contains(a.twinlog('reload', expect=FAILED).stderr, [cause], 'a reload')
    equal(a.get('deadline-seconds'), 7, 'the deadline')


LISTEN = 'listen@a = 127.0.0.1:1 ; eth1\nlisten@b = 127.0.0.2:1\n'
# The first line is the mistake.
WRONG = {
    'deadline@b = soon': 'expected seconds',
    'rdma@b = on': 'auto or off',
    'spool@b = ~root/spools/': 'not of a directory',
    'spool@b = /var/lib/twinlog/v.state': 'one file',
    'spool-lag = 2\nspool@a = /spool': 'needs a spool',
    'watch-link@b = off': 'remove the line',
    'watch-link = off\nwatch-link@a = lo': 'remove the line',
    'serve-address@b = 127.0.0.9 lo': 'prefix length',
    'arbiter-disks@b = /a /b': 'one or three',
    'auto-promote@b = on': 'needs an arbiter',
    'notify@b = one ; two': 'could belong',
    'peer@b = 127.0.0.1:1 ; 127.0.0.3:1': 'could belong',
    'peer@b = alpha:1': 'not a numeric',
    'peer@b = [::1]:0\npeer@b = 127.0.0.1:1': 'not a numeric',
    'peer@b = [::1]:1': 'the other IPv6',
    'peer@b = 127.0.0.2:1': 'own address',
    'listen@a = 0.0.0.0:2\nlisten@b = 127.0.0.2:1': 'of one machine',
    'arbiter@b = false': 'only one node',
    'arbiter-disks@b = /d\narbiter-disks = /a /b /c': 'three arbiter disks',
    'takeover@b = on\narbiter = false': 'add takeover@a=',
    'serve-address@b = 127.0.0.9/8 lo': 'different floating',
    'tls-psk@b = /keys': 'kind of TLS',
    'tls@b = off\ntls-psk = /keys': 'kind of TLS',
    'tls-peer@b = c\ntls-psk = /keys': 'the peer of b is a',
}
# Only b can judge these.
RIGHT = (
    'spool@b = /absent/spool\nspool-lag@b = 2',
    'spool@b = ~absent/spool',
    'status-group@b = absent',
    'watch-link@b = absent',
    'listen@a = 127.0.0.1:1\npeer@a = 127.0.0.2:1\n'
    'listen@b = [fe80::2%absent]:1, 127.0.0.2:1',
)


def problems(lines, node, *words):
    """Those that `check` finds on NODE in the text of a file."""
    file = Path(pair.make_directory(), 'v.conf')
    file.write_text(f'{lines}\nname = v\nsize = 1M\n'
                    + ('' if 'listen@' in lines else LISTEN))
    result = pair.run(
        [f'{pair.BUILD}/client/twinlog', 'check', '--json', file, *words,
         f'node={node}', f'control={file.parent}/control'],
        env=pair.environment() | {'TWINLOG_SYSROOT': str(file.parent)})
    answer = json.loads(result.stdout)
    return [line for line in answer['problems']
            if not answer['parameters'] or 'v.conf:' in line
            or 'for node' in line]


def test_check_of_both():
    for lines, cause in WRONG.items():
        for node in 'ab':
            found, what = problems(lines, node), f'{lines!r} on {node}'
            equal(len(found), 1, what)
            contains(found[0], [cause, 'v.conf:1'], what)
    for lines in (*RIGHT, f'tls-psk@a = {keys.psk()}\ntls-psk@b = /absent'):
        equal(problems(lines, 'a'), [], lines)
    equal(len(problems('rdma@b = on\nlock@b = 2', 'a')), 2, 'two mistakes')
    for lines, word in (('auto-promote@b = on', 'arbiter=false'),
                        ('arbiter@b = false', 'arbiter=false'),
                        ('spool@b = /spool', 'store=/absent/store')):
        equal(problems(lines, 'a', word), [], f'{lines} with {word}')


def test_mistake_for_peer():
    """It is refused when it is new, and never stops this node."""
    both, file = started()
    a, text = both.a, file.read_text()
    for line in ('spool-lag@b = 2', 'tls-psk@b = /keys', 'rdma@b = on'):
        file.write_text(f'{text}{line}\n')
        contains(a.twinlog('reload', expect=FAILED).stderr, [f'{file}:3'], line)
    a.terminate()
    a.start()
    a.says('warning: for node b', f'{file}:3: rdma=on')
    file.write_text(text + 'deadline = 7\nrdma@b = on\n')
    contains(a.twinlog('reload', expect=DONE).stdout,
             ['warning: for node b', f'{file}:4'], 'an old mistake')
    equal(a.get('deadline-seconds'), 7, 'the deadline')
    file.write_text(text + 'rdma@b = on\nspool-lag@b = 2\n')
    contains(a.twinlog('reload', expect=FAILED).stderr, ['rdma=on'],
             'an old mistake that hides a new one')


if __name__ == '__main__':
    pair.main(test_readers, test_mistakes, test_check_of_both,
              test_mistake_for_peer)
