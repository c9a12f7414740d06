"""The least that any spool does: write its bytes to the disk, in a row and in
large pieces, and flush four times a second.  It copies and checks nothing.
"""

import concurrent.futures
import contextlib
import mmap
import os
import threading
import time

from lib import pair

PIECE = 2 * pair.MIB
MOMENT = 0.25  # seconds, as with spool-lag=1


class DiskWriter:
    """It writes around a file of SIZE bytes at PATH, which is made whole now.
    """

    def __init__(self, path, size):
        self.fd = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_DIRECT, 0o600)
        os.unlink(path)
        self.size = size
        self.written = 0
        # As one huge page, if the kernel has one: the spool asks for that too.
        self.piece = mmap.mmap(-1, PIECE, mmap.MAP_PRIVATE)
        with contextlib.suppress(OSError):
            self.piece.madvise(mmap.MADV_HUGEPAGE)
        self.piece.write(os.urandom(PIECE))
        self.write_until(size)

    def write_until(self, total):
        while self.written < total:
            self.written += os.pwrite(self.fd, self.piece,
                                      self.written % self.size)
        os.fdatasync(self.fd)

    def follow(self, rate, stop):
        before, began = self.written, time.monotonic()
        cut = began
        while not stop.wait(cut + MOMENT - time.monotonic()):
            cut = time.monotonic()
            self.write_until(before + rate * (cut - began))

    @contextlib.contextmanager
    def writing(self, rate):
        """RATE bytes a second, meanwhile."""
        stop = threading.Event()
        with concurrent.futures.ThreadPoolExecutor(1) as thread:
            follows = thread.submit(self.follow, rate, stop)
            try:
                yield
            finally:
                stop.set()
        follows.result()

    def close(self):
        os.close(self.fd)
