"""Pull the plug of the machine that serves NFS.  Nobody types anything: the
other machine takes over, the client loses no acknowledged write and no lock and
gets no error, and the first machine rejoins when it has power again.  In
test_series, an idle and a vanished client hold nobody in the grace period.

test_plug and test_etcd end with the verdict on the last takeover.

TWINLOG_POWER_CUTS: how many, alternating (2 in test_series, otherwise 1).
"""

import os
import random
import time

from lib import etcd, pair
from lib.pair import check, contains, equal, wait_for
from lib.vm import (attached, bridged, multipath, nfs, storage, takeover,
                    write_through)
from lib.vm.machines import SLOW
from lib.vm.site import Site

ETCD = '192.0.2.9'  # in the lab's namespace, on the clients' network


def is_ready(service):
    """The pair predicts the takeover that follows."""
    service.standby.run(f'twinlog wait {storage.VOLUME} --for TakeoverReady'
                        f' --timeout {SLOW // 2}')
    takeover.await_free_disks(service.standby)
    lines = service.active.text(
        f'twinlog check /etc/twinlog/{storage.VOLUME}.conf').splitlines()
    print(*(line for line in lines if line.startswith('#')), sep='\n',
          flush=True)
    equal(lines[-1], '# A crash now would be taken over: '
          f'{service.active.name} serves, and {service.standby.name} can take'
          ' over', 'the last line of twinlog check')


def cut(service, default, bystanders=None, rejoin=True):
    seed = int(os.environ.get('TWINLOG_SEED', random.randrange(1 << 30)))
    print(f'seed {seed}', flush=True)
    moments = random.Random(seed)
    count = int(os.environ.get('TWINLOG_POWER_CUTS', default))
    for number in range(count):
        is_ready(service)
        if bystanders:
            began = time.monotonic()
            bystanders.await_expiry(service.active,
                                    takeover.SERVICES['serve-nfs'])
            print(f'waited {time.monotonic() - began:.0f} s for the expiry of'
                  ' the vanished client', flush=True)
        time.sleep(moments.uniform(0, 5))  # a transaction group of ZFS
        service.pull_the_plug(f'cut {number + 1}')
        if bystanders:
            bystanders.held_nobody(service.active)
        check(all(takeover.is_reserved(service.active)), 'the disks are fenced')
        if number == count - 1 and not rejoin:
            return
        service.restart_standby()
        check(storage.pool_is_healthy(service.active), 'the pool is healthy')
    service.load.is_unharmed(service.active)


def writes_in_place(machine):
    machine.run(f'dd if=/dev/urandom of={storage.DATA}/bulk bs=1M count=2'
                f' conv=fsync && rm {storage.DATA}/bulk')
    return attached.in_place(machine)


def test_plug():
    service = as_printed(Site(), fresh=True)
    for machine in service.site.nodes:  # setup's cpu-latency= is in effect
        machine.wait('[ $(od -An -td4 -N4 /dev/cpu_dma_latency) = 3 ]')
    wait_for(lambda: writes_in_place(service.active), 'writes in place', SLOW)
    cut(service, 1, rejoin=False)


def test_bridged():
    """Both servers also write to the floating address.  First the serving
    machine loses its uplink, although its bridge keeps a carrier."""
    service = as_printed(bridged.Site())
    a, b = service.site.nodes
    guests = [bridged.Guest(machine) for machine in (a, b)]
    is_ready(service)
    service.begin('the uplink of the bridge fails')
    a.link(False)
    service.moves()
    equal(a.text('cat /sys/class/net/vmbr0/carrier'), '1', 'the carrier')
    a.link(True)
    service.rejoins()
    for guest in guests:
        guest.continues()
    cut(service, 1)
    guests[0].continues()
    for guest in guests:
        guest.has_lost_nothing(a)


def as_printed(site, fresh=False):
    """The README's setup.  ZFS commits no transaction group by itself."""
    return write_through.serve(takeover.install(site, fresh),
                               set_up=takeover.set_up_as_printed)


def test_lio():
    """Each server has an optimized and a non-optimized ALUA path.  `a` returns
    with b's host name."""
    site = multipath.Site(target='lio')
    service = as_printed(site)
    site.a.run('echo b >/etc/hostname && sync -f /etc')
    cut(service, 1)
    contains(site.a.text('multipathd show topology'),
             ['alua', 'prio=50', 'prio=10'], 'the paths')
    equal(site.a.text('hostname'), 'b', 'the host name')
    for machine in site.nodes:
        said = machine.text('twinlog setup tank')
        check(f'Changes on {machine.name}: none' in said, said)


def test_nvmet():
    cut(as_printed(Site(target='nvmet')), 1)


def test_etcd():
    """The arbiter is etcd, with the files and lines of its manual page."""
    site = takeover.install(Site(target='lio'))
    site.space.run('ip', 'address', 'add', f'{ETCD}/24', 'dev', 'clients')
    cluster = etcd.Cluster(cost=10, host=ETCD, inside=site.space.inside)
    (cluster.client / 'config').write_text(cluster.settings())
    for machine in site.nodes:
        for name in etcd.FILES:
            machine.run(f'cat >/root/{name}',
                        data=(cluster.client / name).read_bytes())
        machine.run('set -e; cd /root\n' + etcd.example('Install the files'))
    lines = etcd.example('Configure the volume')
    given = dict(line.split(' = ') for line in lines.splitlines())
    given['arbiter'] += ' --timeout 19'  # a busy emulator is slow at TLS
    given['arbiter-timeout'] = '20'
    takeover.set_up(site, arbiter_disks=None, **given)
    for machine in site.nodes:
        said = machine.text(etcd.example('Configure the volume', 1))
        check(': ok, key' in said and 'record: none' not in said, said)
    cluster.leader().kill()
    cut(takeover.Service(site), 1, rejoin=False)


def harm(service):
    """The judge finds each kind of harm."""
    load, a, b = service.load, service.active, service.standby
    is_ready(service)

    # ZFS now acknowledges without the log, and commits only once an hour.
    a.run(f'echo 3600 >{storage.PARAMETERS}/zfs_txg_timeout &&'
          ' zfs set sync=disabled tank/data')
    load.await_progress(5)
    # Without rpc.statd the client never learns that it must reclaim.
    service.site.client.run('kill -KILL $(pidof rpc.statd)')
    service.begin('a power cut with sync=disabled')
    a.power_cut()
    service.await_logged(b, takeover.TOOK_OVER)
    load.await_progress()
    verdict = load.judge(b, 10)
    print(verdict, flush=True)
    check(verdict.lost > 0, 'the judge misses lost records')
    equal(verdict.unlocked, ['v3-locked'], 'locks that the judge misses')

    b.run(f'rm {storage.DATA}/v3-append')
    wait_for(lambda: 'v3-append ESTALE' in load.errors(), 'ESTALE', SLOW / 8, 1)
    b.run(f'zfs unshare {storage.DATA}')
    wait_for(lambda: all(any(error.startswith(f'v{version}-create')
                             for error in load.errors())
                         for version in nfs.VERSIONS),
             'errors on both mounts', SLOW / 8, 1)
    print(load.errors(), flush=True)


def test_series():
    site = takeover.install(Site())
    bystanders = nfs.Bystanders(site.client)
    takeover.set_up(site)
    service = takeover.Service(site)
    cut(service, 2, bystanders=bystanders)
    harm(service)


if __name__ == '__main__':
    pair.main(test_plug, test_bridged, test_lio, test_nvmet, test_etcd,
              test_series)
