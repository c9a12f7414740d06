"""The last checkpoint of a clean shutdown is slow, or fails."""

import contextlib
import signal
import time

from lib import pair, spooled
from lib.spool_faults import faulty, preload


def test_fails():
    """The log and the exit status say so, also while a client holds nbdkit."""
    for attached in (False, True):
        both = spooled.make(deadline=30).create()
        spooled.catch_up(both)
        with contextlib.ExitStack() as stack:
            if attached:
                stack.callback(both.a.connect(own=False).get_size)
            stack.enter_context(faulty(both.a, word='EIO'))
            both.a.signal(signal.SIGTERM)
            pair.equal(both.a.wait_end(30), 1, 'exit status')
        both.a.says('the last checkpoint failed', 'Input/output error')
        both.stop()


def test_slow():
    """The process waits for it longer than for anything else."""
    both = spooled.make(deadline=30).create()
    spooled.catch_up(both)
    with faulty(both.a, word='hang'):
        both.a.signal(signal.SIGTERM)
        both.a.says('stopping the node')
        time.sleep(2.5)
        pair.check(both.a.running(), 'it exited without its last checkpoint')
    pair.equal(both.a.wait_end(30), 0, 'exit status')
    both.b.kill()
    pair.equal(spooled.read_back(both.a.start())['clean'], True, 'clean')


if __name__ == '__main__':
    preload()
    pair.main(test_fails, test_slow)
