"""What the agent does after 30 seconds: rules T4 and T6, with the stand-ins of
lib/agents.py.  Several sites wait side by side.
"""

from lib import pair
from lib.agents import KSTAT, Site
from lib.file_disks import STAND_INS
from lib.pair import check

WAIT = 120  # seconds
CARRIER = 'sys/class/net/eth0/carrier'


def suspend(machine):
    machine.write(f'{KSTAT}/tank/state', 'SUSPENDED\n')


def test_lost():
    silent, slow, twice, alone, one_link, both_links = (
        Site(deadline=10, watch_link='eth0').start() for _ in range(6))
    slow.a.write('bin/sg_persist',
                 '#!/bin/sh\ncase $* in *-k*) sleep 6 ;; esac\n'
                 f'exec {STAND_INS}/sg_persist "$@"\n')
    for disk in silent.disks:
        disk.change(faults={'a': 2})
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

    pair.wait_for(silent.a.was_reset, 'silent disks reset a', WAIT)
    alone.a.node.wait(WAIT, next_reason='only-copy')
    one_link.settle(one_link.b)
    both_links.a.node.wait(WAIT, next_reason='both-links-down')
    twice.a.node.wait(WAIT, next_reason='reset-recently')
    for site in (slow, twice, alone, one_link, both_links):
        check(not site.a.was_reset() and not site.b.was_reset(), 'a reset')
    check(both_links.a.has(), 'the pool has moved to a machine without a link')


if __name__ == '__main__':
    pair.main(test_lost)
