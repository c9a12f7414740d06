"""twinlog setup is interrupted at each step, and is then finished or undone.
So is twinlog setup --undo.  Unless the log is in use, the power fails too.
"""

import fcntl
import os
import shutil
import signal
import sys
from pathlib import Path

from lib import fresh, pair
from lib.agents import GUID, KSTAT
from lib.pair import FAILED, REFUSED, TIMED_OUT, check, contains, equal

CACHEFILE = f'{KSTAT}/tank/cachefile'
PENDING = 'etc/twinlog/slog0.pending'
# A file that cannot be written, or the last command that takes effect.
ALONE = ('etc/twinlog-node', 'etc/twinlog/slog0.conf', 'arbiter', 'enable')
MOUNT_LIST = 'etc/zfs/zfs-list.cache/tank'
STEPS = (*ALONE, 'create', 'add')


class Site(fresh.Site):
    def __init__(self):
        super().__init__()
        (self.a.root / 'etc/hostid').write_bytes((1).to_bytes(4, sys.byteorder))
        self.a.write(CACHEFILE, '\n')
        self.words += [f'deadline={pair.patient(3)}']
        self.words.remove('deadline=30')
        self.undo = [*self.short, '--undo']
        self.b.write(MOUNT_LIST, '')
        self.a.write(MOUNT_LIST, '')
        self.before = self.files()

    def files(self):
        return {path for machine in self.nodes for path in (
            *machine.root.glob('etc/**/*'), *machine.root.glob('var/**/*'),
            *machine.root.glob('enabled'), *machine.root.glob('active'),
            *Path(machine.node.directory).glob('node.state*'))
            if path.is_file()}

    def has_log(self):
        return any(leaf['pool'] == str(GUID) for leaf in self.log_vdevs())

    def relabel(self, **pairs):
        for key, value in pairs.items():
            pair.run(['sed', '-i', f's/ {key}: .*/ {key}: {value}/',
                      *(disk.path for disk in self.disks)], check=True)

    def join(self):
        self.a.setup(*self.words, '--no-wait')
        self.b.setup(*self.a.for_peer(), '--no-wait')

    def finish(self):
        contains(self.a.setup(*self.words), ['No mail can be sent'], 'setup')
        check(not any((one.root / MOUNT_LIST).exists() for one in self.nodes),
              'zfs-mount-generator still has its list')
        self.settle(self.a)
        return self

    def is_as_before(self, server):
        equal(self.files(), self.before, 'the files')
        check(server.has() and not self.other(server).has(), 'one import')
        check(not self.has_log(), 'the pool has a log')
        equal(server.read(CACHEFILE), '\n', 'cachefile')
        equal([disk.state()['keys'] for disk in self.disks], [{}] * 3, 'keys')
        check(not any(any(part.read_bytes()[:4096]) for part in self.parts),
              'the arbiter has a header')


def interrupt(machine, words, step):
    if '/' in step:
        obstacle = machine.root / f'{step}.setup'
        obstacle.mkdir()
        contains(machine.setup(*words, expect=FAILED), [obstacle.name], 'setup')
        obstacle.rmdir()
        obstacle.write_text('half')
        return
    machine.write('interrupt', f'{step} survives\n')
    machine.setup(*words, expect=-signal.SIGKILL)

    def has_ended():
        with open(machine.root / 'run/twinlog.setup') as lock:
            try:
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError:
                return False
        return True
    machine.site.until(has_ended, f'{step} ends')


def power_cycle(*machines):
    """The boot imports a cached pool, and starts the enabled units."""
    cached = [one for one in machines
              if one.has() and one.read(CACHEFILE) != 'none\n']
    for machine in machines:
        if machine.node.running():
            machine.node.pause()
    for machine in machines:
        machine.power_cut()
        (machine.root / 'active').unlink(missing_ok=True)
    for machine in machines:
        if machine in cached:
            machine.zpool('import', '-f', '-d', machine.site.shelf, 'tank')
            machine.write(CACHEFILE, '\n')
        if (machine.root / 'enabled').exists():
            machine.write('starting', '')
            machine.be_systemd()


def refuses(machine, cause, *more, expect=REFUSED):
    site = machine.site

    def facts():
        return ({*machine.root.glob('etc/**/*'), *machine.root.glob('active')},
                site.holders(), site.has_log())
    before = facts()
    contains(machine.setup(*site.undo, *more, expect=expect), [cause], 'undo')
    equal(facts(), before, 'the site')


def test_each_step_undone():
    site = Site()
    a, b = site.nodes
    for step in STEPS:
        if step not in ALONE:
            site.join()
        interrupt(a, site.words, step)
        check((a.root / PENDING).exists(), f'a handover after {step}')
        if site.has_log():
            site.settle(a)
        else:
            power_cycle(a, b)
        for machine in (b, a):
            name = 'slog0' if machine is a or step not in ALONE else 'tank'
            machine.setup(name, *site.undo[1:])
        site.is_as_before(a)
    contains(a.setup(*site.undo, answer=''), ['Nothing to undo'], 'once more')


def test_each_step_resumed():
    """The first command has a typo."""
    site = Site()
    a, b = site.nodes
    typo = [word + '2' * word.startswith('b=') for word in site.words]
    for step in ALONE:
        interrupt(a, typo, step)
        power_cycle(a)
    a.setup(*typo, '--timeout', '0', expect=TIMED_OUT)
    interrupt(a, site.words, 'stop')
    site.join()
    interrupt(a, site.words, 'create')
    power_cycle(a, b)
    interrupt(a, site.words, 'add')
    site.finish()
    check(not any((one.root / PENDING).exists() for one in (a, b)), 'pending')

    refuses(a, 'run this command there first', '--fenced')
    cache = b.write('etc/zfs/zpool.cache', '')
    Path(cache).write_bytes(GUID.to_bytes(8, 'big'))
    refuses(b, 'would import tank too')
    os.unlink(cache)
    for step in ('write-through', 'disable', 'stop'):
        interrupt(b, site.undo, step)
        equal(site.logs()[-1], 'OFFLINE', f'the log after {step}')
    power_cycle(b)
    b.setup(*site.undo)
    interrupt(a, site.undo, 'remove')
    power_cycle(a)
    spare, reserved = site.add_spare(), site.disks[0].state()
    spare.change(**reserved)
    for step in ('disable', *['arbiter'] * 3, 'import', 'set'):
        interrupt(a, site.undo, step)
        equal(not spare.state()['keys'], step in ('import', 'set'),
              f'whether the spare is free after {step}')
        power_cycle(a)
    a.zpool('export', 'tank')
    site.relabel(vdev_children=2)  # a log that is not on the shelf
    contains(a.setup(*site.words, expect=REFUSED), ['half removed'], 'setup')
    strange = {**reserved['keys'], 'c': 5}  # another pair has got the spare
    spare.change(keys=strange)
    a.write('more', '')
    a.setup(*site.undo)
    equal(spare.state()['keys'], strange, "the keys of a stranger's disk")
    site.is_as_before(a)


def test_silent_spare():
    """It answers only after the import, when the other disks are free."""
    site = Site()
    a, b = site.nodes
    site.join()
    site.finish()
    b.setup(*site.undo)
    interrupt(a, site.undo, 'remove')
    power_cycle(a)
    spare = site.add_spare()
    spare.change(**site.disks[0].state())
    check(spare.state()['keys'] and not a.has(), 'no key, or an early import')
    healthy = shutil.copy(spare.scsi, a.root / 'healthy')
    spare.change(faults={'a': 3})
    a.write('bin/zpool', a.read('bin/zpool').replace(
        '\n', f'\n[ "$2" != -l ] || cp {healthy} {spare.scsi}\n', 1))
    equal(a.setup(*site.undo).count('+ clear the reservations'), 2, 'releases')
    equal(spare.state()['keys'], {}, "the spare's keys")
    site.is_as_before(a)


def test_dead_peer():
    """It returns after all, when the pool has another log."""
    site = Site()
    a, b = site.nodes
    # The node's own questions have no TWINLOG_CHECK.
    arbiter = b.write('bin/arbiter', '#!/bin/sh\n'
                      f'[ ! -e "{b.root}/down$TWINLOG_CHECK" ] || exit 2\n'
                      f'exec {pair.ARBITER_SOURCE} "$@"\n')
    site.words += [f'arbiter={arbiter} {site.pair.arbiter_directory}']
    site.join()
    site.finish()
    down = b.write('down1', '')
    refuses(a, 'the arbiter is not usable')  # the peer could not leave first
    os.unlink(down)
    b.stop_agent()
    a.power_cut()
    refuses(b, 'only copy of the log', '--fenced')
    b.follow()
    b.serves()
    b.program('twinlog', 'write-through', 'slog0', 'on')
    refuses(b, 'add --fenced')
    site.disks[0].change(faults={'b': 3})
    refuses(b, 'cannot read the reservation', '--fenced', expect=FAILED)
    site.disks[0].change(faults={})
    down = b.write('down1', '')
    refuses(b, 'the arbiter is not usable', '--fenced')
    os.unlink(down)
    b.setup(*site.undo, '--fenced')
    power_cycle(a)
    refuses(a, 'no machine has imported')  # the stand-in writes no host id
    site.relabel(hostid=0)
    a.write('etc/hostid', '\0' * 4)
    refuses(a, 'the labels do not show')
    site.relabel(vdev_children=2, hostid=2)
    a.node.twinlog('promote', expect=REFUSED)
    record = Path(site.pair.arbiter_directory, 'slog0.record').read_text()
    check(record.strip().endswith(':b:b'), f'a could succeed {record}')
    a.setup(*site.undo)
    site.is_as_before(b)


def test_dead_arbiter():
    """It is gone for good, after the standby has left."""
    site = Site()
    a, b = site.nodes
    old = Path(site.pair.arbiter_directory, 'old')
    old.mkdir()
    site.words += [f'arbiter={pair.ARBITER_SOURCE} {old}']
    site.join()
    site.finish()
    pools = Path(b.write('var/lib/twinlog/slog0.pools', '{"pools": [{"gu'))
    refuses(b, 'slog0.pools; if no other pool', expect=FAILED)
    pools.unlink()
    b.setup(*site.undo)
    shutil.rmtree(old)
    refuses(a, 'see "Removing twinlog"', '--fenced')
    file = a.root / 'etc/twinlog/slog0.conf'
    file.write_text(file.read_text().replace(str(old), str(old.parent)))
    a.setup(*site.undo, '--fenced')
    site.is_as_before(a)


if __name__ == '__main__':
    pair.main(test_each_step_undone, test_each_step_resumed, test_dead_peer,
              test_dead_arbiter, test_silent_spare)
