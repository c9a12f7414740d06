"""The recipe of twinlog-services(7) on a site, as printed, and open-iscsi on
the site's client as its judge.
"""

from pathlib import Path

from lib import pair, printed
from lib.packaged import outside
from lib.pair import check, contains, equal, wait_for
from lib.vm import takeover
from lib.vm.machines import SLOW
from lib.vm.nfs import Note

UNIT = 'rtslib-fb-targetctl.service'
TARGET = 'iqn.2026-01.org.example:tank'
INITIATOR = 'iqn.2026-01.org.example:client'
AUTH = f'/sys/kernel/config/target/iscsi/{TARGET}/tpgt_1/acls/{INITIATOR}/auth'
NODE = f'iscsiadm -m node -T {TARGET}'


def recipe(heading, number=0):
    return ('set -e; export HOME=/root\n'
            + printed.examples('twinlog-services', heading)[number])


def unpack(machines, *packages):
    """Debian's PACKAGES, without their maintainer scripts."""
    work = Path(pair.make_directory())
    (work / 'status').write_bytes(
        machines[0].run('cat /var/lib/dpkg/status').output)
    outside(f'{pair.SOURCE}/tests/vm/more-packages', work / 'status',
            work / 'tar', *packages)
    takeover.each(machines, lambda machine: machine.run(
        'tar -C / -x --skip-old-files --keep-directory-symlink',
        data=(work / 'tar').read_bytes()))


def prepare(machines):
    """The part for both machines, which a reinstalled one needs again."""
    unpack(machines, 'targetcli-fb')
    takeover.each(machines, lambda machine: machine.run(
        'systemctl unmask sys-kernel-config.mount modprobe@configfs.service\n'
        + recipe('Setting up the target') + 'sync -f /etc'))


def add_disk(server, name):
    """It is sparse, since the lab's pool is small."""
    server.run(recipe('Adding a disk').replace('disk0', name)
               .replace('-V 100G', '-s -V 1G'))


def set_up(server, disks=1):
    """On the site whose pool SERVER serves."""
    prepare(server.lab.nodes)
    server.lab.other(server).run(f'systemctl restart {UNIT}')  # as apt does
    server.run(recipe('Setting up the target', 1))
    if ':' in server.lab.floating:
        server.run(f'iqn={TARGET}\n' + recipe('Setting up the target', 2))
    for number in range(disks):
        add_disk(server, f'disk{number}')
    said = server.text(recipe('Admitting an initiator'))
    server.lab.chap_password = said.split()[-1]


class Initiator:
    """It logs in to the target of `set_up`, whose LUNs become `disks`.  On the
    first, it writes a block, flushes, rests for PAUSE seconds, and continues
    with the next."""

    def __init__(self, site, disks=1, pause=2.0):
        self.site = site
        self.client = site.client
        self.pause = pause
        self.log = f'/tmp/{TARGET}'
        self.disks = [None] * disks
        self.first_wwids = None
        self.written_off = 0  # blocks

    def start_daemon(self):
        if self.client.run('pidof iscsid', may_fail=True).status == 0:
            return
        self.client.run(
            'modprobe -a crc32c_generic iscsi_tcp sd_mod;'
            ' mkdir -p /etc/iscsi /var/lib/iscsi /run/lock/iscsi &&'
            ' cd /etc/iscsi && touch iscsid.conf &&'
            f' echo InitiatorName={INITIATOR} >initiatorname.iscsi')
        self.client.spawn('iscsid -f', '/tmp/iscsid')
        self.client.wait('grep ISCSIADM /proc/net/unix')

    def find_disks(self):
        found = self.client.text(
            f'cd $(dirname $(grep -lx {TARGET} /sys/class/iscsi_session/*/'
            'targetname)) && for disk in device/target*/*/block/*; do'
            ' ls /dev/$(basename "$disk" | tr "*" _) 2>/dev/null; done; true')
        return len(found.split()) == len(self.disks) and found.split()

    def log_in(self, password, may_fail=False):
        """Without a PASSWORD, it offers no CHAP."""
        hide, lines, commands = printed.examples('twinlog-services',
                                                 'Connecting an initiator')
        lines = lines.replace('PASSWORD', password) if password else ''
        self.start_daemon()
        self.client.run(f'{hide}cat >/etc/iscsi/iscsid.conf',
                        data=lines.encode())
        return self.client.run(
            'set -e\n' + commands.replace('192.0.2.10', self.site.floating),
            may_fail=may_fail)

    def is_refused(self, password):
        result = self.log_in(password, may_fail=True)
        check(result.status != 0, f'a login with the password {password}')
        contains(result.output.decode(), ['authorization failure'], 'the login')

    def start(self):
        """Until the first blocks are flushed."""
        self.log_in(self.site.chap_password)
        self.disks = wait_for(self.find_disks, 'the LUNs appear', SLOW, 1)
        self.first_wwids = self.wwids()
        self.client.run(f'touch {self.log}')
        self.client.spawn(f'nfs-writer write append {self.disks[0]}'
                          f' {int(self.pause * 1000)}', self.log)
        self.await_progress()
        return self

    def wwids(self):
        """The rescan makes the kernel ask the target again."""
        return [self.client.text(f'cd /sys/block/{Path(disk).name}/device &&'
                                 ' echo 1 >rescan && cat wwid')
                for disk in self.disks]

    def notes(self):
        lines = self.client.run(f'cat {self.log}').output.decode().split('\n')
        return [Note(int(number), result, int(ms) / 1000)
                for _, number, result, ms in map(str.split, lines[:-1])]

    def count(self):
        """The flushed blocks.  Any error so far is a failure."""
        notes = self.notes()
        equal({note.result for note in notes} - {'ack'}, set(),
              'errors of the iSCSI initiator')
        return len(notes)

    def await_progress(self, blocks=2, seconds=SLOW / 2):
        """The first block may have been on its way before."""
        goal = self.count() + blocks
        wait_for(lambda: self.count() >= goal, 'the iSCSI initiator continues',
                 seconds, 2)

    def longest_pause(self, since):
        """In seconds.  SINCE is an earlier result of `count`."""
        times = [note.seconds for note in self.notes()[max(since - 1, 0):]]
        return max(later - earlier - self.pause
                   for earlier, later in zip(times, times[1:]))

    def lost(self, count):
        """Of the first COUNT blocks, as read from the target."""
        return int(self.client.text(
            f'blockdev --flushbufs {self.disks[0]} && nfs-writer verify append'
            f' {self.disks[0]} {count}')) - self.written_off

    def write_off(self):
        """After an accepted loss: how many blocks are lost.  Later verdicts
        leave them out."""
        self.await_progress()
        lost = self.lost(self.count())
        self.written_off += lost
        return lost

    def is_unharmed(self):
        """It continues on the same disks, with nothing lost and no error; how
        many blocks were flushed."""
        self.await_progress()
        count = self.count()
        equal(self.lost(count), 0, f'lost blocks of {count} flushed over iSCSI')
        equal(self.wwids(), self.first_wwids, 'the WWIDs')
        equal(self.client.text('dmesg | grep "error, dev sd"; true'), '',
              "I/O errors in the initiator's kernel")
        return count
