"""twinlog write-through, and the status and verdicts on both machines."""

import re
import select
import socket
import time
from pathlib import Path

from lib import agents, file_disks, pair
from lib.pair import DONE, FAILED, TIMED_OUT, UNREACHABLE, USAGE, check, equal
from lib.verdicts import prepared, run_check, verdict

ON_DISKS = "every acknowledged write is on the pool's disks"
LOCKED = agents.TELLS + '''case $* in
  *,readonly,*) echo unavailable on tank/r; echo unavailable off tank/s_t ;;
  *,mounted,*)
    echo tank/s_t no on off tank/s_t unavailable hex prompt /s on 0 off - - ;;
esac | tr ' _' '\\t '
'''


def says(machine, command, status, *words):
    text = machine.program('twinlog', *command.split(), expect=status)
    check(all(word in text for word in words), f'{command} says {text!r}')
    if status != DONE:
        equal(text.count('\n'), 1, f'lines of {text!r}')
    return text


def wakes_the_agent(machine):
    """The test listens in the place of the stopped agent."""
    path = machine.root / agents.SOCKET
    path.unlink()
    with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as agent:
        agent.bind(str(path))
        agent.listen()
        machine.program('twinlog', 'write-through', 'slog0', 'off',
                        '--timeout', '0', expect=None)
        check(select.select([agent], [], [], 0)[0], 'the command connects')


def sleeps(machine):
    """Does the agent sleep for longer than two checks of a pool's health?"""
    def switches():
        status = Path(f'/proc/{machine.agent.pid}/status').read_text()
        return re.findall(r'ctxt_switches.*', status)
    before = switches()
    time.sleep(0.5)
    return switches() == before


def reaches(machine, state):
    says(machine, f'wait slog0 --for {state} --timeout 70', DONE)


def test_requests():
    site = prepared().start()
    a, b = site.nodes
    reaches(b, 'WriteBack')
    pair.wait_for(lambda: sleeps(b), 'the standby sleeps', 3 * agents.WAIT)
    check('write-through' not in says(a, 'status slog0', DONE), 'a line')

    a.write('bin/zfs', LOCKED)
    check("zfs load-key 'tank/s t'" in run_check(b).stdout, 'no warning')
    a.write('bin/zfs', agents.ZFS)
    a.write('fail-offline', '')
    a.write(f'{agents.KSTAT}/tank/checkpoint', '1.5M\n')
    answer = verdict(b, 'ready', warnings=['no-write-through@pair'])
    check('zpool checkpoint -d tank' in answer['warnings'][0]['text'], answer)
    says(b, 'write-through slog0 on', FAILED, 'cannot offline: I/O', 'remains')
    says(a, 'status slog0', DONE, 'write-through: refused (requested on b; ')
    for state in ('WriteThrough', 'WriteBack'):
        says(a, f'wait slog0 --for {state} --timeout 0', TIMED_OUT, 'refused')

    # The earlier refusal is not the answer to a new request.
    a.write('hang-offline', '')
    (a.root / 'fail-offline').unlink()
    says(b, 'write-through slog0 on --timeout 3', TIMED_OUT)
    (a.root / 'hang-offline').unlink()
    says(b, 'write-through slog0 on', DONE, 'write-through: on', ON_DISKS)
    equal(site.logs(), ['OFFLINE'], 'the log')
    says(a, 'write-through slog0 on', DONE, 'on a; requested on b')
    says(b, 'metrics slog0', DONE, 'state="on"} 1')
    equal(verdict(b, 'ready')['write-through']['state'], 'on', 'the state')

    says(a, 'write-through slog0 off', FAILED, 'b still requests')
    says(b, 'write-through slog0 off', DONE, 'write-through: off')
    equal(site.logs(), ['ONLINE'], 'the log')

    says(b, 'write-through slog0 on', DONE, 'write-through: on')
    a.write('fail-online', '')
    says(b, 'write-through slog0 off', FAILED, 'stopping')

    # The mark is gone, so a new agent learns of the change only from the pool.
    a.stop_agent()
    a.write('bin/zfs', agents.TELLS +
            f'case $* in *:offline.*) touch {a.root}/asked ;; esac; exit 1\n')
    a.follow()
    pair.wait_for((a.root / 'asked').exists, 'a zfs get', agents.WAIT)
    says(a, 'wait slog0 --for WriteBack --timeout 3', TIMED_OUT)
    a.stop_agent()
    wakes_the_agent(a)
    a.write('bin/zfs', agents.ZFS)
    (a.root / 'fail-online').unlink()
    a.follow()
    reaches(a, 'WriteBack')
    equal(site.logs(), ['ONLINE'], 'the log')


def test_cut_link():
    site = prepared().start()
    a, b = site.nodes
    a.write('hang-offline', '')
    site.pair.dark()
    says(a, 'write-through slog0 on --timeout 0', DONE)
    pair.wait_for(lambda: a.node.get('survival-reason') == 'one-copy'
                  and a.told('zpool offline'), 'a runs degraded', 60, 0.2)
    says(a, 'status slog0', DONE, 'ONE COPY ONLY', 'write-through: starting')
    equal(a.node.get('takeover-verdict'), 'not-ready', 'the verdict')

    (a.root / 'hang-offline').unlink()
    for machine in site.nodes:
        reaches(machine, 'WriteThrough')
        text = says(machine, 'status slog0', DONE, ON_DISKS)
        check('COPY' not in text and '--force' not in text, text)
        equal(machine.node.get('survival-verdict'), 'yes', 'the survival')
    verdict(b, 'unknown', ['disconnected@pair'])
    check('# write-through: on' in run_check(a).stdout, 'no line in check')
    says(a, 'write-through slog0 off', DONE, 'on (the volume has one copy')
    says(b, 'write-through slog0 on --timeout 0', FAILED, 'not connected')

    site.pair.light()
    a.node.wait(copies=2)
    reaches(b, 'TakeoverReady')
    says(a, 'status slog0', DONE, 'write-through: on (requested on b')


def test_lost_arbiter():
    site = prepared()
    a, b = site.nodes
    works = a.node.parameters['arbiter']
    may_fail = a.write(f'{pair.make_directory()}/arbiter',
                       f'#!/bin/sh\nexec {works} "$@"\n')
    a.node.parameters['arbiter'] = may_fail
    a.write(a.config, a.read(a.config).replace(works, may_fail))
    site.start()
    says(a, 'write-through slog0 on', DONE)
    b.power_cut()
    pair.wait_for(lambda: a.node.get('view')['members'] == ['a'],
                  'a runs degraded', 60, 0.2)
    a.write(may_fail, '#!/bin/sh\nexit 2\n')
    a.node.wait(arbiter_answers=False)
    text = says(a, 'status slog0', DONE, 'write-through: unknown', 'it was on')
    check('COPY' not in text, text)
    equal(a.node.get('survival-verdict'), 'unknown', 'the survival')


def test_blank_volume():
    site = prepared().start()
    a, b = site.nodes
    says(a, 'write-through slog0 on', DONE)
    site.blackout()
    b.write(agents.REQUEST, '')
    for machine in site.nodes:
        machine.boot()
    for machine in site.nodes:
        reaches(machine, 'TakeoverReady')
        reaches(machine, 'WriteThrough')
    verdict(a, 'ready')
    says(b, 'write-through slog0 off', DONE, 'write-through: off')
    equal(site.logs(), ['ONLINE'], 'the log')
    verdict(b, 'ready')


def test_mistakes():
    site = agents.Site()
    site.pair.create()
    a = site.a
    for words in ('', 'slog0', 'slog0 yes', 'on slog0', 'a b on', '../x on'):
        says(a, f'write-through {words}', USAGE)
    says(a, 'write-through other on', UNREACHABLE)
    equal(list(a.root.glob('run/*.write-through')), [], 'requests')
    says(a, 'write-through slog0 on --timeout 0', FAILED,
         'systemctl start twinlog-pools@slog0')

    a.node.ask({'command': 'report', 'report': {
        'log-loss': 'pool tank', 'write-through': {'state': 'on'}}})
    says(a, 'wait slog0 --for WriteThrough --timeout 0', TIMED_OUT)
    site.b.node.wait(log_loss='pool tank')
    says(site.b, 'status slog0', DONE, 'log-loss: pool tank; see')
    says(site.b, 'metrics slog0', DONE, 'loss{volume="slog0",node="b"} 1')

    a.node.kill()
    for word in ('off', 'on'):
        says(a, f'write-through slog0 {word} --timeout 0', UNREACHABLE)
        equal((a.root / agents.REQUEST).exists(), word == 'on', 'the request')

    plain = agents.Site(takeover='off')
    plain.pair.create()
    says(plain.a, 'write-through slog0 on', FAILED, 'needs takeover=')
    equal(plain.a.node.get('write-through'), None, 'the key')


def test_ninth_pool():
    """The check names it beforehand, and the logs go offline all the same."""
    site = prepared().start()
    a, b = site.nodes
    logs = site.log_vdevs()
    for n in range(2, 10):
        name, guid = f'pool{n}', 2000 + n
        file_disks.make_pool(site.shelf, name, guid, 'raidz', 3)
        a.write(f'{agents.LOG}-part{n}', file_disks.log_label(name, guid))
        logs.append({**logs[0], 'path': f'LOG-part{n}', 'pool': str(guid),
                     'guid': f'{guid}999'})
        site.set_log_vdevs(logs)
        a.zpool('import', '-f', '-d', site.shelf, name)
    pair.wait_for(lambda: 'more than 8 pools' in run_check(b).stdout,
                  'the warning', 3 * agents.WAIT)
    says(a, 'write-through slog0 on', FAILED, 'more than 8 pools')
    check(a.told('zpool offline') >= 9, 'a log stays online')


if __name__ == '__main__':
    pair.main(test_requests, test_cut_link, test_lost_arbiter,
              test_blank_volume, test_mistakes, test_ninth_pool)
