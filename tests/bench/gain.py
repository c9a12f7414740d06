"""scripts/bench-mirrors --gain: ZFS with each kind of log, on modelled disks.

twinlog-results(7) has the sources of the models.
"""

import dataclasses
import io
import json
import re
import tarfile
from typing import NamedTuple

import emulator
from lib import pair
from mirrors_loads import Link, random_data

SCALE = 3  # as in Link: the CPU stands for three instructions a nanosecond
FILES = 60
BLOCK_LAYER_US = 6  # a published latency includes it, and the guest adds it


class Disk(NamedTuple):
    title: str
    microseconds: int  # for 4 KiB
    megabytes: int  # a second

    def block_us(self) -> int:
        """For the log block of a commit of 8 KiB, which has 12."""
        return round(self.microseconds + 8192 / self.megabytes)

    def words(self) -> str:
        """For `disk` in gain-guest."""
        return (f'{(self.block_us() - BLOCK_LAYER_US) * 1000 * SCALE}'
                f' {round(self.megabytes * 1e6 / SCALE / (1 << 20))}')


class Load(NamedTuple):
    title: str
    unit: str
    command: str  # of gain-guest
    amount: float = 1  # of one operation, in the unit


DISKS = {'hdd': Disk('hard disk', 4167, 250),
         'old': Disk('old SAS SSD', 199, 550),
         'ssd': Disk('12G SAS SSD', 54, 1100),
         'nvme': Disk('shared NVMe drive', 15, 2000)}
POOLS = {'hdd': 'hard disks', 'ssd': 'SAS SSDs'}
LINKS = {gbit: Link(f'{gbit} Gbit/s', delay, gbit * 1000, SCALE)
         for gbit, delay in ((1, 100), (10, 25), (25, 10))}
PAIRS = {f'{driver.lower()}_{gbit}': (driver, gbit)
         for gbit in LINKS for driver in ('NBD', 'ublk')}
PLAIN = 'ublk_25_plain'  # on the link where encryption costs most
LOADS = {'one': Load('1 writer', 'commits/s', 'writers 8192 1 128'),
         'untar': Load('NFS untar', 'files/s',
                       f'untar {FILES} {LINKS[10].words()}'),
         'many': Load('32 writers', 'commits/s', 'writers 8192 32 1024'),
         'bulk': Load('bulk', 'MB/s', 'writers 1048576 4 32', 1.048576)}
# The other loads run only where hard disks or a full link limit them.  On
# anything faster, they would measure the machine's single CPU.
SERIAL = ('one', 'untar')
SLOW = ('none', 'nbd_1', 'ublk_1')
# The title, and the command of gain-guest.
LOGS = {'none': ('no log', 'no_log standard'),
        **{name: (f'twinlog, {LINKS[gbit].title}, {driver}',
                  f'with_pair {driver.lower()} {LINKS[gbit].words()}')
           for name, (driver, gbit) in PAIRS.items()},
        PLAIN: (f'{LINKS[25].title}, ublk, tls=off',
                f'with_pair ublk {LINKS[25].words()} tls=off'),
        **{name: (DISKS[name].title, f'with_disk {name}')
           for name in ('old', 'ssd', 'nvme')},
        'disabled': ('sync=disabled', 'no_log disabled')}
SET_UPS = {**{name: command for name, (_, command) in LOGS.items()},
           'fio': 'check_disks', 'estimate': 'on_pools estimates'}


@dataclasses.dataclass
class Results:
    versions: str = ''
    # By log, then by pool and load: each round's rate, in the load's unit.
    rates: dict = dataclasses.field(default_factory=dict)
    # Likewise by link: the one rate that twinlog bench --pool expects.
    estimates: dict = dataclasses.field(default_factory=dict)
    # By model: the microseconds for a log block, and the MB/s, that fio saw.
    disks: dict = dataclasses.field(default_factory=dict)


def archive(data: bytes) -> bytes:
    """Files of 1 to 32 KiB, ten in each directory."""
    packed, contents = io.BytesIO(), io.BytesIO(data)
    with tarfile.open(fileobj=packed, mode='w') as tar:
        for number in range(FILES):
            member = tarfile.TarInfo(f'{number // 10}/{number}')
            member.size = 1024 << number % 6
            tar.addfile(member, contents)
    return packed.getvalue()


def loads_of(log: str, pool: str) -> tuple[str, ...]:
    return tuple(LOADS) if log in SLOW and pool == 'hdd' else SERIAL


def guest_files() -> dict[str, bytes]:
    def listed(lines):
        return ''.join(f'{name} {words}\n' for name, words in lines).encode()

    data = random_data()
    return {'set-ups': listed(SET_UPS.items()),
            'plan': listed((f'{log}-{pool}', ' '.join(loads_of(log, pool)))
                           for log in LOGS for pool in POOLS),
            'links': listed((gbit, LINKS[gbit].words()) for gbit in LINKS),
            'disks': listed((name, DISKS[name].words()) for name in DISKS),
            'loads': listed((name, LOADS[name].command) for name in LOADS),
            'random': data, 'archive': archive(data)}


def by_pool(said: str):
    parts = re.split(r'^POOL (\w+)$', said, flags=re.M)
    return zip(parts[1::2], parts[2::2])


def parse_rates(log: str, said: str) -> dict:
    to_log, to_pool = map(int, re.search(r'^ZFS \S+ (\d+) (\d+)', said,
                                         re.M).groups())
    pair.check(bool(to_log) == (log not in ('none', 'disabled'))
               and bool(to_pool) == (log == 'none'),
               f'{log} is not what was measured: ZFS wrote {to_log} ZIL blocks'
               f' to a log and {to_pool} to the pool')
    rates = {}
    for pool, text in by_pool(said):
        for load, took in re.findall(r'^RESULT (\w+) (\d+)', text, re.M):
            rates.setdefault((pool, load), []).append(
                LOADS[load].amount * SCALE * 1e9 / int(took))
    return rates


def parse_estimates(said: str) -> dict:
    estimates = {}
    for pool, text in by_pool(said):
        for gbit, answer in re.findall(r'^ESTIMATE (\w+) (.*)', text, re.M):
            for one in json.loads(answer)['loads']:
                command = f'writers {one["size"]} {one["writers"]} '
                estimates.setdefault(int(gbit), {}).update(
                    {(pool, name): one['estimate'] * load.amount * SCALE
                     for name, load in LOADS.items()
                     if load.command.startswith(command)})
    return estimates


def parse_disks(said: str) -> dict[str, tuple[int, int]]:
    return {name: (round(float(took) / SCALE),
                   round(int(kib) * 1024 * SCALE / 1e6))
            for name, took, kib in re.findall(
                r'^FIO (\w+) 12k \d+ (\S+).*?^FIO \1 128k (\d+)', said,
                re.M | re.S)}


def measure(kernel: str, arguments) -> Results:
    results = Results()
    for name, said in emulator.run(kernel, 'gain-guest', arguments.set_up,
                                   guest_files(), arguments,
                                   ['null_blk']).items():
        if name == 'fio':
            results.disks = parse_disks(said)
        elif name == 'estimate':
            results.estimates = parse_estimates(said)
        else:
            results.rates[name] = parse_rates(name, said)
            results.versions = re.search(
                r'^LINUX (\S+).*^ZFS ([\d.]+)', said, re.M | re.S).expand(
                    r'Linux \1, OpenZFS \2')
    return results
