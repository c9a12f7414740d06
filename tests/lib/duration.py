"""How long something waited, whatever else this machine has to do: no test
fails because a clock was slow.

Where it takes long only because the machine is busy, something of the test is
ready and has no CPU, or waits for a disk.  Where it takes long because a node
waits, for a timer or for one that stands still, everything sleeps.  Only that
counts.  What computes for long is not seen by it.
"""

import mmap
import os
import random
import signal
import struct
import time

from lib import pair

NAP = 0.02  # s
LONG = 0.1  # s, no nap takes that long by itself
PAST = struct.Struct('dd')  # seconds with something to do, and until when


class Watch:
    """A process that adds up for how long this one, or one that it started,
    had something to do.
    """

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
        busy, looked = 0.0, time.monotonic()
        while os.getppid() == test:
            # Never in step with a test that looks for something now and then.
            time.sleep(random.uniform(0.5, 1.5) * NAP)
            at_work = has_work(test)
            now = time.monotonic()
            slept, looked = now - looked, now
            busy += slept if at_work else max(0.0, slept - LONG)
            self.tell(busy, now)


def has_work(process):
    """Does a thread of it run, or wait for a CPU or a disk?  Or one of a
    process that it started, other than this one?
    """
    tasks = f'/proc/{process}/task'
    try:
        for task in os.listdir(tasks):
            with open(f'{tasks}/{task}/stat', 'rb', 0) as file:
                if file.read().rpartition(b') ')[2][:1] in b'RD':
                    return True
            with open(f'{tasks}/{task}/children', 'rb', 0) as file:
                if any(has_work(int(child)) for child in file.read().split()
                       if int(child) != os.getpid()):
                    return True
    except (FileNotFoundError, ProcessLookupError):
        return True  # one has just ended
    return False


WATCH = Watch()


def waited():
    """A clock that stands while something has work to do."""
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
        """For how long nothing of it had anything to do, once it has ended."""
        return max(0.0, min(self.seconds, self.waited))

    def at_most(self, limit, what='it'):
        pair.check(self.own() <= limit, f'{what} waited for {self.own():.2f} s'
                   f' of at most {limit}, and took {self.seconds:.2f} s')
