"""Real etcd members, set up for a pair as twinlog-arbiter(7) says.

TWINLOG_ETCD: a directory with etcd and etcdctl; by default Debian's packages
are downloaded and unpacked.
"""

import json
import os
import re
import shutil
import signal
import subprocess
from pathlib import Path

from lib import confine, keys, pair, printed, unpacked

PROGRAM = pair.built('client/twinlog-arbiter-etcd')
INSTALLED = '/etc/twinlog/etcd'
FILES = ('config', 'ca.pem', 'cert.pem', 'key.pem', 'password')
PATIENT = ('--timeout', '60')  # for what must succeed on a busy machine
LOST, UNKNOWN = 1, 2


def example(heading, number=0):
    return printed.examples('twinlog-arbiter', heading)[number]


def ask(config, *words, **keywords):
    return pair.run([PROGRAM, '--config', config, *words], timeout=300,
                    **keywords)


def answers(config, words, status=0, record='', **keywords):
    """The arbiter gives exactly this answer."""
    done = ask(config, *PATIENT, *words.split(), **keywords)
    pair.equal((done.returncode, done.stdout, done.stderr),
               (status, record and record + '\n', ''), words)


def fails(config, words, *reasons):
    """The outcome is unknown, and one line has each of REASONS; the line."""
    done = ask(config, *words.split())
    pair.equal((done.returncode, done.stdout, done.stderr.count('\n')),
               (UNKNOWN, '', 1), f'{words}, which says {done.stderr!r}')
    pair.contains(done.stderr, reasons, words)
    return done.stderr


class Member:
    volume, shown = 'etcd', 8  # for those who show logs

    def __init__(self, cluster, name):
        self.cluster = cluster
        self.name = name
        self.url = f'{cluster.scheme}://{cluster.host}:{pair.free_port()}'
        self.peer = f'http://127.0.0.1:{pair.free_port()}'
        self.data = cluster.directory / name
        self.log = cluster.directory / f'{name}.log'
        self.process = None

    def identity(self):
        peers = ','.join(f'{member.name}={member.peer}'
                         for member in self.cluster.nodes)
        return ['--name', self.name, '--data-dir', self.data,
                '--initial-advertise-peer-urls', self.peer,
                '--initial-cluster', peers,
                '--initial-cluster-token', self.cluster.token]

    def start(self):
        cluster = self.cluster
        with open(self.log, 'a') as log:
            self.process = subprocess.Popen(
                cluster.inside([
                    f'{cluster.programs}/etcd', *self.identity(),
                    '--listen-peer-urls', self.peer,
                    '--listen-client-urls', self.url,
                    '--advertise-client-urls', self.url, *cluster.options]),
                env={'PATH': os.environ['PATH']}, stdin=subprocess.DEVNULL,
                stdout=log, stderr=log, preexec_fn=pair.die_with_parent)

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()
            self.process = None

    def pause(self):
        self.process.send_signal(signal.SIGSTOP)

    def resume(self):
        self.process.send_signal(signal.SIGCONT)

    def log_lines(self):
        return self.log.read_text().splitlines()


class Cluster:
    """A running etcd.  If SECURE, it requires a client certificate and a user.

    COST is --bcrypt-cost, whose default in etcd is 10.  INSIDE puts a command
    into the network namespace that has the address HOST.
    """

    def __init__(self, size=3, secure=True, cost=4, host='127.0.0.1',
                 inside=list):
        self.programs = os.environ.get('TWINLOG_ETCD') or \
            unpacked.unpack('etcd-server', 'etcd-client') + '/usr/bin'
        self.directory = Path(pair.make_directory())
        self.client = Path(pair.make_directory())  # the manual's files
        self.secure, self.host, self.inside = secure, host, inside
        self.scheme = 'https' if secure else 'http'
        self.token = 'first'
        self.nodes = [Member(self, f'etcd{i + 1}') for i in range(size)]
        self.options = ['--bcrypt-cost', str(cost)]
        self.environment = {
            'PATH': f'{self.programs}:{os.environ["PATH"]}',
            'ETCDCTL_COMMAND_TIMEOUT': '60s', 'ETCDCTL_DIAL_TIMEOUT': '60s'}
        if secure:
            self.make_certificates()
        pair.stop_at_end(self)
        self.start()
        if secure:
            self.make_users()
        self.config = self.configure()
        self.command = f'{PROGRAM} --config {self.config}'

    def make_certificates(self):
        self.authority = keys.Authority()
        own = self.authority.issue(
            'etcd', f'{keys.BOTH_USES}ip_address = {self.host}\n')
        ca, cert, key = (f'{own}/{name}.pem' for name in
                         ('ca-cert', 'server-cert', 'server-key'))
        self.options += ['--client-cert-auth', '--trusted-ca-file', ca,
                         '--cert-file', cert, '--key-file', key]
        self.environment.update(ETCDCTL_CACERT=ca, ETCDCTL_CERT=cert,
                                ETCDCTL_KEY=key)
        shutil.copy(ca, self.client / 'ca.pem')
        shutil.copy(Path(self.authority.certificate).with_name('ca-key.pem'),
                    self.client)
        self.shell(example('Issue a client certificate'))

    def make_users(self):
        self.environment.pop('ETCDCTL_USER', None)
        self.shell('echo secret | etcdctl user add --interactive=false root\n'
                   'etcdctl user grant-role root root; etcdctl auth enable')
        self.environment['ETCDCTL_USER'] = 'root:secret'
        self.shell(example('Create the user'))
        for path in (self.client, *self.client.iterdir()):
            os.chown(path, -1, confine.USER if confine.ON else -1)
            path.chmod(0o750 if path.is_dir() else 0o640)

    def try_shell(self, commands, members=None):
        """As etcd's administrator, through MEMBERS or all that run."""
        urls = ','.join(member.url for member in members or self.nodes
                        if member.process)
        return pair.run(self.inside(['sh', '-ec', commands]), cwd=self.client,
                        env={**self.environment, 'ETCDCTL_ENDPOINTS': urls},
                        timeout=300)

    def shell(self, commands, members=None):
        done = self.try_shell(commands, members)
        pair.equal(done.returncode, 0, f'{commands}: {done.stderr}')
        return done.stdout

    def settings(self, **changes):
        """The manual's file for these members; a key that is None is left out.
        """
        given = dict(re.findall(r'(\S+) = (.*)',
                                example('Write the configuration')))
        if not self.secure:
            given = {'prefix': given['prefix']}
        given['endpoints'] = ', '.join(member.url for member in self.nodes)
        given.update({key.replace('_', '-'): value
                      for key, value in changes.items()})
        return ''.join(f'{key} = {value}\n' for key, value in given.items()
                       if value is not None)

    def configure(self, **changes):
        """The path of a new such file, which works on this machine."""
        path = Path(pair.make_directory(), 'config')
        path.write_text(self.settings(**changes).replace(INSTALLED,
                                                         str(self.client)))
        return str(path)

    def start(self):
        """Start each member that is down, and wait until all serve."""
        for member in self.nodes:
            if not member.process:
                member.start()
        for member in self.nodes:
            pair.wait_for(lambda: self.try_shell(
                'etcdctl get nothing', [member]).returncode == 0,
                f'{member.name} serves', 30, 0.1)

    def leader(self):
        def find():
            said = self.try_shell('etcdctl endpoint status -w json').stdout
            return [entry['Endpoint'] for entry in json.loads(said or '[]')
                    if entry['Status'].get('leader')
                    == entry['Status']['header']['member_id']]
        url = pair.wait_for(find, 'etcd has a leader', 30, 0.1)[0]
        return next(member for member in self.nodes if member.url == url)

    def follower(self):
        leader = self.leader()
        return next(member for member in self.nodes
                    if member.process and member is not leader)

    def wipe(self):
        self.stop()
        for member in self.nodes:
            shutil.rmtree(member.data)

    def restore(self, snapshot, token):
        """Replace all members, and leave them down."""
        self.wipe()
        self.token = token
        for member in self.nodes:
            self.shell(f'etcdctl snapshot restore {snapshot} '
                       + ' '.join(map(str, member.identity())))

    def stop(self):
        for member in self.nodes:
            member.kill()
