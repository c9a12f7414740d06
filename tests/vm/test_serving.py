"""A pair that takes over by itself, under NFS load: planned moves, a busy
pool, and a fence by power.
"""

import socket
import threading

from lib import pair
from lib.pair import check, equal, wait_for
from lib.vm import mail, storage, takeover
from lib.vm.machines import SLOW
from lib.vm.site import Site
from lib.vm.storage import VOLUME


def warnings(machine):
    """Of all boots, with the name of the unit or program.  rpc.statd and
    rpc.idmapd each begin with a warning, also in their stock units."""
    return machine.text('journalctl -q -p warning -o with-unit | grep twinlog |'
                        " grep -vE ': (Flags: TI-RPC|Setting log level to 0)'"
                        ' || true')


def test_moves():
    site = takeover.install(Site())
    takeover.each(site.nodes, lambda machine: machine.run(mail.JOURNAL))
    takeover.set_up(site, alert_delay=3600)  # an emulator's pauses add up
    service = takeover.Service(site)
    service.begin('twinlog move')
    service.active.run(f'twinlog move {VOLUME}')
    service.moves()
    service.rejoins()

    service.begin('the agent of the active machine is stopped')
    service.active.run(f'systemctl stop twinlog-pools@{VOLUME}')
    service.moves()
    service.standby.run(f'systemctl start twinlog-pools@{VOLUME}')
    service.rejoins()

    service.begin('a reboot of the active machine')
    service.active.spawn('systemctl reboot', '/dev/null')
    service.await_reset(service.active)
    service.moves()
    service.rejoins(resets=1)
    service.standby.no_unit_failed()

    equal([warnings(machine) for machine in site.nodes], ['', ''],
          'the warnings of a healthy pair')
    service.active.run('exportfs -au')
    wait_for(lambda: 'nothing is exported' in warnings(service.active),
             'a warning about the exports', SLOW / 4, 2)


def test_busy():
    """A program keeps the pool from its export, and writes throughout a
    shutdown that lasts until the standby has fenced the machine.  Without
    write-through, it is twinlog-attach@ that must take the log offline."""
    service = takeover.new_service(write_through='off')
    a, b = service.site.nodes
    a.run('systemd-run --quiet -p DefaultDependencies=no fsync-writer write'
          f' {storage.DATA} busy {storage.RECORDS} 1')
    a.run(f'systemd-run --quiet -r -p Before=twinlog@{VOLUME}.service'
          ' -p "ExecStop=sleep infinity" -p TimeoutStopSec=infinity true')
    storage.more_files(a, 'before the shutdown', 5)
    service.begin('a shutdown with a pool in use')
    a.spawn('systemctl poweroff', '/dev/null')
    service.await_logged(a, 'of pool tank offline')
    service.moves()
    a.power_cut()
    storage.nothing_is_lost(b)
    check(b'error, dev nbd' not in a.console_since()
          and not service.logged(a, 'error, dev nbd'), 'the log has failed')


class PowerSwitch:
    """Cuts the power of the machine whose name it is sent, and then confirms.
    """

    ADDRESS, PORT = '192.0.2.254', 623
    PROGRAM = '/usr/local/sbin/power-off'
    nodes = ()

    def __init__(self, site):
        self.site = site
        self.cuts = []
        site.space.run('ip', 'address', 'add', f'{self.ADDRESS}/24', 'dev',
                       'clients')
        self.listener = site.socket_inside()
        self.listener.bind((self.ADDRESS, self.PORT))
        self.listener.listen()
        pair.stop_at_end(self)
        threading.Thread(target=self.serve, daemon=True).start()
        for machine in site.nodes:
            machine.run(f'cat >{self.PROGRAM} && chmod 755 {self.PROGRAM}',
                        data=f'''#!/bin/bash -e
exec 3<>/dev/tcp/{self.ADDRESS}/{self.PORT}
echo {site.other(machine).name} >&3
read -r _ <&3
'''.encode())

    def serve(self):
        while True:
            try:
                connection = self.listener.accept()[0]
            except OSError:
                return
            with connection:
                name = connection.recv(1).decode()
                self.cuts.append(name)
                getattr(self.site, name).power_cut()
                connection.sendall(b'off\n')

    def stop(self):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()


def test_command():
    """takeover = COMMAND powers off a machine that stands still."""
    site = takeover.install(Site())
    switch = PowerSwitch(site)
    takeover.set_up(site, takeover=switch.PROGRAM)
    service = takeover.Service(site)
    service.begin('the active machine stands still')
    site.a.pause()
    service.moves()
    equal(switch.cuts, ['a'], 'power cuts')
    check(not any(takeover.is_reserved(site.b)), 'a disk is reserved')


if __name__ == '__main__':
    pair.main(test_moves, test_command, test_busy)
