"""The test's model of the pool, and the zpool commands that change both."""

import os
from collections import namedtuple
from dataclasses import dataclass

from lib.pair import equal, wait_for
from lib.vm import scsi, takeover
from lib.vm.machines import SLOW

Row = namedtuple('Row', 'guid name state')
AUXILIARY = ('cache', 'spare')


@dataclass(eq=False)
class Disk:
    path: str
    lun: int = None  # a local disk has none
    guid: str = None
    faulty: bool = False  # offline, or out of a machine's reach


@dataclass(eq=False)
class Vdev:
    role: str  # as zpool add names it; empty for data
    kind: str  # the same; empty for one disk
    disks: list

    def __str__(self):
        return ' '.join([self.role, self.kind, *(d.path for d in self.disks)])

    def can_be_fenced(self):
        """Rule F4, for a mirror or single parity."""
        needed = 2 if 'raid' in self.kind else len(self.disks)
        return self.role not in (*AUXILIARY, 'log') and \
            sum(not disk.faulty for disk in self.disks) >= needed


class Pool:
    """At first two mirrors.  The second disk of each vdev is on the second
    shelf, and so the pool and the arbiter outlast the loss of that shelf."""

    def __init__(self, life):
        self.life = life
        self.site = life.site
        disks = [Disk(scsi.by_id(lun), lun) for lun in (1, 2, 3, 4)]
        self.vdevs = [Vdev('', 'mirror', disks[:2]),
                      Vdev('', 'mirror', disks[2:])]
        self.arbiter = [] if 'arbiter-disks' in self.site.parameters \
            else disks[:3]
        self.retired = []  # still connected, with the labels that ZFS left

    def disks(self):
        return [disk for vdev in self.vdevs for disk in vdev.disks]

    def mirrors(self):
        return [vdev for vdev in self.vdevs if vdev.kind == 'mirror']

    def second_shelf(self):
        return [vdev.disks[1] for vdev in self.vdevs if vdev.kind]

    def size(self, disk):
        return os.path.getsize(self.site.target.file(disk.lun)) if disk.lun \
            else scsi.SIZE

    def shared_disk(self, size=scsi.SIZE):
        """A disk that the pool has given up, or else a new one.  A crash may
        have left a reservation on the former."""
        for disk in self.retired:
            if self.size(disk) == size and not any(
                    takeover.is_reserved(self.life.active, [disk.lun])):
                self.retired.remove(disk)
                return Disk(disk.path, disk.lun)
        lun = self.site.add_disk(size)
        for machine in self.site.nodes:
            machine.plug(lun)
        takeover.each(self.site.nodes, lambda node: node.await_disks([lun]))
        return Disk(scsi.by_id(lun), lun)

    def local_disk(self, size=scsi.SIZE):
        path = self.life.active.add_local_disk(size)
        self.life.active.run(f'udevadm wait --settle {path}')
        return Disk(path, faulty=True)

    def retire(self, *disks):
        self.retired += [disk for disk in disks
                         if not disk.faulty and disk not in self.arbiter]

    # ---- What ZFS says ----

    def rows(self):
        def read():
            said = self.life.active.text(
                'zpool status -g tank; zpool status tank')
            guids, names = (
                [line.split() for line in part.split('\n\n')[0].splitlines()]
                for part in said.split('config:\n\n')[1:])
            return len(guids) == len(names) and [
                Row(guid[0], *name[:2]) for guid, name in zip(guids, names)
                if len(name) > 1]
        return wait_for(read, 'the vdevs of the pool stay the same', SLOW)

    def name(self, disk):
        """An import may have chosen another link to it."""
        return next(row.name for row in self.rows() if row.guid == disk.guid)

    def is_complete(self):
        states = {row.guid: row.state for row in self.rows()}
        equal({disk.path: states.get(disk.guid) for disk in self.disks()
               if not disk.faulty and
               states.get(disk.guid) not in ('ONLINE', 'AVAIL', 'INUSE')},
              {}, 'healthy disks that the pool does not use')

    # ---- Commands ----

    def zpool(self, words, *new_disks):
        self.site.note(f'zpool {words}')
        if not new_disks:
            self.life.active.run(f'zpool {words}')
            return
        takeover.without_zed(self.life.active, f'zpool {words}')
        guids = {row.name: row.guid for row in self.rows()}
        for disk in new_disks:
            disk.guid = guids[os.path.basename(disk.path)]

    def create(self):
        self.zpool('create -o ashift=12 tank '
                   + ' '.join(map(str, self.vdevs)), *self.disks())

    def add(self, role, kind, disks):
        vdev = Vdev(role, kind, disks)
        self.zpool(f'add -f tank {vdev}', *disks)
        self.vdevs.append(vdev)
        return vdev

    def remove(self, vdev):
        rows = self.rows()
        first = min(index for index, row in enumerate(rows)
                    if row.guid in [disk.guid for disk in vdev.disks])
        self.zpool(f'remove -w tank {rows[first - bool(vdev.kind)].guid}')
        self.vdevs.remove(vdev)
        self.retire(*vdev.disks)

    def attach(self, vdev, disk):
        self.zpool(f'attach -fw tank {vdev.disks[0].guid} {disk.path}', disk)
        vdev.disks.append(disk)

    def detach(self, vdev, disk):
        self.zpool(f'detach tank {disk.guid}')
        vdev.disks.remove(disk)
        self.retire(disk)

    def replace(self, old):
        """With "Replacing a disk" of twinlog-guide(7)."""
        new = self.shared_disk(self.size(old))
        self.zpool(f'replace -fw tank {old.guid} {new.path}', new)
        for vdev in self.vdevs:
            vdev.disks = [new if disk is old else disk for disk in vdev.disks]
        self.retire(old)
        if old in self.arbiter:
            self.arbiter[self.arbiter.index(old)] = new
            for machine in self.site.nodes:
                self.life.configure(machine)
            self.add_to_arbiter(new)
            for machine in self.life.active, self.life.standby:
                machine.run(f'systemctl reload {machine.units("")}')

    def add_to_arbiter(self, disk):
        self.life.active.run(
            f'twinlog arbiter add {takeover.VOLUME} {disk.path}-part9')

    def restore(self, disks):
        """They are connected again, reserved, and resilvered."""
        luns = [disk.lun for disk in disks]
        for machine in self.site.nodes:
            machine.plug(*luns)
        takeover.each(self.site.nodes, lambda node: node.await_disks(luns))
        takeover.await_free_disks(self.life.standby, luns)
        self.zpool(f'online tank {" ".join(disk.guid for disk in disks)}')
        self.zpool('clear tank')
        self.zpool('wait -t resilver tank')
        for disk in disks:
            disk.faulty = False
        self.release_spares()

    def release_spares(self):
        """Those that zed has put to use; ZFS may be releasing them too."""
        for row in self.rows():
            if row.state == 'INUSE':
                self.life.active.run(f'zpool detach tank {row.guid}',
                                     may_fail=True)
