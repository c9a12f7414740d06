"""twinlog-serve restores the address and the parts of the NFS server,
serves a full pool, and tracks the NFSv4 clients.  The daemons and the kernel's
server are stand-ins.
"""

import sqlite3
from pathlib import Path

from lib import network, pair
from lib.pair import check, equal
from lib.serving import (CLIENTS, FLOATING, NFSD, SCRIPT, SERVE, STATE, WAIT,
                         connected, prepared, read, reports, sh)

RAM = '/run/twinlog-nfs/ram'
OPEN = 'open, access: rw, deny: --, '
HOLDERS = {'delegate': ['deleg, access: r, '], 'locker': [OPEN, 'lock, ', OPEN],
           'sharer': ['open, access: r-, deny: -w, '], 'unreadable': None}


def test_address():
    """It returns, unless the unit has stopped or the peer has it."""
    def recreate(server, peer, family):
        server.run('ip', 'link', 'del', 'eth0')
        reports(server, 'address', 'state=down', 'eth0 does not exist')
        pair.run(['nsenter', '-t', server.pid, '-n', 'ip', 'link', 'add',
                  'eth0', 'type', 'veth', 'peer', 'eth0', 'netns', peer.pid])
        sh(peer, 'sysctl -q net.ipv6.conf.eth0.accept_dad=0;'
           ' ip link set eth0 up')

    def replaced(server, peer, family):
        recreate(server, peer, family)
        sh(peer, f'ip address add {FLOATING[family]}/{network.LENGTH[family]}'
           ' dev eth0')

    def flush(server, peer, family):
        sh(server, 'ip address flush dev eth0 scope global')

    def down(server, peer, family):
        sh(server, 'ip link set eth0 down; ip address flush dev eth0')
        reports(server, 'address', 'state=down', 'failures=1', 'eth0 is down')

    def stopped(server, peer, family):
        down(server, peer, family)
        server.serve('stop-address')

    sites = [(fault, *connected(family), family) for family in FLOATING
             for fault in (stopped, replaced, recreate, down, flush)]
    for _, server, _, _ in sites:
        server.serve('start-address')
    for fault, server, peer, family in sites:
        fault(server, peer, family)
        sh(server, 'ip link set eth0 up')
    for fault, server, _, family in reversed(sites):
        if fault is replaced:
            reports(server, 'address', 'state=unreachable', 'another machine')
        elif fault is not stopped:
            reports(server, 'address', 'state=up', 'failures=1')
        equal(FLOATING[family] in server.addresses(),
              fault not in (stopped, replaced), f'{fault.__name__}, {family}')


def test_two_interfaces():
    """Its own ARP request, by way of a switch, is not from another machine."""
    server, _ = connected()
    sh(server, 'ip link del eth0; ip link add eth0 type veth peer eth1;'
       ' ip link set eth0 up; ip link set eth1 up;'
       ' ip route add 192.0.2.99 dev eth1')
    server.serve('start-address')
    sh(server, 'ip address flush dev eth0 scope global')
    reports(server, 'address', 'state=up', 'failures=1')
    server.run('python3', '-Sc', f'''import socket
udp = socket.socket(type=socket.SOCK_DGRAM)
udp.bind(('{FLOATING[4]}', 0))
udp.sendto(b'', ('192.0.2.99', 9))''')
    pair.stays(lambda: 'has the address' not in server.said(), 1,
               'it has given way to itself')


def start(server):
    server.run(CLIENTS, '/etc/twinlog/slog0.conf', 'all')
    server.serve('start-address')


def restores(server, fault, program):
    """FAULT makes PROGRAM run, and no other fault restarts the threads."""
    sh(server, f': >/run/ran; {fault}')
    pair.wait_for(lambda: program in read(server, '/run/ran'), fault, WAIT)
    sh(server, 'rm /run/twinlog-slog0.nfs-health')
    reports(server, 'nfs', 'state=up')
    equal('rpc.nfsd' in read(server, '/run/ran'), program == 'rpc.nfsd',
          f'a grace period after {fault}')


def is_notified(server, host):
    pair.wait_for(lambda: f'sm.bak/{host}' in read(server, '/run/notified'),
                  f'{host} is notified', WAIT)


def test_nfs():
    server = prepared()
    server.run('rpcbind')
    start(server)
    server.write(f'{STATE}/statd/sm/holder', '')
    for name in ('rpc.mountd', 'rpc.statd', 'nfsdcld', 'rpc.idmapd', 'rpcbind'):
        restores(server, f'kill -KILL $(cat /run/{name}.pid)', name)
    restores(server, 'kill -STOP $(cat /run/rpc.mountd.pid)', 'rpc.mountd')
    reports(server, 'nfs', 'failures=2')
    restores(server, ': >/var/lib/nfs/etab', 'exportfs')
    pair.wait_for(lambda: server.has(f'{STATE}/statd/recent/holder'),
                  'the lock holder is remembered', WAIT)
    restores(server, f'rm {STATE}/statd/sm/holder; echo 0 >{NFSD}/threads',
             'rpc.nfsd')
    is_notified(server, 'holder')
    for fault in (f': >{NFSD}/portlist', 'touch /run/unregistered',
                  'cd /run/rpc_pipefs/nfsd; touch new; mv new cld'):
        restores(server, fault, 'rpc.nfsd')
    sh(server, f'touch /run/broken-rpc.nfsd; echo 0 >{NFSD}/threads')
    reports(server, 'nfs', 'state=down', 'does not start', 'failures=5')
    restores(server, 'rm /run/broken-rpc.nfsd', 'rpc.nfsd')

    # Neither the removal of the last export nor a slow answer is a failure.
    restores(server, 'kill -STOP $(cat /run/rpcbind.pid);'
             ' : >/run/exports >/var/lib/nfs/etab', 'exportfs')
    reports(server, 'nfs', 'state=up', 'nothing is exported')
    equal(read(server, '/run/ran'), 'exportfs -r\n', 'programs')


def test_two_faults():
    """A daemon that does not start holds up no other."""
    server = prepared()
    start(server)
    sh(server, 'cd /run; : >ran; touch broken-rpc.statd;'
       ' kill -KILL $(cat rpc.statd.pid nfsdcld.pid)')
    pair.wait_for(lambda: 'nfsdcld' in read(server, '/run/ran'), 'nfsdcld',
                  WAIT)
    reports(server, 'nfs', 'state=down', 'rpc.statd')


def test_full():
    fill = '! cat /dev/zero >/run/tank/filler'
    server = prepared()
    sh(server, f'mkdir -p {STATE}/statd/sm {STATE}/cld; cd {STATE};'
       f' touch statd/sm/holder; echo old >cld/main.sqlite; {fill}')
    start(server)
    reports(server, 'nfs', 'state=degraded')
    is_notified(server, 'holder')
    record = ('echo {} >>/proc/$(cat /run/nfsdcld.pid)/root'
              '/run/twinlog-nfs/cld/main.sqlite')
    sh(server, record.format('RAM'))
    equal(read(server, f'{STATE}/cld/main.sqlite'), 'old\n', 'on the pool')
    restores(server, 'rm /run/tank/filler', 'nfsdcld')
    check(not server.has(f'{STATE}/statd/sm/holder'), 'an old record is back')
    sh(server, f'{record.format("pool")}; {fill}')
    reports(server, 'nfs', 'state=degraded', 'failures=0')
    for place in (STATE, RAM):
        equal(read(server, f'{place}/cld/main.sqlite'), 'old\nRAM\npool\n',
              f'the records in {place}')
    restores(server, 'rm /run/tank/filler', 'nfsdcld')
    sh(server, fill)
    reports(server, 'nfs', 'state=degraded')
    sh(server, ': >/run/ran; rm /run/tank/filler')
    pair.stays(lambda: not read(server, '/run/ran'), 2.5,
               'each change of the free space restarts the daemons')


def test_full_at_first_start():
    """Not even a directory can be created."""
    server = prepared()
    sh(server, '! cat /dev/zero >/run/tank/filler;'
       ' mount -o remount,nr_inodes=2 /run/tank')
    start(server)
    reports(server, 'nfs', 'state=degraded')
    sh(server, ': >/run/ran; mount -o remount,size=8M /run/tank')
    pair.stays(lambda: not read(server, '/run/ran'), 2.5,
               'space that cannot be used has restarted a daemon')
    restores(server, 'mount -o remount,nr_inodes=99 /run/tank', 'nfsdcld')
    check(server.has(f'{STATE}/statd/sm'), 'the state is not on the pool')


def test_private_rpcbind():
    """It runs without its socket unit, and later refuses UDP."""
    server = prepared()
    sh(server, 'ln -s /dev/null /run/systemd/system/rpcbind.socket; rpcbind')
    server.start('''import socket, time
local = socket.create_server('/run/rpcbind.sock', family=socket.AF_UNIX)
print(flush=True)
time.sleep(600)''')
    equal(server.serve('check'), '', 'problems')
    start(server)
    restores(server, 'cd /run; kill -KILL $(cat rpcbind.pid rpc.mountd.pid)',
             'rpc.mountd')
    check('rpcbind' not in read(server, '/run/ran'), 'rpcbind was started')


def test_only_v4():
    server = prepared()
    sh(server, 'ln -s /dev/null /run/systemd/system/rpcbind.socket')
    server.refuses('check', 'systemctl unmask rpcbind')
    server.write('/run/vers3', 'No\n')
    equal(server.serve('check'), '', 'problems')
    start(server)
    check('rpcbind' not in read(server, '/run/ran'), 'rpcbind was started')
    restores(server, f'echo 0 >{NFSD}/threads', 'rpc.nfsd')
    check(not server.has('/run/rpc.statd.pid'), 'rpc.statd was started')


def test_no_needless_stop():
    """Only a server that has threads or listeners is stopped at the start, and
    never twinlog's own."""
    for listeners in ('', 'tcp 2049\n'):
        server = prepared()
        server.write(f'{NFSD}/threads', '0\nuntouched\n')
        server.write(f'{NFSD}/portlist', listeners)
        server.write('/run/port', '2050\n')  # the stand-in listens already
        server.write('/run/bin/exportfs',
                     f'{SCRIPT}cp {NFSD}/threads /run/threads', 0o755)
        start(server)
        equal('untouched' in read(server, '/run/threads'), not listeners,
              f'the stop is skipped with the listeners {listeners!r}')
        pair.contains(server.serve('start-nfs', 'slog0', pair.FAILED),
                      ['already serves NFS for slog0; see systemctl status'],
                      'a second start')


def test_slow_stop():
    """stop-nfs removes its claim, although systemd has sent SIGTERM."""
    server = prepared()
    server.refuses('start-nfs', 'not on a mounted ZFS dataset')
    server.write(f'{NFSD}/threads', '8\n')
    sh(server, f'''cd /run/twinlog-nfs; test -L volume; exec 3>lock; flock 3
        {SERVE} stop-nfs /etc/twinlog/slog0.conf 3>&- &
        until grep -q twinlog /proc/$!/comm && ls -l /proc/$!/fd | grep -q lock$
        do sleep 0.1; kill -0 $!; done
        kill $!; flock -u 3; wait $!; test ! -L volume''')
    equal(read(server, f'{NFSD}/threads'), '0\n', 'the threads')


def restart(server):
    """The lease and the grace period of a new server."""
    restores(server, f'echo 0 >{NFSD}/threads', 'rpc.nfsd')
    lease, grace = (int(read(server, f'{NFSD}/nfsv4{name}time'))
                    for name in ('lease', 'grace'))
    pair.contains(read(server, '/run/ran'), [f'--grace-time {grace} '],
                  'the option that overrides nfs.conf')
    return lease, grace


def test_times():
    """The grace period covers the previous lease until it has once ended."""
    server = prepared()
    start(server)
    equal(restart(server), (90, 90), 'the defaults')
    sh(server, 'echo 10 >/run/lease-time; echo 20 >/run/grace-time')
    for _ in range(2):
        equal(restart(server), (10, 90), 'the times after a longer lease')
    server.write(f'{NFSD}/v4_end_grace', 'Y\n')
    pair.wait_for(lambda: 'lease=10\n' in read(server, f'{STATE}/times'),
                  'the short lease is recorded', WAIT)
    equal(restart(server), (10, 20), 'the times of nfs.conf')


def add_client(server, name, address, status, seconds, states=(OPEN,)):
    sh(server, f'mkdir -p /proc/fs/new {NFSD}/clients; : >/proc/fs/new/ctl')
    server.write('/proc/fs/new/info', f'clientid: 0x1\n'
                 f'address: "{address}:700"\nstatus: {status}\n'
                 f'seconds from last renew: {seconds}\n'
                 f'name: "Linux NFSv4.2 {name}"\nminor version: 2\n')
    if states is not None:
        server.write('/proc/fs/new/states', ''.join(
            f'- 0x0000000{n}a1b2c3d4: {{ type: {state}superblock: "00:2a:7",'
            f' filename: "data/{OPEN}" }}\n' for n, state in enumerate(states)))
    sh(server, f'mv /proc/fs/new {NFSD}/clients/{name}')


def test_without_v42():
    """Setup's file turns that version off, unless nfs.conf or a client has it.
    """
    server, mark = prepared(), f'{STATE}/no-nfs-4.2'

    def starts_v42():
        restart(server)
        return '-N4.2' not in read(server, '/run/ran').rpartition('rpc.nfsd')[2]
    start(server)
    server.write(mark, '')
    check(not starts_v42(), 'NFSv4.2 is on')
    server.write('/run/nfs.conf', 'vers4.2 = y\n')
    check(starts_v42(), 'nfs.conf is ignored')
    server.write(f'{NFSD}/versions', '+3 +4 +4.1 +4.2\n')
    add_client(server, 'early', '192.0.2.5', 'confirmed', 0)
    pair.wait_for(lambda: not server.has(mark), 'the file is deleted', WAIT)


def test_expiry():
    """A server that hears only itself expires nobody, and no server expires a
    client that may hold a lock."""
    alone, server = prepared(), prepared()
    for machine in (alone, server):
        add_client(machine, 'own4', FLOATING[4], 'confirmed', 0)
        add_client(machine, 'own6', '[::1]', 'confirmed', 0)
        add_client(machine, 'busy', '192.0.2.5', 'confirmed', 500)
        add_client(machine, 'garbled', '192.0.2.6', 'courtesy', '?')
        add_client(machine, 'gone', '192.0.2.7', 'courtesy', 500)
        add_client(machine, 'vanished', '192.0.2.8', 'courtesy', 500, ())
        for name, states in HOLDERS.items():
            add_client(machine, name, '192.0.2.9', 'courtesy', 500, states)
        start(machine)
        sh(machine, f'cd {NFSD}; echo 2 >nfsv4leasetime; echo Y >v4_end_grace')
    pair.wait_for(lambda: '192.0.2.7 Linux NFSv4.2 gone\n' in
                  read(alone, f'{STATE}/nfsv4-clients'), 'the addresses', WAIT)
    add_client(server, 'idle', '[fd00::8]', 'confirmed', 0)
    pair.wait_for(lambda: 'expired the NFSv4 client vanished at 192.0.2.8'
                  in server.said(), 'the expiry', 6 * WAIT, 0.2)
    for machine, expired in (
            (alone, ''), (server, 'gone/ctl:expire\nvanished/ctl:expire\n')):
        sh(machine, f'cd {NFSD}/clients; grep . */ctl >/run/ctl || :')
        equal(read(machine, '/run/ctl'), expired, 'expired clients')
        equal(read(machine, '/run/twinlog-nfs/grace').splitlines()[4:],
              ['silent=4', *(f'silent{n}={name} at 192.0.2.9'
                             for n, name in enumerate(HOLDERS))], 'the report')


def test_awaited():
    def shows(*lines):
        pair.wait_for(lambda: read(server, '/run/twinlog-nfs/grace')
                      .splitlines()[2:] == list(lines), str(lines), WAIT)

    records = sqlite3.connect(':memory:', isolation_level=None)
    records.execute('CREATE TABLE grace AS SELECT 11 current, 10 recovery')
    for epoch, ids in (
            (10, [b'back', b'\0\x1b\n"\xff', b'Linux NFSv4.1 1f/web',
                  b'Linux NFSv4.2 db', b'\xfe' * 1024]),
            (11, [b'back', b'new'])):
        records.execute(f'CREATE TABLE "rec-{epoch:016x}" (id BLOB)')
        records.executemany(f'INSERT INTO "rec-{epoch:016x}" VALUES (?)',
                            zip(ids))
    server = prepared()
    database = f'{STATE}/cld/main.sqlite'
    sh(server, f'mkdir -p {STATE}/cld; echo N >{NFSD}/v4_end_grace;'
       f' seq 999 >{database}')
    server.write(f'{STATE}/nfsv4-clients', '192.0.2.6 Linux NFSv4.2 db2\n'
                 'fd00::7 Linux NFSv4.2 db\n')
    start(server)
    shows('awaited=0', 'ended=no')
    Path(server.path(database)).write_bytes(records.serialize())
    shows('awaited=4', 'ended=no', r'client0=\x00\x1b\x0a\x22\xff',
          'client1=web', 'client2=db at fd00::7',
          'client3=' + r'\xfe' * 16 + '...')
    server.write(f'{database}-journal', '')
    shows('awaited=0', 'ended=no')
    check(read(server, f'{STATE}/nfsv4-clients'), 'the addresses are lost')
    server.write(f'{NFSD}/v4_end_grace', 'Y\n')
    shows('awaited=0', 'ended=yes')


if __name__ == '__main__':
    pair.main(test_address, test_nfs, test_full, test_full_at_first_start,
              test_two_faults, test_two_interfaces, test_private_rpcbind,
              test_only_v4, test_no_needless_stop, test_expiry, test_awaited,
              test_times, test_without_v42, test_slow_stop)
