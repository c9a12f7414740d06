"""A pair gets TLS, and other keys, one node after the other and under load.  It
has two copies all the time.
"""

import os

from lib import confine, keys, pair
from lib.busy import Busy, configure
from lib.pair import equal


def renewed(busy, key):
    busy.until(f'the key {key}', lambda status: (
        status['transport'], status['tls']['key'], status['trouble'],
        status['connection-state']) == ('tls', key, '', 'Connected'))


def pinned(busy):
    """Each node uses its own key, and has pinned its peer's."""
    renewed(busy, None)
    a, b = (node.get('tls') for node in busy.both.nodes)
    pair.check(a['fingerprint'] and b['fingerprint'], f'no own keys: {a}, {b}')
    equal((a['peer-fingerprint'], b['peer-fingerprint']),
          (b['fingerprint'], a['fingerprint']), 'pins')
    return a['fingerprint'], b['fingerprint']


def test_own_keys():
    busy = Busy(tls='off')
    a, b = busy.both.nodes
    pair.contains(busy.reload(b, tls=None), ['its own key'], 'reload')
    pair.contains(b.get('trouble'), ['stays unencrypted', 'reload'], 'trouble')
    busy.reload(a, tls=None)
    pinned(busy)
    if confine.ON:  # root could write
        busy.reload(a, tls='off')
        mode = os.stat(a.records).st_mode
        os.chmod(a.records, 0o555)
        pair.contains(busy.reload(a, tls=None, expect=pair.FAILED),
                      ['state=', 'denied'], 'reload without a state file')
        os.chmod(a.records, mode)
        busy.reload(a, tls=None)
    busy.end()


def test_psk():
    """From the nodes' own keys to a file, to its second keys, and back."""
    busy, path = Busy(), keys.psk()
    a, b = busy.both.nodes
    first = pinned(busy)
    for node in (a, b):
        busy.reload(node, tls_psk=path)
    renewed(busy, 'b')
    pair.make_psk(os.path.dirname(path), 'a@2', 'b@2')
    busy.reload(b)
    renewed(busy, 'b')  # the other node does not know the new one yet
    busy.reload(a)
    renewed(busy, 'b@2')
    for node in (b, a):
        busy.reload(node, tls_psk=None)
    equal(pinned(busy), first, 'the keys')
    busy.end()


def test_certificates():
    busy, authority = Busy(), keys.Authority()
    a, b = busy.both.nodes
    ours, theirs = authority.issue('a'), authority.issue('b')
    busy.reload(b, tls_certificates=theirs, tls_peer='a')
    pair.contains(b.get('trouble'), ['earlier keys', 'reload'], 'trouble')
    busy.reload(a, tls_certificates=ours, tls_peer='b')
    renewed(busy, None)
    pair.check(a.get('tls')['expires'], 'no certificate is in use')
    busy.end()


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
          'reloaded; the keys were read; only a restart changes flush=\n',
          'reload')
    configure(both.a, 'tls = off\n')
    equal(both.a.twinlog('reload', expect=pair.DONE).stdout,
          'reloaded; TLS is off from the next connection\n', 'reload')


if __name__ == '__main__':
    pair.main(test_own_keys, test_psk, test_certificates, test_wrong_file)
