"""A takeover in a drained view: rules W6 and W8, with the stand-ins of
lib/agents.py.
"""

import os
import re
import shutil
from pathlib import Path

from lib import file_disks, pair
from lib.agents import GUID, KSTAT, POOLS, POWER, REQUEST, TELLS, Site
from lib.pair import check, equal
from lib.verdicts import prepared

WAIT = 60  # seconds


def drain(machine):
    machine.write(REQUEST, '')
    pair.wait_for(lambda: machine.node.get('mark')['drained'], 'the mark', WAIT)


def takes_over(machine):
    pair.wait_for(machine.has, f'the import on {machine.name}', WAIT)
    machine.serves()
    equal(machine.told(' -m '), 0, 'imports with -m')
    equal(machine.site.holders(), {machine.name}, 'the reservations')


def test_before_the_renewal():
    """Neither a mark nor a label names the pool."""
    site = Site().start()
    drain(site.a)
    site.blank_log()
    site.a.run('move')
    site.b.write('fail-add', '')
    (site.a.root / REQUEST).unlink()
    pair.wait_for(lambda: site.b.told('zpool add'), 'the renewal', WAIT)
    equal(site.a.node.get('mark')['pools'], [], 'the pools of the mark')
    site.a.stop_agent()
    site.b.power_cut()
    site.a.follow()
    takes_over(site.a)


def test_pool_leaves():
    """The mark still names it, and so does the label on the volume."""
    for label in ({'state': file_disks.DESTROYED},
                  {'vdev_children': 2, 'hole_array': [1]}):
        site = Site().start()
        drain(site.a)
        site.a.stop_agent()
        shutil.rmtree(site.a.root / KSTAT / 'tank')
        for disk in site.disks:
            disk.relabel(txg=50, **label)
        site.a.power_cut()
        site.b.says('pool tank is left alone')
        pair.wait_for(lambda: not site.b.node.get('machine')['pools'],
                      'b forgets the pool', WAIT)
        check(not site.b.told(f' {GUID}\n'), 'b has tried an import')
        site.stop()


def await_move_only(machine):
    """The standby must first learn of the last import and of the lost disk."""
    pair.wait_for(lambda: machine.verdict() and 'move-only' in str(
        machine.node.get('takeover-warnings')), 'a move would work', WAIT, 0.5)


def test_one_shelf():
    site = prepared()
    a, b = site.nodes
    os.unlink(site.disks[2].path)
    site.disks = kept, lost = file_disks.make_pool(
        site.shelf, 'tank', GUID, state=file_disks.EXPORTED)
    site.start()
    drain(b)
    a.run('move')
    site.settle(b)
    lost.change(faults={'a': 2, 'b': 2})
    b.write(f'{KSTAT}/tank/disks', f'{kept.path}\n')
    await_move_only(b)
    a.write('fail-import', '')
    b.run('move', expect=pair.FAILED)
    site.settle(b)
    (a.root / 'fail-import').unlink()
    await_move_only(b)
    b.run('move')
    site.settle(a)

    a.verdict()
    a.write('bin/systemctl',
            TELLS + '[ "$1" != is-system-running ] || echo stopping\n')
    a.run('pools leave')
    check(b.has(), 'a has waited for the import')
    a.power_cut()
    a.write('bin/systemctl', TELLS)
    a.boot()
    site.settle(b)

    # The other half has the export that b has imported.
    txg, = re.findall(r'(?m)^    txg: (.*)', Path(kept.path).read_text())
    lost.relabel(txg=int(txg) - 1)
    lost.change(faults={'b': 2})
    kept.change(faults={'a': 2})
    b.run('move', expect=pair.REFUSED)
    imports = a.told('zpool import')
    b.run('move', '--force', expect=pair.FAILED)
    equal(a.told('zpool import'), imports, 'imports of the outdated half')
    equal((b.has(), site.logs()), (True, ['OFFLINE']), 'the pool and its log')


def test_both_boot():
    """The node is Primary before its agent starts, whose list of pools is
    older than the mark.
    """
    for by_hand in (False, True):
        site = Site(takeover=POWER).start()
        unmarked = site.a.read(POOLS)
        site.b.power_cut()
        drain(site.a)
        site.blackout()
        site.a.write(POOLS, unmarked)
        site.a.write('proc/uptime', '31.50 20.00\n')
        site.a.node.start()
        site.a.node.wait(WAIT, role='Primary')
        site.a.follow()
        site.a.node.wait(WAIT, next_reason='peer-boots')
        site.a.knows_the_disks()
        if by_hand:
            site.a.run('failover')
        else:
            site.b.boot()
        site.a.serves()
        equal(site.a.told('power'), int(by_hand), 'power commands')
        site.stop()


if __name__ == '__main__':
    pair.main(test_before_the_renewal, test_pool_leaves, test_one_shelf,
              test_both_boot)
