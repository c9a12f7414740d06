"""Several floating addresses, and their reload.  The NFS daemons are stand-ins.
"""

import os
import re
import signal
import time
from pathlib import Path

from lib import network, pair, printed
from lib.pair import DONE, FAILED, check, contains, equal
from lib.serving import (CLIENTS, STATE, WAIT, Machine, await_link, connected,
                         keeper_of, nfs_server, prepared, read, reports, sh)

FILE = '/etc/twinlog/slog0.conf'
ONE, SIX, VLAN = '192.0.2.10', 'fd00::10', '198.51.100.10'
ENTRIES = {ONE: f'{ONE}/24 eth0', SIX: f'{SIX}/64 eth0',
           VLAN: f'{VLAN}/24 eth1'}
NFS = f'serve-nfs = {STATE}'
NODE = ('size = 1M', 'node = a', 'listen = 127.0.0.1:10810',
        'peer = 127.0.0.2:10810', 'state = /run/state', 'busy-poll = 0',
        'cpu-latency = off')
CONNECT = '''import socket, sys
connection = socket.create_connection((sys.argv[1], 2049),
                                      source_address=(sys.argv[2], 0))
print(flush=True)
try:
    connection.recv(1)
except ConnectionResetError:
    open(f'/run/reset-{sys.argv[1]}', 'w')'''
# Every address reaches the holder `all`, and the holder with its own name.
SM_NOTIFY = '''#!/bin/sh
cd "$3/sm.bak" && echo $5 $6 $(getent hosts $5 | wc -l) * >>/run/notified
rm -f all $5
'''


def line(*entries):
    return 'serve-address = ' + ', '.join(ENTRIES.get(e, e) for e in entries)


def held(machine):
    return {one['local'] for link in machine.ip('address')
            for one in link['addr_info'] if one['scope'] == 'global'}


def add_network(server, client):
    pair.run(['nsenter', '-t', server.pid, '-n', 'ip', 'link', 'add', 'eth1',
              'up', 'type', 'veth', 'peer', 'eth1', 'netns', client.pid])
    sh(client, 'ip address add 198.51.100.1/24 dev eth1; ip link set eth1 up')
    pair.wait_for(lambda: server.ip('link', 'show', 'eth1')[0]['operstate']
                  == 'UP', 'the link', WAIT)


def test_kept():
    """Each address is announced and restored, and gives way on its own."""
    server, client = connected()
    add_network(server, client)
    server.configure(line(*ENTRIES))
    for address, entry in ENTRIES.items():
        client.run('ip', 'neighbour', 'replace', address, 'dev', entry[-4:],
                   'lladdr', network.NOBODY, 'nud', 'stale')
    equal(server.serve('start-address'), '', 'output')
    pair.wait_for(lambda: network.NOBODY not in str(client.ip('neighbour')),
                  'the announcements', WAIT)
    sh(server, f'ip address flush dev eth1; ip address del {SIX}/64 dev eth0')
    reports(server, 'address', 'state=up', 'failures=1')
    equal(held(server), set(ENTRIES), 'the restored addresses')
    pair.pause(keeper_of(server))
    sh(client, f'ip address add {VLAN}/24 dev eth1')
    time.sleep(4.5)
    os.kill(keeper_of(server), signal.SIGCONT)
    reports(server, 'address', 'state=unreachable',
            f'={VLAN}: eth1 sees another machine with the address\n')
    contains(server.said(), [f'frozen: dropped {one}' for one in ENTRIES],
             'log')
    equal(held(server), {ONE, SIX}, 'addresses')


def test_one_is_missing():
    """The others are served, and the machine's own is never removed."""
    server, client = connected()
    own = '192.0.2.2'
    sh(server, f'ip address add {own}/24 dev eth0')
    server.configure(line(VLAN, f'{own}/24 eth0', ONE))
    pair.contains(server.serve('check', expect=pair.FAILED),
                  [f'{VLAN}: this machine has no interface eth1',
                   f'already has {own}'], 'the check')
    server.serve('start-address')
    reports(server, 'address', 'state=down', 'partial=yes',
            f'{VLAN}: eth1 does not exist; 1 more')
    server.serve('stop-address')
    equal(held(server), {own}, 'addresses after a stop')
    server.serve('start-address')
    server.configure(line(VLAN, ONE, SIX))
    server.serve('reload-address')
    equal(held(server), {own, ONE, SIX}, 'addresses after a reload')
    sh(server, 'ip link set eth0 down')
    reports(server, 'address', '2 more with trouble\napplied')  # not partial
    sh(server, 'ip link set eth0 up')
    add_network(server, client)
    reports(server, 'address', 'state=up')
    equal(held(server), {own, *ENTRIES}, 'addresses with the interface')


def test_reload():
    server, client = connected()
    add_network(server, client)
    # The list alone is no sign of a start.
    server.write('/run/twinlog-slog0.address-list', f'{ENTRIES[SIX]}\n')
    server.serve('reload-address')
    equal(held(server), set(), 'addresses of a standby')
    server.serve('start-address')
    many = [f'192.0.2.{n}/24 eth0' for n in range(20, 34)]
    server.configure(line(*many, SIX, ONE))
    server.serve('reload-address')
    equal(len(held(server)), 16, 'addresses')
    server.configure(line(many[0], f'{SIX}/80 eth1', VLAN))
    server.serve('reload-address')
    equal(list(server.addresses()), ['192.0.2.20'], 'addresses of eth0')
    equal(held(server), {'192.0.2.20', SIX, VLAN}, 'addresses')
    check('has lost' not in server.said(), server.said())
    server.configure()
    server.serve('reload-address')
    reports(server, 'address', 'state=off')
    server.configure(line(ONE, '192.0.2.1/24 eth0'))
    contains(server.serve('reload-address', expect=FAILED),
             ['192.0.2.1 was not added'], "a reload with a client's address")
    equal(held(server), {ONE}, 'addresses')
    os.kill(keeper_of(server), signal.SIGKILL)
    server.serve('stop-address')
    equal(held(server), set(), 'addresses after the stop')


def test_without_a_keeper():
    """The unit had no address at its start."""
    server, _ = connected()
    sh(server, 'mkdir -p /run/systemd/system')
    server.write('/run/bin/systemctl',
                 '#!/bin/sh\necho $* >/run/ran; test -e /run/active', 0o755)
    for command in ('is-active', 'try-restart --job-mode=fail'):
        server.serve('reload-address')
        contains(read(server, '/run/ran'), [command], 'the last command')
        server.write('/run/active', '')
    server.configure(line(ONE), NFS)
    contains(server.serve('reload-address'), ['to start NFS'], 'the advice')
    contains(read(server, '/run/ran'), ['is-active'], 'the last command')


def test_as_printed():
    """With a real node, by the unit's commands and by root's twinlog reload."""
    lines, reload = printed.examples('twinlog-services', 'Several addresses')
    unit = Path(pair.SOURCE, 'scripts/systemd/twinlog@.service').read_text()
    steps = '\n'.join(
        step if plus else  # as under ProtectSystem=strict
        f'unshare -m sh -ec "mount -o remount,bind,ro /run; {step}"'
        for plus, step in re.findall(r'^ExecReload=-?(\+?)(.*)', unit, re.M))
    server, client = connected()
    add_network(server, client)
    server.write('/run/bin/systemctl', '#!/bin/sh -e\nUSER=root\n'
                 '[ "$*" = "reload twinlog@slog0" ]\n'
                 + steps.replace('%i', 'slog0'), 0o755)
    server.configure(*NODE, line(ONE))
    sh(server, f'mount -t proc none /proc; mkdir /run/twinlog; ln -s'
       f' {pair.BUILD}/client/twinlog* /run/bin; ip address add 192.0.2.2/24'
       f' dev eth0; nbdkit -U /run/nbd {pair.PLUGIN} config={FILE};'
       f' twinlog-unit record {FILE}')
    server.serve('start-address')

    def has(command, expect, addresses):
        said = server.run('sh', '-c', command, expect=expect)
        equal(held(server) - {'192.0.2.2'}, addresses, 'addresses')
        value, = re.findall(r'"serve-address": ?"(.*?)"',
                            sh(server, 'twinlog status slog0 --json'))
        equal(set(re.findall(r'(\S+)/', value)), addresses, 'the parameter')
        return said

    server.configure(*NODE, lines)
    has(reload, DONE, {ONE, '2001:db8::10', VLAN})
    server.configure(*NODE, line(VLAN))
    has('twinlog reload slog0', DONE, {VLAN})
    for command in ('twinlog reload slog0', reload):
        for bad, text in ((line(ONE, '192.0.2.11/24'), 'entry 2: expected'),
                          (line(ONE, '192.0.2.11/24 eth7'), 'interface eth7'),
                          (line(ONE, '192.0.2.2/24 eth0'), 'already has'),
                          (line(ONE, '192.0.2.0/24 eth0'), '.0 is the address'),
                          (NFS, 'serve-address=')):
            server.configure(*NODE, bad)
            said = has(command, FAILED, {VLAN})
            check(text in said and said.count('\n') == 1, said)


def test_clients():
    """Those of each address are called back after a move, even if the address
    came by a reload or its interface is late."""
    old, client = nfs_server(4)
    add_network(old, client)
    sh(client, 'ip address add fd00::1/64 dev eth0 nodad')
    old.write('/run/bin/sm-notify', SM_NOTIFY, 0o755)
    old.run(CLIENTS, FILE)
    old.serve('start-address')
    client.start(CONNECT, ONE, '')
    for address in (ONE, '127.0.0.1'):
        old.start(CONNECT, address, '127.0.0.1')
    pair.wait_for(lambda: old.has('/run/notified'), 'sm-notify', WAIT)
    old.configure(line(VLAN, ONE, SIX), NFS)
    old.serve('reload-address')
    for address in (SIX, VLAN):
        client.start(CONNECT, address, '')
    record = (f'# {VLAN}/24 #\n2049 198.51.100.1 \\d+\n# {ONE}/24 #\n'
              f'2049 192.0.2.1 \\d+\n# {SIX}/64 #\n2049 fd00::1 \\d+\n')
    pair.wait_for(lambda: re.fullmatch(
        record, read(old, f'{STATE}/connections')), 'the record', WAIT)
    equal(read(old, '/run/notified'), f'{ONE} 1 *\n', 'notifications')

    def move(interface, *addresses):
        pair.run(['nsenter', '-t', old.pid, '-n', 'ip', 'link', 'set',
                  interface, 'netns', new.pid])
        sh(new, f'sysctl -q net.ipv6.conf.{interface}.accept_dad=0;'
           f' ip link set {interface} up')
        if interface == 'eth0':
            await_link(new, client)
            new.serve('start-address')
        for one in addresses:
            pair.wait_for(lambda: client.has(f'/run/reset-{one}'), one, WAIT)

    new = Machine()
    for path in ('/run/tank', '/run/bin', '/etc/twinlog'):
        pair.run(['cp', '-aT', old.path(path), new.path(path)])
    sh(new, f'cd {STATE}/statd/sm; touch all dead {VLAN}')
    new.run(CLIENTS, FILE)
    move('eth0', ONE, SIX)
    pair.wait_for(lambda: 'fd00::1 ' not in read(new, f'{STATE}/connections'),
                  'a new record', WAIT)
    move('eth1', VLAN)
    pair.wait_for(lambda: os.listdir(new.path(f'{STATE}/statd/sm.bak'))
                  == ['dead'], 'only the unreached holder is queued', WAIT)
    equal(read(new, '/run/notified').splitlines(),
          [f'{words} 1 {VLAN} all dead'
           for words in (ONE, f'{SIX} -n', f'{VLAN} -n')], 'notifications')


def test_scope():
    def takes_over(old, name, *entries, full=False):
        new = prepared()
        sh(new, r'printf "\nuname -n >/run/scope" >>/run/bin/rpc.nfsd')
        if old:
            pair.run(['cp', '-aT', old.path('/run/tank'),
                      new.path('/run/tank')])
        if full:
            sh(new, '! cat /dev/zero >/run/tank/filler')
        new.configure(line(*entries), NFS)
        new.run(CLIENTS, FILE, 'all')
        equal(read(new, '/run/scope'), f'twinlog-{name}\n', f'with {entries}')
        return new

    other = '192.0.2.11/24 eth0'
    server = takes_over(takes_over(None, ONE, ONE), ONE, VLAN, SIX, ONE)
    takes_over(server, ONE, SIX, full=True)
    takes_over(server, '192.0.2.11', other)  # a copy at another site
    server.serve('start-address')
    server.configure(line(other), NFS)
    server.serve('reload-address')
    pair.wait_for(lambda: other in read(server, f'{STATE}/name'), other, WAIT)
    equal(read(server, '/run/ran').count('rpc.nfsd'), 1, 'starts of nfsd')
    sh(server, 'rm /run/scope; echo 0 >/proc/fs/nfsd/threads')
    equal(pair.wait_for(lambda: read(server, '/run/scope'), 'nfsd', WAIT),
          f'twinlog-{ONE}\n', 'the scope after a restart')
    takes_over(server, ONE, other)


if __name__ == '__main__':
    pair.main(test_kept, test_one_is_missing, test_reload,
              test_without_a_keeper, test_as_printed, test_clients, test_scope)
