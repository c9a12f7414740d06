"""Recipes for the package, typed as printed: the upgrades from earlier releases
under an NFS client, the same with power cuts, the downgrade, and the README's
use of plain nbdkit.

TWINLOG_OLD_PACKAGE: the release to upgrade from (built from the history).
"""

import re
import subprocess

from lib import pair, printed
from lib.pair import check, equal
from lib.releases import (PREVIOUS, PREVIOUS_VERSION, UNRESERVED,
                          previous_package)
from lib.vm import debian, iscsi, storage, takeover, write_through
from lib.vm.site import Site

FIRST_TAKEOVER = '8e642de'  # 0.1.0
TOLD = '/tmp/told'
NO_WRITES = 0x80000  # PF_MEMALLOC_NOIO of the kernel, by PR_SET_IO_FLUSHER


def old_service(commit):
    old, site = previous_package(commit), Site()
    debian.package()
    site.start()
    takeover.each(site.nodes, lambda machine: debian.by_dpkg(machine, old))
    if commit == PREVIOUS:
        takeover.set_up_as_printed(site)
    else:
        takeover.set_up(site, on_hang=None)
    service = takeover.Service(site)
    service.is_mixed = commit != PREVIOUS
    return service


def upgrade_lines():
    return printed.examples('twinlog-guide', 'Upgrading')[0].splitlines()


def restart_node(service):
    """Of the standby; its status afterwards."""
    service.begin(f'the restart of {service.standby.name}')
    for line in upgrade_lines()[1:]:
        service.standby.run(line)
    service.stays()
    service.rejoins()
    return takeover.status(service.standby)


def move(service):
    service.begin('the move to the other release')
    service.active.run(upgrade_lines()[0])
    service.active = service.standby
    service.report()


def upgrade(commit, version):
    service = old_service(commit)
    site = service.site
    service.begin('the new package')
    takeover.each(site.nodes, debian.by_apt)
    service.stays()
    equal(restart_node(service)['peer-version'], version, "a's version")

    move(service)
    service.is_mixed = False
    said = restart_node(service)
    equal(said['peer-version'], said['version'], "b's version")

    site.b.run(f'twinlog check {storage.VOLUME} --quiet')
    return service


def test_upgrade():
    service = upgrade(FIRST_TAKEOVER, 'before-0.9.0')
    service.pull_the_plug('a power cut after the upgrade')


def test_previous():
    """The upgraded pair then gets the iSCSI recipe of twinlog-services(7)."""
    service = upgrade(PREVIOUS, PREVIOUS_VERSION)
    iscsi.set_up(service.active)
    initiator = iscsi.Initiator(service.site, disks=1, pause=1).start()
    write_through.hold_txgs(service.active)
    takeover.await_ready(service.active)
    service.pull_the_plug('a power cut after the upgrade')
    print(f'{initiator.is_unharmed()} iSCSI blocks flushed, 0 lost')


def test_downgrade():
    """Of a pair that this release has set up."""
    old, site = previous_package(PREVIOUS), takeover.install(Site())
    takeover.set_up_as_printed(site)
    service = takeover.Service(site)
    debian.by_dpkg(site.b, old)
    equal(restart_node(service)['version'], PREVIOUS_VERSION, "b's version")
    move(service)
    debian.by_dpkg(site.a, old)
    equal(restart_node(service)['version'], PREVIOUS_VERSION, "a's version")
    site.b.run(f'twinlog check {storage.VOLUME}')
    service.pull_the_plug('a power cut after the downgrade')


def plugs(commit):
    """While only b is upgraded, each release moves the pools to the other, and
    takes over from it."""
    service = old_service(commit)
    a, b = service.site.nodes
    debian.by_dpkg(b)
    b.run('sync')
    restart_node(service)
    for machine in (a, b):
        takeover.await_ready(machine)
        move(service)
    for release in ('old', 'new'):
        takeover.await_ready(service.active)
        service.pull_the_plug(f'a power cut of the {release} release')
        check(all(takeover.is_reserved(service.active)), 'the disks are fenced')
        service.restart_standby()

    debian.by_dpkg(a)
    takeover.await_ready(a)
    move(service)
    service.is_mixed = False
    restart_node(service)
    b.run(f'twinlog check {storage.VOLUME}')
    service.pull_the_plug('a power cut after the upgrade')
    service.restart_standby()  # until then, the log is offline
    check(storage.pool_is_healthy(a), 'the pool is healthy')
    return service


def test_plugs():
    plugs(PREVIOUS)


def test_unreserved():
    service = plugs(UNRESERVED)
    for machine in service.site.nodes:
        equal(takeover.status(machine)['parameters']['on-hang'], 'warn',
              'on-hang after the upgrade')


def is_io_flusher(machine, stat):
    """STAT is the path of the process's /proc/PID/stat, or of copies."""
    return int(machine.text(f'cat {stat}').split()[8]) & NO_WRITES != 0


def check_privileges(machine):
    machine.wait(f'test -s {TOLD}')
    check(is_io_flusher(machine, '/proc/$(pidof nbdkit)/stat'),
          'the node lacks PR_SET_IO_FLUSHER')
    check(not is_io_flusher(machine, TOLD),
          'the notify= command inherits PR_SET_IO_FLUSHER')


def check_nbd_client(lab, attach):
    """Only the primary can be attached, and it can be detached again."""
    equal(lab.a.text('blockdev --getsize64 /dev/nbd0'),
          str(storage.SIZE * pair.MIB), 'size of the device')
    equal(lab.b.run(attach, may_fail=True).status, 1, 'status on the secondary')
    lab.a.run('zpool export tank && udevadm settle && nbd-client -d /dev/nbd0')
    lab.a.wait('nbd-client -c /dev/nbd0; [ $? = 1 ]', 30)
    lab.a.run(f'{attach} && zpool import -o cachefile=none tank')
    check(storage.pool_is_healthy(lab.a), 'the pool is healthy')


def test_plain():
    """Only the size differs, because a guest has less memory."""
    debian.package()
    lab = debian.Lab().start()
    takeover.each(lab.nodes, debian.by_dpkg)
    client = subprocess.check_output(  # the small guests have it
        ['cpio', '--quiet', '-i', '--to-stdout', '-F', lab.path('initrd'),
         'usr/bin/nbd-client'])
    for machine in lab.nodes:
        machine.run('cd /sbin; cat >nbd-client && chmod +x nbd-client',
                    data=client)
    lab.a.run(f'zpool create -o ashift=12 tank {debian.DATA_DISK}'
              ' && zfs create tank/data')
    recipe = printed.readme('Plain nbdkit')[0].replace('8G', f'{storage.SIZE}M')
    on_b, on_a, afterwards = ('set -e #' + part
                              for part in recipe.split('# on ')[1:])
    lab.b.run(on_b)
    lab.a.run(on_a)
    check_nbd_client(lab, re.search('nbd-client .*', on_a)[0])
    lab.a.run(f'echo 3600 >{storage.PARAMETERS}/zfs_txg_timeout; zpool sync')
    lab.a.write_files('plain')
    check(storage.log_writes(lab.a) >= 15, 'the files went through the log')
    lab.a.power_cut()
    lab.b.run(afterwards)
    lab.b.await_pool()
    print(f'{storage.nothing_is_lost(lab.b)} files acknowledged, 0 lost')
    lab.a.start()
    lab.a.run(re.search('nbdkit .*', on_a)[0]
              + f' notify="cat /proc/self/stat >>{TOLD}"')
    check_privileges(lab.a)


if __name__ == '__main__':
    pair.main(test_upgrade, test_previous, test_downgrade,
              test_plugs, test_unreserved, test_plain)
