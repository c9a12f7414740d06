"""Shared SCSI disks with persistent reservations: the LUNs of a tgtd that runs
in the lab's network namespace.  qemu passes a guest's commands on to them.

Each machine has a portal of its own, so that one path can fail alone.
"""

import json
import os
import re
import subprocess

from lib import pair
from lib.pair import MIB, check, equal

TARGET = 'iqn.2000-01.test:disks'
PORTS = {'a': 3260, 'b': 3261}
SIZE = 1024 * MIB  # sparse


def by_id(lun):
    """The name of a disk in the machines."""
    return f'/dev/disk/by-id/wwn-0x60000000000000000e0000000001{lun:04x}'


def scsi_id(lun, path=0):
    return lun + 100 * path


def session(name, lun, path=0):
    """The properties of qemu's block node for machine NAME.  Each path is an
    initiator of its own."""
    return {'driver': 'iscsi', 'node-name': f'lun{scsi_id(lun, path)}',
            'transport': 'tcp', 'lun': lun,
            'portal': f'127.0.0.1:{PORTS[name]}', 'target': TARGET,
            'initiator-name': f'iqn.2000-01.test:{name}{path or ""}'}


def backend(name, lun, path=0):
    """The same, as the argument of -blockdev."""
    return ','.join(f'{key}={value}'
                    for key, value in session(name, lun, path).items())


def device(lun, path=0):
    """The properties of qemu's device."""
    number = scsi_id(lun, path)
    return {'driver': 'scsi-block', 'id': f'disk{number}',
            'drive': f'lun{number}', 'scsi-id': number, 'lun': 0}


class Luns:
    """COUNT disks, with the LUNs from 1, in files of the lab.  array.py has
    other targets for them."""

    def __init__(self, lab, count):
        self.lab = lab
        self.luns = tuple(range(1, count + 1))

    def by_id(self, lun):
        return by_id(lun)

    def session(self, name, lun, path=0):
        return session(name, lun, path)

    def arguments(self, server):
        """For the qemu of a server of site.py."""
        words = []
        for route in sorted(server.routes()):
            words += ['-blockdev',
                      json.dumps(self.session(server.name, *route))]
            if route not in server.unplugged:
                words += ['-device', json.dumps(device(*route))]
        return words

    def prepare(self, server):
        """Give a newly installed system its disks."""

    def reservations(self, server, luns):
        """For each disk the holder's key or 0, and all keys."""
        # Each change of a reservation costs one command a unit attention.
        # Without -y, udev would remove the partitions for a moment.
        said = server.text(
            f'for disk in {" ".join(map(by_id, luns))}; do for list in -r -k;'
            ' do for try in 1 2 3 4 5; do sg_persist -n -y $list $disk &&'
            ' break; done; done; done')
        lists = [[int(key, 16) for key in re.findall(
            r'(?m)^ +(?:Key=)?(0x[0-9a-f]+)$', answer)]
            for answer in said.split('PR generation=')[1:]]
        equal(len(lists), 2 * len(luns), f'answers of sg_persist in {said!r}')
        return [(sum(holder), keys)
                for holder, keys in zip(lists[::2], lists[1::2])]

    def file(self, lun):
        return self.lab.path(f'lun{lun}.disk')

    def make_file(self, lun, size=SIZE):
        with open(self.file(lun), 'wb') as disk:
            disk.truncate(size)

    def erase(self, lun):
        """The disk becomes blank and unreserved, like a replacement."""
        os.truncate(self.file(lun), 0)
        self.grow(lun, SIZE)


class Target(Luns):

    def __init__(self, lab, count):
        super().__init__(lab, count)
        self.environment = {**os.environ, 'TGT_IPC_SOCKET': lab.path('tgt')}
        portals = ','.join(f'portal=127.0.0.1:{port}'
                           for port in PORTS.values())
        with open(lab.path('tgtd.log'), 'ab') as log:
            self.process = subprocess.Popen(
                lab.space.inside([lab.path('tgtd'), '-f', '--iscsi', portals]),
                env=self.environment, stdin=subprocess.DEVNULL, stdout=log,
                stderr=log, start_new_session=True,
                preexec_fn=pair.die_with_parent)

    def export(self):
        pair.wait_for(lambda: self.admin('show', 'system', may_fail=True),
                      'tgtd answers', 30, 0.05)
        self.admin('new', 'target', '--tid', 1, '-T', TARGET)
        for lun in self.luns:
            self.add(lun)
        self.admin('bind', 'target', '--tid', 1, '-I', '127.0.0.1')

    def admin(self, operation, mode, *words, may_fail=False):
        done = pair.run([self.lab.path('tgtadm'), '--lld', 'iscsi', '--op',
                         operation, '--mode', mode, *words],
                        env=self.environment)
        check(may_fail or done.returncode == 0,
              f'tgtadm {operation} {mode}: {done.stderr.strip()}')
        return done.returncode == 0

    def grow(self, lun, size):
        """tgt reads a size only when it opens the file, so the LUN is away for
        a moment, and forgets its reservation."""
        unit = ('logicalunit', '--tid', 1, '--lun', lun)
        os.truncate(self.file(lun), size)
        pair.wait_for(lambda: self.admin('delete', *unit, may_fail=True),
                      f'LUN {lun} is idle')
        self.admin('new', *unit, '-b', self.file(lun))

    def add(self, lun, size=SIZE):
        self.make_file(lun, size)
        self.admin('new', 'logicalunit', '--tid', 1, '--lun', lun, '-b',
                   self.file(lun))

    def stop(self):
        self.process.kill()
        self.process.wait()
