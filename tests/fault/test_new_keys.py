"""A pair gets TLS, and other keys, one node after the other and under load.  It
has two copies all the time.
"""

import os

from lib import keys, pair
from lib.busy import Busy, configure
from lib.pair import equal


def renewed(busy, key):
    busy.until(f'the key {key}', lambda status: (
        status['transport'], status['tls']['key'], status['trouble'],
        status['connection-state']) == ('tls', key, '', 'Connected'))


def test_psk():
    busy, path = Busy(), keys.psk()
    a, b = busy.both.nodes
    for node in (a, b):
        busy.reload(node, tls_psk=path, tls='on')
    renewed(busy, 'b')
    pair.make_psk(os.path.dirname(path), 'a@2', 'b@2')
    busy.reload(b, tls=None)
    renewed(busy, 'b')  # the other node does not know the new one yet
    busy.reload(a, tls=None)
    renewed(busy, 'b@2')
    equal(a.get('tls')['mode'], 'require', 'mode')
    busy.end()


def test_certificates():
    busy, authority = Busy(), keys.Authority()
    a, b = busy.both.nodes
    ours, theirs = authority.issue('a'), authority.issue('b')
    busy.reload(b, tls_certificates=theirs, tls_peer='a')
    pair.contains(b.get('trouble'), ['stays unencrypted', 'reload'], 'trouble')
    busy.reload(a, tls_certificates=ours, tls_peer='b')
    renewed(busy, None)
    busy.end()


def test_by_restarts():
    """Whichever of them is the only one that can dial."""
    path = keys.psk()
    for deaf in (0, 1):
        both = pair.Pair(store=pair.make_directory('/dev/shm'), arbiter=False)
        both.nodes[deaf].parameters['peer'] = f'127.0.0.1:{pair.free_port()}'
        both.create()
        for node, mode, transport in ((both.b, 'on', 'plain'),
                                      (both.a, 'require', 'tls'),
                                      (both.b, 'require', 'tls')):
            node.terminate()
            node.start(tls_psk=path, tls=mode)
            both.wait_complete(both.a)
            equal(node.get('transport'), transport, 'transport')
        equal(both.a.get('counters')['resyncs-full'], 0, 'full resyncs')
        both.stop()


def test_wrong_file():
    """All stays as it was; and paths mean what they meant at the start."""
    both = pair.Pair()
    pair.make_psk(both.a.directory, 'a', 'b')
    configure(both.a, 'tls-psk = keys.psk\n')
    both.a.spawn(['env', '-C', both.a.directory,
                  *both.a.arguments(config='conf')]).wait_up()
    for text, words in (('tls-psk = lost.psk\n', ['lost.psk', 'No such file']),
                        ('tls-pks = keys.psk\n', ['conf:1', 'unknown'])):
        configure(both.a, text)
        pair.contains(both.a.twinlog('reload', expect=pair.FAILED).stderr,
                      words, 'reload')
    both.b.start(tls_psk=both.a.path('keys.psk'))
    both.a.wait(connection_state='Connected', transport='tls')
    configure(both.a, 'tls-psk = keys.psk\nflush = off\n')
    equal(both.a.twinlog('reload', expect=pair.DONE).stdout,
          'reloaded; the keys were read (tls=require); '
          'only a restart changes flush=\n', 'reload')
    configure(both.a, '')
    equal(both.a.twinlog('reload', expect=pair.DONE).stdout,
          'reloaded; TLS is now off\n', 'reload')


if __name__ == '__main__':
    pair.main(test_psk, test_certificates, test_by_restarts, test_wrong_file)
