"""The results of scripts/bench-mirrors --gain, as tables and as a picture."""

from statistics import median
from typing import Iterator

import plot
from gain import DISKS, LOADS, LOGS, PAIRS, PLAIN, POOLS, SERIAL, Results

UNSAFE = 'disabled'  # a crash loses acknowledged writes
COLOURS = {'ublk': 0x1b6ca8, 'NBD': 0x7fb8e0}
SAFE, PALE, UNENCRYPTED = 0x808080, 0xd8d8d8, 0x5aa897
ENCRYPTED = "twinlog's link is encrypted, except with tls=off; NFS is not."


def rounded(value: float) -> str:
    return f'{float(f"{value:.3g}"):,.0f}'


def row(name: str, cells) -> str:
    return f'{name:24}' + ''.join(f'{cell:>12}' for cell in cells)


def cell(rounds: list[float]) -> str:
    """The median, and the distance of the farthest round from it."""
    middle = median(rounds)
    error = max(abs(one / middle - 1) for one in rounds)
    return f'{rounded(middle)} {error:3.0%}'


def measurements(results: Results) -> Iterator[str]:
    yield ''
    yield row('Log', (load.title for load in LOADS.values()))
    yield row('', (load.unit for load in LOADS.values()))
    for log, rates in results.rates.items():
        for pool in POOLS if log == 'none' else ['hdd']:
            suffix = f', {POOLS[pool]}' if log == 'none' else ''
            yield row(LOGS[log][0] + suffix,
                      (cell(rates[pool, load]) for load in LOADS
                       if (pool, load) in rates))


def estimates(results: Results) -> Iterator[str]:
    """The range is that of the pools on which the estimates were made."""
    loads = [load for load in LOADS if load != 'untar']
    yield ''
    yield row("Estimate's error, %", (LOADS[load].title for load in loads))
    for log, rates in results.rates.items():
        if log in PAIRS:
            expected = results.estimates[PAIRS[log][1]]
            errors = (sorted(
                round(100 * expected[pool, load] / median(rates['hdd', load]))
                - 100 for pool in POOLS)
                for load in loads if ('hdd', load) in rates)
            yield row(LOGS[log][0],
                      (f'{low:+} to {high:+}' for low, high in errors))


def tables(results: Results) -> Iterator[str]:
    yield results.versions
    yield ENCRYPTED
    if results.rates:
        yield from measurements(results)
    if results.estimates:
        yield from estimates(results)
    if results.disks:
        yield ''
        yield row('Disk', ('model, us', 'fio, us', 'model, MB/s', 'fio, MB/s'))
    for name, (microseconds, megabytes) in results.disks.items():
        model = DISKS[name]
        yield row(model.title, (model.block_us(), microseconds,
                                model.megabytes, megabytes))


def colour(log: str) -> int:
    if log in PAIRS:
        return COLOURS[PAIRS[log][0]]
    return {UNSAFE: PALE, PLAIN: UNENCRYPTED}.get(log, SAFE)


def panel(results: Results, number: int, load: str) -> str:
    """The axis fits the safe logs, and cuts off longer bars."""
    base = median(results.rates['none']['hdd', load])
    gains = {log: median(rates['hdd', load]) / base
             for log, rates in results.rates.items() if ('hdd', load) in rates}
    end = 1.35 * max(gains[log] for log in gains if log != UNSAFE)

    def bar(log: str) -> list:
        """Its length, colour and label, and the label's position."""
        if (gain := gains.get(log)) is None:
            return [0, PALE, '{/*0.8 not modelled}', 0]
        label = f'{gain:.{0 if gain >= 10 else 1 if gain >= 1 else 2}f}×'
        return [min(gain, end), colour(log), label + ' →' * (gain > end),
                0 if log == UNSAFE else gain]

    rows = [[LOGS[log][0] + ' (unsafe)' * (log == UNSAFE), *bar(log)]
            for log in results.rates]
    names = '' if number else ':ytic(1)'
    widths = [0.24 if one in SERIAL else 0.145 for one in LOADS]
    left = 0.23 + sum(widths[:number])
    return plot.block(load, rows) + f'''
set title "{LOADS[load].title}"
set lmargin at screen {left}
set rmargin at screen {left + widths[number] - 0.02}
set yrange [{len(rows) - 0.5}:-0.5]
set xrange [0:{end}]
plot ${load} using 2:0:(0):2:($0-0.38):($0+0.38):3{names} \\
  with boxxyerror lc rgb variable, '' using 5:0:4 with labels left offset 0.4,0
unset ytics
unset label
'''


def draw(results: Results, path: str) -> None:
    plot.draw_panels([f'''
set label "Synchronous writes to a pool of hard disks: \\
speed relative to no log" at screen 0.5,0.95 center font ",16"
set label "Modelled disks and links in an emulator, not hardware. \\
{results.versions}\\n{ENCRYPTED}" \\
  at screen 0.5,0.07 center noenhanced font ",12"
set tmargin at screen 0.82
set bmargin at screen 0.13
set ytics scale 0
set style fill solid 1 noborder
set border 2
unset xtics
unset grid
unset key
''' + ''.join(panel(results, *one) for one in enumerate(LOADS))], path, 420)
