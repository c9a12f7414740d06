"""How long something took, apart from the delays of a busy machine: no test
fails because a clock was slow.

The clock stops while a thread of the test, or of a process that it started,
waits for a CPU or a disk.  It runs while all of them sleep or compute.  One
thread's wait cannot hide a node that spins: the clock runs at least as long as
the busiest thread outside of the test's own process.
"""

import contextlib
import mmap
import os
import random
import signal
import struct
import time
from collections import namedtuple

from lib import pair

NAP = 0.04  # s
LONG = 0.1  # s, no nap takes that long by itself
PAST = struct.Struct('dd')  # seconds of delay, and until when

# The seconds on a CPU and in a run queue are those of /proc/PID/schedstat.
Thread = namedtuple('Thread', 'is_test state ran queued')


class Watch:
    """A process that adds up the delays."""

    def __init__(self):
        self.shared = mmap.mmap(-1, PAST.size)
        self.tell(0.0, time.monotonic())
        test = os.getpid()
        if os.fork() == 0:
            try:
                pair.die_with_parent()
                for number in (signal.SIGINT, signal.SIGHUP):
                    signal.signal(number, signal.SIG_IGN)
                self.run(test)
            finally:
                os._exit(1)

    def tell(self, busy, looked):
        self.shared[:] = PAST.pack(busy, looked)

    def seconds(self):
        """Up to now: it may be late itself, as all that stood still."""
        busy, looked = PAST.unpack(self.shared)
        return busy + max(0.0, time.monotonic() - looked - LONG)

    def run(self, test):
        busy, looked, before = 0.0, time.monotonic(), dict(threads(test))
        while os.getppid() == test:
            # Never in step with a test that looks for something now and then.
            time.sleep(random.uniform(0.5, 1.5) * NAP)
            after, now = dict(threads(test)), time.monotonic()
            busy += delay(before, after, now - looked)
            before, looked = after, now
            self.tell(busy, now)


def delay(before, after, seconds):
    """The part of the SECONDS between two samples that does not count."""
    waits, computed = 0.0, 0.0
    for task, new in after.items():
        old = before.get(task, new._replace(ran=0.0, queued=0.0))
        # Linux adds a wait to `queued` only when the thread gets a CPU.
        if new.state == b'D' or new.state == b'R' and new.ran == old.ran:
            waits += seconds
        waits += new.queued - old.queued
        if not new.is_test:
            computed = max(computed, new.ran - old.ran)
    return max(0.0, min(max(waits, seconds - LONG), seconds - computed))


def read(path):
    with open(path, 'rb', 0) as file:
        return file.read(65536)


def threads(process, is_test=True):
    """(id, Thread) for the process and its descendants, except for this one."""
    has_exited = contextlib.suppress(FileNotFoundError, ProcessLookupError)
    with has_exited:
        for task in os.listdir(f'/proc/{process}/task'):
            folder = f'/proc/{process}/task/{task}'
            with has_exited:
                ran, queued, _ = map(int, read(f'{folder}/schedstat').split())
                state = read(f'{folder}/stat').rpartition(b') ')[2][:1]
                yield task, Thread(is_test, state, ran / 1e9, queued / 1e9)
                for child in map(int, read(f'{folder}/children').split()):
                    if child != os.getpid():
                        yield from threads(child, False)


WATCH = Watch()


def waited():
    """A clock that stops during the delays of a busy machine."""
    return time.monotonic() - WATCH.seconds()


class Duration:
    """Of what happens from now on until `end`."""

    def __init__(self):
        self.waited = waited()
        self.began = time.monotonic()
        self.seconds = None  # until it has ended

    def end(self):
        self.seconds = time.monotonic() - self.began
        self.waited = waited() - self.waited
        return self

    def own(self):
        """Its seconds without those delays, once it has ended."""
        return max(0.0, min(self.seconds, self.waited))

    def at_most(self, limit, what='it'):
        pair.check(self.own() <= limit, f'{what} waited for {self.own():.2f} s'
                   f' of at most {limit}, and took {self.seconds:.2f} s')
