"""A site whose servers have their root file system on ZFS.  Each has a pool
`rpool` on its own disk, which tests/vm/debian-init imports.

The host has no ZFS, so a guest copies the Debian disk into such a pool.  The
result is cached beside that disk, and is deleted with it.
"""

import fcntl
import hashlib
import shutil
from pathlib import Path

from lib.pair import MIB, equal
from lib.vm import machines, nfs, site

INSTALL = '''set -e
modprobe -a virtio_blk ext4 zfs; modprobe -q crc32c_generic || true
mkdir /old; mount -t ext4 /dev/vda /old
zpool create -o ashift=12 -O mountpoint=none -O acltype=posixacl -O xattr=sa \\
  -O atime=off -O compression=off -R /new rpool /dev/vdb1
zfs create rpool/ROOT
zfs create -o canmount=noauto -o mountpoint=/ rpool/ROOT/debian
zfs mount rpool/ROOT/debian
zpool set bootfs=rpool/ROOT/debian rpool
for name in doc locale man; do mount -t tmpfs none /old/usr/share/$name; done
cp -a /old/. /new
zpool export rpool
'''
# What the initrd lacks.
PROGRAMS = '''set -e; mkdir /more; cd /more
mkdir -p etc lib64 usr/bin usr/lib/x86_64-linux-gnu
cp /bin/zpool usr/bin; cp /lib64/* lib64
cp $(LD_TRACE_LOADED_OBJECTS=1 zpool | awk '/=>/ { print $3 }') \\
  /lib/*/libgcc_s.so.1 usr/lib/x86_64-linux-gnu
find . | cpio -o -H newc 2>/dev/null
'''


class Installer(nfs.Client):
    """It runs before the client, in its place."""

    def memory(self):
        return 2048

    def devices(self):
        return ['-drive', f'file={self.lab.path("debian.disk")},format=raw,'
                          'if=virtio,snapshot=on',
                '-drive', f'file={self.disk},format=raw,if=virtio']

    def install(self, folder):
        """The folder gets its name when it is complete."""
        new = folder.with_suffix('.new')
        shutil.rmtree(new, ignore_errors=True)
        new.mkdir()
        self.disk = new / 'disk'
        machines.write_partition(self.disk, 3072 * MIB)
        try:
            self.start()
            self.run(INSTALL)
            (new / 'cpio').write_bytes(self.run(PROGRAMS).output)
        finally:
            self.power_cut()
        new.rename(folder)


class Server(site.Server):

    kernel_options = site.Server.kernel_options + ' root=ZFS=rpool/ROOT/debian'
    own_pools = ('rpool',)

    def prepare(self):
        """As an installation leaves it: with its own GUID, and in the cache
        file."""
        equal(self.text('findmnt -n -o FSTYPE /'), 'zfs', 'the root\'s type')
        self.run('zpool reguid rpool && zpool set'
                 ' cachefile=/etc/zfs/zpool.cache rpool &&'
                 ' grep -q rpool /etc/zfs/zpool.cache')


class Site(site.Site):

    machine = Server

    def __init__(self, **keywords):
        super().__init__(**keywords)
        link = Path(self.path('debian.disk'))
        recipe = hashlib.sha256((INSTALL + PROGRAMS).encode()).hexdigest()[:16]
        folder = link.resolve().with_suffix(f'.zfs-{recipe}')
        with open(folder.with_name('zfs-root.lock'), 'w') as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            if not folder.exists():
                Installer(self, self.client.name).install(folder)
        link.unlink()
        link.symlink_to(folder / 'disk')
        with open(self.path(Server.initrd), 'ab') as initrd:
            initrd.write((folder / 'cpio').read_bytes())
        for machine in self.nodes:
            machine.make_disk()
