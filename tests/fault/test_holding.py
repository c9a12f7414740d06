"""The serving machine's standing reservation, with real nodes and agents, and
an arbiter that a machine without a key cannot write to.
"""

import fcntl
import os
import shlex
import signal
from pathlib import Path

from lib import agents, file_disks, pair
from lib.agents import GUID, POOLS, REQUEST, WAIT
from lib.disks import full
from lib.pair import check, contains, equal, wait_for

READY = '# A crash now would be taken over'
HELD = 'run/twinlog-slog0.held'
ARBITER = '''#!/bin/sh
[ "$1" = read ] || flock -s {disk} jq -e --arg me "$TWINLOG_NODE" \\
  '.holder == null or .keys[$me]' {disk} >/dev/null ||
  {{ echo reservation conflict >&2; exit 2; }}
exec {arbiter} "$@"
'''


class Site(agents.Site):
    """Its arbiter is on the first disk."""

    def pair_type(self, **parameters):
        both = agents.Site.pair_type(**parameters)
        script = Path(both.arbiter_directory, 'on-disk')
        script.write_text(ARBITER.format(disk=shlex.quote(self.disks[0].scsi),
                                         arbiter=both.a.parameters['arbiter']))
        for path in (script, self.shelf):
            os.chmod(path, 0o755)
        for node in both.nodes:
            node.parameters['arbiter'] = str(script)
        return both


def keys(site):
    return [set(disk.state()['keys']) for disk in site.disks]


def forget(site):
    """The disks lose their reservations, as with their power."""
    for disk in site.disks:
        disk.change(keys={}, holder=None)


def may_release(machine):
    wait_for(lambda: (machine.root / HELD).exists()
             and 'false' not in machine.read(HELD), 'the note', WAIT)


def is_free(site):
    wait_for(lambda: site.holders() == {None} and not any(keys(site)),
             'the disks are free', 2 * WAIT)


def test_arbiter_needs_a_key():
    """In a takeover; in write-through, for a reinstalled machine that knows
    neither volume nor pool; and for twinlog failover."""
    site = Site(deadline=2).start()
    equal(keys(site), [{'a'}] * 3, 'the keys of a healthy pair')
    site.a.power_cut()
    site.b.serves()
    site.b.write(REQUEST, '')
    wait_for(lambda: site.b.node.get('mark')['drained'], 'the mark', WAIT)
    site.blackout()
    os.unlink(site.a.node.parameters['state'])
    (site.a.root / POOLS).unlink()
    site.a.boot()
    wait_for(site.a.has, 'a succeeds b', 3 * WAIT)
    site.b.boot()
    site.settle(site.a)
    site.b.stop_agent()
    site.a.power_cut()
    site.b.run('failover', '--fenced')
    equal(keys(site), [{'b'}] * 3, 'the keys after the failover')


def test_peer_stops_after_a_move():
    site = Site(deadline=2).start()
    may_release(site.a)
    with open(site.b.root / 'run/twinlog-slog0.lock', 'a') as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # b reports, but does not fence
        for role in ('primary', 'standby'):
            site.a.run('pools leave')
            equal(site.holders(), {'a'}, f'the holders after a stop as {role}')
        site.a.power_cut()
    site.b.serves()


def test_key_of_a_dead_standby():
    site = Site(deadline=2).start()
    site.b.stop_agent()
    for disk in site.disks:
        disk.change(keys={**disk.state()['keys'], 'b': site.key_of(site.b)})
    site.b.power_cut()
    wait_for(lambda: keys(site) == [{'a'}] * 3, 'a removes the key', 2 * WAIT)


def test_abort():
    """Neither a second attempt nor a second agent trusts the keys, or
    overlooks a disk whose labels wait behind the abort."""
    site = Site(deadline=2).start()
    site.disks[2].change(holds='b')
    site.a.power_cut()
    wait_for(lambda: site.holders() == {'b'}, 'the preempt', WAIT)
    wait_for(lambda: site.b.node.get('next-reason') == 'aborting',
             'b waits for the abort', 2 * WAIT)
    site.b.stop_agent()
    site.b.write('said', '')
    Path(site.disks[2].path).write_text('hang')
    site.b.follow()
    site.b.says('still aborting')
    site.disks[2].relabel()
    site.a.boot()
    site.pair.wait_complete(site.b.node, WAIT)
    contains(site.b.run('move', '--force', expect=pair.REFUSED),
             ['still aborting'], 'the refusal')
    equal(site.b.told('zpool import'), 0, 'imports')
    site.disks[2].change(holds=None)
    site.b.serves()


def test_full_run():
    site = Site(deadline=2).start()
    with full(f'{site.b.root}/run'):
        site.a.power_cut()
        site.b.serves()
        equal(keys(site), [{'b'}] * 3, 'the keys')


def test_weak_disks():
    site = Site(deadline=2).start()
    site.disks[0].change(abort=False, aptpl=False)
    site.disks[2].change(faults={'b': 2})
    site.a.power_cut()
    site.b.serves()
    contains(site.b.read('said'), [
        f'{site.disks[0].path}, lack PREEMPT AND ABORT',
        f'{site.disks[0].path}, lack APTPL', 'is outside the fence'], 'the log')


def test_new_and_forgetful_disks():
    site = Site(deadline=5).start()
    site.disks += file_disks.make_pool(site.shelf, 'tank', GUID, vdev=2)
    wait_for(lambda: READY in site.a.verdict(), 'the pair is ready', 3 * WAIT)
    equal(keys(site), [{'a'}] * 5, 'the keys of a pair that is ready')

    types = site.disks[1].state()['types']
    site.disks[1].change(types=[1])
    forget(site)
    check(READY not in site.a.verdict(), 'ready without a reservation')
    contains(str(site.a.node.get('takeover-problems')),
             ['unreserved', site.disks[1].path, 'registrants only'],
             'the problems')
    site.disks[1].change(types=types)
    wait_for(lambda: site.holders() == {'a'}, 'a tries again', 4 * WAIT)


def test_unfit_spare():
    site = Site(deadline=5)
    site.add_spare().change(types=[1])
    site.start()
    site.a.says('cannot reserve')
    forget(site)
    wait_for(lambda: site.holders() == {'a'}, 'the reservations', 4 * WAIT)


def test_disk_leaves_before_a_move():
    """The machine that has reserved it learns that only as the standby."""
    site = Site(deadline=5)
    spare = site.add_spare()
    site.start()
    wait_for(lambda: (site.a.root / HELD).exists()
             and spare.path in site.a.read(HELD), 'a holds the spare', 2 * WAIT)
    may_release(site.a)
    site.a.stop_agent()
    Path(spare.path).write_text('')
    site.a.run('pools leave')
    site.b.serves()
    equal(spare.state()['holder'], 'a', 'the holder after the move')
    site.a.follow()
    wait_for(lambda: not spare.state()['keys'], 'the release', 2 * WAIT)
    site.settle(site.b)


def admit(site):
    """The standby admits a registration that the stopped agent of a owes."""
    site.b.agent.send_signal(signal.SIGSTOP)
    forget(site)
    wait_for(lambda: site.b.node.get('peer-machine')['proof']['registering'],
             'the announcement', WAIT)
    site.a.agent.send_signal(signal.SIGSTOP)
    equal(keys(site), [set()] * 3, 'the keys before the admission')
    site.b.agent.send_signal(signal.SIGCONT)
    wait_for(lambda: site.a.node.get('peer-machine')['keys']['admits'] != '0',
             'the admission', WAIT)


def holds_back(site):
    wait_for(lambda: site.b.node.get('next-reason') == 'peer-may-register',
             'the standby holds the import back', 2 * WAIT)
    check(not site.b.has(), 'the standby has imported the pool')


def test_pause_when_admitted():
    site = Site().start()
    admit(site)
    site.a.pause()
    holds_back(site)
    site.a.resume()
    wait_for(site.a.was_reset, 'the old primary resets', WAIT)
    site.a.power_cut()
    site.a.boot()
    wait_for(lambda: site.a.has() or site.b.has(), 'an import', 2 * WAIT)
    site.settle(site.a if site.a.has() else site.b)  # T12 may hand back


def test_crash_when_admitted():
    site = Site().start()
    admit(site)
    site.b.stop_agent()
    site.a.power_cut()
    site.b.follow()
    holds_back(site)
    site.b.run('failover', '--fenced')
    site.b.serves()
    wait_for(lambda: not list(site.b.root.glob('var/lib/twinlog/*.admitted')),
             'the admission ends', WAIT)


def test_killed_while_registering():
    """The registration may reach the disk after a new agent has looked."""
    site = Site().start()
    admit(site)
    for disk in site.disks:
        disk.change(delays={'a': 2000})
    site.a.agent.send_signal(signal.SIGCONT)
    wait_for(lambda: any(keys(site)), 'the registration', WAIT)
    site.a.stop_agent()
    for disk in site.disks:
        disk.change(delays={})
    site.a.follow()
    wait_for(lambda: site.holders() == {'a'}, 'the reservations', WAIT)
    contains(site.a.verdict(), ['in progress'], 'the verdict')


def test_release():
    """When the last agent stops, but not while a machine is fenced."""
    site = Site(deadline=2, write_through='off').start()
    site.a.pause()
    site.b.serves()
    site.b.stop_agent()
    site.b.run('pools leave')
    equal(keys(site), [{'b'}] * 3, 'the keys beside a paused machine')
    site.a.power_cut()
    site.b.follow()
    site.a.boot()
    site.settle(site.b)
    may_release(site.b)
    site.a.power_cut()
    site.b.node.wait(WAIT, copies=1, suspended=False)
    site.b.stop_agent()
    site.b.run('pools leave')
    is_free(site)


def test_log_removed():
    """The disks stay reserved until the fenced machine has reported."""
    site = Site(deadline=2, write_through='off').start()
    site.a.power_cut()
    site.b.serves()
    wait_for((site.b.root / HELD).exists, 'the note', WAIT)
    site.set_log_vdevs([])
    site.b.verdict()
    wait_for(lambda: not site.b.node.get('machine')['pools'],
             'b forgets the pool', 2 * WAIT)
    equal(site.holders(), {'b'}, 'the holders')
    site.a.boot()
    is_free(site)
    check(site.b.has(), 'b has lost the pool')


def test_leftover_is_named():
    site = agents.Site(takeover='off').start()
    site.disks[0].change(keys={'a': site.key_of(site.a)}, holder='a', type=5)
    site.b.write('fail-import', '')
    site.a.run('pools leave')
    site.b.says('is still reserved from takeover=on')


if __name__ == '__main__':
    pair.main(test_arbiter_needs_a_key, test_peer_stops_after_a_move,
              test_key_of_a_dead_standby, test_abort, test_weak_disks,
              test_new_and_forgetful_disks, test_unfit_spare,
              test_disk_leaves_before_a_move, test_pause_when_admitted,
              test_crash_when_admitted, test_killed_while_registering,
              test_release, test_log_removed, test_leftover_is_named,
              test_full_run)
