"""A site of agents.py before twinlog setup: the pool is imported on a, without
a log.  The machines are in network namespaces, and their paths begin with ~.
"""

import os
import shlex
import subprocess
from pathlib import Path

from lib import agents, file_disks, network, pair, printed

WAIT = 120  # seconds
# The file `interrupt` names a step, and whether the step itself survives.
INTERRUPT = '''#!/bin/sh
if read -r step fate <"$TWINLOG_SYSROOT/interrupt" && [ "$1" = "$step" ]; then
  : >"$TWINLOG_SYSROOT/interrupt"
  kill -KILL $PPID
  [ "$fate" = survives ] || exit
fi
'''
SYSTEMCTL = '''cd "$TWINLOG_SYSROOT"
case $1 in
  enable) : >enabled; : >starting; while [ -e starting ]; do
    sleep 0.05; done ;;
  disable) rm -f enabled ;;
  stop) case $* in *twinlog@*) : >stopping; while [ -e stopping ]; do
    sleep 0.05; done ;; esac ;;
  is-enabled) case $2 in twinlog*@slog0*) [ -e enabled ] && echo enabled ;;
    zfs-import-cache) ;; *) false ;; esac ;;
  is-active) case $2 in twinlog*@slog0*) [ -e active ] ;;
    twinlog*) false ;; esac ;;
esac
'''
# The labels of the pool's disks count the log.
ZPOOL = '''case $1 in add) n=2 ;; remove) n=1 ;; *) exec {0}/zpool "$@" ;; esac
{0}/zpool "$@" && sed -i "s/vdev_children: .*/vdev_children: $n/" {1}/disk-*-?
'''
VERSION = '[ "$1" != version ] || exec cat "$TWINLOG_SYSROOT/zfs-version"\n'


class Machine(agents.Machine):
    def __init__(self, site, node):
        super().__init__(site, node)
        os.unlink(self.config)
        self.space = site.pair.space(node)
        self.write('interrupt', '')
        self.write('bin/systemctl', INTERRUPT + SYSTEMCTL)
        self.write('bin/twinlog', INTERRUPT + agents.TWINLOG)
        self.write('zfs-version', 'zfs-2.1.11-1\n')
        self.write('bin/zpool', INTERRUPT + VERSION +
                   ZPOOL.format(file_disks.STAND_INS, site.shelf))
        self.write('etc/hostid', self.name * 4)
        self.write('proc/meminfo', 'MemTotal: 32000000 kB\n')
        node.confined = False
        node.state = node.path('node.state')
        node.parameters = {'config': self.config}
        node.variables = {key: self.environment()[key] for key in (
            'HOME', 'PATH', 'TWINLOG_SYSROOT', 'TWINLOG_BYTECODE')}

    def environment(self):
        usual = super().environment()
        return usual | {'HOME': self.node.directory, 'PATH':
                        f'{self.root}/bin:{pair.BUILD}/client:{usual["PATH"]}'}

    def words(self, script, *options):
        return self.space.inside(super().words(script, *options))

    def be_systemd(self):
        if (self.root / 'starting').exists():
            if not self.agent:
                self.boot()
            self.write('active', '')
            (self.root / 'starting').unlink()
        if (self.root / 'stopping').exists():
            if self.agent:
                self.run('pools leave')
                self.stop_agent()
                self.node.terminate()
            for name in ('active', 'stopping'):
                (self.root / name).unlink(missing_ok=True)

    def begin(self, *words, answer='y\n'):
        """Start twinlog setup."""
        with open(self.root / 'output', 'w') as output, \
                open(self.write('answer', answer)) as typed:
            self.process = subprocess.Popen(
                self.space.inside([pair.TWINLOG, 'setup', *words]),
                env=self.environment(), stdin=typed, stdout=output,
                stderr=output, preexec_fn=pair.die_with_parent)

    def end(self, expect=pair.DONE):
        """What it has printed."""
        self.site.until(lambda: self.process.poll() is not None, 'setup exits')
        said = self.read('output')
        pair.equal(self.process.returncode, expect, f'setup, after\n{said}')
        return said

    def setup(self, *words, expect=pair.DONE, **how):
        self.begin(*words, **how)
        return self.end(expect)

    def for_peer(self):
        """The arguments of the command that setup prints."""
        def command():
            return printed.setup_command(self.read('output'))
        self.site.until(command, 'the command for the peer')
        return shlex.split(command().replace('\\\n', ''))[2:]

    def log_lines(self):
        output = self.root / 'output'
        return super().log_lines() + (
            output.read_text().splitlines() if output.exists() else [])


class Site(agents.Site):
    machine = Machine
    pair_type = network.NetworkPair

    def __init__(self, family=4):
        network.requires_network()
        super().__init__(family=family)
        self.parts = [blank(f'{disk.path}-part9') for disk in self.disks]
        for disk in self.disks:
            disk.relabel(vdev_children=1)
        self.blank_log()
        self.set_log_vdevs([{**self.log_vdevs()[0], 'pool': 'none'}])
        self.a.zpool('import', '-d', self.shelf, 'tank')
        self.short = ['tank', '--search', self.shelf]
        self.words = [*self.short, '--node', 'a', '--peer',
                      f'b={self.pair.hosts[1]}', 'size=64M', 'lock=off',
                      'control=~/node.ctl', 'nbd=~/node.nbd',
                      'state=~/node.state', 'deadline=30', 'busy-poll=0']

    def until(self, condition, what):
        def turn():
            for machine in self.nodes:
                machine.be_systemd()
            return condition()
        pair.wait_for(turn, what, WAIT)

    def contents(self):
        """Of all that setup may write."""
        return {path: hash(path.read_bytes()) for path in (
            *self.parts, self.log,
            *(path for machine in self.nodes
              for pattern in ('etc/**/*', 'enabled')
              for path in machine.root.glob(pattern))) if path.is_file()}

    def stop(self):
        for machine in self.nodes:
            if hasattr(machine, 'process'):
                machine.process.kill()
                machine.process.wait()
        super().stop()


def blank(path):
    with open(path, 'wb') as file:
        file.truncate(8 * pair.MIB)
    return Path(path)
