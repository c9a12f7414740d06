"""takeover=on, with real nodes and agents: the fence by reservations, and the
reset.  ZFS, the disks and the kernel are stand-ins; tests/vm has the real ones.
"""

import signal

from lib import file_disks, pair
from lib.agents import GUID, TWINLOG, WAIT, ZFS_WITHOUT_SHARES, Site
from lib.pair import FAILED, check, equal

START = 'systemctl start twinlog-serving@slog0.target'
STOP = 'systemctl stop twinlog-serving@slog0.target'


def is_fenced(site, machine):
    return not any(disk.accepts_writes(machine.name) for disk in site.disks)


def test_beside_the_attach():
    """An attach that fails beside the scan fences nobody."""
    site = Site().start()
    site.b.verdict()  # b has a's list of its pools
    site.b.write('bin/twinlog', '#!/bin/sh\nexit 1\n')
    site.a.power_cut()
    site.b.says('could not be attached')
    equal(site.holders(), {'a'}, 'holders of the disks')
    equal(site.b.told('zpool import'), 0, 'imports')
    site.b.write('bin/twinlog', TWINLOG)
    site.b.serves()
    check(is_fenced(site, site.a), 'a is fenced')


def test_promoted_at_once():
    """The agent learns of the loss and the promotion together.  Its scan from
    an earlier loss lacks the newest disks."""
    site = Site(deadline=3, write_through='off').start()
    site.b.verdict()
    site.disks += file_disks.make_pool(site.shelf, 'tank', GUID, vdev=2)
    site.pair.dark()
    site.b.node.wait(WAIT, disk_state='Outdated')
    pair.wait_for(lambda: site.b.node.get('machine')['pools'][0]['disks'] == 5,
                  'b has scanned', WAIT)
    site.pair.light()
    site.a.verdict()  # a scans
    site.settle(site.a)
    site.b.node.wait(WAIT, next_reason='peer-serves')
    site.b.agent.send_signal(signal.SIGSTOP)
    site.disks += file_disks.make_pool(site.shelf, 'tank', GUID, vdev=3)
    site.a.power_cut()
    site.b.node.wait(WAIT, role='Primary')
    site.b.agent.send_signal(signal.SIGCONT)
    site.b.serves()
    check(is_fenced(site, site.a), 'a is fenced on all disks')


def test_only_copy():
    """A fenced machine has the only copy of another volume: it gives up its
    services, and resets once that volume has two copies.
    """
    site = Site().start()
    other = pair.Pair(size='1M', volume='slog1')
    other.a.start().twinlog('create', '--alone', expect=pair.DONE)
    (site.a.root / 'run/twinlog/slog1.ctl').symlink_to(other.a.control)
    site.a.node.kill()
    site.b.serves()
    site.a.node.start()
    site.a.node.wait(WAIT, next='wait', next_reason='only-copy')
    equal(site.a.told(STOP), 1, 'stops of the services')
    check(not site.a.was_reset(), 'a was reset')
    other.b.start()
    pair.wait_for(site.a.was_reset, 'a resets itself', WAIT)


def test_dead_disks():
    """One of three leaves the raidz unwritable for a; two do not."""
    site = Site().start()
    for disk in site.disks[1:]:
        disk.change(faults={'b': 2})
    site.a.power_cut()
    site.b.says('too few disks answer')
    site.b.node.wait(WAIT, next_reason='too-few-disks')
    equal(site.b.told('zpool import'), 0, 'imports')
    site.disks[1].change(faults={})
    site.b.serves()
    imported = site.b.read('told').split('zpool import')[1].split('\n')[0]
    equal([disk.path in imported for disk in site.disks], [True, True, False],
          'the disks of the import')


def test_foreign_key():
    site = Site().start()
    site.disks[0].change(keys={'c': 0xc1})
    site.a.power_cut()
    site.b.says('key of neither machine')
    equal(site.b.told('zpool import'), 0, 'imports')
    check('c' in site.disks[0].state()['keys'], 'the key was removed')


def test_import_outlives_the_agent():
    """Its machine must not register again: the key would let that import write
    after the peer has taken the pool.
    """
    site = Site().start()
    site.b.write('hang-import', '')
    site.a.power_cut()
    pair.wait_for(lambda: site.b.told('zpool import'), 'the import', WAIT)
    site.b.stop_agent()
    commands = site.disks[0].state()['commands']
    site.b.follow()
    site.b.says('an earlier import has not finished')
    equal(site.disks[0].state()['commands'], commands, 'commands to a disk')
    (site.b.root / 'hang-import').unlink()
    site.b.serves()
    equal(site.b.told('zpool import'), 1, 'imports')


def test_move():
    """The services stop before the export.  The script needs no --pool."""
    site = Site().start()
    site.a.run('move')
    check(site.b.has() and site.b.told(START), 'b serves at the end')
    told = site.a.read('told')
    check(0 <= told.find(STOP) < told.find('zpool export tank'), told)
    site.settle(site.b)
    site.a.write('bin/zfs', ZFS_WITHOUT_SHARES)
    pair.contains(site.b.run('move', expect=FAILED), ['does not serve'],
                  'the end of a move that is not shared')
    site.settle(site.b)


def test_mistake_in_the_file():
    site = Site().start()
    site.b.write('etc/twinlog/slog0.conf', 'bogus = 1\n')
    site.a.power_cut()
    site.b.serves()
    site.b.says('using the file as it was before')


def test_by_hand():
    """Without agents.  twinlog-failover uses the same fence, even if the other
    machine is said to be off: that may have left a reservation.
    """
    site = Site().start()
    site.b.stop_agent()
    site.a.power_cut()
    site.b.node.wait(WAIT, role='Primary')
    pair.contains(site.b.run('failover', '--dry-run'),
                  ['dry run: fencing', 'dry run: importing pool tank'],
                  'the dry run')
    equal(site.holders(), {'a'}, 'reservations of a dry run')
    config = site.b.read('etc/twinlog/slog0.conf')
    site.b.write('etc/twinlog/slog0.conf', config + 'bogus = 1\n')
    (site.b.root / 'run/twinlog-slog0.settings').unlink()
    pair.contains(site.b.run('failover', '--fenced', '--control',
                             site.b.node.control, expect=FAILED),
                  ['bogus', 'runs with takeover='], 'the refusal')
    site.b.write('etc/twinlog/slog0.conf', config)
    site.b.run('failover', '--fenced', '--pool', 'tank')
    check(site.b.has() and is_fenced(site, site.a), 'b has the pool to itself')


if __name__ == '__main__':
    pair.main(test_only_copy, test_dead_disks, test_foreign_key,
              test_import_outlives_the_agent, test_move,
              test_mistake_in_the_file, test_by_hand, test_beside_the_attach,
              test_promoted_at_once)
