"""twinlog check --prove-fence, with real agents on mocked disks."""

import json
import os
import signal
import subprocess
from pathlib import Path

from lib import agents, arbiter_disks, pair
from lib.agents import WAIT
from lib.pair import check, contains, equal, wait_for

READY = '# A crash now would be taken over'
# The steps of server/core/takeover/proof.h at which the round changes hands.
ADMITTED = 3
REGISTERED, JOINED, RESERVED, TRIED = STAGES = 6, 7, 12, 13


def start(machine, *options):
    return subprocess.Popen(
        [pair.TWINLOG, 'check', machine.config, '--prove-fence', *options],
        env=machine.environment(), text=True, stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT, preexec_fn=pair.die_with_parent)


def ends(command, status):
    said = command.communicate(timeout=6 * WAIT)[0]
    equal(command.returncode, status, f'exit status after {said}')
    return said


def prove(machine, *reasons):
    """The disks of a complete proof, which has these REASONS."""
    proven = set(reasons) == {'write-refused'}
    proof = json.loads(ends(start(machine, '--json'),
                            0 if proven else 1))['fence-proof']
    equal((proof['proven'], proof['complete'],
           *(disk['reason'] for disk in proof['disks'])),
          (proven, True, *reasons), f'the result of {proof}')
    return proof['disks']


def refuses(machine, text):
    said = ends(start(machine), 1)
    equal(said.count('\n'), 1, f'lines in {said}')
    contains(said, [text], 'the refusal')


def keys(site):
    return [disk.state()['keys'] for disk in site.disks]


def is_clean(site):
    wait_for(lambda: not any(keys(site)) and not any(
        list(machine.root.glob(files)) for machine in site.nodes
        for files in ('run/*.proof*', 'var/lib/twinlog/*.admitted')
        if machine.agent), 'the proof has left nothing', 2 * WAIT)
    check(not any(machine.was_reset() for machine in site.nodes), 'a reset')


def step(machine, key='machine'):
    return machine.node.get(key)['proof'].get('round', [None] * 6)[5]


def halt_at(site, active, stage):
    """Start a proof, and let only one agent run at a time until STAGE.  The
    command, and the agent that is stopped and would take the next step.
    """
    command = start(active)
    wait_for(lambda: step(active) is not None, 'a round begins', 2 * WAIT)
    runs, waits = active, site.other(active)
    answers = {None: 0, 0: 3, 3: 6, 6: 7, 7: 12, 12: 13, 13: 14, 14: 15, 15: 0}
    while True:
        waits.agent.send_signal(signal.SIGSTOP)
        runs.agent.send_signal(signal.SIGCONT)
        wait_for(lambda: step(runs) == answers[step(waits)], 'a step', WAIT)
        if step(runs) == stage:
            wait_for(lambda: step(waits, 'peer-machine') == stage,
                     'the report arrives', WAIT)
            return command, waits.agent
        runs, waits = waits, runs


def test_good_disks():
    site = agents.Site().start()
    refuses(site.b, 'run this on the serving machine')
    lines = ends(start(site.a), 0).splitlines()
    equal(lines[:6], [
        f"{name}: proven: the standby's write was refused"
        for disk in site.disks
        for name in (disk.path, f'  path {os.path.basename(disk.path)}')],
        'the lines of disks and paths')
    contains(lines[-2], [READY], 'the verdict')
    equal(lines[-1], '# The fence is proven: 3 of 3 disks refused the standby'
          ' on every path', 'the last line')
    check(not any(keys(site)), 'keys are left')
    is_clean(site)


def test_ignored_reservation():
    site = agents.Site().start()
    site.disks[1].change(enforces=False)
    prove(site.a, 'write-refused', 'write-accepted', 'write-refused')
    is_clean(site)
    site.b.power_cut()
    site.b.boot()
    site.settle(site.a)
    contains(site.a.verdict(), ['would NOT', 'ignored a reservation',
                                site.disks[1].path], 'the verdict')
    site.disks[1].change(enforces=True)
    prove(site.a, *['write-refused'] * 3)


def test_replaced_disk():
    site = agents.Site().start()
    site.disks[2].change(enforces=False)
    contains(ends(start(site.a), 1),
             ['would NOT', 'NOT proven: 1 of 3 disks ignored'], 'the output')
    for disk in site.disks:
        path = Path(disk.path)
        path.write_text(path.read_text().replace(
            str(site.disks[2].pairs['guid']), '4711'))
    wait_for(lambda: READY in site.a.verdict(), 'the finding ends', WAIT)


def test_broken_paths():
    site = agents.Site().start()
    site.disks[0].change(broken='a', commands=[])
    site.disks[1].change(broken='b')
    disks = prove(site.a, 'path-unregistered', 'path-failed', 'write-refused')
    equal([disk['paths'][0]['reason'] for disk in disks],
          ['not-tried', 'path-failed', 'write-refused'], 'the paths')
    check(['a', '-R', 0] not in site.disks[0].state()['commands'],
          'a machine has reserved a disk with an unchecked path')
    is_clean(site)


def test_late_registration():
    """The registration of a paused machine arrives after the takeover."""
    site = agents.Site().start()
    command, stopped = halt_at(site, site.a, JOINED)
    disk, = (disk for disk in site.disks if disk.state()['keys'])
    both = disk.state()['keys']
    site.a.pause()
    command.kill()
    site.b.serves()
    disk.change(keys=both)
    site.b.stop_agent()  # a new one reads the keys at once
    site.b.follow()
    site.b.verdict()
    pair.stays(lambda: site.holders() == {'b'}, 2, 'the fence is open')
    site.a.resume()
    wait_for(site.a.was_reset, 'the old primary resets', WAIT)
    site.a.power_cut()
    site.a.boot()
    site.settle(site.b)
    is_clean(site)


def holds_back(site):
    wait_for(lambda: site.b.node.get('next-reason') == 'peer-may-register',
             'the standby holds the import back', 2 * WAIT)
    check(not site.b.has(), 'the standby has imported the pool')


def test_pause_when_admitted():
    site = agents.Site().start()
    command, _ = halt_at(site, site.a, ADMITTED)
    site.a.pause()
    command.kill()
    holds_back(site)
    site.a.resume()
    wait_for(site.a.was_reset, 'the old primary resets', WAIT)
    site.a.power_cut()
    site.a.boot()
    wait_for(lambda: site.a.has() or site.b.has(), 'an import', 2 * WAIT)
    site.settle(site.a if site.a.has() else site.b)  # T12 may hand back
    is_clean(site)


def test_crash_when_admitted():
    site = agents.Site().start()
    command, _ = halt_at(site, site.a, ADMITTED)
    site.b.stop_agent()
    site.a.power_cut()
    command.kill()
    site.b.follow()
    holds_back(site)
    site.b.run('failover', '--fenced')
    site.b.serves()
    site.a.boot()
    is_clean(site)


def test_killed_while_registering():
    """The registration reaches the disk after a new agent has looked."""
    site = agents.Site().start()
    command, stopped = halt_at(site, site.a, ADMITTED)
    for disk in site.disks:
        disk.change(delays={'a': 2000})
    stopped.send_signal(signal.SIGCONT)
    wait_for(lambda: any(keys(site)), 'the registration', WAIT)
    site.a.stop_agent()
    command.kill()
    late = keys(site)
    for disk in site.disks:
        disk.change(delays={}, keys={})
    site.a.follow()
    contains(site.a.verdict(), ['in progress'], 'the verdict')
    for disk, each in zip(site.disks, late):
        disk.change(keys=each)
    wait_for(lambda: not any(keys(site)), 'the late key is removed', WAIT)


def test_foreign_key():
    """One is there before the proof, and one comes under its reservation."""
    site = agents.Site().start()
    site.disks[2].change(keys={'c': 7})
    command, stopped = halt_at(site, site.a, RESERVED)
    disk, = (disk for disk in site.disks if disk.state()['holder'])
    disk.change(keys={**disk.state()['keys'], 'c': 8})
    stopped.send_signal(signal.SIGCONT)
    contains(ends(command, 1), ["a key that is not the proof's",
                                'NOT proven: 2 of 3'], 'the output')
    equal([each for each in keys(site) if each], [{'c': 8}, {'c': 7}], 'keys')
    equal(site.holders(), {None}, 'holders')


def test_arbiter():
    arbiter = arbiter_disks.Disks().init()
    site = agents.Site(arbiter=None, arbiter_disks=arbiter.list()).start()
    command, stopped = halt_at(site, site.a, RESERVED)
    arbiter_disks.blank(arbiter.paths[0])
    before = site.disks[2].state()['commands']
    stopped.send_signal(signal.SIGCONT)
    contains(ends(command, 1), ['could cost the standby its arbiter',
                                ': proven: '], 'the output')
    equal(site.disks[2].state()['commands'], before, 'commands')


def test_power_command():
    refuses(agents.Site(takeover=agents.POWER).start().a, 'only takeover=on')


def test_earlier_agent():
    site = agents.Site().start()
    site.b.stop_agent()
    report = site.b.node.get('machine')
    del report['proof']
    site.b.node.ask({'command': 'report', 'report': report})
    wait_for(lambda: 'proof' not in site.a.node.get('peer-machine'),
             'the report arrives')
    refuses(site.a, 'upgrade both machines')


# ---- Interruptions: each continues a proof that was halted ----

def kill_command(site, command, resume):
    command.kill()
    resume()


def restart_agent(machine, resume):
    machine.stop_agent()
    resume()
    machine.follow()


def kill_serving_agent(site, command, resume):
    restart_agent(site.active, resume)


def kill_standby_agent(site, command, resume):
    restart_agent(site.other(site.active), resume)


def crash_standby(site, command, resume):
    site.other(site.active).power_cut()
    resume()
    is_clean(site)
    site.other(site.active).boot()


def crash_server(site, command, resume):
    site.active.power_cut()
    resume()
    site.active = site.other(site.active)
    site.active.serves()
    check(all(list(each) == [site.active.name] for each in keys(site))
          and site.holders() == {site.active.name}, 'the disks are fenced')
    site.other(site.active).boot()


def cut_link(site, command, resume):
    site.pair.dark()
    resume()
    is_clean(site)
    site.pair.light()


def move(site, command, resume):
    resume()
    site.active.run('move', '--force')
    site.active = site.other(site.active)


def interrupt(faults, stages):
    site = agents.Site().start()
    site.active = site.a
    for fault in faults:
        for stage in stages:
            print(f'{fault.__name__} at step {stage}', flush=True)
            command, stopped = halt_at(site, site.active, stage)
            check(any(keys(site)), 'the proof has registered')
            fault(site, command, lambda: stopped.send_signal(signal.SIGCONT))
            said = command.communicate(timeout=6 * WAIT)[0]
            check(fault is move or command.returncode, f'success after {said}')
            site.settle(site.active)
            is_clean(site)
            contains(site.active.verdict(), [READY], 'the verdict')


def test_interruptions():
    interrupt([kill_command, kill_serving_agent, crash_server], [RESERVED])


def test_every_stage():
    interrupt([kill_command, kill_serving_agent, kill_standby_agent,
               crash_standby, crash_server, cut_link, move], STAGES)


if __name__ == '__main__':
    pair.main(test_good_disks, test_ignored_reservation, test_foreign_key,
              test_arbiter, test_power_command, test_earlier_agent,
              test_broken_paths, test_late_registration, test_interruptions,
              test_replaced_disk, test_every_stage, test_pause_when_admitted,
              test_crash_when_admitted, test_killed_while_registering)
