"""What the agent does after a wait: rules T4 and T13, with the stand-ins of
lib/agents.py.  Several sites wait side by side.
"""

import subprocess

from lib import pair
from lib.agents import KSTAT, Site
from lib.pair import check

WAIT = 120  # seconds
CARRIER = 'sys/class/net/eth0/carrier'
STOPPING = '#!/bin/sh\n[ $1 != is-system-running ] || echo stopping\n'


def suspend(machine):
    machine.write(f'{KSTAT}/tank/state', 'SUSPENDED\n')


def reloadable():
    site = Site(deadline=10)
    for machine in site.nodes:
        machine.node.confined = False  # the file stays root's
        machine.node.parameters['config'] = machine.config
    return site.start()


def watch(machine, interface):
    text = machine.read(machine.config)
    machine.write(machine.config, f'{text}watch-link = {interface}\n')
    pair.contains(machine.program('twinlog', 'reload', 'slog0'),
                  'changed watch-link=', 'the reload')
    machine.verdict()


def test_lost():
    slow, twice, alone, both_links = (
        Site(deadline=10, watch_link='eth0').start() for _ in range(4))
    mistyped, one_link = reloadable(), reloadable()
    watch(mistyped.a, 'mistyped0')
    for machine in one_link.nodes:
        watch(machine, 'eth0')
    for disk in slow.disks:
        disk.change(delays={'a': 6000})
    suspend(twice.a)
    alone.b.power_cut()
    suspend(alone.a)
    for machine in (one_link.a, *both_links.nodes):
        machine.write(CARRIER, '0\n')

    pair.wait_for(twice.a.was_reset, 'a suspended pool resets a', WAIT)
    twice.a.power_cut()
    twice.a.boot()
    twice.settle(twice.b)
    twice.b.run('move')
    twice.settle(twice.a)
    suspend(twice.a)

    alone.a.node.wait(WAIT, next_reason='only-copy')
    one_link.settle(one_link.b)
    both_links.a.node.wait(WAIT, next_reason='both-links-down')
    twice.a.node.wait(WAIT, next_reason='reset-recently')
    for site in (slow, twice, alone, one_link, both_links):
        check(not site.a.was_reset() and not site.b.was_reset(), 'a reset')
    check(both_links.a.has(), 'the pool has moved to a machine without a link')
    check(mistyped.a.has(), 'a move for a link that never was up')

    twice.a.program('twinlog', 'maintenance', 'slog0', '1h')
    twice.a.run('pools leave', expect=pair.FAILED)
    check(not twice.a.was_reset(), 'a reset at a stop of the unit')
    for machine in (alone.a, twice.a):
        machine.write('bin/systemctl', STOPPING)
    pair.contains(alone.a.run('pools leave', expect=pair.FAILED),
                  ['the shutdown may hang'], 'the stop with the only copy')
    check(not alone.a.was_reset(), 'a shutdown has reset the only copy')
    leave = subprocess.Popen(twice.a.words('pools leave'),
                             env=twice.a.environment())
    pair.wait_for(twice.a.was_reset, 'the reset at a shutdown', 20)
    check(leave.poll() is None, 'systemd would have ended the agent')
    leave.kill()
    leave.wait()


def test_no_evidence():
    """No reset while the pool can be read, or while the peer could not serve
    it.  The last fault is the one that does reset a machine.
    """
    *sites, last = (Site(deadline=10).start() for _ in range(5))
    sata, failing, no_shelf, no_agent = sites
    no_agent.b.stop_agent()
    suspend(no_agent.a)
    for site, change in ((sata, {'types': []}),
                         (failing, {'faults': {'a': 4}}),
                         (no_shelf, {'faults': {'a': 2, 'b': 2}}),
                         (last, {'faults': {'a': 2}})):
        for disk in site.disks:
            disk.change(**change)

    pair.wait_for(last.a.was_reset, 'unreadable disks reset a', WAIT)
    last.stop()
    for site in (no_shelf, no_agent):
        site.a.node.wait(WAIT, next_reason='no-standby')
    pair.stays(lambda: not any(site.a.was_reset() for site in sites), 10,
               'no machine resets')
    for site in (sata, failing):
        site.a.serves()
    no_agent.b.follow()
    pair.wait_for(no_agent.a.was_reset, 'a resets once b is ready', WAIT)


if __name__ == '__main__':
    pair.main(test_lost, test_no_evidence)
