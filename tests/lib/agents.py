"""Two machines with real nodes and `twinlog pools follow`, and stand-ins for
ZFS, the disks, systemd and the kernel.

Each machine has a directory that stands for its root (TWINLOG_SYSROOT), so a
reset only writes to a file there.  The site starts with the pool imported on a.
"""

import contextlib
import json
import os
import shutil
import signal
import socket
import subprocess
from pathlib import Path

from lib import confine, file_disks, link, pair

GUID = 1111
LOG = 'dev/disk/by-id/twinlog-slog0'
KSTAT = 'proc/spl/kstat/zfs'
POOLS = 'var/lib/twinlog/slog0.pools'
REQUEST = 'run/twinlog-slog0.write-through'
SOCKET = 'run/twinlog-slog0.agent'
WAIT = 20  # seconds
POWER = 'sh -c \'echo power >>"$TWINLOG_SYSROOT/told"\''
TELLS = '#!/bin/sh\necho "${0##*/} $*" >>"$TWINLOG_SYSROOT/told"\n'
# It keeps the agent's property beside the volume, for both machines.
ZFS = TELLS + f'''case "$*" in *twinlog:offline*) ;; *) exit 0 ;; esac
for pool; do :; done
note=$(realpath "$TWINLOG_SYSROOT/{LOG}").note-$pool
case $1 in
  get) cat "$note" 2>/dev/null || echo - ;;
  set) echo "${{2#*=}}" >"$note" ;;
  inherit) rm -f "$note" ;;
esac
'''
# It has one mounted dataset, and cannot share that.
ZFS_WITHOUT_SHARES = """#!/bin/sh
case $* in
  share*) exit 1 ;;
  *createtxg*) echo yes on - off 0 /tank tank on off 1 1 - | tr ' ' '\\t' ;;
esac
"""
GETENT = '''#!/bin/sh
[ "$1" = netgroup ] || set -- hosts "$2"
grep -sw -- "$2" "$TWINLOG_SYSROOT/etc/$1" || exit 2
'''
TWINLOG = f'''#!/bin/sh
case " $* " in *" attach "* | *" detach "*) exit 0 ;; esac
exec {pair.TWINLOG} "$@"
'''


def replies(connection):
    """The agent's messages, until it closes the connection."""
    return list(map(json.loads, iter(lambda: connection.recv(65536), b'')))


class Machine:
    """A node and its agent."""

    def __init__(self, site, node):
        self.site = site
        self.node = node
        self.name = node.name
        self.root = Path(pair.make_directory())
        self.root.chmod(0o755)
        self.agent = None
        for path in (KSTAT, 'var/lib/twinlog', 'run/systemd/system',
                     'run/twinlog', 'sys/module/nbd', 'sys/module/nfsd', 'tmp',
                     os.path.dirname(LOG)):
            (self.root / path).mkdir(parents=True)
        (self.root / LOG).symlink_to(site.log)
        for name in ('proc/sysrq-trigger', 'told', 'said'):
            self.write(name, '')
        self.write('sys/class/net/eth0/carrier', '1\n')
        for name, text in (('2/task/2/children', '9 '), ('9/comm', 'txg_sync'),
                           ('9/schedstat', '1000 0 1')):
            self.write(f'proc/{name}', text)
        self.count_reads(1)
        for name in ('systemctl', 'journalctl'):
            self.write(f'bin/{name}', TELLS)
        self.write('bin/zfs', ZFS)
        self.write('bin/getent', GETENT)
        self.write('bin/twinlog', TWINLOG)
        self.config = self.write('etc/twinlog/slog0.conf', ''.join(
            f'{key.replace("_", "-")} = {value}\n'
            for key, value in node.parameters.items() if value is not None))

    def write(self, name, text):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        fresh = self.root / 'fresh'
        fresh.write_text(text)
        fresh.chmod(0o755)
        fresh.replace(path)
        return str(path)

    def read(self, name):
        return (self.root / name).read_text()

    def count_reads(self, reads):
        """The kernel's statistics of the disks."""
        for disk in self.site.disks:
            self.write(f'sys/class/block/{Path(disk.path).name}-file/stat',
                       f'{reads}{" 0" * 16}\n')

    def environment(self):
        stand_ins = file_disks.stand_ins(self.name)
        return {**pair.environment(), **stand_ins,
                'PATH': f'{self.root}/bin:{stand_ins["PATH"]}',
                'TWINLOG_SYSROOT': str(self.root),
                'TWINLOG_COMMAND': f'{self.root}/bin/twinlog'}

    def words(self, command, *options):
        """COMMAND is one of twinlog, such as 'move' or 'pools leave'."""
        if command not in ('acknowledge-loss', 'forget-pool'):
            options = ('--search', self.site.shelf, *options)
        return [f'{self.root}/bin/twinlog', *command.split(), 'slog0', *options]

    def run(self, command, *options, expect=pair.DONE):
        """What the command says."""
        result = pair.run(self.words(command, *options), env=self.environment(),
                          timeout=4 * WAIT)
        pair.equal(result.returncode, expect,
                   f'exit status of {command} {options}, {result.stderr}')
        return result.stderr

    def verdict(self):
        """The last line of twinlog check, which inspects both machines."""
        return pair.run([pair.TWINLOG, 'check', self.config], timeout=6 * WAIT,
                        env=self.environment()).stdout.splitlines()[-1]

    def request(self, word, version=1):
        """A connection to the agent.  Bytes are sent unchanged."""
        connection = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        connection.settimeout(WAIT)
        connection.connect(str(self.root / SOCKET))
        connection.send(word if isinstance(word, bytes) else json.dumps(
            {'version': version, 'request': word}).encode())
        return connection

    def zpool(self, *words):
        result = pair.run([f'{file_disks.STAND_INS}/zpool', *words],
                          env=self.environment())
        pair.equal(result.returncode, 0, f'zpool {words}: {result.stderr}')

    def start_node(self, node, from_file=True):
        """Start NODE so that it registers on this machine; the file's name."""
        name = f'etc/twinlog/{node.volume}.conf'
        words = node.arguments()
        if from_file:
            first = words.index(pair.PLUGIN) + 1
            file = self.write(name, '\n'.join([*words[first:], '']))
            words[first:] = [f'config={file}']
        confine.give(str(self.root / 'run/twinlog'))
        node.spawn(['env', f'TWINLOG_SYSROOT={self.root}', *words]).wait_up()
        return name

    def program(self, name, *words, expect=pair.DONE):
        """What a compiled program prints on this machine."""
        result = pair.run([f'{pair.BUILD}/client/{name}', *words],
                          env=self.environment(), timeout=4 * WAIT)
        if expect is not None:
            pair.equal(result.returncode, expect,
                       f'exit status of {name} {words}, {result.stderr}')
        return result.stdout + result.stderr

    def keeper(self, name, state, detail='', time=2 ** 60):
        """The keeper of 'address' or 'nfs' reports STATE, at TIME, for as long
        as the returned file exists."""
        self.write(f'run/twinlog-slog0.{name}-health',
                   f'format=1\ntime={time}\nstate={state}\ndetail={detail}\n')
        if name == 'nfs':
            mark = self.root / 'run/twinlog-nfs/volume'
            mark.parent.mkdir(exist_ok=True)
            mark.symlink_to('slog0')
        else:
            mark = Path(self.write('run/twinlog-slog0.address', ''))
        return mark

    @contextlib.contextmanager
    def service(self, *report, **more):
        mark = self.keeper(*report, **more)
        yield
        mark.unlink(missing_ok=True)

    def has_services(self):
        """Otherwise the agent starts the configured ones again and again."""
        for name in ('address', 'nfs'):
            self.keeper(name, 'up')
        return self

    # ---- Power ----

    def follow(self, *options, **variables):
        with open(self.root / 'said', 'a') as said:
            self.agent = subprocess.Popen(
                self.words('pools follow', *options),
                env=self.environment() | variables, stderr=said,
                start_new_session=True, preexec_fn=pair.die_with_parent)

    def stop_agent(self):
        if self.agent:
            os.killpg(self.agent.pid, signal.SIGKILL)
            self.agent.wait()
            self.agent = None

    def power_cut(self):
        self.stop_agent()
        if self.node.running():
            self.node.kill()
        for directory in (KSTAT, 'tmp'):
            shutil.rmtree(self.root / directory)
            (self.root / directory).mkdir()
        self.write('proc/sysrq-trigger', '')
        run = self.root / 'run'
        for path in (*run.glob('twinlog[-.]*'), *run.glob('twinlog/*')):
            if path.is_dir() and not path.is_symlink():
                shutil.rmtree(path)
            else:
                path.unlink(missing_ok=True)

    def boot(self):
        self.node.start()
        self.follow()

    def pause(self):
        os.killpg(self.agent.pid, signal.SIGSTOP)
        self.node.pause()

    def resume(self):
        self.node.resume()
        os.killpg(self.agent.pid, signal.SIGCONT)

    # ---- What it does ----

    def has(self, name=None):
        return (self.root / KSTAT / (name or self.site.name)).exists()

    def told(self, text):
        """How often the stand-ins were told so."""
        return self.read('told').count(text)

    def was_reset(self):
        return self.read('proc/sysrq-trigger') != ''

    def says(self, text, times=1):
        pair.wait_for(lambda: self.read('said').count(text) >= times,
                      f'machine {self.name} says {text!r}', WAIT)

    def serves(self):
        pair.wait_for(lambda: self.has()
                      and self.node.get('next-reason') == 'serves'
                      and self.node.get('machine'),
                      f'machine {self.name} serves', WAIT)

    def knows_the_disks(self):
        def knows():
            pools = (self.node.get('machine') or {}).get('pools')
            return pools and pools[0]['disks']
        pair.wait_for(knows, f'machine {self.name} knows the disks', WAIT)

    def has_peer_report(self):
        def has():
            report = self.node.get('peer-machine') or {}
            return report.get('current') and report.get('next')
        pair.wait_for(has, f"machine {self.name} has its peer's report", WAIT)

    # For those who show the logs of a test that failed.
    volume = 'twinlog-pools'

    def log_lines(self):
        return self.read('said').splitlines()


class Site:
    """Machines a and b, and the three DISKS of the pool NAME.

    The other keywords are those of a Pair.  Its link can go dark.
    """

    machine = Machine
    pair_type = link.LinkedPair

    def __init__(self, name='tank', deadline=1, size='1M', **parameters):
        pair.requires_root()
        self.name = name
        self.shelf = pair.make_directory()
        self.disks = file_disks.make_pool(self.shelf, name, GUID, 'raidz', 3,
                                          state=file_disks.EXPORTED)
        self.log = Path(pair.make_directory(), 'log')
        self.log.write_text(file_disks.log_label(name, GUID,
                                                 state=file_disks.EXPORTED))
        parameters = {'takeover': 'on', 'on_hang': 'move', **parameters}
        self.pair = self.pair_type(size=size, deadline=pair.patient(deadline),
                                   **parameters)
        self.nodes = [self.machine(self, node) for node in self.pair.nodes]
        self.a, self.b = self.nodes
        pair.stop_at_end(self)

    def start(self):
        self.pair.create()
        for machine in self.nodes:
            machine.follow()
        self.settle(self.a)
        return self

    def other(self, machine):
        return self.nodes[1 - self.nodes.index(machine)]

    def log_vdevs(self):
        """The leaves of stand_ins/log_vdevs.py."""
        file = Path(f'{self.log}.vdevs')
        return json.loads(file.read_text()) if file.exists() else [
            {'pool': str(GUID), 'guid': f'{GUID}999', 'vdev': 1, 'path': 'LOG',
             'state': 'ONLINE'}]

    def set_log_vdevs(self, leaves):
        fresh = Path(f'{self.log}.fresh')
        fresh.write_text(json.dumps(leaves))
        fresh.replace(f'{self.log}.vdevs')

    def logs(self):
        return [leaf['state'] for leaf in self.log_vdevs()]

    def blank_log(self):
        """As when both nodes have lost their RAM."""
        self.set_log_vdevs(self.log_vdevs())
        self.log.write_bytes(bytes(1 << 20))

    def blackout(self, blank=True):
        """Both machines lose power, before either notices."""
        for node in self.pair.nodes:
            if node.running():
                node.pause()
        for machine in self.nodes:
            machine.power_cut()
            machine.write('told', '')
        if blank:
            self.blank_log()

    def add_spare(self):
        """Before the start.  Only a's zpool lists it."""
        spare = file_disks.Disk(f'{self.shelf}/spare',
                                {'state': file_disks.SPARE, 'guid': 77})
        self.a.write('more', f'spares|\n  {spare.path}  AVAIL|77\n')
        return spare

    def holders(self):
        return {disk.state()['holder'] for disk in self.disks}

    def key_of(self, machine):
        """Its reservation key, which its agent has stored."""
        pair.wait_for((machine.root / POOLS).exists, 'the pools file', WAIT)
        return int(json.loads(machine.read(POOLS))['key'])

    def settle(self, active):
        """ACTIVE serves, the other machine could take over, and with
        takeover=on only ACTIVE can write to the disks that work.
        """
        active.serves()
        self.pair.wait_complete(active.node, WAIT)
        pair.check(not self.other(active).has(), 'both machines have the pool')
        if active.node.get('takeover') != 'off':
            for machine in self.nodes:
                machine.knows_the_disks()
                if machine.agent:
                    self.other(machine).has_peer_report()
        reserves = active.node.get('takeover') == 'reservation'
        holder = active.name if reserves else None
        standby = self.other(active)

        def is_settled(disk):
            state = disk.state()
            return state['faults'] or (state['holder'] == holder and (
                not reserves or standby.name not in state['keys']
                or standby.node.get('arbiter-answers') is False))  # F5
        pair.wait_for(lambda: all(map(is_settled, self.disks)),
                      f'the disks are reserved by {holder}', WAIT)

    def stop(self):
        for machine in self.nodes:
            for path in machine.root.glob('hang-*'):
                path.unlink()
            machine.stop_agent()
