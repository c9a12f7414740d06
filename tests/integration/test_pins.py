"""The keys that nodes make and pin: strangers, and lost files."""

import json
import os
import shutil
import subprocess

from lib import pair, printed, refusals
from lib.pair import DONE, REFUSED, check, contains, equal

SECRET = b'only for root...' * 256


def key_file(node):
    return f'{node.state}.key'


def stored_pin(node):
    with open(node.state) as file:
        return json.load(file)['record']['peer-key']


def with_secret(**parameters):
    both = pair.Pair(**parameters).create()
    client = both.a.connect()
    client.pwrite(SECRET, 0)
    client.shutdown()
    return both


def refuses(node, place):
    pair.wait_for(lambda: node.get('tls')['refused'] == place,
                  f'{node.name} says that a key is refused {place}')


def are_apart(both):
    """Both headlines name the key of b, and the command for a."""
    refuses(both.a, 'here')
    refuses(both.b, 'there')
    key = both.b.get('tls')['fingerprint']
    for node, name in ((both.a, 'a'),
                       (both.b, both.b.get('peer-node') or 'the peer')):
        contains(node.twinlog('status').stdout,
                 [f'{name} refuses the key {key}',
                  f'on {name}, run: twinlog forget-peer slog0'], 'the headline')
        equal(node.get('peer-role'), 'Unknown', 'the peer')


def test_pinned():
    both = with_secret()
    for node in both.nodes:
        tls, other = node.get('tls'), both.other(node)
        equal([node.get('transport'), tls['mode']], ['tls', 'require'], 'link')
        equal([tls['peer-fingerprint'], stored_pin(node)],
              2 * [other.get('tls')['fingerprint']], 'the pin')
        equal(os.stat(key_file(node)).st_mode & 0o777, 0o600, 'the mode')
        command = printed.examples('twinlog-security', 'Pinned keys')[0]
        shown = subprocess.check_output(
            command.replace('/var/lib/twinlog/slog0.state', node.state),
            shell=True, text=True)
        contains(shown, [tls['fingerprint']], 'certtool')
    contains(both.a.twinlog('forget-peer', expect=REFUSED).stderr,
             ['connected'], 'forget-peer')

    before = both.b.get('tls')['fingerprint']
    os.unlink(key_file(both.b))
    both.b.says('.key was removed, and has been restored')
    both.b.terminate()
    os.unlink(both.b.state)
    both.b.start()
    both.wait_complete(both.a)
    equal(both.b.get('tls')['fingerprint'], before, 'the key')


def test_stranger():
    """It has the name and the address of b; then it really replaces b."""
    both = with_secret(store=pair.make_directory('/dev/shm'))
    a, b = both.nodes
    b.terminate()
    for name in os.listdir(b.records):
        if name.startswith('node.state'):
            os.unlink(os.path.join(b.records, name))
    store = b.parameters['store'] = f'{b.parameters["store"]}2'

    def has_secret():
        with open(store, 'rb') as file:
            return SECRET in file.read()

    b.start(tls='off')
    pair.wait_for(lambda: 'does not use TLS' in a.get('strangers')['last'],
                  'a plain node is refused')
    b.terminate()
    b.start()
    are_apart(both)
    check(not has_secret(), 'the stranger has the data')
    equal(a.get('counters')['connections'], 1, 'sessions')

    b.terminate()
    a.twinlog('forget-peer', expect=DONE)
    refused = a.get('strangers')['count']
    b.start(tls='off')
    pair.wait_for(lambda: a.get('strangers')['count'] > refused + 3,
                  'a plain node is refused without a pin too')
    check(not has_secret(), 'a plain node has the data')
    b.terminate()
    b.start()
    both.wait_complete(a)
    check(has_secret(), 'the new machine lacks the data')


def test_member_without_key():
    """Writes wait for it, and it need not be removed from the view."""
    both = with_secret(arbiter=False, store=pair.make_directory('/dev/shm'))
    a, b = both.nodes
    b.kill()
    a.wait(connection_state='Connecting')
    contains(a.twinlog('forget-peer', expect=REFUSED).stderr, ['is a member'],
             'forget-peer, before another key was seen')
    write = pair.Waiting(a.connect(), offset=pair.BLOCK)

    for socket in (b.control, b.nbd):
        os.unlink(socket)
    with open(key_file(b)) as file:
        key = file.read()
    for text in ('', key[:50], 'x' * 2 * pair.MIB):
        with open(key_file(b), 'w') as file:
            file.write(text)
        refusals.refused(b, [key_file(b), 'move it away', 'forget-peer'])
    with open(key_file(b), 'w') as file:
        file.write(key)
    os.chmod(key_file(b), 0o644)
    refusals.refused(b, [key_file(b), 'chmod 600'])

    shutil.move(key_file(b), b.path('old.key'))
    b.start()
    b.says('.key was missing', 'forget-peer slog0 on the peer')
    are_apart(both)
    a.twinlog('forget-peer', expect=DONE)
    write.ends()
    both.wait_complete(a)
    equal(a.get('view')['number'], 1, 'the view')
    equal(stored_pin(a), b.get('tls')['fingerprint'], 'the pin')


def test_beside_the_peer():
    """The headline reports a stranger, who cannot make the pair forget."""
    both = with_secret()
    client = both.a.connect()
    stranger = pair.Pair().b
    stranger.start(peer=both.addresses[0])
    refuses(both.a, 'here')
    contains(both.a.twinlog('status').stdout,
             [f'refuses the key {stranger.get("tls")["fingerprint"]}',
              'copies:2', 'follow "The peer has another key"'], 'the headline')
    both.a.twinlog('forget-peer', expect=REFUSED)
    client.pwrite(SECRET, 0)
    equal(both.a.get('counters')['connections'], 1, 'sessions')


def test_corrected_before_create():
    """A state file with nothing but a pin fixes neither size nor names."""
    both = pair.Pair().start()
    for node in both.nodes:
        check(stored_pin(node), 'no pin is stored')
        node.terminate()
        node.parameters.update(size='32M', name='slog1', node=2 * node.name)
    equal(both.create().a.get('size'), 32 * pair.MIB, 'the size')


if __name__ == '__main__':
    pair.main(test_pinned, test_stranger, test_member_without_key,
              test_beside_the_peer, test_corrected_before_create)
