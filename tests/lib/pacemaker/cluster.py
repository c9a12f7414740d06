"""Two machines with a real corosync and Pacemaker, set up with the commands of
twinlog-pacemaker(7), and a client whose history is checked.

This kernel need not have nbd, ZFS or systemd.  So tests/pacemaker/stand-in runs
in place of the agents of the device and the pool, and the resources of systemd
are taken out of the configuration.  tests/vm has the whole chain.
"""

import os
import shutil
import socket
import time
from pathlib import Path
from xml.etree import ElementTree

from lib import network, pair
from lib.judge import Record
from lib.pacemaker import page
from lib.pacemaker.machine import NAMES, NETWORKS, SLOW, Machine
from lib.pacemaker.switch import Switch
from lib.pair import check, equal
from lib.roaming import Roamer
from lib.rounds import check_history

HERE = Path(pair.SOURCE, 'tests/pacemaker')
AGENTS = 'usr/lib/ocf/resource.d'
BLOCKS = 1024


def make_layers(directory):
    """What lies over /usr: stand-ins, twinlog as installed, and Pacemaker."""
    pair.requires_program('apt-get')
    unpacked = pair.run([HERE / 'unpack'], timeout=1800)
    equal(unpacked.returncode, 0, f'unpack: {unpacked.stderr}')
    top, installed = Path(directory, 'top'), Path(directory, 'installed')
    equal(pair.run(['meson', 'install', '-C', pair.BUILD, '--no-rebuild',
                    '--destdir', installed], timeout=SLOW).returncode, 0,
          'meson install')
    layers = [top, installed, Path(unpacked.stdout.strip())]
    for folder in ('etc', 'usr/sbin'):
        (top / folder).mkdir(parents=True)
    shutil.copy(page.FENCE_AGENT, top / 'usr/sbin')
    for agent in ('twinlog/device', 'heartbeat/ZFS'):
        real = next(path for layer in [*layers, Path('/')]
                    if (path := layer / AGENTS / agent).exists())
        (top / AGENTS / agent).parent.mkdir(parents=True)
        shutil.copy(real, top / AGENTS / f'{agent}.real')
        shutil.copy(HERE / 'stand-in', top / AGENTS / agent)
    return ':'.join(map(str, layers))


class Door:
    """A machine as the client sees it: through the device's stand-in."""

    def __init__(self, machine):
        self.path = machine.path('run/door')

    def door(self, own):
        return self.path


class Doors:
    def __init__(self, machines):
        self.nodes = [Door(machine) for machine in machines]


class Cluster:
    """Machines `a` and `b`, which are off.  TOKEN is corosync's timeout in
    milliseconds, and PARAMETERS are for both nodes.
    """

    def __init__(self, token=page.DEFAULT_TOKEN, **parameters):
        network.requires_network()
        if 'overlay' not in Path('/proc/filesystems').read_text() \
                and pair.run(['modprobe', 'overlay']).returncode != 0:
            pair.skip('the kernel has no overlay file system')
        os.umask(0o022)
        self.token = token
        self.directory = pair.make_directory()
        self.layers = make_layers(self.directory)
        self.space = network.Namespace()
        self.nodes = [Machine(self, number, parameters) for number in (1, 2)]
        self.a, self.b = self.nodes
        self.client = None
        self.record = Record(BLOCKS)
        listener = socket.socket(socket.AF_UNIX)
        listener.bind(f'{self.directory}/switch')
        self.switch = Switch(listener, self.nodes)
        pair.stop_at_end(self)
        for name in NETWORKS:
            self.ip(f'link add {name} up type bridge')

    def ip(self, words, **keywords):
        self.space.run('ip', *words.split(), **keywords)

    def other(self, machine):
        return self.nodes[2 - machine.number]

    def stop(self):
        if self.client:
            self.client.ended = True
        self.switch.stop()
        for machine in self.nodes:
            machine.power_cut()
        self.space.stop()

    # ---- Setting it up ----

    def boot(self):
        """Until Pacemaker has both machines online."""
        for machine in self.nodes:
            machine.boot()
        self.await_online()

    def await_online(self):
        self.wait(lambda: len(self.state().findall(
            'nodes/node[@online="true"]')) == 2, 'both machines are online', 1)

    def set_up(self, tool='crm', edit=lambda cib: None):
        """Until the client writes.  EDIT may change the configuration."""
        self.boot()
        self.a.run(page.fence_device(f'UNIX:{self.directory}/switch', NAMES))
        self.a.run(''.join(line for line in page.blocks(
            'The volume')[2].splitlines(True)
            if 'attach' not in line and 'zpool' not in line))
        cib = self.load(tool)
        edit(cib)
        self.a.write('run/new.xml', ElementTree.tostring(
            cib.find('configuration'), 'unicode'))
        self.a.run('cibadmin --replace --scope configuration -x new.xml')
        self.client = Roamer(Doors(self.nodes), self.record, depth=4)
        self.client.between = 0.05
        self.settle()
        return self

    def load(self, tool):
        """The CIB that the page's commands for TOOL make of the present one."""
        lines = page.blocks(f'With {tool}')[0].replace('\\\n', '').splitlines()
        self.a.run('cibadmin --query >cib.xml; export CIB_file=/run/cib.xml\n'
                   + ''.join(line.removesuffix(' nfs address') + '\n'
                             for line in lines if 'systemd:' not in line))
        return ElementTree.parse(self.a.path('run/cib.xml')).getroot()

    # ---- What it does ----

    def state(self, machine=None):
        """The XML of crm_mon."""
        machine = machine or next(each for each in self.nodes if each.init)
        said = machine.run('crm_mon --output-as=xml', may_fail=True).stdout
        return ElementTree.fromstring(said or '<none/>')

    def score(self, machine):
        said = machine.run('attrd_updater --query --name master-slog0',
                           may_fail=True).stdout
        return int(said.partition('value="')[2].partition('"')[0] or 0)

    def servers(self):
        return [machine for machine in self.nodes if machine.serves()]

    def wait(self, condition, what, pause=0.05):
        def reached():
            if self.client:
                self.client.check()
            check(len(self.servers()) < 2, 'both machines have the pool')
            return condition()
        return pair.wait_for(reached, what, SLOW, pause)

    def await_writes(self, machine):
        """Until a write that begins from now on is acknowledged by MACHINE; the
        time of that.
        """
        door, = (each for each in self.client.both.nodes
                 if each.path.startswith(machine.directory))
        self.client.release()
        known = len(self.record.writes)

        def written():
            return getattr(self.client.current, 'node', None) is door \
                and any(write.done for write in self.record.writes[known:])
        self.wait(written, f'{machine.name} acknowledges writes', 0.01)
        now = time.monotonic()
        self.wait(machine.serves, f'{machine.name} has the pool')
        return now

    def judge(self, machine):
        """MACHINE serves, and has all that was ever acknowledged.  The client
        then rests, to spare the CPUs.
        """
        self.await_writes(machine)
        self.client.progress(200, SLOW)
        self.client.hold(SLOW)
        check_history(machine, self.record)
        self.record.judge()
        equal(self.record.lost[:5], [], 'faults in the history')

    def settle(self):
        """Until there are two copies and Pacemaker is idle; the machine that
        serves, and the other one.
        """
        self.client.rest()
        self.await_online()
        while True:
            active, = self.wait(self.servers, 'a machine has the pool')
            standby = self.other(active)
            self.wait(lambda: self.score(standby) >= 5000,
                      f'{standby.name} can be promoted', 1)
            active.run(page.blocks('PLANNED WORK')[0])
            active.run('crm_resource --wait')
            if active.serves():
                break
        self.judge(active)
        return active, standby

    def under_load(self):
        """The same two, while the client writes."""
        active, standby = self.settle()
        self.await_writes(active)
        return active, standby

    def fenced(self, *machines):
        """Exactly these were fenced since the last call."""
        names, self.switch.fenced = self.switch.fenced, []
        equal(names, [machine.name for machine in machines], 'fenced machines')

    def failures(self):
        """Resources with a fail count."""
        return [history.get('id') for history in self.state().findall(
            './/resource_history[@fail-count]')]

    def report(self, what, seconds=None):
        after = f' first write after {seconds:.1f} s,' if seconds else ''
        print(f'  {what}:{after} {self.record.acknowledged} writes acknowledged'
              ' so far, 0 lost', flush=True)
