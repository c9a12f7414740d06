"""Pairs with spools on the disk of this machine, beside one without, and the
node that is left beside what fio makes durable on the same disk.
"""

import collections
import json
import os
import time

import pair
import peers
from figures import progress
from spooled import catch_up, has_all

SIZE = 256 * pair.MIB
DEPTHS = (1, 16)
LONGER = 5  # times the seconds of other figures: many moments
FEW = 5  # rounds beside fio, at most: they wear the disk
SLOW = 120  # seconds that the disk may take
PAIRS = {'without a spool': (), 'one node has a spool': 'a',
         'both nodes have one': 'ab'}


def fio(seconds, direction, *words):
    """What it says of its requests in one DIRECTION."""
    times = [f'--ramp_time={1000 * seconds / 2:.0f}ms',
             f'--runtime={1000 * seconds:.0f}ms', '--time_based'] \
        if seconds else []
    result = pair.run(['fio', '--name=spools', '--norandommap', *times, *words,
                       '--output-format=json'], timeout=SLOW)
    pair.equal(result.returncode, 0, f'fio: {result.stderr}')
    return json.loads(result.stdout[result.stdout.index('{'):])['jobs'][0][
        direction]


def small_writes(node, seconds, depth):
    """Writes of 4 KiB a second all over the volume, and their p50 in us."""
    said = fio(seconds, 'write', '--ioengine=nbd', f'--size={SIZE}',
               f'--uri={peers.unix_uri(node.nbd)}', '--rw=randwrite',
               '--bs=4k', f'--iodepth={depth}')
    return said['iops'], said['clat_ns']['percentile']['50.000000'] / 1000


def make(spools, directory, size=SIZE):
    """A pair; SPOOLS names the nodes that have one."""
    both = pair.Pair(size=size, directory=pair.make_directory(directory))
    for node in both.nodes:
        if node.name in spools:
            node.parameters['spool'] = node.path('spool')
    return both


def measure_pairs(arguments, figures, directory):
    started = {name: make(spools, directory).create()
               for name, spools in PAIRS.items()}
    behind = collections.Counter()
    for number in range(arguments.pairs):
        order = list(started.items())[::-1 if number % 2 else 1]
        for name, both in order:
            progress(f'round {number + 1}: {name}')
            for depth in DEPTHS:
                before = both.a.get('write-waits-us')['spool']
                rate, p50 = small_writes(
                    both.a, LONGER * arguments.seconds, depth)
                figures.add(('rate', name, depth), rate)
                figures.add(('p50', name, depth), p50)
                waited = both.a.get('write-waits-us')['spool'] > before
                behind[name, depth] += waited
                catch_up(both)  # or they would slow the next figure
    for key, rounds in behind.items():
        figures.add(('behind', *key), rounds)
    for both in started.values():
        both.stop()


def measure_alone(arguments, figures, directory, file):
    """Each write is durable before it is acknowledged."""
    both = make('a', directory)
    both.a.start()
    both.a.twinlog('create', '--alone', expect=pair.DONE)
    for number in range(min(arguments.pairs, FEW)):
        for depth in DEPTHS:
            progress(f'round {number + 1}: durable writes')
            seconds = LONGER * arguments.seconds
            figures.add(('alone', depth),
                        small_writes(both.a, seconds, depth)[0])
            said = fio(seconds, 'write', f'--filename={file}', '--rw=randwrite',
                       f'--size={SIZE}', '--bs=4k', '--fdatasync=1',
                       f'--numjobs={depth}', '--group_reporting')
            figures.add(('durable', depth), said['iops'])
    both.stop()


def measure_bulk(arguments, figures, directory, file):
    """Bytes a second, until the spool has a full volume, and back."""
    size = int(2560 * arguments.seconds) * pair.MIB
    for number in range(min(arguments.pairs, FEW)):
        progress(f'round {number + 1}: filling and reading back')
        both = make('a', directory, size)
        both.a.start()
        both.a.twinlog('create', '--alone', expect=pair.DONE)
        client, content = both.a.connect(), os.urandom(pair.MIB)
        began = time.monotonic()
        for offset in range(0, size, pair.MIB):
            client.pwrite(content, offset)
        pair.wait_for(lambda: has_all(both.a), 'the spool has all', SLOW, 0.01)
        figures.add(('fill',), size / (time.monotonic() - began))
        both.a.kill()
        both.a.start()
        began = time.monotonic()
        pair.wait_for(lambda: both.a.get('spool')['restored'], 'it is read',
                      SLOW, 0.01)
        figures.add(('read',), size / (time.monotonic() - began))
        both.stop()
        for key, direction in (('fio-fill', 'write'), ('fio-read', 'read')):
            said = fio(0, direction, f'--filename={file}', f'--rw={direction}',
                       f'--size={size}', '--bs=1m', '--direct=1',
                       '--end_fsync=1')
            figures.add((key,), said['bw_bytes'])
        os.unlink(both.a.parameters['spool'])


def measure(arguments, figures, directory='/var/tmp'):
    file = os.path.join(pair.make_directory(directory), 'fio')
    measure_pairs(arguments, figures, directory)
    measure_bulk(arguments, figures, directory, file)
    measure_alone(arguments, figures, directory, file)


def show(figures, report):
    report.say('\nWith a spool on the disk of this machine: random writes of 4 '
               'KiB a second\n(p50 in us), and the share of those without;'
               ' rounds in which the disk\ndid not keep up\n')
    base = list(PAIRS)[0]
    for depth in DEPTHS:
        for name in PAIRS:
            rate = figures.of('rate', name, depth)
            p50 = figures.of('p50', name, depth)
            report.say(f'{depth:5} {name:>22} {rate:8.0f} ({p50:3.0f})'
                       f'{rate / figures.of("rate", base, depth):7.2f} x'
                       f' ({p50 / figures.of("p50", base, depth):.2f} x)'
                       f'{figures.of("behind", name, depth):5.0f}')
    report.say('\nThe only member, and fio on the same disk\n')

    def row(what, ours, theirs, unit, scale=1):
        report.say(f'  {what:34} {ours / scale:8.0f} {theirs / scale:8.0f} '
                   f'{unit}{ours / theirs:7.2f} x')
    for depth in DEPTHS:
        row(f'durable writes, depth {depth}', figures.of('alone', depth),
            figures.of('durable', depth), 'a s ')
    row('filling the spool', figures.of('fill'), figures.of('fio-fill'),
        'MB/s', 1e6)
    row('reading it back', figures.of('read'), figures.of('fio-read'), 'MB/s',
        1e6)
