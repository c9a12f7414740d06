"""The check names each fault that stops the services, and small defects stop
nothing.  The daemons are stand-ins; the resolver is the real one."""

import time

from lib import pair
from lib.pair import check, contains, equal
from lib.serving import (CLIENTS, FLOATING, NFSD, SCRIPT, STATE, WAIT, prepared,
                         read, reports, sh)

FILE = '/etc/twinlog/slog0.conf'
RAM = '/run/twinlog-nfs/ram'
UNITS = '/run/systemd/system'
ADDRESS = f'{FLOATING[4]}/24 dev eth0'
# The fault, its repair, what the check says, and the command that refuses.
# The refusals of systemd and nfsd are in tests/vm/test_service.py.
REFUSALS = (
    (f'sed -i s/eth0/eth9/ {FILE}', f'sed -i s/eth9/eth0/ {FILE}',
     'no interface eth9', 'start-address'),
    (f'ip address add {ADDRESS}', f'ip address del {ADDRESS}',
     'already has', 'start-address'),
    ('chmod -x bin/rpc.nfsd', 'chmod +x bin/rpc.nfsd',
     'rpc.nfsd is not installed', 'start-nfs'),
    (f'ln -s /dev/null {UNITS}/rpcbind.socket', f'rm {UNITS}/*',
     'needs rpcbind', 'start-nfs'),
    *((f'ln -s /dev/null {UNITS}/{unit}', f'rm {UNITS}/*', f'unmask {unit}',
       None)
      for unit in ('twinlog-nfs@.service', 'twinlog-serving@slog0.target',
                   'proc-fs-nfsd.mount')),
    ('echo Threads = 0 >nfs.conf', 'rm nfs.conf', 'no threads', 'start-nfs'),
    ('printf "vers%s = n\\n" 3 4.0 4.1 4.2 >nfs.conf',
     'printf "vers%s = %s\\n" 3 n 4 n 4.2 y >nfs.conf', 'vers4=', 'start-nfs'),
    ('printf "port = 9\\n[mountd]\\nport = 2049" >nfs.conf;'
     f' : >{NFSD}/portlist',
     f'rm nfs.conf {NFSD}/portlist', 'port 2049', None),
    ('echo tcp = no >nfs.conf', 'rm nfs.conf', 'would not start', 'start-nfs'),
    (f': >{NFSD}/portlist', f'rm {NFSD}/portlist', 'the NFS port 2049',
     'start-nfs'),
    ('echo 192.0.2.1 >host', 'echo \'"::1, 0.0.0.0"\' >host', 'host=', None),
    (f'echo {FLOATING[4]} >host', 'sysctl -q net.ipv4.ip_nonlocal_bind=1',
     'host=', None))
ETAB = '/var/lib/nfs/etab'
OWN = '/etc/exports.d/zz-twinlog.exports'
ZFS_EXPORTS = '/etc/exports.d/zfs.exports'
# It drops a name that does not resolve, and the rest of a file at "sqash".
EXPORTFS = f'''#!/usr/bin/python3 -S
import glob, os, re, socket, sys
table, status = {{}}, 0
ignored = os.path.exists('/run/ignored') and open('/run/ignored').read()
for file in glob.glob('/etc/exports') + sorted(glob.glob('/etc/exports.d/*s')):
    text = open(file).read().replace('\\\\\\n', '')
    for path, client, options in re.findall(r'(?m)^(/.*?) +(.*)(\\(.*)', text):
        if 'sqash' in options:
            status = 1
            break
        try:
            if client.isalpha():
                socket.gethostbyname(client)
        except OSError:
            continue
        if path != ignored:
            table.setdefault(f'{{path}} {{client}}', options)
with open('{ETAB}.new', 'w') as new:
    new.writelines(f'{{key}}{{value}}\\n' for key, value in table.items())
if os.system('cmp -s {ETAB}.new {ETAB}'):
    os.rename('{ETAB}.new', '{ETAB}')
sys.exit(status)'''
# It answers with the code in /run/rcode, and is silent without that file.
NAME_SERVER = """import os, socket, time
server = socket.socket(type=socket.SOCK_DGRAM)
server.bind(('127.0.0.1', 53))
print(flush=True)
while True:
    query, sender = server.recvfrom(512)
    with open('/run/queries', 'a') as queries:
        print(time.time(), file=queries)
    if os.path.exists('/run/rcode'):
        flags = bytes((0x81, 0x80 | int(open('/run/rcode').read() or 2)))
        server.sendto(query[:2] + flags + query[4:], sender)"""
SERVFAIL, NXDOMAIN = '2', '3'


def start(server):
    server.run(CLIENTS, FILE, 'all')
    server.serve('start-address')


def test_refusals():
    server = prepared()
    for fault, repair, words, command in REFUSALS:
        sh(server, f'cd /run; {fault}')
        server.refuses('check', words)
        if command:
            server.refuses(command, words)
        sh(server, f'cd /run; {repair}')
        equal(server.serve('check'), '', f'problems after {repair}')
    server.write('/run/port', '2050\n')
    start(server)
    server.serve('check')  # its own address and port are no problem
    reports(server, 'nfs', 'state=down', f'{FLOATING[4]} refuses')


def with_records():
    server = prepared()
    sh(server, f'mkdir -p {STATE}/cld; echo old >{STATE}/cld/main.sqlite')
    return server


def test_state_at_start():
    for fault, repair, words, kept in (
            (f'chown -R nobody {STATE}', f'chown -R root {STATE}', 'chown -R',
             ''),
            (f'chmod 777 {STATE}/cld', f'chmod -R go-w {STATE}', 'go-w', ''),
            ('mount -o remount,ro /run/tank', 'mount -o remount,rw /run/tank',
             'Read-only', 'old\n')):
        server = with_records()
        sh(server, fault)
        start(server)
        reports(server, 'nfs', 'state=degraded', words)
        equal(read(server, f'{RAM}/cld/main.sqlite'), kept, 'the records')
        sh(server, repair)
        reports(server, 'nfs', 'state=up')
        equal(sh(server, f'find {STATE} -user nobody'), '', "a user's files")


def test_damaged_database():
    server = with_records()
    server.write('/run/bin/nfsdcld', read(server, '/run/bin/nfsdcld').replace(
        'with open',
        "assert not os.listdir('/run/twinlog-nfs/cld')\nwith open"), 0o755)
    start(server)
    reports(server, 'nfs', 'state=up')
    equal(read(server, f'{STATE}/cld/main.sqlite'), '', 'the database')


def without(daemon, other):
    server = with_records()
    sh(server, f'mkdir -p {STATE}/statd/sm; touch {STATE}/statd/sm/holder;'
       f' mount --bind /bin/false /run/bin/{daemon}')
    start(server)
    reports(server, 'nfs', 'partial=yes', f'{daemon} is not running')
    equal(read(server, f'{NFSD}/threads'), '8\n', 'the threads')
    sh(server, f'kill -0 $(cat /run/{other}.pid)')
    return server


def returns(server, daemon, state, starts):
    sh(server, f'umount -l /run/bin/{daemon}')
    reports(server, 'nfs', f'state={state}')
    equal(read(server, '/run/ran').count('rpc.nfsd --grace'), starts, 'starts')
    equal(read(server, f'{STATE}/cld/main.sqlite'), 'old\n', 'the records')


def test_without_recorders():
    """Files are served, and no grace period follows one that has ended."""
    server = without('rpc.statd', 'nfsdcld')
    pair.stays(lambda: not server.has('/run/notified'), 2,
               'a client is told to reclaim, but cannot')
    returns(server, 'rpc.statd', 'up', 1)
    pair.wait_for(lambda: 'holder' in read(server, '/run/notified'),
                  'the lock holder is notified', WAIT)
    for ended, state, starts in (('N', 'up', 2), ('Y', 'degraded', 1)):
        server = without('nfsdcld', 'rpc.statd')
        server.write(f'{NFSD}/v4_end_grace', ended)
        returns(server, 'nfsdcld', state, starts)
    server = without('rpc.statd', 'nfsdcld')
    sh(server, '! cat /dev/zero >/run/tank/filler')
    pair.wait_for(lambda: server.has(RAM), 'the records move', WAIT)


def with_exportfs():
    server = prepared()
    server.write('/run/bin/exportfs', EXPORTFS, 0o755)
    sh(server, 'mkdir -p /etc/exports.d')
    return server


def exports(server, *entries):
    pair.wait_for(lambda: sorted(read(server, ETAB).splitlines())
                  == sorted(entries), f'the exports {entries}', WAIT)


def test_bad_export():
    """The real exportfs does the same in tests/vm/test_service.py."""
    server = with_exportfs()
    server.write('/etc/exports', '# one\n/a \\\n x.*(ro)\n/a g.*(sqash)\n'
                 '/a *(rw)\n/b *(rw)')
    server.refuses('check', 'line 4 of /etc/exports')
    check(not server.has(ETAB), 'the check has exported')
    start(server)
    kept = ('/a x.*(ro)', '/b *(rw)')
    equal(sorted(read(server, ETAB).splitlines()), list(kept), 'at the start')
    reports(server, 'nfs', 'state=degraded', 'partial=yes', 'line 4 of')
    sh(server, 'sed -i /^.b/d /etc/exports')
    exports(server, kept[0])
    sh(server, 'sed -i s/sqash/ro/ /etc/exports')
    reports(server, 'nfs', 'state=up')
    exports(server, kept[0], '/a g.*(ro)', '/a *(rw)')
    check(not server.has(OWN), 'the file outlives the fault')

    server.write('/etc/exports', '')
    server.write(ZFS_EXPORTS, '/c *(sqash)\n/d *(rw)\n/e *(rw)\n')
    sh(server, 'exportfs -r || true')
    exports(server, '/d *(rw)', '/e *(rw)')
    reports(server, 'nfs', 'state=degraded', 'the sharenfs of /c')
    server.serve('stop-nfs')
    check(not server.has(OWN), 'the file outlives the server')


def test_control_characters():
    server = with_exportfs()
    server.write('/etc/exports', '/a *(sqash\x1b[2J\x9b\u202e)\n')
    server.refuses('check', r'sqash\u001b[2J\u009b\u202e')


def test_judged_by_result():
    """A withdrawn export is missing too, but is not restored."""
    server = with_exportfs()
    server.write('/etc/exports', '/a *(rw)\n/b *(rw)\n')
    server.write('/run/ignored', '/b')
    start(server)
    reports(server, 'nfs', 'partial=yes', '/b is not exported to *')
    server.write(ETAB, '/c *(rw)\n')
    pair.stays(lambda: '/a' not in read(server, ETAB), 3, 'it is restored')
    sh(server, 'rm /run/ignored;'
       ' touch -d yesterday /run/twinlog-nfs/exports /etc/exports')
    reports(server, 'nfs', 'state=up')
    exports(server, '/a *(rw)', '/b *(rw)')
    server.write(ETAB, '/a *(rw)\n')
    pair.stays(lambda: '/b' not in read(server, ETAB), 4, 'it is restored')
    reports(server, 'nfs', 'partial=yes', '/b is not exported to *')
    server.write(ETAB, '/a *(rw)\n/b *(rw)\n')
    reports(server, 'nfs', 'state=up')


def test_newer_systems():
    """Two pools of threads, no NFSv4.0 by default, a flush by netlink, and
    another name for the account of rpc.statd."""
    server = prepared()
    server.write('/run/bin/exportfs', SCRIPT + 'ip link >>/run/links', 0o755)
    server.write('/etc/exports', '/a *(rw)\n')
    server.serve('check')
    links = read(server, '/run/links')
    check('lo:' in links and 'eth0' not in links, f"the trial's links: {links}")
    sh(server, f'''mkdir -p {STATE} /var/lib/nfs/statd/sm
        chown 29:29 /var/lib/nfs/statd/sm; echo 8 8 >{NFSD}/pool_threads
        echo 2049 192.0.2.3 700 >{STATE}/connections''')
    start(server)
    equal(read(server, f'{NFSD}/pool_threads'), '1 1\n', 'the first threads')
    equal(sh(server, f'stat -c %u {STATE}/statd/sm'), '29\n', 'the owner')
    contains(read(server, '/run/ran'), [' -V4.0\n'], 'the versions')
    pair.wait_for(lambda: read(server, f'{NFSD}/pool_threads') == '8 8\n',
                  'all threads', 3 * WAIT)


def test_state_while_serving():
    server = with_records()
    start(server)
    sh(server, f'chown -R nobody {STATE}')
    reports(server, 'nfs', 'state=degraded', 'chown -R')
    equal(sh(server, f'find {RAM} -user nobody'), '', "a user's files")
    sh(server, f'chown -R root {STATE}')
    reports(server, 'nfs', 'state=up')
    equal(read(server, f'{STATE}/cld/main.sqlite'), 'old\n', 'the records')
    server = with_records()
    start(server)
    sh(server, f'mv {STATE} /run/tank/deleted')
    pair.wait_for(lambda: server.has(f'{STATE}/statd/sm'), 'it returns', WAIT)


def with_guest(network):
    server = with_exportfs()
    sh(server, """cd /etc; rm -f resolv.conf
        echo 192.0.2.7 guest >hosts; echo hosts: files dns >nsswitch.conf
        echo nameserver 127.0.0.1 >resolv.conf
        echo options timeout:1 attempts:1 >>resolv.conf""")
    server.start(NAME_SERVER)
    server.write('/etc/exports', f'/a guest(ro)\n{network}\n')
    start(server)
    exports(server, '/a guest(ro)', network)
    return server


def test_name_server():
    """Three servers wait side by side for the lookup of each minute."""
    network = '/a 192.0.2.0/24(rw)'
    stale = with_guest(network)
    stale.write('/run/rcode', NXDOMAIN)
    sh(stale, 'sed -i s/guest/gone/ /etc/exports')
    stale.serve('reload-nfs')
    began = time.time()
    deleted, server = with_guest(network), with_guest(network)
    deleted.write('/run/rcode', NXDOMAIN)

    # The addresses stand by, until an exportfs drops the name.
    sh(server, f'rm {STATE}/hosts')
    pair.wait_for(lambda: server.has(f'{STATE}/hosts'), 'a lookup', 60 + WAIT)
    for machine in (deleted, server):
        machine.write('/etc/hosts', '')
    pair.wait_for(lambda: server.has(OWN), 'the next lookup', 60 + WAIT)
    exports(server, '/a guest(ro)', network)
    contains(read(server, OWN), ['/a 192.0.2.7(ro)'], 'the own exports')
    server.write(ETAB, f'{network}\n')
    exports(server, '/a 192.0.2.7(ro)', network)
    reports(server, 'nfs', 'state=degraded', 'guest does', 'keeps')
    check('partial' not in read(server, '/run/twinlog-slog0.nfs-health'),
          'a client counts as missing')

    sh(server, 'echo "/b admin(rw)" >>/etc/exports')
    server.serve('reload-nfs')
    exports(server, '/a 192.0.2.7(ro)', network)
    reports(server, 'nfs', 'partial=yes', 'admin, like others, does not')
    server.write('/etc/hosts', '192.0.2.8 guest admin\n')
    reports(server, 'nfs', 'state=up')
    exports(server, '/a guest(ro)', '/b admin(rw)', network)

    # With this order, getaddrinfo gives the same error for both answers.
    server.write('/run/rcode', SERVFAIL)
    server.write('/etc/nsswitch.conf', 'hosts: dns files\n')
    server.write('/etc/hosts', '192.0.2.8 admin\n')
    server.serve('reload-nfs')
    exports(server, '/a 192.0.2.8(ro)', '/b admin(rw)', '/b 192.0.2.8(rw)',
            network)
    server.write('/run/rcode', NXDOMAIN)
    server.serve('reload-nfs')
    exports(server, '/b admin(rw)', network)

    # Without a command or a change of the table, the lookup drops the name.
    pair.wait_for(lambda: 'guest' not in read(deleted, ETAB), 'it is dropped',
                  60 + WAIT)
    exports(deleted, network)
    equal(read(deleted, f'{STATE}/hosts'), '{}', 'the stored addresses')

    # A lasting fault is looked up once a minute; a former client is pruned.
    time.sleep(max(0, began + 35 - time.time()))
    asked = [float(at) - began for at in read(stale, '/run/queries').split()]
    rounds = [at for last, at in zip(asked, asked[1:]) if at > last + 3]
    check(sum(at < 60 for at in rounds) <= 2, f'lookups at {rounds}')
    equal(read(stale, f'{STATE}/hosts'), '{}', 'the former client')


def test_late_export():
    """A name that is not exported now stays while it could not be learned."""
    network = '/a 192.0.2.0/24(rw)'
    server = with_guest(network)
    pair.wait_for(lambda: server.has(f'{STATE}/hosts'), 'a lookup', WAIT)
    server.write('/run/rcode', SERVFAIL)
    server.write('/etc/exports', f'{network}\n')
    server.write('/etc/hosts', '')
    server.serve('reload-nfs')
    pair.wait_for(lambda: server.has('/run/queries'), 'a last lookup', WAIT)
    pair.stays(lambda: 'guest' in read(server, f'{STATE}/hosts'), 2,
               'the name is forgotten')


if __name__ == '__main__':
    pair.main(test_refusals, test_state_at_start, test_state_while_serving,
              test_damaged_database, test_without_recorders,
              test_bad_export, test_control_characters, test_judged_by_result,
              test_newer_systems, test_name_server, test_late_export)
