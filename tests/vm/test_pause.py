"""What a takeover costs, and what a failure right after it costs.

TWINLOG_PLUGS: of test_second (2).  The last has TWINLOG_DATASETS more (10).
"""

import collections
import os
import re

from lib import pair
from lib.pair import check, wait_for
from lib.vm import takeover, write_through
from lib.vm.machines import SLOW
from lib.vm.storage import VOLUME

PLUGS = int(os.environ.get('TWINLOG_PLUGS', '2'))
DATASETS = int(os.environ.get('TWINLOG_DATASETS', '10'))
TRACING = '/sys/kernel/tracing'
AGENT = f'twinlog-pools@{VOLUME}'


def trace(machine):
    """Record the agent's descendants from now on; the agent's process id."""
    agent = machine.text(f'systemctl show -P MainPID {AGENT}')
    machine.run(f'''mountpoint -q {TRACING} || mount -t tracefs none {TRACING}
        cd {TRACING} && echo 1 >options/event-fork &&
        echo {agent} >set_event_pid && : >trace && for event in fork exec exit
        do echo 1 >events/sched/sched_process_$event/enable; done''')
    return agent


def programs(machine, agent, words):
    """Those of the job that logs WORDS, and of the jobs that start beside it.
    An earlier job does not count, so neither does the host's speed."""
    job = machine.text(f'journalctl -u {AGENT} -o short-unix |'
                       f' grep "{words}" | tail -n 1')
    job = re.search(r'\[(\d+)\]:', job)[1]
    counted, names = set(), collections.Counter()
    for line in machine.text(f'cat {TRACING}/trace').splitlines():
        field = dict(re.findall(r'(\w+)=(\S+)', line))
        pid, child = field.get('pid'), field.get('child_pid')
        if child == job or child and counted and pid in counted | {agent}:
            counted.add(child)
        elif pid in counted and 'filename' in field:
            names[os.path.basename(field['filename'])] += 1
        elif pid == job and 'sched_process_exit' in line:
            break
    return names


def at_most(most, names, what):
    print(f'{what}: {names.total()} programs: {dict(names)}', flush=True)
    check(names['zpool'] and names.total() <= most,
          f'{what} should run at most {most} programs')


def test_programs():
    service = write_through.new_service(pause=5)
    a, b = service.site.nodes
    for word, words, most in (('on', 'of pool tank offline', 13),
                              ('off', 'of pool tank online', 13)):
        agent = trace(a)
        write_through.switch(a, word)
        at_most(most, programs(a, agent, words), f'write-through {word}')
        takeover.await_ready(a)
    agent = trace(b)
    service.pull_the_plug('a power cut')
    at_most(25, programs(b, agent, 'importing pool'), 'the takeover')


def two_plugs(service, name):
    """The second one at the first write that the new machine acknowledges."""
    first, second = service.active, service.standby
    service.fill_intent_log()
    service.begin(name)
    first.power_cut()
    service.await_logged(second, takeover.PROMOTED)
    before = service.load.counts()
    wait_for(lambda: service.load.counts() != before, 'a write', SLOW / 2, 0.02)
    second.power_cut()
    began, ended = (service.logged(second, line) for line in
                    ('of pool tank offline', write_through.DRAINED))
    check(began and ended, 'a client wrote before write-through')
    service.say(f'write-through took {ended.time - began.time:.1f} s')
    service.start(first)
    try:
        service.returns()
    finally:
        print(service.site.client.text('dmesg | grep lockd; true'), flush=True)


def test_second():
    service = write_through.new_service(pause=5)
    for number in range(1, PLUGS):
        two_plugs(service, f'two plugs, {number}')
        service.restart_standby()
        takeover.await_ready(service.active)
    each = f'for n in $(seq {DATASETS}); do %s || exit; done'
    service.active.run(each % 'zfs create tank/d$n')
    takeover.await_ready(service.active)
    service.active.run(each % 'echo $n >/tank/d$n/file'
                       + '; sync /tank/d*/file')
    two_plugs(service, f'two plugs with {DATASETS} more datasets')
    service.active.run(each % 'read m </tank/d$n/file && [ $m = $n ]')


if __name__ == '__main__':
    pair.main(test_programs, test_second)
