"""Pairs with spools on the disk of this machine, beside one without, and the
node that is left beside what fio makes durable on the same disk.
"""

import contextlib
import json
import os
import time

import peers
from disk_writer import DiskWriter
from figures import progress
from lib import pair
from lib.spooled import catch_up, crash

SIZE = 256 * pair.MIB
DEPTHS = (1, 16)
LOG = (16, 'write')  # no block twice in a moment: a spool writes all of it
LOADS = ((1, 'randwrite'), LOG, (16, 'randwrite'))
ORDERS = {'write': 'sequential like a log', 'randwrite': 'random'}
LONGER = 5  # times the seconds of other figures: many moments
FEW = 5  # rounds beside fio, at most: they wear the disk
SLOW = 120  # seconds that the disk may take
BASE = 'without a spool'
PAIRS = {BASE: (), 'one node has a spool': 'a', 'both nodes have one': 'ab'}
# The pair without, while the disk gets the bytes of the spools of another one.
CONTROLS = {'the disk alone, one': 'one node has a spool',
            'the disk alone, both': 'both nodes have one'}


def fio(seconds, direction, *words):
    """What it says of its requests in one DIRECTION."""
    times = [f'--ramp_time={1000 * seconds / 2:.0f}ms',
             f'--runtime={1000 * seconds:.0f}ms', '--time_based'] \
        if seconds else []
    result = pair.run(['fio', '--name=spools', '--norandommap',
                       '--randrepeat=0', *times, *words,
                       '--output-format=json'], timeout=SLOW)
    pair.equal(result.returncode, 0, f'fio: {result.stderr}')
    return json.loads(result.stdout[result.stdout.index('{'):])['jobs'][0][
        direction]


def small_writes(node, seconds, depth, order='randwrite'):
    """Writes of 4 KiB a second, and their p50 in us."""
    said = fio(seconds, 'write', '--ioengine=nbd', f'--size={SIZE}',
               f'--uri={peers.unix_uri(node.nbd)}', f'--rw={order}',
               '--bs=4k', f'--iodepth={depth}')
    return said['iops'], said['clat_ns']['percentile']['50.000000'] / 1000


def make(spools, directory, size=SIZE):
    """A pair; SPOOLS names the nodes that have one, with the lag of takeover=.
    """
    both = pair.Pair(size=size, directory=pair.make_directory(directory))
    for node in both.nodes:
        if node.name in spools:
            node.parameters.update(spool=node.path('spool'), spool_lag=1)
    return both


def remove(both):
    both.stop()
    for node in both.nodes:
        if 'spool' in node.parameters:
            os.unlink(node.parameters['spool'])


def bulk_size(arguments):
    return int(2560 * arguments.seconds) * pair.MIB


def rows(load):
    return [*PAIRS, *(CONTROLS if load == LOG else ())]


def measure_row(arguments, figures, name, load, both, writers):
    """WRITERS write as much as the pair of this control did last."""
    before = both.a.get('write-waits-us')['spool']
    with contextlib.ExitStack() as stack:
        for writer in writers:
            stack.enter_context(writer.writing(
                figures.lists['rate', CONTROLS[name], load][-1] * pair.BLOCK))
        rate, p50 = small_writes(both.a, LONGER * arguments.seconds, *load)
    figures.add(('rate', name, load), rate)
    figures.add(('p50', name, load), p50)
    figures.add(('behind', name, load),
                both.a.get('write-waits-us')['spool'] > before)
    catch_up(both)  # or they would slow the next figure


def measure_pairs(arguments, figures, directory, load):
    """Each load has new pairs: the last one would have scattered the spools."""
    started = {name: make(spools, directory).create()
               for name, spools in PAIRS.items()}
    writers = [DiskWriter(node.path('disk-alone'), bulk_size(arguments))
               for node in started[BASE].nodes if load == LOG]
    for number in range(arguments.pairs):
        for name in rows(load)[::-1 if number % 2 else 1]:
            progress(f'round {number + 1}: {name}')
            count = len(PAIRS[CONTROLS.get(name, BASE)])
            measure_row(arguments, figures, name, load,
                        started.get(name, started[BASE]), writers[:count])
    for writer in writers:
        writer.close()
    for both in started.values():
        remove(both)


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


def when(node, what, holds):
    """Wait until that holds of its spool; the time then."""
    pair.wait_for(lambda: holds(node.get('spool')), f'the spool {what}', SLOW,
                  0.01)
    return time.monotonic()


def measure_bulk(arguments, figures, directory, file):
    """Bytes a second, until the spool of a new member has a full volume, and
    back.  Like the spool, the file of fio is new each time.
    """
    size = bulk_size(arguments)
    for number in range(min(arguments.pairs, FEW)):
        progress(f'round {number + 1}: filling and reading back')
        both = make('b', directory, size)
        both.a.start()
        both.a.twinlog('create', '--alone', expect=pair.DONE)
        client, content = both.a.connect(), os.urandom(pair.MIB)
        for offset in range(0, size, pair.MIB):
            client.pwrite(content, offset)
        both.b.start()
        began = when(both.b, 'is begun',
                     lambda spool: spool['state'] in ('filling', 'follows'))
        ended = when(both.b, 'has all',
                     lambda spool: spool['state'] == 'follows')
        figures.add(('fill',), size / (ended - began))
        crash(both)
        both.b.start()
        began = time.monotonic()
        ended = when(both.b, 'is read', lambda spool: spool['restored'])
        figures.add(('read',), size / (ended - began))
        remove(both)
        if number > 0:  # the last one stays, for writes in place
            os.unlink(file)
        for key, direction in (('fio-fill', 'write'), ('fio-read', 'read')):
            said = fio(0, direction, f'--filename={file}', f'--rw={direction}',
                       f'--size={size}', '--bs=1m', '--direct=1',
                       '--end_fsync=1')
            figures.add((key,), said['bw_bytes'])


def measure(arguments, figures, directory='/var/tmp'):
    file = os.path.join(pair.make_directory(directory), 'fio')
    for load in LOADS:
        measure_pairs(arguments, figures, directory, load)
    measure_bulk(arguments, figures, directory, file)
    measure_alone(arguments, figures, directory, file)


def show(figures, report):
    report.say('\nAll links are encrypted.')
    report.say(f'\n{"Relative to a pair without a spool":37}'
               f'{"write rate":18}p50\n')

    def cell(what, name, load):
        share, low, high = figures.share((what, name, load), (what, BASE, load))
        return f'{share:.2f} ({low:.2f}-{high:.2f})'
    waits = 0
    for load in LOADS:
        report.say(f'Depth {load[0]}, {ORDERS[load[1]]}')
        report.say(f'  {BASE:35}{figures.of("rate", BASE, load):6.0f} writes/s'
                   f'{figures.of("p50", BASE, load):7.0f} us')
        for name in rows(load)[1:]:
            report.say(f'  {name:35}{cell("rate", name, load):18}'
                       f'{cell("p50", name, load)}')
            waits += sum(figures.lists['behind', name, load])
    report.say(f'\nRounds in which the primary waited for its disk: {waits}')
    report.say('\nA degraded primary, and fio on the same disk'
               '   twinlog     fio   ratio\n')

    def row(what, ours, theirs, scale=1):
        report.say(f'  {what:44}{ours / scale:8.0f}{theirs / scale:8.0f}'
                   f'{ours / theirs:8.2f}')
    for depth in DEPTHS:
        row(f'durable writes per second, depth {depth}',
            figures.of('alone', depth), figures.of('durable', depth))
    row('writing the whole spool, MB/s', figures.of('fill'),
        figures.of('fio-fill'), 1e6)
    row('reading it back, MB/s', figures.of('read'), figures.of('fio-read'),
        1e6)
