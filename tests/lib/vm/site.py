"""A lab for automatic takeover: two Debian servers with shared SCSI disks, and
an NFS client.  A server that resets itself boots again.

  eth0   10.0.0.1 (a) and 10.0.0.2 (b): the replication link
  eth2   192.0.2.1 and 192.0.2.2: the clients' network, with the client at .3
"""

import json
import socket
import threading

from lib import pair
from lib.pair import MIB
from lib.vm import debian, nfs, scsi
from lib.vm.journal import Journal
from lib.vm.machines import READY, SLOW
from lib.vm.monitor import Monitor


class Server(debian.Machine):
    """`resets` counts how often it has reset itself or rebooted.  A fault of
    its disks or links outlasts a reset and a power cut."""

    ipv6 = True
    kernel_options = debian.Machine.kernel_options + ' twinlog.server' \
        ' noreplace-smp systemd.show_status=0'

    def __init__(self, lab, name):
        super().__init__(lab, name)
        self.resets = 0
        self.unplugged = set()
        self.has_link = True
        self.power = threading.RLock()
        self.monitor = self.journal = None

    def devices(self):
        words = [
            *self.interface('clients', 1), *self.monitor.arguments(),
            '-chardev', f'socket,id=journal,fd={self.journal.fileno()}',
            '-device', 'virtconsole,chardev=journal',
            # A power cut of the machine is none of this one's page cache.
            '-drive', f'file={self.disk},format=qcow2,if=none,id=own,'
                      'cache=unsafe',
            '-device', 'virtio-blk-pci,drive=own',
            '-device', 'virtio-scsi-pci']
        for lun in self.lab.target.luns:
            words += ['-blockdev', scsi.backend(self.name, lun)]
            if lun not in self.unplugged:
                words += ['-device', json.dumps(scsi.device(lun))]
        return words

    def note(self, text):
        return self.lab.note(f'{self.name} {text}')

    # ---- Power ----

    def switch_on(self):
        # A process dies with the thread that has started it.
        started = threading.Event()
        threading.Thread(target=self.keep_on, args=(started,),
                         daemon=True).start()
        pair.check(started.wait(SLOW), f'machine {self.name} starts')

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

    def await_reset(self, count):
        """Until it has reset itself COUNT times in all."""
        pair.wait_for(lambda: self.resets >= count,
                      f'machine {self.name} resets itself', SLOW / 4, 0.1)

    # ---- Faults ----

    def unplug(self, *luns):
        """These disks, or all, disappear from it, as when a cable is pulled."""
        luns = set(luns or self.lab.target.luns) - self.unplugged
        self.note(f'loses the disks {sorted(luns)}')
        self.unplugged |= luns
        if self.is_on():
            for lun in luns:
                self.monitor.command('device_del', {'id': f'disk{lun}'})

    def plug(self, *luns):
        luns = set(luns or self.lab.target.luns) & self.unplugged
        self.note(f'gets the disks {sorted(luns)} back')
        self.unplugged -= luns
        if self.is_on():
            for lun in sorted(luns):
                self.monitor.command('device_add', scsi.device(lun))

    def link(self, up):
        """Its interface to the clients has a carrier, or none."""
        self.note(f'has its link to the clients {"up" if up else "down"}')
        self.has_link = up
        if self.is_on():
            self.monitor.command('set_link', {'name': 'clients', 'up': up})

    def wait(self, command, seconds=SLOW):
        """The loop runs inside, which costs less than a command for each try.
        """
        self.run(f'until ({command}) >/tmp/wait 2>&1; do'
                 f' [ $((tries += 1)) -lt {seconds // 2} ] ||'
                 ' { cat /tmp/wait; exit 1; }; sleep 1; done', seconds)


class Site(debian.Lab):
    """Servers `a` and `b`, the `client`, and the `target` with DISKS disks."""

    machine = Server

    def __init__(self, disks=3, memory=1024, **keywords):
        self.journal = Journal()
        self.target = self.client = None
        super().__init__(memory=memory, size=2 * MIB, **keywords)
        self.client = nfs.Client(self, 'c')
        self.add_bridge('clients', [*self.nodes, self.client])
        self.target = scsi.Target(self, disks)
        self.target.export()
        pair.stop_at_end(self.journal)

    def start(self):
        self.client.switch_on()
        super().start()
        self.client.wait_ready()
        return self

    def note(self, text):
        """What the test does, for the journal; the time."""
        return self.journal.add('test', text).time

    def cable(self, state):
        self.note(f'the replication link is {state}')
        super().cable(state)

    def stop(self):
        for machine in (*self.nodes, self.client):
            if machine is not None:
                machine.power_cut()
        if self.target is not None:
            self.target.stop()
        super().stop()
