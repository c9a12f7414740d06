"""twinlog reload changes each parameter of a pair under load, or nothing."""

import os
import socket

from lib import pair, spooled
from lib.busy import Busy
from lib.pair import contains, equal
from lib.rounds import check_history, work_until


def test_times_and_rates():
    busy = Busy()
    a, b = busy.both.nodes
    changes = {'deadline': 40, 'arbiter_timeout': 20, 'resync_rate': '100M',
               'reads': 'local', 'compress': 'lz4', 'busy_poll': 0,
               'on_partner_loss': 'error'}
    for node in (a, b):
        said = busy.reload(node, **changes)
        contains(said, [key.replace('_', '-') + '=' for key in changes], 'took')
        status = node.status()
        equal([status[key] for key in (
            'deadline-seconds', 'arbiter-timeout-seconds', 'policy')],
            [40, 20, 'error'], 'status')
    equal(busy.reload(a), 'reloaded; nothing changed\n', 'the reply')
    contains(busy.reload(b, auto_promote='on', deadline=10),
             ['changed deadline=, auto-promote=\n'], 'reload')
    busy.rest()
    a.kill()
    a.start()  # without its RAM, so that b does not wait for the deadline
    b.wait(role='Primary')
    check_history(b, busy.history)


def test_compress():
    """For auto, the key that an earlier release compares stays 'none'."""
    busy = Busy()
    a, b = busy.both.nodes
    busy.rest()
    for mode in ('none', 'auto'):
        contains(busy.reload(a, compress=mode),
                 ['compress= applies from the next connection'], 'reload')
        b.kill()
        b.start()
        busy.both.wait_complete(a)
        status = a.status()
        equal(status['compress']['active'], mode == 'auto', 'active')
        equal([status['parameters'][key]
               for key in ('compress', 'compress-auto')],
              ['none', mode == 'auto'], 'parameters')


def test_notify():
    busy = Busy()
    a = busy.both.a
    told = a.path('told')
    busy.reload(a, notify=f'echo $TWINLOG_OLD_COPIES $TWINLOG_COPIES >>{told}')
    busy.both.b.kill()
    work_until(busy.client, lambda: os.path.exists(told) and
               os.path.getsize(told), 'notify= runs')
    with open(told) as file:
        equal(file.readline(), '2 1\n', 'the first call')


def test_restart_is_named():
    busy = Busy()
    a = busy.both.a
    equal(busy.reload(a, deadline=31, flush='off', size='1G'),
          'reloaded; changed deadline=; only a restart changes flush=; the '
          'command line of nbdkit overrides size=\n', 'reload')
    contains(busy.reload(a), ['restart changes flush='], 'the second reload')
    busy.end()


def test_all_or_nothing():
    busy = Busy()
    a = busy.both.a
    good, port = dict(busy.lines[a]), pair.free_port()
    with socket.create_server(('127.0.0.1', 0)) as taken:
        for wrong, words in (
                ({'resync_rate': 'fast'}, ['conf:', 'resync-rate']),
                ({'spool_lag': 0}, ['needs a spool']),
                ({'peer': f'127.0.0.1:{port}'}, ['own address']),
                ({'listen': f'127.0.0.1:{taken.getsockname()[1]}'}, ['in use']),
                ({'spool': a.path('log'), 'spool_lag': 1}, ['spool=']),
                ({'spool': '/etc/twinlog-test.spool', 'spool_lag': 1},
                 ['systemctl reload'] if a.confined else None),
                ({'tls_psk': a.path('none')}, ['No such file'])):
            if not words:
                continue
            busy.lines[a] = {**good, 'deadline': 50,
                             'listen': f'127.0.0.1:{port}'}
            said = busy.reload(a, expect=pair.FAILED, **wrong)
            contains(said, words, 'reload')
            equal(said.count('\n'), 1, f'lines of {said!r}')
            equal(a.get('deadline-seconds'), 30, 'deadline')
            socket.create_server(('127.0.0.1', port)).close()
    busy.end()


def test_addresses():
    """Both nodes move, and then one to a wildcard, with two copies."""
    busy = Busy()
    a, b = busy.both.nodes
    new = [pair.address(host, pair.free_port(host))
           for host in ('127.0.0.2', '127.0.0.3')]
    contains(busy.reload(a, listen=new[0], peer=new[1]),
             ['changed listen=, peer='], 'reload')
    work_until(busy.client, lambda: 'earlier addresses' in a.get('trouble'),
               'a says that the peer has to follow')
    connections = a.get('counters')['connections']
    busy.reload(b, listen=new[1], peer=new[0])
    busy.until('the connection has moved', lambda status: (
        status['counters']['connections'] > connections
        and status['trouble'] == '' and status['copies'] == 2))
    for port in busy.both.ports:
        socket.create_server(('127.0.0.1', port)).close()
    busy.end()


def test_peer_comes_back_elsewhere():
    busy = Busy()
    a, b = busy.both.nodes
    new = pair.address('127.0.0.3', pair.free_port('127.0.0.3'))
    b.kill()
    busy.edit(b, listen=new)
    b.start()
    work_until(busy.client, lambda: a.get('view') != busy.view, 'a is alone')
    busy.reload(a, peer=new)
    busy.until('two copies', lambda status: status['copies'] == 2)
    busy.view = a.get('view')
    os.truncate(busy.told, 0)
    busy.end()


def follow(busy):
    busy.until('the spools are in sync', lambda status: (
        not status['spool'] or status['spool']['state'] == 'follows'
        and status['peer-spool-state'] in ('follows', 'none')))


def test_spools():
    """Added, replaced and made strict; then both machines crash."""
    busy = Busy()
    a, b = busy.both.nodes
    contains(busy.reload(a, expect=pair.REFUSED, spool=a.path('first')),
             ['the default', 'on-spool-failure=continue first'], 'reload')
    for name in ('first', 'second', 'first'):
        for node in (a, b):
            contains(busy.reload(node, spool=node.path(name),
                                 on_spool_failure='continue'),
                     ['changed spool='], 'reload')
            follow(busy)
            equal(node.get('spool')['path'], node.path(name), 'the spool')
    for node in (a, b):
        contains(busy.reload(node, on_spool_failure=None),
                 ['changed on-spool-failure='], 'reload')
    busy.rest()
    spooled.crash(busy.both)
    a.start()
    spooled.read_back(a)
    a.twinlog('promote', '--restored', '--fenced', expect=pair.DONE)
    check_history(a, busy.history)


def test_removed_spool():
    busy = Busy(spool=True)
    a, b = busy.both.nodes
    follow(busy)
    busy.reload(a, spool=None)
    equal(a.get('spool'), None, 'the spool')
    busy.rest()
    spooled.crash(busy.both)
    a.start(spool=a.path('spool')).wait(disk_state='Restored')
    a.twinlog('promote', '--restored', '--fenced', expect=pair.REFUSED)


def test_only_copy_keeps_its_spool():
    busy = Busy(spool=True)
    a, b = busy.both.nodes
    follow(busy)
    b.kill()
    work_until(busy.client, lambda: a.get('view') != busy.view, 'a is alone')
    contains(busy.reload(a, expect=pair.REFUSED, spool=a.path('new')),
             ['the only copy'], 'reload')
    pair.check(not os.path.exists(a.path('new')), 'a spool was made')


if __name__ == '__main__':
    pair.main(test_times_and_rates, test_compress,
              test_notify, test_restart_is_named,
              test_all_or_nothing, test_addresses,
              test_peer_comes_back_elsewhere, test_spools, test_removed_spool,
              test_only_copy_keeps_its_spool)
