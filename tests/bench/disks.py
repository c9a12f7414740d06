"""The cost of many disks, with real agents and the disks of lib/file_disks.py.

    scripts/run-tests disk_cost

TWINLOG_DISKS has the sizes of the pools, and TWINLOG_IDLE the seconds at idle.
The sites idle side by side, and take over one after the other.
"""

import os
import re
import time
from pathlib import Path

from lib import agents, file_disks, pair

SIZES = [int(n) for n in os.environ.get('TWINLOG_DISKS', '3 24 90 240').split()]
IDLE = int(os.environ.get('TWINLOG_IDLE', 600))  # the period of the full scan
KNOWN = 30  # seconds that a disk hangs before the crash
FORKS = pair.built('tests/bench/forks.so')
HEADING = '''\
        At idle            Takeover                With a disk that hangs
 Disks  Proc./s  % of CPU  Proc.  Labels   Fence   Labels   Fence
 -----  -------  --------  -----  ------  ------   ------  ------'''


def make_site(size):
    """Each raidz has three disks.  Vdev 1 is the log."""
    site = agents.Site(deadline=4)
    for vdev in range(2, size // 3 + 1):
        site.disks += file_disks.make_pool(site.shelf, site.name, agents.GUID,
                                           'raidz', 3, vdev,
                                           state=file_disks.EXPORTED)
    for machine in site.nodes:
        # With a finding, a machine would be inspected more often.
        machine.write('etc/hostid', machine.name * 4)
        machine.write('bin/systemctl', '#!/bin/sh\ncase $* in\n'
                      '"is-enabled twinlog"*) echo enabled ;; esac\n')
        variables = machine.environment()
        variables.pop('MALLOC_PERTURB_', None)  # meson sets it
        variables['LD_PRELOAD'] += f' {FORKS}'
        variables['TWINLOG_FORKS'] = machine.write('forks', '')
        machine.environment = variables.copy
    return site.start()


def forks(machine):
    return len(machine.read('forks'))


def cpu_seconds(machine):
    """Of the agent and all children that have exited."""
    fields = Path(f'/proc/{machine.agent.pid}/stat').read_text().split(')')[-1]
    return sum(map(int, fields.split()[11:15])) / os.sysconf('SC_CLK_TCK')


def idle(sites):
    """For each site, the figures of its busier machine."""
    before = {machine: (forks(machine), cpu_seconds(machine))
              for site in sites for machine in site.nodes}
    time.sleep(IDLE)
    return [(max(forks(m) - before[m][0] for m in site.nodes) / IDLE,
             max(cpu_seconds(m) - before[m][1] for m in site.nodes) / IDLE)
            for site in sites]


def crash(site, dead):
    """The processes of the takeover, and its seconds for labels and fence."""
    taker = site.other(dead)
    before, times = forks(taker), taker.read('said').count('took over in')
    dead.power_cut()
    taker.says('took over in', times + 1)
    processes = forks(taker) - before
    pair.check(not any(disk.accepts_writes(dead.name)
                       for disk in site.disks[1:]), 'a disk is not fenced')
    parts = re.findall(r'labels (\d+), fence (\d+)', taker.read('said'))[-1]
    return processes, '  '.join(f'{int(ms) / 1000:4.2f} s' for ms in parts)


def measure():
    agents.WAIT = 120
    sites = [make_site(size) for size in SIZES]
    for site in sites:
        site.b.node.wait(agents.WAIT, takeover_verdict='ready')
    rows = []
    for site, (rate, cpu) in zip(sites, idle(sites)):
        processes, seconds = crash(site, site.a)
        rows.append(f' {len(site.disks):5}  {rate:7.2f}  {100 * cpu:8.2f}'
                    f'  {processes:5}  {seconds}')
        site.a.boot()
        site.settle(site.b)
        site.disks[0].change(faults={'a': 'hang', 'b': 'hang'})
        Path(site.disks[0].path).write_text('hang\n')
    time.sleep(KNOWN)
    print(HEADING)
    for site, row in zip(sites, rows):
        print(f'{row}   {crash(site, site.b)[1]}', flush=True)
        site.disks[0].relabel()


if __name__ == '__main__':
    pair.main(measure)
