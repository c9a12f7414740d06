"""The agent finishes what was interrupted or has failed: rules T2 and F9, with
the stand-ins of lib/agents.py.
"""

import signal
import subprocess

from lib import pair
from lib.agents import POOLS, POWER, TELLS, WAIT, Site
from lib.pair import FAILED, check, equal, wait_for

START = 'systemctl start twinlog-serving@'


def test_killed_move():
    """The export outlives the move, and no service starts beside it."""
    for takeover, options in (('on', ()), ('off', ('--pool', 'tank'))):
        site = Site(deadline=5, takeover=takeover).start()
        a = site.a
        a.write('hang-export', '')
        with subprocess.Popen(a.words('move', '--force', *options),
                              env=a.environment()) as move:
            wait_for(lambda: a.told('zpool export'), 'the export', WAIT)
            move.send_signal(signal.SIGKILL)
        a.node.wait(WAIT, next_reason='exporting')
        starts = a.told(START)
        pair.stays(lambda: a.told(START) == starts, 3, 'no service starts')
        (a.root / 'hang-export').unlink()
        wait_for(lambda: a.told(START) > starts, 'the services start', WAIT)
        site.settle(a)


def test_failed_restart():
    a = Site(deadline=5).start().a
    a.write('bin/systemctl', TELLS + '[ "$1" != start ]')
    a.write('fail-export', '')
    a.run('move', '--force', expect=FAILED)
    a.node.wait(WAIT, next_reason='not-served')
    a.write('bin/systemctl', TELLS)
    a.serves()


def test_export_by_hand():
    a = Site(deadline=5).start().a
    a.zpool('export', 'tank')
    a.serves()
    a.write('run/twinlog-slog0.stopped', '')
    a.zpool('export', 'tank')
    a.node.wait(WAIT, next_reason='stopped')
    pair.stays(lambda: not a.has(), 8, 'the pool stays exported')
    a.run('move', '--take')
    wait_for(lambda: not (a.root / 'run/twinlog-slog0.stopped').exists(),
             'the stop ends', WAIT)
    a.serves()


def test_own_export_needs_no_fence():
    site = Site(deadline=2, takeover=POWER, write_through='off').start()
    site.a.power_cut()
    site.b.serves()
    site.a.node.start()
    site.pair.wait_complete(site.b.node, WAIT)
    site.b.zpool('export', 'tank')
    site.b.serves()
    equal(site.b.told('power'), 1, 'power commands')


def test_unwritten_record():
    site = Site(deadline=5)
    obstacle = site.a.root / f'{POOLS}.new/full'
    obstacle.mkdir(parents=True)
    site.start().a.verdict()
    check(not (site.a.root / POOLS).exists(), 'the record was written')
    obstacle.rmdir()
    obstacle.parent.rmdir()
    check(site.key_of(site.a), 'the record has no key')


def test_missed_disk():
    site = Site(deadline=2).start()
    site.disks[1].change(faults={'b': 2})
    site.a.power_cut()
    site.b.serves()
    equal(site.holders(), {'a', 'b'}, 'the holders after the takeover')
    site.disks[1].change(faults={})
    site.b.says('is writable again: run zpool online tank')
    equal(site.holders(), {'b'}, 'the holders')


if __name__ == '__main__':
    pair.main(test_killed_move, test_failed_restart, test_export_by_hand,
              test_own_export_needs_no_fence, test_unwritten_record,
              test_missed_disk)
