"""The links, the loads and the data of scripts/bench-mirrors."""

import bisect
import ctypes
import itertools
import os
import random
from typing import NamedTuple

DATA = 8 << 20  # as in writer.c
SLICE = 128 << 10
SOURCES = ('/usr/bin', '/usr/share')
SIZES = (4, 8, 16, 32, 64, 128)


class Link(NamedTuple):
    """With a `scale`, the link is slowed by that factor and the times are
    divided by it, which stands for a CPU that is so much faster."""
    title: str
    delay_us: int  # one way
    mbit: int
    scale: int = 1

    def words(self) -> str:
        """For `shape` in guest.sh."""
        return f'{self.delay_us * self.scale} {self.mbit * 1000 // self.scale}'


LINKS = {'slow': Link('1 Gbit/s, 200 us', 100, 1000),
         'scaled': Link('1 Gbit/s, CPU x 6', 100, 1000, 6),
         'fast': Link('25 Gbit/s, 20 us', 10, 25000),
         'ten': Link('10 Gbit/s, CPU x 6', 25, 10000, 6)}

# zil_slog_bulk and zfs_vdev_sync_write_max_active, by their mark in the table.
SETTINGS = {'d': (64 << 20, 10), 'b': (128 << 10, 10), 'q': (64 << 20, 100)}
BESIDE_LINKS, BESIDE_SIZES = ('slow', 'scaled', 'ten'), (128, 1024)


class Load(NamedTuple):
    """A link, and the arguments of bench-writer."""
    link: Link
    kind: str
    kib: int
    depth: int
    writes: int
    data: str = 'random'
    setting: str = 'd'

    def on_zfs(self) -> bool:
        return self.kind in ('sync', 'names', 'beside')

    def words(self) -> str:
        """For `measure` in mirrors-guest."""
        bulk, active = SETTINGS[self.setting]
        return (f'{self.link.words()} {self.kind} {self.data} {self.kib << 10}'
                f' {self.depth} {self.writes} {self.link.scale}'
                f' {bulk} {active}')


# In the order in which they run: the pool is made after the direct writes, and
# the last loads change its settings.
# Over the fast link, several writers would measure the machine's single CPU.
LOADS = {
    f'{name}-{link}': Load(LINKS[link], *arguments)
    for name, links, *arguments in (
        ('direct-4k', 'slow fast', 'direct', 4, 1, 100),
        ('mixed', 'slow', 'mixed', 128, 4, 200),
        *((f'commit-{kib}k', 'slow fast', 'sync', kib, 1,
           64 if kib < 32 else 32) for kib in SIZES),
        ('commit-names', 'slow fast', 'names', 4, 1, 64),
        ('bulk-real', 'slow scaled', 'sync', 1024, 4, 16, 'real'),
        ('bulk-random', 'slow scaled', 'sync', 1024, 4, 16))
    for link in links.split()} | {
    f'beside-{kib}k-{setting}-{link}':
    Load(LINKS[link], 'beside', kib, 4, (32 << 10) // kib, setting=setting)
    for link in BESIDE_LINKS for kib in BESIDE_SIZES for setting in SETTINGS}


def slices(directory: str, count: int) -> list[bytes]:
    """Evenly spaced slices of all files below `directory`, joined."""
    paths = sorted(
        path for parent, _, names in os.walk(directory) for name in names
        if not os.path.islink(path := f'{parent}/{name}')
        and os.path.isfile(path) and os.access(path, os.R_OK))
    starts = [0, *itertools.accumulate(map(os.path.getsize, paths))]
    found = []
    for number in range(count):
        at = (starts[-1] - SLICE) * number // count
        index = bisect.bisect_right(starts, at) - 1
        data = b''
        while len(data) < SLICE:
            with open(paths[index], 'rb') as file:
                file.seek(max(0, at - starts[index]))
                data += file.read(SLICE - len(data))
            index += 1
        found.append(data)
    return found


def real_data() -> bytes:
    count = DATA // SLICE // len(SOURCES)
    return b''.join(itertools.chain(
        *zip(*(slices(source, count) for source in SOURCES))))


def random_data() -> bytes:
    return random.Random(0).randbytes(DATA)


def lz4_ratio(data: bytes) -> float:
    compress = ctypes.CDLL('liblz4.so.1').LZ4_compress_default
    room = ctypes.create_string_buffer(SLICE)
    return len(data) / sum(
        compress(data[at:at + SLICE], room, SLICE, SLICE) or SLICE
        for at in range(0, len(data), SLICE))
