"""twinlog-serve, in network and mount namespaces: the floating address, the
refusals, and the generator.  The NFS server itself needs the machines of
tests/vm.
"""

import os
import signal
import time

from lib import network, pair
from lib.pair import USAGE
from lib.serving import (CLIENTS, FLOATING, SERVE, STATE, Machine, address_line,
                         await_link, connected, keeper_of, nfs_server)

# An idle client, which would never notice a move.
CONNECT = '''import socket, sys
connection = socket.create_connection((sys.argv[1], 2049))
print(flush=True)
try:
    connection.recv(1)
except ConnectionResetError:
    open('/run/reset', 'w')'''


def test_announced():
    """A neighbour that knows the old machine learns of the new one, also if it
    misses the first announcement."""
    for family, floating in FLOATING.items():
        server, client = connected(family)
        hardware = server.ip('link', 'show', 'eth0')[0]['address']

        def mislead():
            client.run('ip', 'neighbour', 'replace', floating, 'dev', 'eth0',
                       'lladdr', network.NOBODY, 'nud', 'stale')

        def corrected():
            entry, = client.ip('neighbour', 'show', floating)
            return entry['lladdr'] == hardware
        mislead()
        began = time.monotonic()
        pair.equal(server.serve('start-address'), '', 'output')
        pair.check('tentative' not in server.addresses()[floating],
                   'the address is not usable at once')
        pair.equal('deprecated' in server.addresses()[floating],
                   ':' in floating, 'deprecated')
        pair.wait_for(corrected, 'the announcement', 20)
        mislead()
        if time.monotonic() - began < 3:  # else the last one may be gone
            pair.wait_for(corrected, 'its repetition', 20)
        server.configure('serve-address = nonsense')
        if ':' not in floating:  # the stop also finds it with a peer
            server.run('ip', 'address', 'add', floating, 'peer',
                       '198.51.100.1/16', 'dev', 'eth0')
            server.run('ip', 'address', 'del',
                       f'{floating}/{network.LENGTH[family]}', 'dev', 'eth0')
        for _ in range(2):
            pair.equal(server.serve('stop-address'), '', 'output')
            pair.equal(server.addresses(), {}, 'addresses after the stop')


def test_standstill():
    """A machine that wakes gives way to a peer that has the address, or that
    adds it later."""
    sites = [(*connected(family), family, replaced)
             for family in FLOATING for replaced in (True, False)]
    for old, new, family, replaced in sites:
        new.configure(address_line(family))
        old.serve('start-address')
        # It has read the clock once it sleeps.
        pair.wait_for(lambda: 'S' in pair.run(
            ['ps', '-o', 'state=', '-p', keeper_of(old)]).stdout, 'sleep', 20)
        pair.pause(keeper_of(old))
        if replaced:
            new.serve('start-address')
    time.sleep(4.5)
    for old, *_ in sites:
        os.kill(keeper_of(old), signal.SIGCONT)
    for old, new, family, replaced in sites:
        if not replaced:
            pair.wait_for(lambda: 'added it again' in old.said(),
                          'the address returns', 30)
            pair.equal(list(old.addresses()), [FLOATING[family]], 'addresses')
            new.serve('start-address')
        pair.wait_for(lambda: not old.addresses(), 'it gives way', 20)
    pair.stays(lambda: not any(old.addresses() for old, _, _, replaced in sites
                               if replaced), 1.5, 'the address stays away')
    for old, new, family, replaced in sites:
        pair.check(FLOATING[family] in new.addresses(), 'the peer gave way')
        pair.equal('added it again' in old.said(), not replaced, old.said())


def test_stall():
    """A stall can be long enough for a takeover, and too short for a drop."""
    for family in FLOATING:
        old, new = connected(family)
        old.serve('start-address')
        pair.wait_for(lambda: 'S' in pair.run(
            ['ps', '-o', 'state=', '-p', keeper_of(old)]).stdout, 'sleep', 20)
        pair.pause(keeper_of(old))
        # Without an announcement, only a probe finds it.
        new.run('ip', 'address', 'add', FLOATING[family], 'dev', 'eth0',
                *(['nodad'] if family == 6 else []))
        time.sleep(1.6)
        os.kill(keeper_of(old), signal.SIGCONT)
        pair.wait_for(lambda: not old.addresses(), 'it gives way', 20)


def test_two_volumes():
    """The address that came first leaves without the second."""
    server, _ = connected()
    server.configure('serve-address = 192.0.2.11/24 eth0', volume='slog1')
    server.run('sysctl', '-q', 'net.ipv4.conf.all.promote_secondaries=0',
               'net.ipv4.conf.eth0.promote_secondaries=0')
    server.serve('start-address')
    server.serve('start-address', 'slog1')
    server.serve('stop-address')
    pair.equal(list(server.addresses()), ['192.0.2.11'], 'addresses')
    pair.equal(server.run('sysctl', '-n',
                          'net.ipv4.conf.eth0.promote_secondaries'), '0\n',
               'the setting of the interface')


def test_not_configured():
    server, _ = connected()
    server.configure('size = a mistake in another line')
    server.install_nfs()
    for command in ('check', 'prepare-nfs', 'start-nfs', 'start-address',
                    'stop-address', 'stop-nfs'):
        pair.equal(server.serve(command), '', command)
    pair.equal(server.addresses(), {}, 'addresses')
    pair.check(not server.has('/run/ran'), 'a program ran')
    server.run(SERVE, 'start', expect=USAGE)


def test_address_refused():
    server, _ = connected()
    server.run('ip', 'address', 'add', '192.0.2.10/24', 'dev', 'eth0')
    server.refuses('start-address', 'already has 192.0.2.10')
    server.serve('stop-address')
    pair.equal(list(server.addresses()), ['192.0.2.10'], "the machine's own")
    for value, text in (('192.0.2.11/24 eth7', 'no interface eth7'),
                        ('192.0.2.11 eth0', 'slog0.conf:2: serve-address=')):
        server.configure(f'serve-address = {value}')
        server.refuses('check', text)
        server.refuses('start-address', text)
    server.configure('serve-address = fd00::10/64 eth0')
    server.run('sysctl', '-q', 'net.ipv6.conf.eth0.disable_ipv6=1')
    server.refuses('check', 'IPv6 is off on eth0')
    server.refuses('start-address', 'cannot add fd00::10')
    server.configure('serve-address = 192.0.2.11/24 eth0')
    server.run('ip', 'link', 'set', 'eth0', 'down')
    server.refuses('check', 'the link of eth0 is down')
    os.chmod(server.path('/etc/twinlog/slog0.conf'), 0o666)
    server.refuses('start-address', 'slog0.conf')


def test_nfs_refused():
    server, _ = connected()
    lines = ('serve-nfs = /run/tank/state',
             'serve-address = 192.0.2.10/24 eth0')
    server.configure(*lines)
    for command in ('check', 'start-nfs'):
        server.refuses(command, 'install nfs-kernel-server')
    server.install_nfs()
    server.configure(lines[0])
    for command in ('check', 'start-nfs'):
        server.refuses(command, 'add serve-address=')
    server.configure(*lines)
    pair.equal(server.serve('check'), '', 'problems')
    for _ in range(2):  # as after a stop that was killed
        server.refuses('start-nfs', 'not on a mounted ZFS dataset')
    pair.check(not server.has('/run/tank'), 'it was created')

    # Until its stop, the first volume has the server.
    server.configure(*lines, volume='slog1')
    server.refuses('check', 'also in /etc/twinlog/slog1.conf')
    for _ in range(2):
        server.refuses('start-nfs', 'already serves NFS for slog0', 'slog1')
        server.serve('stop-nfs', 'slog1')
    pair.check(not server.has('/run/ran'), 'a program ran')


def test_stock_server():
    """It is stopped ahead of a takeover, unless it is not running."""
    server, _ = nfs_server(4)
    groups = '/sys/fs/cgroup/system.slice'
    server.write('/run/bin/systemctl', '#!/bin/sh\necho $1 $2\n', 0o755)
    server.run('mount', '-t', 'tmpfs', 'none', '/sys/fs/cgroup')
    server.run('sh', '-c', '[ ! -d /proc/fs/nfsd ] ||'
               ' mount -t tmpfs none /proc/fs/nfsd')
    server.run('mkdir', '-p', f'{groups}/nfs-mountd.service')
    server.write('/etc/twinlog/slog0.pending', '')
    pair.equal(server.serve('prepare-nfs'), '', 'commands before the handover')
    server.run('rm', '/etc/twinlog/slog0.pending')
    pair.equal(server.serve('prepare-nfs').splitlines(),
               ['daemon-reload', 'stop nfsdcld.service',
                'stop nfs-server.service'], 'commands')
    server.run('rmdir', f'{groups}/nfs-mountd.service')
    server.run('mkdir', '-p', '/run/systemd/generator')
    server.run('ln', '-s', SERVE, '/run/bin/twinlog-generator')
    server.run('twinlog-generator', '/run/systemd/generator')
    pair.equal(server.serve('prepare-nfs'), '', 'commands after a boot')


def test_clients():
    """The connections are recorded, and reset after a move."""
    sites = {family: nfs_server(family) for family in FLOATING}
    for family, (server, client) in sites.items():
        server.serve('start-address')
        client.start(CONNECT, FLOATING[family])
        server.run(CLIENTS, '/etc/twinlog/slog0.conf')
    for family, (server, client) in sites.items():
        pair.wait_for(lambda: server.has(f'{STATE}/connections'), 'a list', 30)
        pair.contains(server.run('cat', f'{STATE}/connections'),
                      [f'2049 {network.ADDRESSES[family][0]} '], 'the list')
        if family == 4:  # as an earlier release writes it
            server.run('sed', '-i', '/#/d', f'{STATE}/connections')
        # A new machine at the same cable, with the same pool.
        new = Machine()
        new.run('mkdir', '/run/tank')
        for path in ('/run/tank', '/run/bin', '/etc/twinlog'):
            pair.run(['cp', '-aT', server.path(path), new.path(path)])
        pair.run(['nsenter', '-t', server.pid, '-n', 'ip', 'link', 'set',
                  'eth0', 'netns', new.pid])
        new.run('sysctl', '-q', 'net.ipv6.conf.eth0.accept_dad=0')
        new.run('ip', 'link', 'set', 'eth0', 'up')
        await_link(new, client)
        new.run(CLIENTS, '/etc/twinlog/slog0.conf')
        pair.check(not client.has('/run/reset'), 'a reset before the move')
        new.serve('start-address')
        pair.wait_for(lambda: client.has('/run/reset'), 'the reset', 30)


def test_lock_holders():
    """They are notified once the address is there, and again after a second
    move.  The record of a client that is quicker than sm-notify stays."""
    server, _ = nfs_server(4)
    server.run('mkdir', '-p', f'{STATE}/statd/sm')
    server.write(f'{STATE}/statd/sm/old', '')
    number = 0
    for queued in ('sm.bak/old', 'sm.bak/old sm.bak/quick'):
        server.run(CLIENTS, '/etc/twinlog/slog0.conf')
        # A crash can undo the step of sm-notify, which this one leaves out.
        notified = number + 2
        number = int(server.run('od', '-An', '-i', f'{STATE}/statd/state'))
        pair.check(number > notified, f'the state number is {number}')
        server.write(f'{STATE}/statd/sm/quick', '')
        pair.check(not server.has('/run/notified'), 'without the address')
        server.serve('start-address')
        pair.wait_for(lambda: server.has('/run/notified'), 'sm-notify', 30)
        pair.equal(server.run('cat', '/run/notified'),
                   f'192.0.2.10 1 sm/* {queued}\n', 'what sm-notify saw')
        server.run('rm', '/run/notified')
        server.serve('stop-address')


def test_generator():
    """The stock server is kept from starting, but only with serve-nfs=."""
    server = Machine()
    server.run('ln', '-s', SERVE, '/run/bin/twinlog-generator')
    server.run('mkdir', '/run/units')
    server.configure('#serve-nfs = /tank/state')
    server.run('twinlog-generator', '/run/units', '/run/early', '/run/late')
    pair.equal(os.listdir(server.path('/run/units')), [], 'drop-ins')
    server.configure('serve-nfs = /tank/state', volume='slog1')
    server.write('/etc/twinlog/slog1.pending', '')
    server.run('twinlog-generator', '/run/units')
    pair.contains(
        server.run('cat', '/run/units/nfs-server.service.d/twinlog.conf'),
        ['\nConditionPathExists=|/etc/twinlog/slog1.pending\n'
         'ConditionPathExists=|!/etc/twinlog/slog1.conf\n'], 'pending')
    server.run('rm', '/etc/twinlog/slog1.pending')
    server.run('twinlog-generator', '/run/units', '/run/early', '/run/late')
    for unit in ('nfs-server', 'nfs-mountd', 'nfsdcld', 'rpc-statd',
                 'rpc-statd-notify'):
        pair.contains(
            server.run('cat', f'/run/units/{unit}.service.d/twinlog.conf'),
            ['\nConditionPathExists=!/etc/twinlog/slog1.conf\n'], unit)
    pair.contains(
        server.run('sh', '-c', 'cd /run/units;'
                   ' cat $(sed -n s/^Requires=//p nfs-server*/*) /dev/null'),
        ['reload-nfs'], 'what nfs-server starts')
    pair.contains(
        server.run('cat', '/run/units/nfs-server.service.d/twinlog.conf'),
        ['\nDescription=Replaced by twinlog-nfs@slog1;',
         ' systemctl stop twinlog-serving@slog1.target\n'], 'its status')


if __name__ == '__main__':
    pair.main(test_announced, test_standstill, test_stall, test_two_volumes,
              test_not_configured, test_address_refused, test_nfs_refused,
              test_clients, test_lock_holders, test_stock_server,
              test_generator)
