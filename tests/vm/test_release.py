"""Recipes for the package, typed as printed: the upgrade from the last release
under an NFS client, and the same with power cuts.

TWINLOG_OLD_PACKAGE: the release to upgrade from (built from the history).
"""

import re

from lib import pair, printed
from lib.pair import check, equal
from lib.releases import previous_package
from lib.vm import debian, iscsi, storage, takeover, write_through
from lib.vm.site import Site


def old_service():
    old, site = previous_package(), Site()
    debian.package()
    site.start()
    takeover.each(site.nodes, lambda machine: debian.by_dpkg(machine, old))
    takeover.set_up_as_printed(site)
    return takeover.Service(site)


def old_nodes(site):
    """Those that run 0.12.0, by a key that only its status has."""
    return [machine.name for machine in site.nodes
            if 'arbiter-old-peer' in takeover.status(machine)]


def upgrade_lines():
    return printed.examples('twinlog-guide', 'Upgrading')[0].splitlines()


def restart_node(service):
    """Of the standby."""
    service.begin(f'the restart of {service.standby.name}')
    for line in upgrade_lines()[1:]:
        service.standby.run(line)
    service.stays()
    service.rejoins()


def move(service):
    service.begin('the move to the other release')
    service.active.run(upgrade_lines()[0])
    service.active = service.standby
    service.report()


def close_losses(service):
    """The step of twinlog-releases(7) after the upgrade."""
    check(takeover.warnings(service.active, 'loses-writes'), 'a loss is named')
    service.begin('the repeated setup')
    for machine in service.site.nodes:
        machine.run('twinlog setup tank --yes')
    service.stays()
    service.active.run(f'twinlog check {storage.VOLUME} --quiet')


def is_pinned(site):
    a, b = (takeover.status(machine) for machine in site.nodes)
    return all(one['transport'] == 'tls' and one['tls']['peer-fingerprint']
               == other['tls']['fingerprint']
               for one, other in ((a, b), (b, a)))


def replace_standby(service):
    """"A machine is replaced" of twinlog-recovery(7)."""
    site, machine = service.site, service.standby
    setup, forget = printed.examples('twinlog-recovery',
                                     'A machine is replaced')
    service.begin(f'the replacement of {machine.name}')
    machine.power_cut()
    machine.make_disk()
    machine.start()
    site.target.prepare(machine)
    machine.prepare()
    debian.by_dpkg(machine)
    command = printed.setup_command(service.active.text(setup) + '\n\n')
    machine.spawn(f'echo y | {command}; echo $? >/run/status', '/run/said')
    machine.wait('grep -q forget-peer /run/said')
    key = re.search(r'refuses the key (.*)\.', machine.text('cat /run/said'))[1]
    pair.contains(service.active.text(f'twinlog status {storage.VOLUME}'),
                  [f'refuses the key {key}'], 'the headline')
    service.active.run(forget)
    machine.wait('test -s /run/status')
    machine.run('cat /run/said; exit $(cat /run/status)')
    service.rejoins()


def test_previous():
    """The upgraded pair then gets a new machine, and the iSCSI recipe of
    twinlog-services(7)."""
    service = old_service()
    site = service.site
    service.begin('the new package')
    takeover.each(site.nodes, debian.by_apt)
    service.stays()
    restart_node(service)
    equal(old_nodes(site), ['a'], 'the old nodes')
    move(service)
    restart_node(service)
    equal(old_nodes(site), [], 'the old nodes')
    close_losses(service)
    check(is_pinned(site), 'the upgraded pair has pinned its keys')
    replace_standby(service)
    check(is_pinned(site), 'the new key is pinned')

    iscsi.set_up(service.active)
    initiator = iscsi.Initiator(service.site, disks=1, pause=1).start()
    write_through.hold_txgs(service.active)
    takeover.await_ready(service.active)
    service.pull_the_plug('a power cut after the upgrade')
    print(f'{initiator.is_unharmed()} iSCSI blocks flushed, 0 lost')


def test_plugs():
    """While only b is upgraded, each release moves the pools to the other, and
    takes over from it."""
    service = old_service()
    a, b = service.site.nodes
    debian.by_dpkg(b)
    b.run('sync')
    restart_node(service)
    equal(old_nodes(service.site), ['a'], 'the old nodes')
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
    restart_node(service)
    close_losses(service)
    service.pull_the_plug('a power cut after the upgrade')
    service.restart_standby()  # until then, the log is offline
    check(storage.pool_is_healthy(a), 'the pool is healthy')


if __name__ == '__main__':
    pair.main(test_previous, test_plugs)
