"""A machine of a cluster: namespaces of its own for processes, mounts and the
network, with a node, corosync and Pacemaker in them.  Its /var/lib outlives a
power cut.

  cluster   192.0.2.1 and .2: corosync
  mirror    10.0.0.1 and .2: the replication link
"""

import contextlib
import os
import shutil
import signal
import subprocess
import threading
from pathlib import Path

from lib import pair
from lib.pacemaker import page
from lib.pair import check, wait_for

INIT = os.path.join(pair.SOURCE, 'tests/pacemaker/init')
NETWORKS = {'cluster': '192.0.2', 'mirror': '10.0.0'}
NAMES = ('alpha', 'beta')
SLOW = 240  # seconds for what takes a few where nothing else runs
USER = 60811  # hacluster
ENVIRONMENT = {'PATH': '/usr/local/bin:/usr/sbin:/usr/bin', 'HOME': '/run',
               'LANG': 'C.UTF-8', 'TZ': 'XYZ-5:30',
               'PYTHONPYCACHEPREFIX': '/var/cache/python'}


class Machine(pair.Node):
    """To a test it is also its node.  It is off until `switch_on`."""

    shown = 70

    def __init__(self, cluster, number, parameters):
        super().__init__(cluster.directory, 'slog0', NAMES[number - 1], '', '',
                         {})
        self.cluster, self.number = cluster, number
        self.control = self.path('run/twinlog/slog0.ctl')
        self.nbd = self.socket = self.path('run/twinlog/slog0.nbd')
        self.power = threading.Lock()
        self.init = None  # its first process
        self.cut = set()  # networks
        for folder in ('lib/twinlog', 'lib/corosync', 'cache', 'log/crmsh',
                       'lib/pacemaker/cib', 'lib/pacemaker/pengine',
                       'lib/pacemaker/cores', 'log/pacemaker'):
            os.makedirs(self.path(f'var/{folder}'))
        pair.run(['chown', '-R', f'{USER}:{USER}',
                  self.path('var/lib/pacemaker'),
                  self.path('var/log/pacemaker')])
        self.write_etc()
        self.configure(**parameters)

    def write(self, path, text):
        file = Path(self.path(path.lstrip('/')))
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)

    def write_etc(self):
        addresses = {name: f'{NETWORKS["cluster"]}.{number}'
                     for number, name in enumerate(NAMES, 1)}
        for path, text in {
            'hostname': self.name,
            'hosts': '127.0.0.1 localhost\n' + ''.join(
                f'{address} {name}\n' for name, address in addresses.items()),
            'passwd': 'root:x:0:0::/run:/bin/sh\n'
                      f'hacluster:x:{USER}:{USER}::/var/lib/pacemaker:\n',
            'group': f'root:x:0:\nhaclient:x:{USER}:\n',
            'nsswitch.conf': 'passwd: files\ngroup: files\nhosts: files\n',
            'corosync/corosync.conf': page.corosync(addresses,
                                                    self.cluster.token),
        }.items():
            self.write(f'etc/{path}', text)

    def configure(self, **changes):
        own, other = (f'{NETWORKS["mirror"]}.{number}:10810'
                      for number in (self.number, 3 - self.number))
        self.write('etc/twinlog/slog0.conf', page.configuration(**{
            'size': '4M', 'node': self.name, 'listen': own, 'peer': other,
            'busy_poll': 0, 'serve_address': None, 'serve_nfs': None,
            **changes}))

    # ---- Power and cables ----

    def switch_on(self):
        """Nothing runs in it yet."""
        shutil.rmtree(self.path('run'), ignore_errors=True)
        os.mkdir(self.path('run'))
        with open(self.log_path, 'a') as log:
            print('---- power on', file=log, flush=True)
            self.process = subprocess.Popen(
                ['unshare', '--net', '--mount', '--uts', '--ipc', '--pid',
                 '--mount-proc', '--kill-child', INIT, self.directory,
                 self.cluster.layers], stdin=subprocess.DEVNULL, stdout=log,
                stderr=log, env=ENVIRONMENT, preexec_fn=pair.die_with_parent)

        def is_up():
            check(self.running(), f'{self.name} does not boot: {self.log()}')
            return self.has('run/up')
        wait_for(is_up, f'{self.name} boots', SLOW)
        self.init = int(pair.run(['pgrep', '-P', self.pid()]).stdout)
        for network, prefix in NETWORKS.items():
            self.cluster.ip(f'link add {network}{self.number} up type veth peer'
                            f' name {network} netns {self.init}')
            self.run(f'ip address add {prefix}.{self.number}/24 dev {network}'
                     f' && ip link set {network} up')
            self.cable(network, network not in self.cut)

    def cable(self, network, works):
        """Neither machine is told of a cut."""
        (self.cut.discard if works else self.cut.add)(network)
        self.cluster.ip(f'link set {network}{self.number} '
                        + (f'master {network}' if works else 'nomaster'))

    def processes(self):
        def namespace(pid):
            with contextlib.suppress(OSError):
                return os.readlink(f'/proc/{pid}/ns/pid')
        ours = namespace(self.init)
        return {int(pid) for pid in os.listdir('/proc')
                if pid.isdigit() and ours and namespace(pid) == ours}

    def send(self, number):
        """To each of its processes."""
        done = set()
        while more := self.processes() - done:
            for pid in more:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, number)
            done |= more

    def pause(self):
        self.send(signal.SIGSTOP)

    def resume(self):
        self.send(signal.SIGCONT)

    def power_cut(self):
        """No packet leaves it any more, so no connection is closed."""
        with self.power:
            if self.init is not None:
                self.pause()
                for network in NETWORKS:
                    self.cluster.ip(f'link delete {network}{self.number}',
                                    may_fail=True)
                os.kill(self.init, signal.SIGKILL)
            elif self.process is not None:
                self.process.kill()
            if self.process is not None:
                self.process.wait()
            self.process = self.init = None

    clean_up = power_cut

    # ---- Its programs ----

    def run(self, script, may_fail=False):
        """The exit status and output of a shell script in it."""
        result = pair.run(['nsenter', '--all', '--target', self.init,
                           '--wdns=/run', 'sh', '-ec', script],
                          env=ENVIRONMENT, timeout=SLOW)
        check(may_fail or result.returncode == 0,
              f'{self.name}: {script}: exit status {result.returncode}:'
              f' {result.stdout}{result.stderr}')
        return result

    def has(self, path):
        return os.path.exists(self.path(path))

    def daemon(self, name, command):
        self.run(f'rm -f {name}.process {name}.ended\n'
                 f"setsid sh -c '{command} & echo $! >{name}.process; wait $!;"
                 f' echo "---- {name} has exited with $?"; touch {name}.ended\''
                 f' >>{self.log_path} 2>&1 &\n'
                 f'until [ -s {name}.process ]; do sleep 0.05; done')

    def end(self, name, number=signal.SIGTERM):
        self.run(f'read -r pid <{name}.process; kill -{int(number)} $pid;'
                 f' until [ -e {name}.ended ]; do sleep 0.1; done')

    def start_node(self):
        self.run('rm -f nbdkit.sock')
        self.daemon('node', 'nbdkit -f --unix /run/nbdkit.sock twinlog'
                    ' config=/etc/twinlog/slog0.conf')
        wait_for(lambda: self.has('run/node.ended') or self.status(),
                 f'the node of {self.name} starts', SLOW)
        check(not self.has('run/node.ended'), f'no node: {self.log()}')

    def start_cluster(self):
        self.daemon('corosync', 'corosync -f')
        self.run('until corosync-cmapctl -g totem.version; do sleep 0.2; done')
        self.start_pacemaker()

    def start_pacemaker(self):
        self.daemon('pacemaker', 'pacemakerd')

    def boot(self):
        self.switch_on()
        self.start_node()
        self.start_cluster()

    def shut_down(self):
        """In the order of the units."""
        for name in ('pacemaker', 'corosync', 'node'):
            self.end(name)
        self.power_cut()

    def serves(self):
        """Has Pacemaker started the pool here?"""
        return self.init is not None and self.has('run/ZFS.running')

    def log_lines(self, since=0):
        """With the notices of Pacemaker."""
        lines = []
        with contextlib.suppress(OSError):
            with open(self.path('var/log/pacemaker/pacemaker.log')) as log:
                lines = [line.strip()[:260] for line in log
                         if 'info:' not in line]
        return lines[-50:] + super().log_lines(since)[-20:]
