"""A stock NFS server under a writing client adopts twinlog, loses power, and
leaves again.  The client gets no error, and the machines end as they began.
"""

import re

from lib import pair, printed
from lib.pair import REFUSED, TIMED_OUT, check, contains, equal
from lib.vm import iscsi, mail, multipath, nfs, proof, takeover
from lib.vm.site import Site

OWN = '192.0.2.1'  # of a
UNDO = printed.examples('twinlog-guide', 'Removing twinlog')[0].strip()


class Writers(nfs.Load):
    """They hold no locks, which a change of the NFS server loses."""

    def __init__(self, site, name, address, versions=nfs.VERSIONS):
        super().__init__(site.client, address=address)
        self.name = name
        self.streams = {f'{name}{version}-{mode}': (version, mode)
                        for version in versions
                        for mode in ('append', 'create')}
        self.excused = dict.fromkeys(self.streams, 0)
        for stream, (version, mode) in self.streams.items():
            at = f'/mnt/{stream}'
            self.client.run(f'mkdir -p {at} && mount.nfs {address}:'
                            f'{self.directory} {at} -o hard,vers={version} &&'
                            f' mkdir -p {at}/{name}{version}-create')
            self.client.spawn(f'nfs-writer write {mode} {at}/{stream} 2000',
                              f'/tmp/{stream}.notes')
        self.await_progress()
        self.since = self.counts()

    def lines(self):
        notes = self.client.run(f'cat /tmp/{self.name}*.notes')
        return notes.output.splitlines()

    def unlocked(self, server, seconds):
        return []

    def survive(self, event, server):
        count = self.is_unharmed(server)
        print(f'{event}, {self.address}: {count} records, 0 lost, no errors;',
              *(f'NFSv{version} paused {seconds:.0f} s' for version, seconds
                in self.pauses(self.since).items() if seconds), flush=True)
        self.since = self.counts()


def type_on(machine, command, expect=0):
    result = machine.run(f'echo y | {command}', may_fail=True)
    said = result.output.decode()
    print(f'{machine.name}# {command}\n{said}', flush=True)
    equal(result.status, expect, f'the exit status of {command}')
    return said


def reboot(machine):
    resets = machine.resets
    machine.spawn('systemctl reboot', '/dev/null')
    machine.await_reset(resets + 1)
    machine.wait_up()
    machine.wait('systemctl is-active multi-user.target')


def files(machine):
    """ZFS keeps a transaction group in its cache file, and leaves a list of
    shares, without any, on a machine that has had the pool."""
    return set(machine.text(
        'find /etc /var/lib/twinlog ! -name zpool.cache ! -name "zfs.exports*"'
        ' \\( -type l -printf "%p %l\\n" -o -type f -exec md5sum {} + \\)'
        ' 2>/dev/null; grep -s ^/ /etc/exports.d/zfs.exports; true'
    ).splitlines())


def properties(machine):
    """An import may give a spare another of its names."""
    return machine.text(
        'zpool get -H -o property,value,source all tank | grep -v -e "-$";'
        ' zfs get -H -r -s local all tank;'
        ' zpool list -Hvg tank | cut -f 1,2,11;'
        ' zpool list -Hv tank | sed -n "/^spare/q; p" | cut -f 1,2;'
        ' find /tank -xdev | sort')


def stock_server(site, vdevs):
    takeover.without_zed(site.a, f'zpool create -o ashift=12 tank {vdevs}')
    site.a.run(f'zfs create -o {site.share} tank/data && sync -f /etc')


def has_no_keys(machine, luns):
    found = machine.lab.target.reservations(machine, luns)
    check(not any(holder or keys for holder, keys in found), f'keys: {found}')


def test_stock():
    """With the default deadline and polling."""
    site = takeover.install(Site())
    site.parameters = {'deadline': None, 'busy-poll': None}
    a, b = site.nodes
    mail.install(site.nodes)
    stock_server(site, f'raidz1 {takeover.disks()}')
    old = Writers(site, 'old', OWN)
    before, pool = [files(a), files(b)], properties(a)
    command = f'{takeover.setup_command(site)} {mail.PARAMETER}'

    started = 'systemctl show -p InvocationID -p ActiveState nfs-server'
    server = a.text(started)
    type_on(a, command.replace('10.0.0.2', '10.0.0.22') + ' --timeout 5',
            TIMED_OUT)
    equal(a.text(started), server, 'nfs-server')
    old.survive('a typo', a)
    a.power_cut()
    a.start()
    old.survive('a power cut after the typo', a)
    takeover.adopt(site, command)
    a.run('zfs list tank/twinlog-nfs && ls /var/lib/twinlog-nfs/cld')
    old.survive('the setup', a)
    proof.fence_is_proven(a)
    old.survive('the proof', a)
    takeover.await_ready(a)

    # Linux would put an NFSv4 mount on the connection to the old address.
    new = Writers(site, 'new', site.floating, ['3'])
    a.power_cut()
    new.survive('the plug', b)
    print(f'the history records a pause of {mail.check_takeover(b, a):.0f} s')
    a.start()
    takeover.await_pair(b)
    takeover.await_log(b)
    takeover.await_ready(b)
    mail.check_return(b, a)
    b.run('twinlog move slog0')
    for writers in (old, new):
        writers.survive('the move back', a)

    for machine in (b, a):
        type_on(machine, UNDO)
    for writers in (old, new):
        writers.survive('leaving', a)
    a.run('! zfs list tank/twinlog-nfs')
    has_no_keys(a, takeover.LUNS)
    takeover.each(site.nodes, reboot)
    a.run(f'ip address add {site.floating}/24 dev eth2')
    for writers in (old, new):
        writers.survive('the reboot', a)
    equal(takeover.pools(b), {}, 'the pools of b')
    equal(properties(a), pool, 'the pool')
    for machine, was in zip(site.nodes, before):
        equal(files(machine) ^ was, set(), f'changed files of {machine.name}')


def test_multipath():
    """The pool is on partitions, and the arbiter goes where setup advises.  The
    peer stays dead, and the survivor loses power while it leaves."""
    site = multipath.Site()
    a, b = takeover.install(site).nodes
    site.parameters = {}
    iscsi.unpack([a], 'fdisk')
    parts = takeover.disks(suffix='-part1')
    a.run(f'for disk in {takeover.disks()}; do echo ,900MiB |'
          ' sfdisk -q -X gpt $disk; case $(realpath $disk) in /dev/dm-*)'
          ' kpartx -u -p -part $disk; esac; done; udevadm settle')
    a.wait(f'ls {parts}')
    reboot(b)
    stock_server(site, f'raidz1 {parts} spare {takeover.disks([4])}')
    command = takeover.setup_command(site)
    said = type_on(a, command, pair.FAILED)
    spare, here, both = (re.findall('^    (.*)', part, re.M) for part in
                         re.split('Run here|Then run on both', said))
    # A spare that ZFS has partitioned also has a blank partition 9.
    *_, on_spare, in_gaps = re.findall(r'arbiter-disks=\S+', said)
    a.run(' && '.join(spare))
    type_on(a, f'{command} {on_spare} --dry-run')
    takeover.without_zed(a, f'zpool add -f tank spare {takeover.disks([4])}')
    a.run(' && '.join(here + both))
    b.run(' && '.join(both))
    a.run('mkdir /tank/nfs-state && touch /tank/nfs-state/of-the-site')
    pool = properties(a)
    takeover.adopt(site, f'{command} {in_gaps} serve-nfs=/tank/nfs-state')

    new = Writers(site, 'new', site.floating)
    a.power_cut()
    new.survive('the plug', b)
    contains(type_on(b, UNDO, REFUSED), ['--fenced'], 'the refusal')
    b.write('/root/systemctl', '#!/bin/sh\n[ $1 != stop ] &&'
            ' exec /bin/systemctl "$@"\n')
    b.run('chmod +x /root/systemctl')
    type_on(b, f'PATH=/root:$PATH {UNDO} --fenced', pair.FAILED)
    b.power_cut()
    b.start()
    b.wait(f'ls {parts} && systemctl is-active multi-user.target')
    type_on(b, UNDO)
    new.survive('leaving', b)
    equal(properties(b), pool, 'the pool')

    a.start()
    a.wait('systemctl is-active multi-user.target')
    type_on(a, UNDO)
    equal(takeover.pools(a), {}, 'the pools of a')
    has_no_keys(b, (1, 2, 3, 4))
    new.survive("the peer's return", b)


if __name__ == '__main__':
    pair.main(test_stock, test_multipath)
