"""A default pair beside one with tls=off, and among strangers."""

import threading

import peers
from figures import progress
from lib import crowd, pair

POINTS = (('4K', 1), ('4K', 16))
KEYS = ('iops', 'p50-us', 'p99-us')
RATE = 1000  # strangers a second
CROWDS = ('nobody', 'at another pair', 'at this pair')


def writes(both, seconds, size, depth):
    rows = peers.bench(peers.unix_uri(both.a.nbd), seconds, '--size', size,
                       '--depth', depth, '--connections', 1)['rows']
    return next(row for row in rows if row['pattern'] == 'writes')


def among_strangers(both, visited, seconds):
    """Small writes to BOTH, while they come to the pair VISITED, or None."""
    over = threading.Event()

    def come():
        while visited and not over.is_set():
            crowd.come(visited, RATE // 4, RATE)
    thread = threading.Thread(target=come)
    thread.start()
    try:
        return writes(both, seconds, '4K', 1)
    finally:
        over.set()
        thread.join()


def measure(arguments, figures):
    plain = pair.Pair(size=peers.SIZE, tls='off').create()
    secured, other = (pair.Pair(size=size).create()
                      for size in (peers.SIZE, '4M'))
    for number in range(arguments.pairs):
        progress(f'round {number + 1}: TLS')
        way = -1 if number % 2 else 1
        for point in POINTS:
            for name, both in (('plain', plain), ('TLS', secured))[::way]:
                row = writes(both, arguments.seconds, *point)
                for key in KEYS:
                    figures.add((key, name, *point), row[key])
        for name, visited in list(zip(CROWDS, (None, other, secured)))[::way]:
            row = among_strangers(secured, visited, 2 * arguments.seconds)
            for key in KEYS:
                figures.add((key, name), row[key])
    for both in (plain, secured, other):
        both.stop()


def show(figures, report):
    def row(title, ours, base):
        report.say(f'  {title:34}' + ''.join(
            f'{figures.share((key, *ours), (key, *base))[0]:8.2f}'
            for key in KEYS))

    report.say(f'\n{"Writes of 4 KiB":36}{"rate":>8}{"p50":>8}{"p99":>8}')
    report.say('TLS, the default, relative to tls=off')
    for point in POINTS:
        row(f'depth {point[1]}', ('TLS', *point), ('plain', *point))
    report.say(f'TLS at depth 1 with {RATE} strangers a second, relative to'
               ' none')
    for name in CROWDS[1:]:
        row(f'strangers {name}', [name], CROWDS[:1])
