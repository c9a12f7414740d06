"""A link that is the limit, with the default of compress=: histories hold with
compressed frames, configured keys turn compression off, and the commands give
advice.
"""

import re

from lib import pair
from lib.history import Client
from lib.load import Load
from lib.network import requires_network
from lib.pair import contains, equal
from lib.rounds import check_history, work_until


def until_compressed(client, node):
    goal = node.get('compress')['bytes-before'] + 2 * pair.MIB
    work_until(client, lambda: node.get('compress')['bytes-before'] > goal,
               'frames are compressed', 60)


def until_saturated(load):
    """The writes in flight fill the link for seconds, so it stays saturated
    while a busy host holds up the client or a node.  Seed 1 takes the built-in
    server, which accepts them all at once."""
    load.client.close()
    load.both.limit('2mbit')
    load.client = Client(load.both.a, load.history, depth=128, seed=1)
    work_until(load.client, lambda: load.both.a.get('link')['saturated'],
               'the link is saturated', 60, pause=0.2)


def test_history():
    """Each fault comes while frames are compressed."""
    load = Load(lambda both: both.limit('16mbit'), deadline=20)
    both, client = load.both, load.client
    for _ in range(3):
        until_compressed(client, both.a)
        pair.check(both.kill_connections(), 'no connection was killed')
    until_compressed(client, both.a)
    both.b.kill()
    both.b.start()
    load.until('a resync', 60, copies=2, peer_disk_state='UpToDate')
    until_compressed(client, both.a)
    load.none_failed()
    both.a.kill()
    client.drain()
    both.b.wait(connection_state='Connecting')
    both.b.twinlog('promote', expect=pair.DONE)
    check_history(both.b, load.history)

    both.a.start()
    both.wait_complete(both.b, 60)
    client = Client(both.b, load.history, seed=1)
    until_compressed(client, both.b)
    client.close()
    both.b.twinlog('switchover', expect=pair.DONE)
    both.wait_complete(both.a)
    check_history(both.a, load.history)


def check(node):
    """The output of `twinlog check`, which succeeds."""
    words = node.arguments()
    result = pair.run(['env', f'TWINLOG_SYSROOT={pair.make_directory()}',
                       pair.TWINLOG, 'check',
                       *words[words.index(pair.PLUGIN) + 1:]])
    equal(result.returncode, pair.DONE, f'check: {result.stderr}')
    return result.stdout


def test_advice():
    load = Load(compress='none', deadline=120, arbiter=False)
    a, b = load.both.nodes
    pair.check('link:' not in a.twinlog('status').stdout, 'saturated at once')
    pair.check('warning' not in check(a), 'check warns at once')
    until_saturated(load)

    advice = ['use a faster link', 'compress=auto']
    contains(a.twinlog('status', expect=pair.DONE).stdout,
             ['link: saturated', *advice], 'status')
    contains(check(a), ['# warning: the replication link was saturated',
                        *advice], 'check')
    seconds = re.search(r'^twinlog_link_saturated_seconds_total\S+ (\S+)',
                        a.twinlog('metrics').stdout, re.M)[1]
    pair.check(float(seconds) >= 3, f'saturated for {seconds} s')
    rate = a.get('link')['bytes-per-second']
    pair.check(0 < rate < 1e6, f'{rate} bytes a second')
    equal(a.get('trouble'), '', 'trouble')
    equal(b.get('link')['saturated-seconds'], 0, 'on the secondary')


def test_configured_keys():
    load = Load(deadline=120, arbiter=False,
                tls_psk=pair.make_psk(pair.make_directory(), 'a', 'b'))
    a = load.both.a
    until_saturated(load)
    equal(a.get('compress'),
          {'active': False, 'bytes-before': 0, 'bytes-after': 0}, 'compress')
    pair.check('compress' not in a.get('link')['advice'], 'it is advised')


if __name__ == '__main__':
    requires_network()
    pair.main(test_history, test_advice, test_configured_keys)
