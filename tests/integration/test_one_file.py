"""One file for both machines, and mistaken values that must stop no node."""

import json
from pathlib import Path

from lib import pair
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
    both, file = started('watch-link = off\n')
    a, text = both.a, file.read_text()
    a.says('warning: watch-link=off', 'remove the line')
    result = run(a, 'twinlog', 'check', '--json', *(
        f'{key}={value}' for key, value in a.parameters.items() if value))
    equal(result.returncode, FAILED, 'check')
    contains(json.loads(result.stdout)['problems'][0], ['watch-link=off'],
             'check')
    file.write_text(text + 'deadline = 7\n')
    a.twinlog('reload', expect=DONE)
    for changed, cause in ((text + 'serve-nfs = /a, /b', 'one directory'),
                           (text.replace('off', 'no'), 'watch-link=no')):
        file.write_text(changed)
        contains(a.twinlog('reload', expect=FAILED).stderr, [cause], 'a reload')
    equal(a.get('deadline-seconds'), 7, 'the deadline')


if __name__ == '__main__':
    pair.main(test_readers, test_mistakes)
