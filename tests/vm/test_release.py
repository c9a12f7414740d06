"""Recipes for the package, typed as printed: the upgrades from earlier releases
under an NFS client, the same with power cuts, and the downgrade.

TWINLOG_OLD_PACKAGE: the release to upgrade from (built from the history).
"""


from lib import pair, printed
from lib.pair import check, equal
from lib.releases import (PREVIOUS, PREVIOUS_VERSION, UNRESERVED,
                          previous_package)
from lib.vm import debian, iscsi, storage, takeover, write_through
from lib.vm.site import Site

FIRST_TAKEOVER = '8e642de'  # 0.1.0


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


if __name__ == '__main__':
    pair.main(test_upgrade, test_previous, test_downgrade,
              test_plugs, test_unreserved)
