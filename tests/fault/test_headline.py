"""HEADLINE in twinlog-status(5): every view states the same, and the command
that it names ends the fault.
"""

import json
import os
import re
import shlex
import subprocess

from lib import alerts, mounts, pair, terminal, verdicts
from lib.alerts import WAIT
from lib.pair import DONE, TIMED_OUT, check, contains, equal, wait_for

TIME = r'(\d{4}-\d\d-\d\d )?\d\d:\d\d'


def headline(machine):
    return json.loads(machine.program('twinlog', 'status', 'slog0', '--json'))[
        'headline']


def becomes(machine, state, title):
    """The action, once all views of MACHINE have the TITLE."""
    pattern = f'tank: {title}'.replace('TIME', TIME)

    def views():
        seen = headline(machine)
        return re.fullmatch(pattern, seen['text']) and (
            seen, terminal.output(machine, 'status').splitlines(),
            machine.program('twinlog', 'status').splitlines())

    def agree():
        seen, brief, piped = views() or ({}, [], [])
        lines = seen and [seen['text'], f'status: {seen["status-text"]}',
                          f'action: {seen["action-text"] or "none"}']
        return brief[:3] == lines == piped[:3] and seen
    seen = wait_for(agree, f'{machine.name} shows {pattern}', WAIT, 0.2)
    equal(seen['state'], state, 'the state')
    machine.program('twinlog', 'wait', '--for', 'Served', '--timeout', '0',
                    expect=DONE if state == 'served' else TIMED_OUT)
    equal(re.findall(r'^twinlog_served\{.*\} (.)$',
                     machine.program('twinlog', 'metrics'), re.M),
          {'served': ['1'], 'unknown': []}.get(state, ['0']), 'the metric')
    return seen['action-text']


def follow(machine, action):
    """Run the command that ends ACTION."""
    program, *words = shlex.split(action.partition('run: ')[2])
    if program == 'zfs':
        mounts.zfs(machine, ' '.join(words))
    else:
        equal(program, 'twinlog', f'the program of {action!r}')
        search = words[0] in ('move', 'failover')
        machine.program(program, *words,
                        *['--search', machine.site.shelf] * search)


def mailed(site, title, action):
    """The subject has the headline, and the body the unbroken action."""
    mail = wait_for(
        lambda: [mail for machine in site.nodes for mail in machine.mails()
                 if f'tank: {title}' in mail['Subject']],
        f'a mail about {title}', WAIT, 0.2)[0]
    equal(mail.get_payload().splitlines()[2], f'  action: {action}', 'the mail')


def is_healthy(site, serving):
    for machine in site.nodes:
        equal(becomes(machine, 'served', f'served by {serving.name}'), '',
              'the action')


def healthy_site():
    site = mounts.install(verdicts.prepared(alerts.Site, alert_delay=3))
    mounts.zfs(site.a, 'create sharenfs=rw=* tank/data')
    return site


def test_outage():
    site = healthy_site().start()
    a, b = site.nodes
    is_healthy(site, a)
    equal(len(terminal.output(a, 'status').splitlines()), 6, 'lines')
    contains(terminal.output(a, 'status', '--verbose'), ['  next: nothing'],
             'the verbose status')

    site.blackout()
    b.boot()
    contains(becomes(b, 'unknown', 'no contact with .*'),
             ['read the status on', 'The primary is lost'], 'the action')
    a.boot()
    for machine in site.nodes:
        action = becomes(machine, 'not-served',
                         'NOT SERVED by a or b since TIME or earlier')
        equal(action, "only giving up those writes helps; stop the clients' "
              'databases and VMs, then run: twinlog failover slog0 '
              '--accept-loss', 'the action')
    contains(a.program('twinlog', 'check', '--quiet', expect=pair.FAILED),
             ['tank: NOT SERVED by', f'\naction: {action}\nA crash'], 'check')
    mailed(site, 'NOT SERVED by a or b', action)
    follow(b, action)
    follow(b, becomes(b, 'served', 'served by ., after a LOSS of writes'))
    is_healthy(site, a if a.has() else b)


def test_faults():
    site = healthy_site()
    a, b = site.nodes
    mounts.zfs(a, 'create sharenfs=rw=* keystatus=unavailable '
               'keylocation=prompt tank/locked')
    site.pair.create()
    for machine in site.nodes:
        machine.follow()
    action = 'on a, run: zfs load-key tank/locked'
    wait_for(lambda: becomes(b, 'in-part', 'SERVED IN PART by a since TIME')
             == action, action, WAIT)
    follow(a, action)
    a.says('all datasets of pool tank are served now')
    mounts.zfs(a, 'set keystatus=- keylocation=none tank/locked')
    a.verdict()
    is_healthy(site, a)

    b.program('twinlog', 'maintenance', 'tank', '2h')
    follow(a, becomes(a, 'served', 'served by a, in MAINTENANCE until TIME'))
    is_healthy(site, a)

    a.write('run/twinlog-slog0.stopped', '')
    action = becomes(b, 'stopped', 'STOPPED on a since TIME')
    contains(action, 'on a, run:', 'the action')
    follow(a, action)
    is_healthy(site, a)

    hang = b.write('hang-import', '')
    with subprocess.Popen(a.words('move'), env=a.environment(),
                          stderr=subprocess.DEVNULL):
        contains(becomes(a, 'changing', 'MOVING to b since TIME'), 'wait',
                 'the action')
        os.unlink(hang)
    is_healthy(site, b)

    b.power_cut()
    action = becomes(a, 'served', 'served by a, WITHOUT A STANDBY since TIME')
    check(action.startswith('boot b;'), action)
    mailed(site, 'served by a, WITHOUT A STANDBY', action)
    pair.wait_for(lambda: 'DEGRADED' in headline(a)['status-text'],
                  'write-through is explained', WAIT)
    check(not re.search('next: nothing|takeover: ',
                        terminal.output(a, 'status')), 'needless lines')
    contains(b.program('twinlog', 'status', 'slog0', expect=pair.UNREACHABLE),
             ['tank: UNKNOWN', "read the other machine's status"], 'dead node')
    b.boot()
    is_healthy(site, a)


if __name__ == '__main__':
    pair.main(test_outage, test_faults)
