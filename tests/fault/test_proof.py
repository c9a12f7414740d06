"""twinlog check --prove-fence, with real agents on mocked disks."""

import json
import os
import signal
import subprocess
from pathlib import Path

from lib import agents, pair
from lib.agents import WAIT
from lib.pair import check, contains, equal, wait_for

READY = '# A crash now would be taken over'
JOINED = 4  # a step of server/takeover/rules/proof.h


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
    return [set(disk.state()['keys']) for disk in site.disks]


def is_clean(site, active=None):
    name = (active or site.a).name
    wait_for(lambda: keys(site) == [{name}] * 3,
             'the proof has left nothing', 2 * WAIT)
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
    answers = {None: 0, 0: 4, 4: 8, 8: 10, 10: 0}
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
    equal(keys(site), [{'a'}] * 3, 'the keys')
    is_clean(site)


def test_two_at_once():
    site = agents.Site().start()
    site.a.agent.send_signal(signal.SIGSTOP)
    with site.a.request('proof') as first, site.a.request('proof') as second:
        site.a.agent.send_signal(signal.SIGCONT)
        contains(agents.replies(second)[0]['stopped'], ['another proof'],
                 'the refusal')
        equal([reply.get('result') for reply in agents.replies(first)],
              ['proven'] * 3 + [None], 'the first proof')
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
    site.disks[0].change(broken='a')
    site.disks[1].change(broken='b')
    disks = prove(site.a, 'path-unregistered', 'path-failed', 'write-refused')
    equal([disk['paths'][0]['reason'] for disk in disks],
          ['not-tried', 'path-failed', 'write-refused'], 'the paths')
    is_clean(site)


def test_foreign_key():
    site = agents.Site().start()
    disk = site.disks[2]
    disk.change(keys={**disk.state()['keys'], 'c': 7})
    prove(site.a, 'write-refused', 'write-refused', 'has-key')
    equal(keys(site), [{'a'}, {'a'}, {'a', 'c'}], 'keys')


def test_without_abort():
    site = agents.Site().start()
    site.disks[1].change(abort=False)
    equal(['lacks PREEMPT AND ABORT' in disk['text']
           for disk in prove(site.a, *['write-refused'] * 3)],
          [False, True, False], 'the disks that are said to lack it')


def test_power_command():
    refuses(agents.Site(takeover=agents.POWER).start().a, 'only takeover=on')


# ---- Interruptions: each continues a proof that was halted ----

def kill_command(site, command, resume):
    command.kill()
    resume()


def kill_serving_agent(site, command, resume):
    site.active.stop_agent()
    resume()
    site.active.follow()


def crash_server(site, command, resume):
    site.active.power_cut()
    resume()
    site.active = site.other(site.active)
    site.active.serves()
    check(keys(site) == [{site.active.name}] * 3
          and site.holders() == {site.active.name}, 'the disks are fenced')
    site.other(site.active).boot()


def test_interruptions():
    site = agents.Site().start()
    site.active = site.a
    for fault in (kill_command, kill_serving_agent, crash_server):
        print(fault.__name__, flush=True)
        command, stopped = halt_at(site, site.active, JOINED)
        check({'a', 'b'} in keys(site), 'no disk has two keys')
        fault(site, command, lambda: stopped.send_signal(signal.SIGCONT))
        said = command.communicate(timeout=6 * WAIT)[0]
        check(command.returncode, f'success after {said}')
        site.settle(site.active)
        is_clean(site, site.active)
        contains(site.active.verdict(), [READY], 'the verdict')


if __name__ == '__main__':
    pair.main(test_good_disks, test_ignored_reservation, test_foreign_key,
              test_without_abort, test_power_command, test_broken_paths,
              test_interruptions, test_replaced_disk, test_two_at_once)
