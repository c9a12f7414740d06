"""busy-poll=: where one write soon follows another, the thread that receives
them looks for the next one rather than to sleep.
"""

import os
import time

from lib import pair

WRITES = 200
POLL = 5000  # microseconds; far more than the CPU time of a write
PAUSES = 20


def loop_thread(node):
    """The id of the thread of NODE that receives, and its status."""
    tasks = f'/proc/{node.pid()}/task'
    for task in os.listdir(tasks):
        try:
            with open(f'{tasks}/{task}/status') as file:
                status = dict(line.split(':', 1) for line in file)
        except (FileNotFoundError, ProcessLookupError):
            continue  # the thread has exited
        if status['Name'].strip() == 'twinlog':
            return int(task), status
    raise pair.Failure('no loop thread')


def sleeps(node):
    """How often that thread has gone to sleep."""
    return int(loop_thread(node)[1]['voluntary_ctxt_switches'])


def awake(poll, sleepy):
    """It does not look for long where others want its CPU: whatever else this
    machine does is to wait for it.
    """
    both = pair.Pair(arbiter=False, busy_poll=poll).create()
    os.sched_setscheduler(loop_thread(both.b)[0], os.SCHED_FIFO,
                          os.sched_param(1))
    client = both.a.connect()

    def seen():
        before = sleeps(both.b)
        for _ in range(WRITES):
            client.pwrite(bytes(pair.BLOCK), 0)
        slept = sleeps(both.b) - before
        print(f'  busy-poll={poll}: {slept} sleeps, {WRITES} writes')
        return (slept > WRITES / 2) == sleepy
    pair.wait_for(seen, f'sleeps with busy-poll={poll}', 30)


def test_looks():
    awake(10000, False)


def test_sleeps():
    awake(0, True)


def cpu_time(node):
    """In microseconds."""
    return time.clock_gettime(~node.pid() << 3 | 2) * 1e6  # its CPU clock


def commits(both, client, count, size, flush):
    """Yield each node's CPU time for a commit and the pause after it."""
    data = os.urandom(size)
    for _ in range(count):
        before = [cpu_time(node) for node in both.nodes]
        client.pwrite(data, 0)
        if flush:
            client.flush()
        time.sleep(3 * POLL / 1e6)
        yield [cpu_time(node) - old for node, old in zip(both.nodes, before)]


def pausing_writer(both, sleeping, own, *load):
    """On a slow CPU, a commit alone can take longer than a poll."""
    alone = commits(sleeping, sleeping.a.connect(own), 3, *load)
    limit = max(POLL, 3 * min(map(sum, alone)))
    client = both.a.connect(own)

    def rests():
        polled = [sum(spent > limit for spent in node)
                  for node in zip(*commits(both, client, PAUSES, *load))]
        print(f'  {own=} {load}: over {limit:.0f} us in {polled} '
              f'of {PAUSES} pauses')
        return max(polled) < PAUSES / 4
    rests()  # the nodes learn the pattern
    pair.wait_for(rests, 'the nodes sleep in the pauses', 30)
    client.shutdown()


def test_pauses():
    """Short waits within a commit do not make a node poll after it."""
    both = pair.Pair(arbiter=False, busy_poll=POLL).create()
    sleeping = pair.Pair(arbiter=False, busy_poll=0).create()
    for node in both.nodes:
        os.sched_setscheduler(loop_thread(node)[0], os.SCHED_FIFO,
                              os.sched_param(1))
    pausing_writer(both, sleeping, True, 12 << 10, False)
    pausing_writer(both, sleeping, True, 12 << 10, True)
    pausing_writer(both, sleeping, True, 256 << 10, False)
    pausing_writer(both, sleeping, False, 256 << 10, False)


if __name__ == '__main__':
    pair.main(test_looks, test_sleeps, test_pauses)
