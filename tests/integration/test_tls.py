"""The mirror with TLS: the right node gets in, and nobody else."""

import os
import random
import shutil
import socket
import ssl

from lib import frames, keys, pair
from lib.pair import check, equal
from lib.refusals import refused

LONG_AGO = 'activation_date = "2020-01-01"\nexpiration_date = "2021-01-01"\n'


def mirrors(both):
    """Writes of all sizes reach the other node, and so does a resync."""
    content = random.Random(1).randbytes(8 * pair.MIB)
    both.create()
    offset = 0
    for own in (False, True):
        client = both.a.connect(own)
        for size in (1, 4096, 16320, 16384, 131072, 3 * pair.MIB):
            client.pwrite(content[offset:offset + size], offset)
            offset += size
    for dead in both.nodes:
        equal(dead.get('transport'), 'tls', 'transport')
        dead.kill()
        primary = both.fail_over(dead)
        equal(primary.connect().pread(offset, 0), content[:offset], 'content')
        dead.start()
        both.wait_complete(primary)


def test_psk():
    both = pair.Pair(tls_psk=keys.psk(), compress='lz4')
    mirrors(both)
    pair.contains(both.a.twinlog('status').stdout,
                  ['transport:tls cipher:AES-128-GCM key:'], 'status')
    pair.contains(both.a.twinlog('metrics').stdout, ['"tls"} 1'], 'metrics')


def test_certificates():
    """Node b has two of them, as nbdkit-tls(1) makes them."""
    authority = keys.Authority()
    both = authority.equip(pair.Pair())
    both.a.parameters['tls_certificates'] += '/'  # as a shell completes it
    authority.issue('b.example', 'dns_name = b\ntls_www_server\n', 'server',
                    keys.of(both.b), 3072)
    authority.issue('b', 'tls_www_client\n', 'client', keys.of(both.b))
    mirrors(both)


def test_plain():
    both = pair.Pair(tls='off').start()
    pair.contains(both.a.twinlog('status').stdout, ['transport:plain'],
                  'status')


def never_met(both):
    for node in both.nodes:
        if node.running():
            equal(node.get('counters')['connections'], 0, 'sessions')
    both.stop()


def test_wrong_psk():
    """Another key, another node, the same node twice, and no TLS."""
    ours = keys.psk('a', 'b', 'c')
    for changes, words in (
            ({'tls_psk': keys.psk()}, 'it has another key'),
            ({'node': 'c'}, 'names no key that the peer has'),
            ({'node': 'a', 'tls_peer': 'b'}, 'names no key that the peer has'),
            ({'tls': 'off'}, 'does not use TLS')):
        both = pair.Pair(tls_psk=ours, tls_peer='a')
        both.a.start(tls_peer='b', peer=f'127.0.0.1:{pair.free_port()}')
        both.b.start(**changes)
        keys.turns_away(both.a, words)
        never_met(both)


def test_dials_another():
    """Who answers knows the key, but is of another volume, or another node."""
    ours = keys.psk('a', 'b', 'c')
    for changes, words in (({'name': 'slog9'}, 'name= must be the same'),
                           ({'node': 'c'}, 'a different node than the key')):
        both = pair.Pair(tls_psk=ours)
        both.b.start(tls_peer='a', **changes)
        both.a.start(tls_peer='b')
        both.a.says(words)
        never_met(both)


def test_one_without():
    both = pair.Pair()
    both.b.start(tls='off', peer=f'127.0.0.1:{pair.free_port()}')
    both.a.start()
    keys.turns_away(both.a, 'does not answer TLS')
    both.b.says('TLS', 'tls=off')
    never_met(both)


def wrong_certificates(authority, node):
    revoked = authority.issue('b')
    authority.revoke(revoked, keys.of(node))
    return ((revoked, 'revoked'),
            (authority.issue('c'), 'does not name the node'),
            (keys.Authority().issue('b'), 'not signed'),
            (authority.issue('b', rsa=1024), 'weak key'),
            (keys.of(node), 'does not name the node'),
            (authority.issue('b', keys.BOTH_USES + LONG_AGO), 'expired'),
            (authority.issue('b', keys.BOTH_USES + 'dns_name = c\n'),
             'does not name the node'),
            (authority.issue('b', 'code_signing_key\n'), 'lacks tls_www_'))


def test_wrong_caller():
    authority = keys.Authority()
    both = authority.equip(pair.Pair())
    cases = [(keys.context(directory), words) for directory, words
             in wrong_certificates(authority, both.a)]
    old = keys.context(keys.of(both.b))
    old.maximum_version = ssl.TLSVersion.TLSv1_2
    both.a.start()
    for made, words in (*cases, (keys.context(), 'shows no certificate'),
                        (old, 'no TLS 1.3')):
        keys.turns_away(both.a, words, lambda made=made: equal(
            keys.call(both, made), None, 'who was let in'))
    equal(keys.to_end(keys.knock(both), frames.hello()), b'', 'plain answer')
    right = keys.context(keys.of(both.b))
    for hello, words in (({'node': 'c'}, b'different node than the key'),
                         ({'volume': 'slog9'}, b'name= must be the same')):
        mirror = pair.wait_for(lambda: keys.call(both, right), 'b is let in')
        check(words in keys.to_end(mirror, frames.hello(**hello)), words)
    never_met(both)


def test_wrong_answerer():
    authority = keys.Authority()
    both = authority.equip(pair.Pair())
    cases = wrong_certificates(authority, both.a)
    with socket.create_server(('127.0.0.1', both.ports[1])) as listener:
        listener.settimeout(40)
        both.a.start()
        for directory, words in cases:
            made = keys.context(directory, ssl.PROTOCOL_TLS_SERVER)

            def answer(made=made):
                caller = listener.accept()[0]
                caller.settimeout(40)
                equal(keys.to_end(made.wrap_socket(
                    caller, True, do_handshake_on_connect=False)), b'',
                    'what the node told')
            keys.turns_away(both.a, words, answer)


def test_wrong_parameters():
    authority, node = keys.Authority(), pair.Pair().a
    good, readable, broken = keys.psk(), keys.psk(), keys.psk()
    os.chmod(readable, 0o644)
    with open(broken, 'a') as file:
        file.write('c:secret\n')
    ours, mixed, shown = (authority.issue('a') for _ in range(3))
    shutil.copyfile(f'{ours}/server-key.pem', f'{mixed}/server-key.pem')
    os.chmod(f'{shown}/server-key.pem', 0o644)

    def certificates(directory):
        return {'tls_certificates': directory, 'tls_peer': 'b'}
    for changes, words in (
            ({'tls_peer': 'b'}, 'needs keys'),
            ({'tls': 'on'}, 'off or require'),
            ({'tls_psk': good, 'tls_peer': 'a'}, 'own name'),
            ({'tls_psk': good, **certificates(ours)}, 'contradicts'),
            ({'tls_psk': good + 'x'}, 'No such file'),
            ({'tls_psk': readable}, 'chmod'),
            ({'tls_psk': broken}, 'keys.psk:3: a key has 16'),
            ({'tls_psk': keys.psk('b')}, '-u a'),
            ({'tls_psk': keys.psk('a')}, 'no key of the other node'),
            ({'tls_psk': keys.psk(*'abc')}, 'give tls-peer='),
            ({'tls_certificates': ours}, 'give tls-peer='),
            (certificates(pair.make_directory()), 'ca-cert.pem'),
            (certificates(mixed), 'does not belong to the key'),
            (certificates(shown), 'chmod'),
            (certificates(authority.issue('b')), 'does not name this node')):
        refused(node, [words], **changes)


if __name__ == '__main__':
    pair.main(test_psk, test_certificates, test_plain, test_wrong_psk,
              test_dials_another, test_one_without, test_wrong_caller,
              test_wrong_answerer, test_wrong_parameters)
