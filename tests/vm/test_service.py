"""Faults of the real NFS server under a client's load: each is restored or
moves the pool once, and a full pool is served.
"""

from lib import pair
from lib.pair import contains, equal, stays, wait_for
from lib.vm import nfs, takeover
from lib.vm.machines import SLOW
from lib.vm.site import Site
from lib.vm.storage import DATA, VOLUME

TARGET = f'twinlog-serving@{VOLUME}.target'
RESTORED = 'NFS is served again|added it again'
FAULTS = (f'ip address del {nfs.ADDRESS}/24 dev eth2',
          'kill -KILL $(pidof rpc.mountd rpc.statd nfsdcld)',
          'rpc.nfsd 0',
          'systemctl restart nfs-utils proc-fs-nfsd.mount rpc_pipefs.target',
          'systemctl stop rpcbind.socket rpcbind',
          'rm -f /run/rpcbind/*.xdr; kill -KILL $(pidof rpcbind)')
LISTEN = ("systemd-run -u %s -p Type=forking perl -MIO::Socket::INET -e"
          " '@s = IO::Socket::INET->new(%s); fork or sleep'")
MASKED = 'twinlog-address@.service'
REFUSALS = (
    (f'systemctl mask {MASKED}', f'systemctl unmask {MASKED}', 'is masked'),
    ('nfsconf --set nfsd host 192.0.2.1', 'nfsconf --unset nfsd host', 'host='),
    ('nfsconf --set nfsd threads 0', 'nfsconf --unset nfsd threads', 'threads'),
    (LISTEN % ('other', 'LocalPort => 2049, Listen => 9, ReuseAddr => 1'),
     'systemctl stop other', 'port 2049'))


def in_new_mount(site, command='true', options='vers=3,nolock'):
    site.client.run(
        f'mkdir -p /new && mount.nfs {nfs.ADDRESS}:{DATA} /new -o {options}'
        f' && (cd /new && {command}) && umount /new')


def await_nfs(service, state):
    """As both machines show it."""
    for machine, key in ((service.active, 'service'),
                         (service.standby, 'peer-service')):
        wait_for(lambda: takeover.status(machine)[key]['nfs'] == state,
                 f'NFS is {state}', SLOW / 4, 1)


def released_lock_delays_nothing(site):
    """The kernel calls rpc.statd for such a client, after that has exited."""
    in_new_mount(site, 'touch once && flock once true', 'vers=3')
    site.a.run(f'systemctl stop {TARGET} && dmesg | grep "cannot unmonitor"')
    site.a.no_unit_failed()
    equal(site.a.text('cat /proc/fs/nfsd/threads'), '0', 'threads of nfsd')
    site.a.run(f'systemctl start {TARGET}')


def faults_are_restored(service):
    for fault in FAULTS:
        service.begin(fault)
        service.active.run(fault)
        service.await_logged(service.active, RESTORED)
        service.stays()
        in_new_mount(service.site)
    service.begin('an upgrade restarts the stock units')
    service.active.run('systemctl restart nfs-server nfs-utils rpcbind')
    service.stays()


def quota_is_survived(service):
    """Only the state has no space, so the writers must keep their locks."""
    service.begin('the dataset of serve-nfs= is full')
    service.active.run(
        'head -c 1M /dev/urandom >/tank/filler && zpool sync &&'
        ' zfs set refquota=$(zfs get -Hpo value refer tank) tank')
    await_nfs(service, 'degraded')
    for _ in range(2):
        service.begin('a move without space')
        service.active.run(f'twinlog move {VOLUME}')
        service.moves()
        await_nfs(service, 'degraded')
        takeover.await_ready(service.active)
    service.active.run('zfs set refquota=none tank')
    await_nfs(service, 'up')


def moves_once(service):
    fault = ('mount --bind /bin/false /usr/sbin/rpc.statd &&'
             ' kill -KILL $(pidof rpc.statd)')
    service.begin('rpc.statd cannot be restored')
    service.active.run(fault)
    service.moves()
    service.begin('nor on the other machine')
    service.active.run(fault)
    await_nfs(service, 'down')
    takeover.await_ready(service.active)
    wait_for(lambda: takeover.status(service.active)['next-reason']
             == 'moved-once', 'the pool stays', SLOW / 8, 1)
    for machine in service.site.nodes:
        machine.run('umount /usr/sbin/rpc.statd')
    await_nfs(service, 'up')
    service.stays()


def foreign_server_is_replaced(service):
    """It has another scope, so an NFSv4 client that reaches it first does not
    reclaim its locks (RFC 8881, section 8.4.2.1)."""
    service.begin('nfsd is restarted by hand')
    service.active.run('rpc.nfsd 0; rpc.nfsd')
    service.await_logged(service.active, RESTORED)
    service.load.excuse('v4.2-locked EIO')
    service.stays()
    in_new_mount(service.site)


def exports_return(service):
    """Clients get errors meanwhile."""
    service.active.run('exportfs -au')
    service.active.wait(f'exportfs | grep {DATA}')
    await_nfs(service, 'up')
    in_new_mount(service.site, options='vers=4.2')
    equal(service.load.judge(service.active, 0).lost, 0, 'lost records')


def full_pool_is_served(service):
    """The writers get ENOSPC.  A snapshot keeps the deleted file's space."""
    service.begin('a move of a full pool')
    service.active.run(
        f'head -c 8M /dev/urandom >{DATA}/old && zfs snapshot tank/data@pin &&'
        ' zfs create -o refreservation=$(($(zfs get -Hpo value available tank)'
        ' - 4000000)) tank/ballast && for n in 1 2 3; do'
        f' cp /dev/urandom {DATA}/fill$n; zpool sync; done')
    service.active.run(f'twinlog move {VOLUME}')
    service.active = service.standby
    takeover.await_service(service.active)
    in_new_mount(service.site, 'head -c 1 old && rm old')
    await_nfs(service, 'degraded')
    service.active.run('zfs destroy tank/data@pin')
    await_nfs(service, 'up')
    equal(service.logged(service.active, 'cannot prepare'), None, 'an error')
    service.active.run('zfs destroy tank/ballast')
    service.load.excuse('.* ENOSPC')
    service.stays()


def serves_only_v4(service):
    service.begin('NFSv4 only')
    service.active.run(f'systemctl stop {TARGET}')
    await_nfs(service, 'stopped')
    for machine in service.site.nodes:
        machine.run('nfsconf --set nfsd vers3 n && systemctl mask --now'
                    ' rpcbind.service rpcbind.socket && rm -f /run/rpcbind.sock'
                    f' && twinlog-serve check /etc/twinlog/{VOLUME}.conf')
    equal(takeover.has_address(service.active), False, 'the stopped address')
    service.active.run(f'systemctl start {TARGET}')
    await_nfs(service, 'up')
    in_new_mount(service.site, 'echo new >new', 'vers=4.2')
    stays(lambda: not service.logged(service.active, 'restoring'), 5,
          'a part is missed', 1)
    count = service.load.counts()['v4.2-locked']
    wait_for(lambda: service.load.counts()['v4.2-locked'] >= count + 2,
             'the lock holder continues', SLOW / 4, 1)
    equal([one for one in service.load.errors() if one.startswith('v4')], [],
          'errors of NFSv4')
    takeover.await_ready(service.active)


def refusals_are_foretold(site):
    """Those of systemd and nfsd."""
    a, file = site.a, f'/etc/twinlog/{VOLUME}.conf'
    a.run(f'systemctl stop {TARGET}')
    for fault, repair, words in REFUSALS:
        a.run(fault)
        contains(a.text(f'! twinlog-serve check {file}'), [words], fault)
        a.run(f'systemctl start {TARGET};'
              f' ! timeout 20 rpcinfo -a {nfs.ADDRESS}.8.1 -T tcp 100003 3')
        a.run(f'systemctl stop {TARGET}; {repair}')
    a.run(f'systemctl reset-failed; systemctl start {TARGET}')
    a.run(f'rpcinfo -a {nfs.ADDRESS}.8.1 -T tcp 100003 3')


def starts_without_recorders(site):
    a = site.a
    for daemon, state in (('rpc.statd', 'up'), ('nfsdcld', 'degraded')):
        a.run(f'systemctl stop {TARGET} && mount --bind /bin/false'
              f' /usr/sbin/{daemon} && systemctl start {TARGET}')
        in_new_mount(site, 'echo v3 >served')
        in_new_mount(site, 'cat served', 'vers=4.2')
        a.wait(f'twinlog status {VOLUME} | grep "{daemon} is not running"')
        a.run(f'umount -l /usr/sbin/{daemon}')
        wait_for(lambda: takeover.status(a)['service']['nfs'] == state,
                 f'NFS is {state}', SLOW / 4, 1)
    a.run(f'systemctl stop twinlog-nfs@{VOLUME}')  # the agent starts it again
    takeover.await_service(a)
    for version in ('3', '4.2'):
        in_new_mount(site, 'flock served true', f'vers={version}')


def blacklist_is_foretold(standby):
    file = '/etc/modprobe.d/hardened.conf'
    standby.write(file, 'blacklist nbd\n')
    standby.run('rmmod nbd')
    standby.wait(f'twinlog check {VOLUME} | grep "no nbd module"')
    standby.run(f'rm {file} && twinlog check {VOLUME}; ls /sys/module/nbd')
    takeover.await_ready(standby)


def bad_export_is_foretold(site):
    file = '/etc/exports.d/typo.exports'
    table = site.a.text('cat /var/lib/nfs/etab')
    for machine in site.nodes:
        machine.run(f'mkdir -p /etc/exports.d; echo "/tank *(sqash)" >{file}')
        machine.wait(f'twinlog check {VOLUME} 2>&1 |'
                     f' grep "1 of {file}.*sqash"')
        machine.run(f'rm {file}')
    equal(site.a.text('cat /var/lib/nfs/etab'), table, 'the exports')
    takeover.await_ready(site.a)


def names_keep_their_rights(service):
    """With its lookups, each exportfs would take ten minutes."""
    names = [f'node{number}' for number in range(30)]
    hosts = ''.join(f'192.0.2.{100 + number} {name}\n'
                    for number, name in enumerate(names))
    for machine in service.site.nodes:
        machine.write('/etc/hosts', hosts)
    service.active.run(f'zfs create -o sharenfs=ro={":".join(names)},'
                       'rw=@192.0.2.0/24 tank/named && zpool sync')
    service.active.wait('grep node29 /tank/nfs-state/hosts && zpool sync')
    takeover.await_ready(service.active)
    service.standby.write('/etc/hosts', '')
    service.standby.run(
        LISTEN % ('dns', 'LocalAddr => "127.0.0.1:53", Proto => "udp"') +
        ' && rm -f /etc/resolv.conf && echo nameserver 127.0.0.1'
        " >/etc/resolv.conf && sed -i 's/^hosts:.*/hosts: files dns/'"
        ' /etc/nsswitch.conf')
    service.pull_the_plug('a power cut with a silent name server')
    new = service.active
    equal(takeover.status(new)['service']['nfs'], 'degraded', 'NFS')
    new.run('[ $(grep -c "named.192.0.2.1..(ro" /var/lib/nfs/etab) = 30 ] &&'
            ' grep "named.192.0.2.0/24(rw" /var/lib/nfs/etab')
    new.write('/etc/hosts', hosts)
    new.wait('[ $(grep -c named.node /var/lib/nfs/etab) = 30 ]')
    wait_for(lambda: takeover.status(new)['service']['nfs'] == 'up',
             'NFS is up', SLOW / 4, 1)
    new.run('echo "/tank 192.0.2.9(ro)" >>/etc/exports && systemctl restart'
            ' nfs-server && grep -F "192.0.2.9(" /var/lib/nfs/etab')


def test_degraded():
    site = takeover.install(Site())
    takeover.set_up(site)
    # By rule T13, 30 seconds of outages in all move the pool to a ready peer.
    site.b.run(f'systemctl stop twinlog-pools@{VOLUME}')
    refusals_are_foretold(site)
    starts_without_recorders(site)
    site.b.run(f'systemctl start twinlog-pools@{VOLUME}')
    blacklist_is_foretold(site.b)
    bad_export_is_foretold(site)
    service = takeover.Service(site, pause=5)
    for owner, state in (('nobody', 'degraded'), ('root', 'up')):
        site.a.run(f'chown -R {owner} /tank/nfs-state')
        await_nfs(service, state)
        in_new_mount(site, 'touch once && flock once true', 'vers=3')
    names_keep_their_rights(service)


def test_faults():
    site = takeover.install(Site())
    takeover.set_up(site)
    released_lock_delays_nothing(site)
    service = takeover.Service(site)
    # By rule T13, 30 seconds of outages in all move the pool to a ready peer.
    site.b.run(f'systemctl stop twinlog-pools@{VOLUME}')
    faults_are_restored(service)
    foreign_server_is_replaced(service)
    site.b.run(f'systemctl start twinlog-pools@{VOLUME}')
    takeover.await_ready(site.a)
    for scenario in (full_pool_is_served, serves_only_v4, exports_return):
        scenario(service)


def test_moves():
    service = takeover.new_service()
    quota_is_survived(service)
    moves_once(service)


if __name__ == '__main__':
    pair.main(test_degraded, test_faults, test_moves)
