"""Shared SCSI disks with persistent reservations: the LUNs of a tgtd that runs
in the lab's network namespace.  qemu passes a guest's commands on to them.

Each machine has a portal of its own, so that one path can fail alone.
"""

import os
import subprocess

from lib import pair
from lib.pair import MIB, check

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


class Target:
    """COUNT disks, with the LUNs from 1."""

    def __init__(self, lab, count):
        self.lab = lab
        self.luns = tuple(range(1, count + 1))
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

    def file(self, lun):
        return self.lab.path(f'lun{lun}.disk')

    def grow(self, lun, size):
        """tgt reads a size only when it opens the file, so the LUN is away for
        a moment, and forgets its reservation."""
        unit = ('logicalunit', '--tid', 1, '--lun', lun)
        os.truncate(self.file(lun), size)
        pair.wait_for(lambda: self.admin('delete', *unit, may_fail=True),
                      f'LUN {lun} is idle')
        self.admin('new', *unit, '-b', self.file(lun))

    def add(self, lun, size=SIZE):
        with open(self.file(lun), 'wb') as disk:
            disk.truncate(size)
        self.admin('new', 'logicalunit', '--tid', 1, '--lun', lun, '-b',
                   self.file(lun))

    def erase(self, lun):
        """The disk becomes blank, like a replacement."""
        os.truncate(self.file(lun), 0)
        os.truncate(self.file(lun), SIZE)

    def stop(self):
        self.process.kill()
        self.process.wait()
