"""LIO or nvmet instead of tgt as the shared disks of a site.  They run in
machine d, at 10.0.1.4 on the storage network, and have a fixed set of LUNs.
"""

import os

from lib import pair, reservation_checks
from lib.vm import scsi, targets

ADDRESS = '10.0.1.4'
CONNECT = '''[Unit]
DefaultDependencies=no
After=systemd-udevd.service
Before=sysinit.target zfs-import.target

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=ip address add 10.0.1.{number}/24 dev eth3
ExecStart=ip link set eth3 up
ExecStart=modprobe nvme_tcp
ExecStart=sh -c 'until {connect}; do sleep 1; done'
ExecStart=udevadm wait {disks}

[Install]
WantedBy=sysinit.target
'''


class Machine(targets.Machine):

    network = 'storage'

    def make_disk(self):
        """It has only the LUNs."""

    def memory(self):
        return 1024

    def devices(self):
        target, words = self.lab.target, []
        for lun in target.luns:
            words += ['-drive', f'file={target.file(lun)},format=raw,if=none,'
                                f'id=lun{lun},cache=unsafe,file.locking=off',
                      '-device', f'virtio-blk-pci,drive=lun{lun}']
        return words


class Array(scsi.Luns):

    def __init__(self, lab, count):
        super().__init__(lab, count)
        targets.build(lab)
        self.machine = Machine(lab, 'd')
        self.nodes = [self.machine]  # a failed test shows its console
        pair.stop_at_end(self)

    def export(self):
        for lun in self.luns:
            self.make_file(lun)
        self.lab.add_bridge('storage', [*self.lab.nodes, self.machine])
        self.machine.start()
        self.machine.await_agent()
        self.target = self.kind(self.machine, ADDRESS, 'disks', {
            lun: f'/dev/vd{chr(ord("a") + lun - 1)}' for lun in self.luns})

    def add(self, lun, size):
        pair.skip('only tgt can add or grow a LUN')

    grow = add

    def stop(self):
        self.machine.power_cut()


class Lio(Array):
    """qemu is the initiator.  Each path of the servers leads to an ALUA group
    of its own, and only path 0 is optimized."""

    kind = targets.Lio

    def export(self):
        super().export()
        self.lab.space.run('ip', 'address', 'add', '10.0.1.9/24', 'dev',
                           'storage')
        for path in self.lab.a.paths:
            self.target.add_path('a', 'b')
            self.target.alua(path, 'non-optimized' if path else 'active')

    def session(self, name, lun, path=0):
        return {**super().session(name, lun, path), 'portal': f'{ADDRESS}:3260',
                'target': self.target.target(path),
                'initiator-name': targets.iqn(name)}


class Nvmet(Array):
    """The servers connect by eth3 when they boot.  They have one path, which
    cannot be unplugged."""

    kind = targets.Nvmet

    def by_id(self, lun):
        return f'/dev/disk/by-id/nvme-uuid.{self.kind.uuid(lun)}'

    def arguments(self, server):
        return server.interface('storage', 3)

    def prepare(self, server):
        server.write('/etc/systemd/system/disks.service', CONNECT.format(
            number=self.lab.nodes.index(server) + 1,
            connect=self.target.connect(server.name),
            disks=' '.join(map(self.by_id, self.luns))))
        server.run('systemctl enable --now disks && sync')

    def reservations(self, server, luns):
        return [reservation_checks.nvme_report(server.run(
            'nvme resv-report --eds --numd=255 --raw-binary'
            f' {self.by_id(lun)}').output) for lun in luns]


def new_target(lab, count, kind=None):
    """KIND is tgt, lio or nvmet; by default TWINLOG_TARGET, or else tgt."""
    kinds = {'tgt': scsi.Target, 'lio': Lio, 'nvmet': Nvmet}
    kind = kind or os.environ.get('TWINLOG_TARGET', 'tgt')
    pair.check(kind in kinds,
               f'TWINLOG_TARGET is tgt, lio or nvmet, not "{kind}"')
    return kinds[kind](lab, count)
