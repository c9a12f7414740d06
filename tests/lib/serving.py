"""Machines for twinlog-serve, in network, mount and pid namespaces."""

import json
import os
import subprocess
from pathlib import Path

from lib import network, pair
from lib.pair import DONE, FAILED

SERVE = os.path.join(pair.BUILD, 'client/twinlog-serve')
CLIENTS = os.path.join(pair.BUILD, 'tests/integration/twinlog-serve-clients')
FLOATING = {4: '192.0.2.10', 6: 'fd00::10'}
NFS_PROGRAMS = ('rpc.nfsd', 'rpc.mountd', 'exportfs', 'nfsdcld', 'rpc.statd',
                'sm-notify', 'rpcbind', 'systemctl')
STATE = '/run/tank/nfs/state'
LISTEN = '''import socket, time
listeners = [socket.create_server(('', 2049), family=family)
             for family in (socket.AF_INET, socket.AF_INET6)]
print(flush=True)
time.sleep(600)'''
SM_NOTIFY = '''#!/bin/sh
cd "$3" && echo "$5 $(getent hosts "$5" | wc -l)" sm/* sm.bak/* >/run/new &&
  rm sm.bak/* 2>/dev/null && mv /run/new /run/notified
'''
# A /run and an /etc/twinlog of its own, and no NFS server in sight.
PRIVATE = '''mount -t tmpfs -o mode=755 none /run && cd /run &&
mkdir etc work bin &&
mount -t overlay -o lowerdir=/etc,upperdir=etc,workdir=work none /etc &&
mkdir -p /etc/twinlog && mount -t tmpfs -o mode=755 none /etc/twinlog &&
for name in /sbin/rpc.nfsd /usr/sbin/rpc.nfsd; do
  [ ! -e $name ] || mount --bind /dev/null $name || exit
done && echo ready && exec sleep infinity'''
WAIT = 20  # seconds
NFSD = '/proc/fs/nfsd'
SCRIPT = '''#!/bin/sh
echo "${0##*/} $*" >>/run/ran
[ ! -e "/run/broken-${0##*/}" ] || exit 1
'''
DAEMON = 'read -r _ </run/never & echo $! >"/run/${0##*/}.pid"'
PROGRAMS = {
    'rpc.mountd': DAEMON, 'rpc.statd': DAEMON, 'rpc.idmapd': DAEMON,
    'rpc.nfsd': f'''echo 8 >{NFSD}/threads; echo tcp 2049 >{NFSD}/portlist
rm -f /run/unregistered''',
    'exportfs': 'cat /run/exports >/var/lib/nfs/etab',
    'nfsconf': '''cd /run; echo [nfsd]
grep -s . vers3 lease-time grace-time host port | sed 's/:/ = /'
cat nfs.conf 2>/dev/null''',
    'systemctl': 'case $* in *rpcbind.service) rpcbind ;; esac'}
NFSDCLD = '''#!/usr/bin/python3 -S
import ctypes, os, time
with open('/run/nfsdcld.pid', 'w') as pid, open('/run/ran', 'a') as ran:
    print(os.getpid(), file=pid)
    print('nfsdcld', file=ran)
ctypes.CDLL(None).inotify_init()
time.sleep(600)'''
RPCBIND = '''#!/usr/bin/python3 -S
import os, socket, struct
udp = socket.socket(type=socket.SOCK_DGRAM)
udp.bind(('127.0.0.1', 111))
child = os.fork()
while not child:
    call, sender = udp.recvfrom(99)
    port = 0 if os.path.exists('/run/unregistered') else 2049
    udp.sendto(call[:4] + struct.pack('!6I', 1, 0, 0, 0, 0, port), sender)
with open('/run/rpcbind.pid', 'w') as pid:
    print(child, file=pid)'''


class Machine:
    nodes = ()  # whose logs are shown

    def __init__(self):
        network.requires_network()
        self.started = []
        self.holder = subprocess.Popen(
            ['unshare', '--net', '--mount', '--pid', '--fork', '--kill-child',
             'sh', '-c', PRIVATE], stdout=subprocess.PIPE, text=True,
            preexec_fn=pair.die_with_parent)
        pair.stop_at_end(self)
        if not self.holder.stdout.readline():
            pair.skip('no namespaces')
        self.pid = self.holder.pid
        self.run('ip', 'link', 'set', 'lo', 'up')

    def stop(self):
        self.holder.kill()
        for process in (self.holder, *self.started):
            process.wait()
            process.stdout.close()

    def inside(self, *words):
        """What WORDS leave running is killed with the machine."""
        return ['nsenter', '-t', str(self.pid), '-n', '-m',
                f'--pid=/proc/{self.pid}/ns/pid_for_children', 'env',
                'PATH=/run/bin:/usr/sbin:/usr/bin:/sbin:/bin', *words]

    def run(self, *words, expect=DONE):
        """The output of WORDS.  A pipe would wait for their children."""
        with open(self.path('/run/output'), 'a+') as output:
            start = output.tell()
            status = subprocess.call(self.inside(*words), stdout=output,
                                     stderr=output, timeout=60)
            output.seek(start)
            text = output.read()
        pair.equal(status, expect, f'{" ".join(words)}: {text}')
        return text

    def said(self):
        """All that its programs have written."""
        with open(self.path('/run/output')) as output:
            return output.read()

    def start(self, program, *words):
        """A Python program, until it has printed a line."""
        process = subprocess.Popen(
            self.inside('python3', '-c', program, *words),
            stdout=subprocess.PIPE)
        self.started.append(process)
        pair.check(process.stdout.readline(), f'it has ended: {program}')

    def has(self, path):
        return os.path.exists(self.path(path))

    def path(self, path):
        return f'/proc/{self.pid}/root{path}'

    def write(self, path, text, mode=0o644):
        with open(self.path(path), 'w') as file:
            file.write(text)
        os.chmod(self.path(path), mode)

    def configure(self, *lines, volume='slog0'):
        self.write(f'/etc/twinlog/{volume}.conf',
                   '\n'.join((f'name = {volume}', *lines, '')))

    def serve(self, command, volume='slog0', expect=DONE):
        return self.run(SERVE, command, f'/etc/twinlog/{volume}.conf',
                        expect=expect)

    def refuses(self, command, text, volume='slog0'):
        output = self.serve(command, volume, FAILED)
        pair.contains(output, [text], command)
        pair.equal(output.count('\n'), 1, f'lines of {output!r}')

    def install_nfs(self):
        for name in NFS_PROGRAMS:
            self.write(f'/run/bin/{name}',
                       '#!/bin/sh\necho "$0 $*" >>/run/ran; exit 1\n', 0o755)

    def ip(self, *words):
        return json.loads(pair.run(self.inside('ip', '-j', *words)).stdout)

    def addresses(self):
        return {one['local']: one
                for one in self.ip('address', 'show', 'eth0')[0]['addr_info']
                if one['scope'] == 'global'}


def address_line(family):
    return f'serve-address = {FLOATING[family]}/{network.LENGTH[family]} eth0'


def await_link(*machines):
    pair.wait_for(lambda: all(
        machine.ip('link', 'show', 'eth0')[0]['operstate'] == 'UP'
        for machine in machines), 'the link', 20)


def connected(family=4):
    """A server, which has no address, and its client."""
    server, client = Machine(), Machine()
    pair.equal(pair.run(
        ['nsenter', '-t', server.pid, '-n', 'ip', 'link', 'add', 'eth0', 'type',
         'veth', 'peer', 'eth0', 'netns', client.pid]).returncode, 0, 'veth')
    for machine in (server, client):
        machine.run('sysctl', '-q', 'net.ipv6.conf.eth0.accept_dad=0')
        machine.run('ip', 'link', 'set', 'eth0', 'up')
    client.run('ip', 'address', 'add', 'dev', 'eth0',
               f'{network.ADDRESSES[family][0]}/{network.LENGTH[family]}')
    await_link(server, client)
    server.run('sysctl', '-q', 'net.ipv6.conf.eth0.accept_dad=1')
    server.configure(address_line(family))
    return server, client


def nfs_server(family):
    server, client = connected(family)
    server.configure(address_line(family), f'serve-nfs = {STATE}')
    server.install_nfs()
    server.write('/run/bin/sm-notify', SM_NOTIFY, 0o755)
    server.start(LISTEN)
    return server, client


def keeper_of(machine):
    pid, = pair.run(['pgrep', '--ns', machine.pid, '--nslist', 'net', '-x',
                     'twinlog-serve']).stdout.split()
    return int(pid)


def sh(machine, script):
    return machine.run('sh', '-ec', script)


def read(machine, path):
    return Path(machine.path(path)).read_text() if machine.has(path) else ''


def reports(machine, service, *texts):
    path = f'/run/twinlog-slog0.{service}-health'
    pair.wait_for(lambda: pair.has_all(read(machine, path), texts),
                  f'{service} reports {texts}', WAIT)


def prepared():
    """A server with stand-ins for the daemons and the kernel's nfsd."""
    server, _ = nfs_server(4)
    sh(server, f'''mount -t proc none /proc; mkdir /run/tank; mkfifo /run/never
for path in /proc/fs /proc/sys/fs /var/lib /run/tank; do
  mount -t tmpfs -o size=4M,mode=755 none $path
done
mkdir -p {NFSD} /var/lib/nfs /run/rpc_pipefs/nfsd /run/systemd/system
echo 0 >{NFSD}/threads
touch /run/rpc_pipefs/nfsd/cld; echo /tank >/run/exports''')
    for name, text in PROGRAMS.items():
        server.write(f'/run/bin/{name}', SCRIPT + text, 0o755)
    server.write('/run/bin/nfsdcld', NFSDCLD, 0o755)
    server.write('/run/bin/rpcbind', RPCBIND, 0o755)
    return server
