"""A stale label, an empty list or a failed program makes no machine import a
pool, or fence its peer.  The stand-ins are those of lib/agents.py.
"""

from lib import file_disks, pair
from lib.agents import GUID, KSTAT, LOG, POWER, WAIT, Site
from lib.pair import FAILED, check, equal


def is_left_alone(site):
    check(site.a.has() and not site.a.was_reset(), 'a has lost the pool')
    equal((site.b.told('zpool import'), site.b.told('power'), site.holders()),
          (0, 0, {None}), 'imports, power commands and reservations of b')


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
            site.a.run('pools', '--leave')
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
    site.a.run('pools', '--leave')
    site.b.node.wait(WAIT, next_reason='log-in-doubt')
    site.a.follow()
    site.b.says('pool tank is left alone')
    is_left_alone(site)


def test_other_name():
    """The machine that has the pool under another name is not idle."""
    site = Site(takeover=POWER).start()
    site.a.write('fail-status', '')
    (site.a.root / KSTAT / 'tank').rename(site.a.root / KSTAT / 'other')
    site.a.node.twinlog('switchover', expect=pair.DONE)
    site.b.says('waiting until the other machine reports')
    pair.stays(lambda: not site.b.has(), 2, 'b waits')
    (site.a.root / 'fail-status').unlink()
    site.a.verdict()
    site.b.serves()
    told = site.b.read('told')
    check(0 <= told.find('power') < told.find('zpool import'), told)


def test_pool_stays_behind():
    """The role does not leave without it, since b would fence a."""
    site = Site().start()
    pair.contains(site.a.run('move', '--pool', 'tnak', expect=FAILED),
                  ['pool tank also has its log'], 'the refusal')
    site.a.write('fail-status', '')
    pair.contains(site.a.run('pools', '--leave', expect=FAILED),
                  ['zpool status fails'], 'the refusal')
    equal(site.a.node.get('role'), 'Primary', 'the role of a')
    equal(site.a.told('systemctl stop'), 0, 'stops of the services')
    is_left_alone(site)


def test_log_just_replaced():
    """The role leaves before the agent of a has noticed."""
    site = Site(deadline=5).start()
    site.a.verdict()
    site.a.write('no-log', '')
    site.a.run('pools', '--leave')
    site.b.says('pool tank is left alone')
    is_left_alone(site)
    pair.wait_for(lambda: not site.a.node.get('machine')['findings'],
                  'the pool is no fault of a', WAIT)


def test_unit_stops_after_the_replacement():
    """The agent of a ends as soon as the role has left."""
    site = Site(deadline=5).start()
    site.a.verdict()
    site.a.write('no-log', '')
    site.a.run('pools', '--leave')
    site.a.stop_agent()
    site.b.says('pool tank is left alone')
    is_left_alone(site)


def test_drain():
    """Only the log goes offline."""
    a = Site().start().a
    a.run('pools', '--drain', '--dry-run')
    a.run('pools', '--drain')
    equal([a.told(f'zpool {words}') for words in (
        'offline', f'offline -t tank {a.root / LOG}\n', 'sync')], [1, 1, 0],
        'offlines, those of the log, and syncs')
    a.write('fail-offline', '')
    pair.contains(a.run('pools', '--drain', expect=FAILED),
                  ['pool tank keeps its log: cannot offline'], 'the failure')
    equal(a.told('zpool sync tank'), 1, 'syncs')


if __name__ == '__main__':
    pair.main(test_log_removed, test_log_replaced, test_other_name,
              test_pool_stays_behind, test_log_just_replaced,
              test_unit_stops_after_the_replacement, test_drain)
