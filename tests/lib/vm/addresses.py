"""More floating addresses for a site that serves NFS: IPv6 on eth2, and IPv4 on
a second interface.  The site's `client_machine` must be `Client`.
"""

from lib.pair import check, equal
from lib.vm import nfs, takeover
from lib.vm.storage import VOLUME

SIX, SECOND = '2001:db8:2::100', '198.51.100.100'
# With NFSv4.1 or later, the client would reuse its first connection.
MOUNTS = {'six': f'[{SIX}]', 'second': SECOND}
FILE = f'/etc/twinlog/{VOLUME}.conf'
RELOAD = f'sync -f /etc && systemctl reload twinlog@{VOLUME}'
NFS_RUN = f'systemctl show -P InvocationID twinlog-nfs@{VOLUME}'
INTERFACE = ('modprobe macvlan && ip link add link eth2 name second type'
             ' macvlan && ip link set second up &&'
             ' echo 1 >/proc/sys/net/ipv4/conf/all/arp_ignore')


class Client(nfs.Client):

    ipv6 = True


def held(machine):
    said = machine.text('ip -o address')
    return [one for one in (SIX, SECOND) if f' {one}/' in said]


def is_served(active, name):
    """The client writes through the mount NAME, and ACTIVE has its lock."""
    active.lab.client.run(f'echo {active.name} >/mnt/{name}/{name}')
    equal(active.text(f'cat /tank/more/{name}'), active.name, f'file {name}')
    active.wait(f'grep -F "$(printf "%02x:%02x:%d " $(stat -c "%Hd %Ld %i"'
                f' /tank/more/{name}.lock))" /proc/locks')


def add(active):
    """Reload both machines with the new addresses ahead of the old one, and
    take an NFSv3 lock through each."""
    site, before = active.lab, active.text(NFS_RUN)
    check(site.client.ipv6, 'the site needs addresses.Client')
    active.run('zfs create -o sharenfs=rw,no_root_squash tank/more')
    for machine in (site.other(active), active):
        # The drop-in restores the interface after a reset.
        folder = f'/etc/systemd/system/twinlog@{VOLUME}.service.d'
        machine.run(f'{INTERFACE} && mkdir -p {folder}')
        machine.write(f'{folder}/second.conf',
                      f"[Service]\nExecStartPre=-+sh -c '{INTERFACE}'\n")
        machine.run(f"sed -i 's|^serve-address = |&{SECOND}/24 second,"
                    f" {SIX}/64 eth2, |' {FILE} && {RELOAD}")
    equal([held(active), held(site.other(active))], [[SIX, SECOND], []],
          'the new addresses of the active machine and the standby')
    equal(active.text(NFS_RUN), before, 'the run of the NFS unit')
    site.client.run('echo 0 >/proc/sys/net/ipv6/conf/eth0/accept_dad &&'
                    ' ip address add 2001:db8:2::3/64 dev eth0 &&'
                    ' ip address add 198.51.100.3/24 dev eth0')
    for name, host in MOUNTS.items():
        site.client.run(f'mkdir -p /mnt/{name} && mount.nfs "{host}:/tank/more"'
                        f' /mnt/{name} -o hard,vers=3')
        site.client.spawn(f'flock /mnt/{name}/{name}.lock sh -c "until'
                          f' [ -e /tmp/{name}.end ]; do sleep 3; done"',
                          '/dev/console')
        active.wait(f'test -e /tank/more/{name}.lock')
        is_served(active, name)
    takeover.await_ready(active)


def check_and_remove(active):
    """After a takeover by ACTIVE, and the return of its peer."""
    site, before = active.lab, active.text(NFS_RUN)
    for name in MOUNTS:
        is_served(active, name)
    active.run(f'grep -x name=twinlog-{site.floating} /tank/nfs-state/name')
    site.client.run('touch /tmp/second.end')
    site.client.wait('umount /mnt/second')
    for machine in site.nodes:
        machine.run(f"sed -i 's|{SECOND}/24 second, ||' {FILE} && {RELOAD}")
    equal([held(active), held(site.other(active))], [[SIX], []],
          'the new addresses of the active machine and the standby')
    equal(active.text(NFS_RUN), before, 'the run of the NFS unit')
    is_served(active, 'six')
    takeover.await_ready(active)
