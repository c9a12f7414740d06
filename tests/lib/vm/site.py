"""A lab for automatic takeover: two Debian servers with shared disks, and an
NFS client.  A server that resets itself boots again.

  eth0   10.0.0.1 (a) and 10.0.0.2 (b): the replication link, a direct cable
  eth2   192.0.2.1 and 192.0.2.2: the clients' network, with the client at .3

TWINLOG_TARGET: what exports the disks: tgt (the default), lio or nvmet.
"""

import contextlib
import json
import shlex
import shutil
import socket
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from lib import pair
from lib.pair import MIB
from lib.vm import array, debian, nfs, saved, scsi
from lib.vm.journal import Journal
from lib.vm.machines import DRIVERS, READY, SLOW
from lib.vm.monitor import Monitor


class Server(debian.Machine):
    """`resets` counts how often it has reset itself or rebooted.  A fault of
    its disks or links outlasts a reset and a power cut."""

    ipv6 = True
    paths = (0,)  # to each shared disk
    kernel_options = debian.Machine.kernel_options + ' twinlog.server' \
        ' noreplace-smp systemd.show_status=0 nbd.nbds_max=4'

    def __init__(self, lab, name):
        super().__init__(lab, name)
        self.resets = 0
        self.unplugged = set()  # of (LUN, path)
        self.local_disks = []   # of (qemu's block node, its device)
        self.has_link = True
        self.power = threading.RLock()
        self.monitor = self.journal = None
        self.incoming = []      # qemu's arguments for a saved state

    def devices(self):
        words = [
            *self.interface('clients', 1), *self.monitor.arguments(),
            '-chardev', f'socket,id=journal,fd={self.journal.fileno()}',
            '-device', 'virtconsole,chardev=journal',
            # A power cut of the machine is none of this one's page cache.
            '-drive', f'file={self.disk},format=qcow2,if=none,id=own,'
                      'cache=unsafe',
            '-device', 'virtio-blk-pci,drive=own',
            '-device', 'virtio-scsi-pci', *self.lab.target.arguments(self)]
        for node, device in self.local_disks:
            words += ['-blockdev', json.dumps(node),
                      '-device', json.dumps(device)]
        return words + self.incoming

    def routes(self, luns=(), paths=()):
        """Each (LUN, path) of these, by default of all."""
        return {(lun, path) for lun in luns or self.lab.target.luns
                for path in paths or self.paths}

    def prepare(self):
        """Set up a newly installed system for its site."""

    def await_disks(self, luns):
        names = ' '.join(map(self.lab.target.by_id, luns))
        self.run(f'udevadm wait --settle {names}')

    def rescan(self, lun):
        """The kernel reads the size of a LUN that has grown."""
        self.run(f'echo 1 >/sys/block/$(basename $(realpath {scsi.by_id(lun)}))'
                 '/device/rescan')
        self.await_udev()

    def add_local_disk(self, size=scsi.SIZE):
        """A new disk of this machine alone, without reservations; its name."""
        name = f'local-{self.name}{len(self.local_disks)}'
        with open(self.lab.path(name), 'wb') as disk:
            disk.truncate(size)
        node = {'driver': 'file', 'node-name': name,
                'filename': self.lab.path(name)}
        device = {'driver': 'scsi-hd', 'drive': name, 'serial': name,
                  'scsi-id': 200 + len(self.local_disks), 'lun': 0}
        self.local_disks.append((node, device))
        self.monitor.command('blockdev-add', node)
        self.monitor.command('device_add', device)
        return f'/dev/disk/by-id/scsi-0QEMU_QEMU_HARDDISK_{name}'

    def note(self, text):
        return self.lab.note(f'{self.name} {text}')

    # ---- Power ----

    def switch_on(self):
        # A process dies with the thread that has started it.
        started = threading.Event()
        threading.Thread(target=self.keep_on, args=(started,),
                         daemon=True).start()
        pair.check(started.wait(SLOW), f'machine {self.name} starts')
        self.lab.other(self).cable_carrier(True)

    def boot(self):
        self.monitor = Monitor()
        ours, self.journal = socket.socketpair()
        with self.monitor.theirs, self.journal:
            super().switch_on(pass_fds=(self.monitor.theirs.fileno(),
                                        self.journal.fileno()))
        self.lab.journal.follow(self.name, ours)
        if not self.has_link:
            self.monitor.send('set_link', {'name': 'clients', 'up': False})
        return self.process, self.monitor

    def keep_on(self, started):
        with self.power:
            self.note('is switched on')
            process, monitor = self.boot()
        started.set()
        while True:
            reason = monitor.read_until_shutdown()
            with self.power:
                if self.process is not process or reason is None:
                    return
                super().power_cut()
                if reason != 'guest-reset':
                    self.note('has powered off')
                    return
                self.note('has reset itself')
                process, monitor = self.boot()
                self.resets += 1

    def is_on(self):
        with self.power:
            return super().is_on()

    def is_up(self):
        """Does it take commands?"""
        return self.is_on() and READY in self.console_since(self.started_at)

    def pause(self):
        self.note('stands still')
        super().pause()

    def resume(self):
        self.note('wakes')
        super().resume()

    def power_cut(self):
        with self.power:
            if self.process is not None:
                self.note('loses its power')
            super().power_cut()
        self.lab.other(self).cable_carrier(self.lab.has_switch)

    def await_reset(self, count):
        """Until it has reset itself COUNT times in all."""
        pair.wait_for(lambda: self.resets >= count,
                      f'machine {self.name} resets itself', SLOW / 4, 0.1)

    # ---- Saved state ----

    def save(self, folder):
        self.monitor.save(folder / f'{self.name}.ram')
        shutil.copy(self.disk, folder)
        shutil.copy(self.log_path, folder)
        self.proceed()

    def restore(self, folder):
        for suffix in ('disk', 'log'):
            shutil.copy(folder / f'{self.name}.{suffix}', self.lab.directory)
        ram = shlex.quote(f'{folder}/{self.name}.ram')
        self.incoming = ['-incoming', f'exec:cat {ram}']
        self.switch_on()
        self.incoming, self.started_at = [], 0
        pair.wait_for(lambda: self.monitor.command('query-status')['status']
                      == 'paused', f'machine {self.name} loads', SLOW, 0.1)
        self.proceed()
        # Each new session begins with a unit attention.
        self.run('for disk in /dev/sg*; do'
                 ' sg_turs $disk || sg_turs $disk || exit; done')

    def proceed(self):
        """The guest's clocks have stood still with it."""
        self.monitor.command('cont')
        self.await_agent()
        self.run(f'date -s @{time.time()}')

    # ---- Faults ----

    def unplug(self, *luns, paths=()):
        """These disks, or all, disappear from it, as when a cable is pulled."""
        routes = sorted(self.routes(luns, paths) - self.unplugged)
        self.note(f'loses the disks {[scsi.scsi_id(*r) for r in routes]}')
        self.unplugged.update(routes)
        if self.is_on():
            for route in routes:
                self.monitor.command('device_del',
                                     {'id': scsi.device(*route)['id']})

    def plug(self, *luns, paths=()):
        routes = sorted(self.routes(luns, paths) & self.unplugged)
        self.note(f'gets the disks {[scsi.scsi_id(*r) for r in routes]}')
        self.unplugged.difference_update(routes)
        if self.is_on():
            for route in routes:
                self.monitor.command('device_add', scsi.device(*route))

    def restart_network(self):
        """The interface to the clients, as by ifdown and ifup."""
        number = self.lab.nodes.index(self) + 1
        self.run('ip address flush dev eth2 && ip link set eth2 down &&'
                 f' ip address add 192.0.2.{number}/24 dev eth2 &&'
                 ' ip link set eth2 up')

    def link(self, up):
        """Its interface to the clients has a carrier, or none."""
        self.note(f'has its link to the clients {"up" if up else "down"}')
        self.has_link = up
        if self.is_on():
            self.monitor.command('set_link', {'name': 'clients', 'up': up})

    def cable_carrier(self, up):
        """It may be off, or stand still."""
        with self.power, contextlib.suppress(OSError):
            if self.is_on():
                self.monitor.send('set_link', {'name': 'cable', 'up': up})

    def wait(self, command, seconds=SLOW):
        """The loop runs inside, which costs less than a command for each try.
        """
        self.run(f'until ({command}) >/tmp/wait 2>&1; do'
                 f' [ $((tries += 1)) -lt {seconds // 2} ] ||'
                 ' { cat /tmp/wait; exit 1; }; sleep 1; done', seconds)


class Site(debian.Lab):
    """Servers `a` and `b`, the `client`, and the `target` with DISKS disks."""

    machine = Server
    client_machine = nfs.Client
    floating = nfs.ADDRESS
    clients = nfs.NETWORK
    share = f'sharenfs=rw=@{nfs.NETWORK},no_root_squash'
    parameters = {}  # of the volume, where the site needs others than usual
    host_names = ('a', 'b')
    has_switch = False  # in the replication link; it hides a power cut
    replication = {'a': '10.0.0.1', 'b': '10.0.0.2'}

    def __init__(self, disks=3, memory=1024, target=None, **keywords):
        self.journal = Journal()
        self.target = self.client = None
        super().__init__(memory=memory, size=2 * MIB, **keywords)
        self.client = self.client_machine(self, 'c')
        self.add_bridge('clients', [*self.nodes, self.client])
        self.target = array.new_target(self, disks, target)
        self.target.export()
        pair.stop_at_end(self.journal)

    def start(self, package=None, fresh=False):
        """With the bytes of PACKAGE installed on the servers.  Unless FRESH,
        they continue from the state that an earlier test has saved."""
        self.client.switch_on()
        if fresh or not (package and saved.IS_ON
                         and isinstance(self.target, scsi.Target)):
            self.boot_servers(package)
        else:
            state = saved.path(self, package, self.machine, self.memory,
                               self.target.luns, DRIVERS, self.accelerator)
            if not saved.restore(self.nodes, state):
                self.boot_servers(package)
                saved.save(self.nodes, state)
        self.client.wait_ready()
        return self

    def boot_servers(self, package):
        super().start()
        with ThreadPoolExecutor() as threads:
            list(threads.map(self.target.prepare, self.nodes))
            list(threads.map(self.machine.prepare, self.nodes))
            if package:
                list(threads.map(debian.by_dpkg, self.nodes, [package] * 2))

    def add_disk(self, size=scsi.SIZE):
        """A new LUN, which each running server has yet to `plug`."""
        lun = max(self.target.luns) + 1
        self.target.add(lun, size)
        self.target.luns += (lun,)
        for machine in self.nodes:
            for route in machine.routes([lun]):
                machine.unplugged.add(route)
                machine.monitor.command('blockdev-add',
                                        scsi.session(machine.name, *route))
        return lun

    def note(self, text):
        """What the test does, for the journal; the time."""
        return self.journal.add('test', text).time

    def cable(self, state):
        self.note(f'the replication link is {state}')
        super().cable(state)

    def carrier(self, up):
        """Unlike with `cable`, both machines see the link go down."""
        self.note(f'the replication cable is {"in" if up else "pulled"}')
        for machine in self.nodes:
            machine.cable_carrier(up)

    def stop(self):
        for machine in (*self.nodes, self.client):
            if machine is not None:
                machine.power_cut()
        if self.target is not None:
            self.target.stop()
        super().stop()
