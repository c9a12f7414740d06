"""A pair with TLS beside a plain one, and the same among strangers."""

import threading

import peers
from figures import progress
from lib import crowd, keys, pair

POINTS = (('4K', 1), ('4K', 16), ('128K', 4))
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
    plain = pair.Pair(size=peers.SIZE).create()
    secured, other = (keys.Authority().equip(pair.Pair(size=size)).create()
                      for size in (peers.SIZE, '4M'))
    for number in range(arguments.pairs):
        progress(f'round {number + 1}: TLS')
        way = -1 if number % 2 else 1
        for point in POINTS:
            for name, both in (('plain', plain), ('TLS', secured))[::way]:
                row = writes(both, arguments.seconds, *point)
                for key in ('iops', 'p50-us'):
                    figures.add((key, name, *point), row[key])
        for name, visited in list(zip(CROWDS, (None, other, secured)))[::way]:
            row = among_strangers(secured, visited, 2 * arguments.seconds)
            for key in ('iops', 'p50-us', 'p99-us'):
                figures.add((key, name), row[key])
    for both in (plain, secured, other):
        both.stop()


def show(figures, report):
    report.say('\nWrites a second (p50 in us), and the share of the plain '
               f'pair\n\nsize depth{"plain":>14}{"TLS":>14}')
    for point in POINTS:
        both = [[figures.of(key, name, *point) for key in ('iops', 'p50-us')]
                for name in ('plain', 'TLS')]
        cells = ''.join(f'{rate:.0f} ({p50:.0f})'.rjust(14)
                        for rate, p50 in both)
        report.say(f'{point[0]:>4} {point[1]:5}{cells}'
                   f'{both[1][0] / both[0][0]:7.2f} x'
                   f' ({both[1][1] / both[0][1]:.2f} x)')
    report.say(f'\nWrites of 4 KiB at depth 1 with TLS, and {RATE} strangers a '
               f'second\n\n{"a second":>26}{"p50":>7}{"p99":>7}')
    for name in CROWDS:
        report.say(f'  {name:16}{figures.of("iops", name):8.0f}'
                   f'{figures.of("p50-us", name):7.0f}'
                   f'{figures.of("p99-us", name):7.0f}')
