"""A pair gets TLS, and other keys, one node after the other and under load.  It
has two copies all the time.
"""

import os

from lib import keys, pair
from lib.history import Client, History
from lib.pair import equal
from lib.rounds import check_history, work_until, work_while

BLOCKS = 1024


def configure(node, text):
    with open(node.path('conf'), 'w') as file:
        file.write(text)
    node.parameters['config'] = node.path('conf')


class Busy:
    """A plain pair with an arbiter: it goes on alone whenever it may."""

    def __init__(self):
        self.both = pair.Pair(size=BLOCKS * pair.BLOCK, deadline=30)
        for node in self.both.nodes:
            configure(node, '')
        self.told = self.both.b.path('told')
        self.both.b.parameters['notify'] = \
            f'echo $TWINLOG_OLD_PEER_ROLE $TWINLOG_PEER_ROLE >>{self.told}'
        self.both.create()
        self.history = History(BLOCKS)
        self.client = Client(self.both.a, self.history)
        self.view = self.both.a.get('view')

    def reload(self, node, text):
        configure(node, text)
        work_while(self.client,
                   lambda: node.twinlog('reload', expect=pair.DONE))

    def until(self, what, condition):
        work_until(self.client, lambda: all(
            condition(node.status()) for node in self.both.nodes), what)

    def renewed(self, key):
        self.until(f'the key {key}', lambda status: (
            status['transport'], status['tls']['key'], status['trouble'],
            status['connection-state']) == ('tls', key, '', 'Connected'))

    def end(self):
        self.client.close()
        self.both.wait_complete(self.both.a)
        equal(self.client.failed, 0, 'requests that failed')
        equal(self.both.a.get('view'), self.view, 'view')
        with open(self.told) as told:
            pair.check('Primary Unknown' not in told.read(),
                       'notify= was told that the primary is gone')
        self.both.a.kill()
        check_history(self.both.fail_over(self.both.a), self.history)


def test_psk():
    busy, path = Busy(), keys.psk()
    a, b = busy.both.nodes
    for node in (a, b):
        busy.reload(node, f'tls-psk = {path}\ntls = on\n')
    busy.renewed('b')
    pair.make_psk(os.path.dirname(path), 'a@2', 'b@2')
    busy.reload(b, f'tls-psk = {path}\n')
    busy.renewed('b')  # the other node does not know the new one yet
    busy.reload(a, f'tls-psk = {path}\n')
    busy.renewed('b@2')
    equal(a.get('tls')['mode'], 'require', 'mode')
    busy.end()


def test_certificates():
    busy, authority = Busy(), keys.Authority()
    a, b = busy.both.nodes
    ours, theirs = authority.issue('a'), authority.issue('b')
    busy.reload(b, f'tls-certificates = {theirs}\ntls-peer = a\n')
    pair.contains(b.get('trouble'), ['stays plain', 'reload'], 'trouble')
    busy.reload(a, f'tls-certificates = {ours}\ntls-peer = b\n')
    busy.renewed(None)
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
    for text, words in (('tls-psk = none\n', ['none', 'No such file']),
                        ('tls-pks = keys.psk\n', ['conf:1', 'unknown'])):
        configure(both.a, text)
        pair.contains(both.a.twinlog('reload', expect=pair.FAILED).stderr,
                      words, 'reload')
    both.b.start(tls_psk=both.a.path('keys.psk'))
    both.a.wait(connection_state='Connected', transport='tls')
    configure(both.a, 'tls-psk = keys.psk\ndeadline = 9\n')
    equal(both.a.twinlog('reload', expect=pair.DONE).stdout, 'tls=require, the '
          'keys were read; only a restart changes deadline=\n', 'reload')


if __name__ == '__main__':
    pair.main(test_psk, test_certificates, test_by_restarts, test_wrong_file)
