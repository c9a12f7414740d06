"""Sixteen writers, each of which writes its next record only once the last one
was acknowledged, as programs do that rely on an order.  After a crash the
volume has to be as it was at one moment: what is missing is the end of what
each of them wrote, and nothing is there that was begun after the
acknowledgement of something that is missing.

A record has a place of its own, until its writer has gone once around the part
of the volume that it has, as in a log.
"""

import struct
import time

import nbd

from lib import pair
from lib.history import either_socket

WRITERS = 16
SIZES = (512, pair.BLOCK, 8 * pair.BLOCK)  # of the records of a writer
HEADER = struct.Struct('>QQQQ')


class Record:
    __slots__ = ('life', 'begun', 'ended')

    def __init__(self, life):
        self.life = life  # of the volume: after a crash a number comes again
        self.begun = time.monotonic()
        self.ended = None  # when it was acknowledged, if it was


class Writer:
    """Number NUMBER, with LENGTH bytes from START on."""

    def __init__(self, number, start, length):
        self.number = number
        self.start = start
        self.size = SIZES[number % len(SIZES)]
        self.slots = length // self.size
        self.records = []
        self.busy = self.stopped = False

    def content(self, number):
        """What record NUMBER, counted from 1, is; 0: nothing was written."""
        if number == 0:
            return bytes(self.size)
        life = self.records[number - 1].life
        return HEADER.pack(self.number, number, life, ~number & 0xffffffff) \
            * (self.size // HEADER.size)

    def newest(self, area):
        """The number of the newest record in AREA, its part of the volume."""
        newest = max(HEADER.unpack_from(area, slot * self.size)[1]
                     for slot in range(self.slots))
        pair.check(newest <= len(self.records),
                   f'writer {self.number}: record {newest} was never written')
        return newest

    def check_prefix(self, area, newest):
        """All up to the record NEWEST is there, whole, and nothing else."""
        for slot in range(self.slots):
            number = newest - (newest - 1 - slot) % self.slots
            at = slot * self.size
            pair.check(area[at:at + self.size]
                       == self.content(max(number, 0)),
                       f'writer {self.number}: record {number} is not there,'
                       f' and record {newest} is')


class Missing:
    """The acknowledged records that a crash took."""

    def __init__(self):
        self.records = []

    def add(self, records):
        self.records += [record for record in records if record.ended]

    def count(self):
        return len(self.records)

    def oldest(self):
        """When the first of them was acknowledged."""
        return min(record.ended for record in self.records)

    def seconds(self):
        """For how long requests were acknowledged without being kept.

        A request is acknowledged after it was begun, and the writer hears of
        it after that: however slow this machine is, this is never longer than
        it was for the node.
        """
        if not self.records:
            return 0.0
        return max(0.0, max(record.begun for record in self.records)
                   - self.oldest())


class Writers:
    """All of them, on a volume of SIZE bytes."""

    def __init__(self, size):
        length = size // WRITERS
        self.all = [Writer(number, number * length, length)
                    for number in range(WRITERS)]
        self.length = length
        self.life = 0

    def attach(self, node, chance):
        self.handle = node.connect(either_socket(chance))
        self.life += 1
        for writer in self.all:
            writer.busy = writer.stopped = False

    def acknowledged(self):
        return sum(record.ended is not None for writer in self.all
                   for record in writer.records)

    def begin(self, writer):
        record = Record(self.life)
        writer.records.append(record)
        number = len(writer.records)
        writer.busy = True

        def ended(error):
            writer.busy = False
            if getattr(error, 'value', error):
                writer.stopped = True  # what comes next would have no order
            else:
                record.ended = time.monotonic()
            return 1
        self.handle.aio_pwrite(
            bytearray(writer.content(number)),
            writer.start + (number - 1) % writer.slots * writer.size, ended)

    def alive(self):
        return not (self.handle.aio_is_dead() or self.handle.aio_is_closed())

    def work(self, until, refill=True):
        """Write until UNTIL () is true or the server is gone."""
        try:
            while not until():
                for writer in self.all:
                    if refill and not writer.busy and not writer.stopped:
                        self.begin(writer)
                self.handle.poll(20)
        except nbd.Error:
            pair.check(not self.alive(), 'an error on a connection that lives')

    def drain(self):
        self.work(lambda: not any(writer.busy for writer in self.all),
                  refill=False)

    def settle(self, node):
        """Compare with the volume of NODE, and go on from there."""
        missing, there = Missing(), 0.0
        client = node.connect()
        for writer in self.all:
            area = bytes(client.pread(self.length, writer.start))
            newest = writer.newest(area)
            writer.check_prefix(area, newest)
            missing.add(writer.records[newest:])
            del writer.records[newest:]
            if newest > 0:
                last = writer.records[-1]
                there = max(there, last.begun)
                last.ended = last.ended or time.monotonic()  # it was read
        client.shutdown()
        pair.check(missing.count() == 0 or there < missing.oldest(),
                   'a record is there that was begun after the acknowledgement'
                   ' of one that is missing')
        return missing
