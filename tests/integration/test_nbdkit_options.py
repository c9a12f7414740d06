"""An option of nbdkit holds for the whole volume, or the node refuses it.  A
network client is admitted only if somebody has asked for that.
"""

import os
import re
import shutil
import sys

from lib import network, pair
from lib.pair import check, contains, equal
from lib.refusals import refused

UNASKED = ['client refused', '--unix', '--port']

# Passes a listening socket as descriptor 3; with a first argument, as systemd.
PASS_SOCKET = '''import os, socket, sys
server = socket.create_server(('127.0.0.1', 10900))
assert server.fileno() == 3
server.set_inheritable(True)
if sys.argv[1]:
    os.environ.update(LISTEN_PID=str(os.getpid()), LISTEN_FDS='1')
os.execvp(sys.argv[2], sys.argv[2:])'''


def start(node, words):
    node.spawn(words)
    pair.wait_for(lambda: node.status() or not node.running(), 'a start')
    check(node.running(), f'{words}: {node.log()}')


def without_unix(node, *options):
    words = node.arguments(('-f', *options))
    at = words.index('--unix')
    return words[:at] + words[at + 2:]


def copy_of(node, name, new_name):
    config = pair.run(['nbdkit', '--dump-config']).stdout
    directory = re.search('^filterdir=(.*)', config, re.M)[1]
    return shutil.copy(f'{directory}/nbdkit-{name}-filter.so',
                       node.path(new_name))


def test_filters_that_change_data():
    node = pair.Pair().a
    disguised = copy_of(node, 'cache', 'nbdkit-log-filter.so')
    for name in ('cache', 'cacheextents', 'cow', 'offset', 'retry', 'swab',
                 'truncate', disguised):
        refused(node, [f'--filter={name} ', 'remove it'],
                node.arguments(('-f', f'--filter={name}'), nbd='off'))
    for words in (node.arguments(('--fil', 'cow', '--filter=nofilter')),
                  node.arguments(('--filter=nofilter', '--filter', 'cow')),
                  [*node.arguments(), '--filter=cow']):
        refused(node, ['--filter=cow '], words)


def test_harmless_options():
    """Acknowledged writes pass these filters, and reach the peer."""
    both = pair.Pair()
    node = both.a
    filters = ('log', 'ip', 'limit', 'delay', 'rate', 'fua', 'nozero',
               copy_of(node, 'error', 'mine.so'))
    start(node, node.arguments(
        ('-fn4', '-t1', '--export', '-r', '--tls=off', '--no-sr',
         '--mask-handshake', '3', '--exit-with-parent',
         *(f'--filter={name}' for name in filters)),
        logfile=node.path('requests'), notify='true -r --filter=cow'))
    both.b.start()
    node.wait(connection_state='Connected')
    node.twinlog('create', expect=pair.DONE)
    both.wait_complete(node)
    node.connect(own=False).pwrite(b'filtered', 0)
    with open(node.path('requests')) as requests:
        contains(requests.read(), ['Write'], "the filter's log")
    node.kill()
    equal(both.fail_over(node).connect(own=True).pread(8, 0), b'filtered',
          'after a failover')


def test_need_the_only_socket():
    node = pair.Pair().a
    for option in ('-r', '-fr', '--readonly', '--read-o'):
        refused(node, ['--readonly', 'nbd=off'], [*node.arguments(), option])
    for name in ('blocksize', 'exitlast', 'protect'):
        option = f'--filter={name}'
        refused(node, [option, 'nbd=off'], node.arguments(('-f', option)))
        start(node, node.arguments(('-f', option), nbd='off'))
        node.kill()


def test_read_only():
    both = pair.Pair()
    node = both.a
    start(node, node.arguments(('-fr',), nbd='off'))
    both.b.start()
    node.wait(connection_state='Connected')
    node.twinlog('create', expect=pair.DONE)
    check(node.connect(own=False).is_read_only(), 'the export is writable')
    check(not os.path.exists(node.nbd), 'there is a second socket')


def is_greeted(node, space, port):
    """Does a TCP client get the handshake?  If not, one line says why."""
    since = len(node.log())
    greeting = space.run('bash', '-c',
                         f'head -c8 </dev/tcp/127.0.0.1/{port}').stdout
    lines = [line for line in node.log_lines(since) if UNASKED[0] in line]
    equal(len(lines), 0 if greeting else 1, f'refusals in {node.log()!r}')
    for line in lines:
        contains(line, UNASKED, 'the refusal')
    return greeting == 'NBDMAGIC'


def test_network_clients():
    network.requires_network()
    node = pair.Pair().a
    space = network.Namespace()
    space.run('ip', 'link', 'set', 'lo', 'up')
    launch = [sys.executable, '-c', PASS_SOCKET]
    try:
        for before, options, port, admitted in (
                ([], [], 10809, False),
                ([], ['-4', '-e', '--port'], 10809, False),
                ([], ['-fp10900'], 10900, True),
                ([], ['--po', '10809'], 10809, True),
                ([], ['-i', '127.0.0.1'], 10809, True),
                ([], ['--ip-addr=127.0.0.1'], 10809, True),
                ([*launch, 'unit'], [], 10900, True),
                ([*launch, ''], [], 10809, False)):
            start(node, space.inside(before + without_unix(node, *options)))
            equal(is_greeted(node, space, port), admitted,
                  f'admitted with {before[3:]} {options}')
            node.kill()
    finally:
        space.stop()


def test_standard_input():
    """With -s the client need not be a socket."""
    result = pair.run(without_unix(pair.Pair().a, '-s'), env=pair.environment())
    contains(result.stdout, ['NBDMAGIC'], f'the greeting; {result.stderr}')


if __name__ == '__main__':
    pair.main(test_filters_that_change_data, test_harmless_options,
              test_need_the_only_socket, test_read_only, test_network_clients,
              test_standard_input)
