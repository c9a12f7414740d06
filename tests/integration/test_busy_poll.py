"""busy-poll=: where one write soon follows another, the thread that receives
them looks for the next one rather than to sleep.
"""

import os

from lib import pair

WRITES = 200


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


if __name__ == '__main__':
    pair.main(test_looks, test_sleeps)
