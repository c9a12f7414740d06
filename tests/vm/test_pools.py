"""Pools that are easy to get wrong, with real ZFS, on two machines that have
the same host name.
"""

from lib import pair
from lib.pair import check, equal, wait_for
from lib.vm import scsi, storage, takeover
from lib.vm.machines import SLOW
from lib.vm.site import Site
from lib.vm.storage import VOLUME
from lib.vm.takeover import TOOK_OVER

KEY = '/etc/zfs/secret.key'
SECRET = '/tank/secret/file'
BLANK = 'tank two'
DROP_IN = f'/run/systemd/system/twinlog-attach@{VOLUME}.service.d'


def namesakes(disks):
    site = takeover.install(Site(disks=disks))
    for machine in site.nodes:
        machine.run('echo nas >/etc/hostname && hostname nas')
    return site


def guid(machine, name):
    return machine.text(f'zpool list -H -o guid "{name}"')


def test_names():
    """The pools `tank` and `tank two` have their logs on two volumes, and an
    exported pool is also named `tank`.  A dataset is encrypted."""
    site = namesakes(5)
    a, b = site.nodes
    takeover.create_pool(a, 'tank', (5,))
    stranger = guid(a, 'tank')
    a.run('zpool export tank')
    takeover.set_up(site)
    for machine in site.nodes:
        machine.run(f'(umask 077 && printf %064d 7 >{KEY})')
        machine.write(f'/etc/twinlog/{VOLUME}.paths', f'{KEY}\n')
        takeover.configure(machine, 'slog1', 10811, (4,))
    a.run('zfs create -o encryption=on -o keyformat=hex'
          f' -o keylocation=file://{KEY} tank/secret')
    takeover.create_pool(a, BLANK, (4,))
    takeover.create_volume(a, 'slog1')
    a.run(f'zpool add "{BLANK}" log /dev/disk/by-id/twinlog-slog1')
    takeover.await_pair(a, 'slog1')
    guids = {name: guid(a, name) for name in ('tank', BLANK)}
    check(stranger != guids['tank'], 'two pools are named tank')
    service = takeover.Service(site)

    service.begin(f'"{BLANK}" moves')
    a.run('twinlog move slog1')
    service.await_logged(b, TOOK_OVER)
    equal([takeover.pools(a), takeover.pools(b)],
          [{'tank': 'ONLINE'}, {BLANK: 'ONLINE'}], 'pools of a and b')
    service.report()

    a.run(f'echo acknowledged | dd of={SECRET} conv=fsync status=none')
    service.pull_the_plug('a power cut')
    equal({name: guid(b, name) for name in guids}, guids, 'the pools of b')
    equal(b.text(f'cat {SECRET}'), 'acknowledged', 'the encrypted file')
    check(not any(takeover.is_reserved(b, (5,))),
          f'{scsi.by_id(5)} of the other pool is reserved')


def test_without_fence():
    """With takeover = off the labels decide: an export with a dead log is an
    export, and a crash of a machine of the same name is a crash."""
    site = namesakes(3)
    a, b = site.nodes
    takeover.set_up(site, takeover='off', auto_promote='on')
    service = takeover.Service(site)

    service.begin('an export with a dead log')
    # The unit would attach the volume again.
    a.run(f'mkdir {DROP_IN} && printf "[Service]\\nRestart=no\\n"'
          f' >{DROP_IN}/once.conf && systemctl daemon-reload')
    a.run(f'twinlog detach {VOLUME} --disconnect')
    a.wait(f'zpool status tank | grep twinlog-{VOLUME} | grep -v ONLINE')
    a.run(f'twinlog move {VOLUME} --pool tank')
    service.await_logged(b, TOOK_OVER)
    service.active = b
    service.report()
    service.rejoins()

    b.run('zpool clear tank')
    service.load.await_progress()
    service.begin('a power cut without a fence')
    b.power_cut()
    service.await_logged(a, takeover.PROMOTED)
    wait_for(lambda: takeover.status(a)['next-reason'] == 'not-exported',
             'the machine refuses the pool', SLOW / 4, 3)
    equal(takeover.pools(a), {}, 'pools of a')
    a.run(f'twinlog-failover {VOLUME} --fenced --pool tank')
    service.active = a
    service.report()
    check(storage.pool_is_healthy(a), 'the pool is healthy')


if __name__ == '__main__':
    pair.main(test_names, test_without_fence)
