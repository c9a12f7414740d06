"""A node judges its own certificates: check and reload refuse those that the
peer would, and the status warns before any certificate of the chain expires.
"""

import shutil
import time

from lib import keys, pair
from lib.keys import BOTH_USES, Authority, valid
from lib.pair import check, contains, equal

TWINLOG = pair.confine.public(pair.TWINLOG)
DAY = 86400
YEARS = valid(-1, 3000)


def check_command(node):
    """As the node's user, who owns the keys here."""
    words = node.arguments()
    return pair.run([*words[:words.index('nbdkit')], TWINLOG, 'check',
                     *words[words.index(pair.PLUGIN) + 1:]])


def wrong(authority):
    """Directories of node a, each with the words of its refusal."""
    foreign = Authority().issue('a')
    shutil.copy(authority.certificate, foreign)
    revoked = authority.issue('a')
    authority.revoke(revoked, revoked)
    old_client = authority.issue('a', 'tls_www_client\n' + valid(-9, -1),
                                 'client', authority.issue('a'))
    return (
        (authority.issue('a', BOTH_USES + valid(-9, -1)),
         ['server-cert.pem: it expired on', 'renew its certificate']),
        (authority.issue('a', BOTH_USES + valid(1, 9)),
         ['server-cert.pem: it is not valid before', 'clock']),
        (foreign, ['server-cert.pem: it is not signed by an authority']),
        (revoked, ['revoked']),
        (old_client, ['client-cert.pem: it expired on']),
        (authority.issue('a', rsa=1024), ['weak']),
        (authority.issue('a', 'tls_www_server\n'), ['lacks tls_www_client']),
        (Authority(valid(-9, -1)).issue('a'),
         ['ca-cert.pem: it expired on', "authority's"]),
        (Authority(valid(-9, -1), authority).issue('a'),
         ['server-cert.pem: it expired on', "authority's"]))


def test_refused():
    """The node keeps the keys that work, so its peer can come back."""
    authority = Authority()
    both = authority.equip(pair.Pair()).create()
    a, ours = both.a, keys.of(both.a)
    result = check_command(a)
    equal((result.returncode, result.stderr), (pair.DONE, ''), 'check')
    for directory, words in wrong(authority):
        shutil.rmtree(ours)
        shutil.copytree(directory, ours)
        pair.confine.give(ours)
        for result in (check_command(a), a.twinlog('reload')):
            equal((result.returncode, len(result.stderr.splitlines())),
                  (pair.FAILED, 1), f'status and lines of {result.stderr!r}')
            contains(result.stderr, [ours, *words], 'refusal')
    equal(a.get('trouble'), '', 'trouble')
    both.b.terminate()
    both.b.start()
    both.wait_complete(a)


def expires_in(node, days):
    left = (node.get('tls')['expires'] - time.time()) / DAY
    check(days - 0.1 < left <= days, f'{left} days are left, not {days}')


def test_warned():
    """Of whichever certificate of the chain expires first."""
    for root, middle, own, words in (
            (3000, 2000, 9, ['server-cert.pem', 'renew its certificate']),
            (3000, 9, 1000, ['server-cert.pem', "the authority's"]),
            (9, 2000, 1000, ['ca-cert.pem', "the authority's"])):
        authority = Authority(valid(-1, middle), Authority(valid(-1, root)))
        both = authority.equip(pair.Pair(),
                               more=BOTH_USES + valid(-1, own)).start()
        both.a.says('cannot connect after', 'twinlog reload')
        contains(both.a.get('trouble'), words, 'trouble')
        expires_in(both.a, 9)
        expires = both.a.get('tls')['expires']
        contains(both.a.twinlog('status').stdout,
                 [time.strftime('expires:%F', time.gmtime(expires))], 'status')
        contains(both.a.twinlog('metrics').stdout,
                 ['twinlog_certificate_expiry_timestamp_seconds'
                  f'{{volume="slog0",node="a"}} {expires}\n'], 'metrics')
        both.stop()


def test_renewed_authority():
    """Its expired certificate may stay in ca-cert.pem, and so may others."""
    authority = Authority(valid(-9, -1))
    both = authority.equip(pair.Pair(), more=BOTH_USES + YEARS)
    for node in both.nodes:
        node.start()
    both.a.says('ca-cert.pem: it expired on')
    authority.renew(valid(-1, 500))
    for node in both.nodes:
        for more in (Authority(valid(-1, 2)), authority):
            keys.append(more.certificate, f'{keys.of(node)}/ca-cert.pem')
        node.twinlog('reload', expect=pair.DONE)
    both.a.wait(connection_state='Connected', trouble='')
    expires_in(both.a, 500)


if __name__ == '__main__':
    pair.main(test_refused, test_warned, test_renewed_authority)
