"""The address and NFS in the status of both machines, and rule T13, with real
nodes and agents.
"""

from lib import pair
from lib.agents import Site
from lib.pair import contains, equal

WAIT = 60  # seconds
DOWN = ('nfs', 'down', 'nfsd has no threads')


def shows(machine, line):
    pair.wait_for(
        lambda: f'  {line}\n' in machine.node.twinlog('status').stdout,
        f'{machine.name} shows {line!r}', WAIT, 0.2)


def shows_grace(a, b):
    names = [f'c{i}' for i in range(8)]
    listed = ''.join(f'client{i}={name}\n' for i, name in enumerate(names))
    with a.service('nfs', 'up'):
        for time, record, text, grace in (
                (2 ** 60, f'ended=no\nawaited=9\n{listed}',
                 ' (grace period: waiting for c0, c1, c2 and 6 more)',
                 {'active': True, 'awaited': 9, 'clients': names}),
                (-10000, f'ended=no\nawaited=9\n{listed}', '', None),
                (2 ** 60, 'ended=no\nawaited=0\n', ' (grace period)',
                 {'active': True, 'awaited': None, 'clients': []}),
                (2 ** 60, 'ended=yes\nawaited=0\n', '',
                 {'active': False, 'awaited': 0, 'clients': []})):
            a.write('run/twinlog-nfs/grace', f'format=1\ntime={time}\n{record}')
            shows(b, 'peer-service: pool:tank (ONLINE) address:off'
                  f' nfs:up{text}')
            pair.wait_for(lambda: a.node.get('service')['nfs-grace'] == grace,
                          f'nfs-grace is {grace}', WAIT, 0.2)
        a.write('run/twinlog-nfs/grace', f'format=1\ntime={2 ** 60}\n'
                'ended=yes\nsilent=2\nsilent0=db\nsilent1=web\n')
        shows(b, 'peer-service: pool:tank (ONLINE) address:off'
              ' nfs:up (silent lock holders: db, web)')
        equal(b.node.get('peer-service')['nfs-silent'],
              {'count': 2, 'clients': ['db', 'web']}, 'nfs-silent')


def test_status():
    a, b = Site(deadline=5).start().nodes
    shows(a, 'peer-service: pool:tank (away) address:off nfs:off')
    with a.service(*DOWN), a.service('address', 'up'):
        line = f'service: pool:tank (ONLINE) address:up nfs:down ({DOWN[2]})'
        shows(a, line)
        shows(b, f'peer-{line}')
        contains(b.program('twinlog', 'check', b.config),
                 [f'# peer-{line}\n', 'journalctl -u twinlog-nfs@slog0'],
                 'check')
        contains(a.node.twinlog('metrics').stdout,
                 ['pool="tank",place="here",health="ONLINE"} 1',
                  'twinlog_nfs_state{volume="slog0",node="a",state="down"} 1'],
                 'metrics')
    with a.service('nfs', 'degraded'), a.service('address', 'up', time=-10000):
        shows(a, 'service: pool:tank (ONLINE) address:unknown nfs:degraded')
        contains(a.program('twinlog', 'check', a.config),
                 ['# warning: on a, the dataset of serve-nfs= is full',
                  'twinlog-address@slog0 does not report'], 'check')

    shows_grace(a, b)

    # A report that is not an agent's, and that of a machine that is gone.
    b.stop_agent()
    b.node.ask({'command': 'report', 'report': {'pools': []}})
    equal(b.node.get('service')['nfs'], 'unknown', 'without the key')
    a.power_cut()
    b.node.wait(WAIT, peer_role='Unknown')
    equal(b.node.get('peer-service')['pools'], None, 'pools of a lost peer')
    shows(b, 'peer-service: unknown')


def test_moves_once():
    a, b = Site(deadline=5).start().nodes
    with a.service(*DOWN), b.service(*DOWN):
        b.node.wait(3 * WAIT, next_reason='moved-once')
        equal((a.has(), b.has(), b.told('zpool export')), (False, True, 0),
              'pools of a and b, and exports of b')
    b.serves()
    advice = 'restart twinlog-pools@slog0 there'
    contains(str(b.node.get('takeover-warnings')), [advice], 'warnings')
    a.stop_agent()
    a.follow()
    pair.wait_for(lambda: b.node.get('takeover-ready') and
                  advice not in str(b.node.get('takeover-warnings')),
                  'the mark ends', WAIT, 0.2)


def test_both_lack_an_interface():
    """The pool stays for one address, and moves once no address is served."""
    a, b = Site(deadline=5, serve_address='192.0.2.10/24 nosuch0,'
                ' 127.0.0.9/8 lo').start().nodes
    detail = '192.0.2.10: nosuch0 does not exist'
    with a.service('address', 'down', f'{detail}\npartial=yes'):
        shows(b, 'peer-service: pool:tank (ONLINE) address:down'
              f' ({detail}) nfs:off')
        a.node.wait(3 * WAIT, next_reason='service-stays')
        pair.stays(a.has, 5, 'the pool has moved')
        equal([one['reason'] for one in a.node.get('takeover-problems')],
              ['setup-differs'], 'problems')
        with a.service('address', 'down'):
            pair.wait_for(b.has, 'the move', 3 * WAIT, 0.5)


if __name__ == '__main__':
    pair.main(test_status, test_moves_once, test_both_lack_an_interface)
