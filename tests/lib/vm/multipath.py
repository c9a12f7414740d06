"""A site whose servers have two paths to each disk, under multipathd.

`scsi.by_id` names the multipath devices.  ZFS does not partition them, so the
arbiter has a LUN of its own, as twinlog-arbiter(7) advises.
"""

from lib.vm import scsi, site

# tests/vm/debian-server disables these rules.
RULES = '60-kpartx.rules 60-multipath.rules 68-del-part-nodes.rules'
CONFIGURATION = '''defaults {
  find_multipaths yes
  reservation_key file
}
'''


class Server(site.Server):

    paths = (0, 1)

    def prepare(self):
        self.write('/etc/multipath.conf', CONFIGURATION)
        self.run(f'cd /etc/udev/rules.d && rm {RULES} && udevadm control'
                 ' --reload && systemctl enable --now multipathd')
        self.await_disks(lun for lun, _ in self.routes() - self.unplugged)

    def await_disks(self, luns):
        names = ' '.join(map(scsi.by_id, set(luns)))
        self.wait(f'ls {names} && ! realpath {names} | grep -v /dm-')
        self.await_udev()

    def rescan(self, lun):
        folder = f'/sys/block/$(basename $(realpath {scsi.by_id(lun)}))'
        self.run(f'for path in {folder}/slaves/*; do'
                 ' echo 1 >$path/device/rescan; done')
        # A busy multipathd answers "timeout", and the exit status is 0.
        self.wait(f'multipathd resize map $(cat {folder}/dm/name) | grep -x ok')
        self.await_udev()


class Site(site.Site):
    """The arbiter's LUN comes after the DISKS."""

    machine = Server

    def __init__(self, disks=3, **keywords):
        super().__init__(disks=disks + 1, **keywords)
        self.parameters = {'arbiter-disks': scsi.by_id(disks + 1)}
