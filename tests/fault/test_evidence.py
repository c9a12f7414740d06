"""A stale label, an empty list or a failed program makes no machine import a
pool, or fence its peer.  The stand-ins are those of lib/agents.py.
"""

import re
from concurrent.futures import ThreadPoolExecutor

from lib import file_disks, pair
from lib.agents import GUID, KSTAT, LOG, POWER, WAIT, Site
from lib.pair import FAILED, check, equal


def is_left_alone(site):
    check(site.a.has() and not site.a.was_reset(), 'a has lost the pool')
    equal((site.b.told('zpool import'), site.b.told('power'),
           'b' in site.holders()),
          (0, 0, False), 'imports, power commands and reservations of b')


def test_log_removed():
    """Only the labels tell: the agent of a has ended."""
    for fence in ('on', POWER):
        site = Site(takeover=fence).start()
        site.a.stop_agent()
        site.a.write('no-log', '')
        for disk in site.disks:
            disk.relabel(state=file_disks.ACTIVE, txg=50, vdev_children=2,
                         hole_array=[1])
        if fence == 'on':
            site.a.node.kill()
        else:
            site.a.run('pools leave')
        site.b.says('pool tank is left alone')
        pair.wait_for(lambda: not site.b.node.get('machine')['pools'],
                      'b forgets the pool', WAIT)
        is_left_alone(site)
        site.stop()


def test_log_replaced():
    """By a local disk of a, so only the report tells, also an old one."""
    site = Site(takeover=POWER).start()
    site.a.write('no-log', '')
    site.a.verdict()
    pair.wait_for(lambda: site.b.node.get('peer-machine')['imports']['pools']
                  == [{'guid': str(GUID), 'log': False}], 'the report', WAIT)
    site.a.stop_agent()
    site.a.run('pools leave')
    site.b.node.wait(WAIT, next_reason='log-in-doubt')
    site.a.follow()
    site.b.says('pool tank is left alone')
    is_left_alone(site)


def names_move(machine, *words):
    said = machine.program('twinlog', '--control', machine.node.control, *words,
                           'slog0', expect=pair.REFUSED)
    check('twinlog move slog0' in said and 'switchover' not in said
          and '--disconnect' not in said, f'{words}: {said}')


def keeps_its_log(site):
    """No command takes the log from the pool, with or without a device."""
    a, b = site.nodes
    for command in ('promote', 'switchover'):
        names_move(b, command)
    names_move(a, 'switchover')
    device = a.node.connect()
    for command in ('switchover', 'demote', 'detach'):
        names_move(a, command, '--disconnect')
    device.shutdown()
    a.node.wait(WAIT, role='Primary', clients=0)


def test_other_name():
    """The machine that has the pool under another name is not idle."""
    site = Site(takeover=POWER).start()
    keeps_its_log(site)
    site.a.write('fail-status', '')
    (site.a.root / KSTAT / 'tank').rename(site.a.root / KSTAT / 'other')
    site.a.node.ask({'command': 'switchover'})
    site.b.says('waiting until the other machine reports')
    pair.stays(lambda: not site.b.has(), 2, 'b waits')
    (site.a.root / 'fail-status').unlink()
    site.a.verdict()
    pair.wait_for(lambda: site.b.told('power'), 'the power command', WAIT)
    site.a.power_cut()
    site.b.serves()
    told = site.b.read('told')
    check(0 <= told.find('power') < told.find('zpool import'), told)


def test_pool_stays_behind():
    """The role does not leave without it, since b would fence a."""
    site = Site().start()
    pair.contains(site.a.run('move', '--pool', 'tnak', expect=FAILED),
                  ['pool tank also has its log'], 'the refusal')
    site.a.write('fail-status', '')
    pair.contains(site.a.run('pools leave', expect=FAILED),
                  ['zpool status fails'], 'the refusal')
    equal(site.a.node.get('role'), 'Primary', 'the role of a')
    equal(site.a.told('systemctl stop'), 0, 'stops of the services')
    is_left_alone(site)


def test_log_just_replaced():
    """The role leaves before the agent of a has noticed."""
    site = Site(deadline=5).start()
    site.a.verdict()
    site.a.write('no-log', '')
    site.a.run('pools leave')
    site.b.says('pool tank is left alone')
    is_left_alone(site)
    pair.wait_for(lambda: not site.a.node.get('machine')['findings'],
                  'the pool is no fault of a', WAIT)


def test_unit_stops_after_the_replacement():
    """The agent of a ends as soon as the role has left."""
    site = Site(deadline=5).start()
    site.a.verdict()
    site.a.write('no-log', '')
    site.a.run('pools leave')
    site.a.stop_agent()
    site.b.says('pool tank is left alone')
    is_left_alone(site)


def drains(machine, commands, *options, **keywords):
    machine.write('told', '')
    said = machine.run('pools drain', *options, **keywords)
    equal(re.findall('zpool ((?:offline|sync).*)', machine.read('told')),
          commands, 'the commands')
    return said


def test_drain():
    """Only the log goes offline, after the other side of its mirror."""
    a = Site().start().a
    a.write('sys/module/zfs/version', '2.1.11-1\n')  # no concurrent syncs
    drains(a, [], '--dry-run')
    drains(a, ['offline -t tank 1111999'])
    a.write('logs', 'LOG OFFLINE')
    drains(a, [])
    a.write('logs', 'mirror-1 ONLINE\n  LOG ONLINE\n  /dev/local1 ONLINE\n'
                    '/dev/shared1 ONLINE')
    drains(a, ['offline -t tank 3', 'offline -t tank 2'])
    a.write('fail-offline', '')
    pair.contains(drains(a, ['offline -t tank 3', 'sync tank'], expect=FAILED),
                  ['pool tank keeps its log: cannot offline'], 'the failure')


def test_drain_of_idle_datasets():
    """The offline needs several syncs, and a failed one is repeated."""
    a = Site().start().a
    a.write('hang-offline', '')
    a.write('fail-sync', '')
    with ThreadPoolExecutor() as pool:
        drain = pool.submit(a.run, 'pools drain')
        try:
            pair.wait_for(lambda: a.told('zpool sync tank') > 2, 'syncs', WAIT)
            (a.root / 'fail-sync').unlink()
            failed = a.told('zpool sync tank')
            pair.wait_for(lambda: a.told('zpool sync tank') > failed + 1,
                          'more syncs', WAIT)
        finally:
            (a.root / 'hang-offline').unlink()
        check('syncing pool' not in drain.result(), 'the offline has failed')
    equal(re.findall('zpool (offline.*)', a.read('told')),
          ['offline -t tank 1111999'], 'the commands')


def test_drain_of_a_failed_log():
    """An offline could suspend the pool."""
    site = Site().start()
    a = site.a
    site.b.stop_agent()
    a.stop_agent()
    a.write('logs', 'LOG FAULTED')
    drains(a, ['sync tank'], expect=FAILED)
    a.write('logs', 'LOG ONLINE')
    label = site.log.read_text()
    site.log.write_text('')
    drains(a, ['sync tank'], expect=FAILED)
    site.log.write_text(label)
    a.node.kill()
    drains(a, ['sync tank'], expect=FAILED)
    a.write('logs', '/dev/nbd99 FAULTED')
    drains(a, [])
    (a.root / LOG).unlink()
    drains(a, ['sync tank'])


if __name__ == '__main__':
    pair.main(test_log_removed, test_log_replaced, test_other_name,
              test_pool_stays_behind, test_log_just_replaced,
              test_unit_stops_after_the_replacement, test_drain,
              test_drain_of_idle_datasets, test_drain_of_a_failed_log)
