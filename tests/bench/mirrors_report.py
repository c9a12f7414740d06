"""The results of scripts/bench-mirrors, as tables and as a picture."""

import itertools
import statistics
from typing import Iterator, NamedTuple

import plot
from mirrors_loads import (BESIDE_LINKS, BESIDE_SIZES, LINKS, LOADS, SETTINGS,
                           SIZES)

NAMES = {'twinlog_ublk': 'twinlog, ublk', 'twinlog_nbd': 'twinlog, NBD',
         'twinlog_ublk_plain': 'twinlog, tls=off',
         'drbd': 'DRBD', 'iscsi': 'iSCSI mirror', 'nvme': 'NVMe/TCP mirror',
         'nvme_default': '  16K inline'}
COLOURS = dict(zip(NAMES, ('#1b6ca8', '#9cc9e8', '#5aa897', '#c2703d',
                           '#b0b0b0', '#606060', '#303030')))
ENCRYPTED = ("Only twinlog's link is encrypted, except with tls=off, which uses"
             ' ublk.')

# By how much a ratio can differ between boots.
COMMIT_ERROR, BULK_ERROR, DIRECT_ERROR, SMALL_ERROR = 0.02, 0.05, 0.13, 0.25


class Round(NamedTuple):
    """What one write cost."""
    microseconds: float
    small: float  # microseconds of a small write beside it


Costs = dict[str, dict[str, list[Round]]]  # by set-up, then by load


class Column(NamedTuple):
    title: str
    load: str
    error: float
    field: str = 'microseconds'
    as_rate: bool = False  # shown in MB/s

    def rounds(self, costs: Costs, set_up: str) -> list[float]:
        return [getattr(one, self.field) for one in costs[set_up][self.load]]

    def figure(self, costs: Costs, set_up: str) -> float:
        cost = statistics.median(self.rounds(costs, set_up))
        return (LOADS[self.load].kib << 10) / cost if self.as_rate else cost


def commits(link: str) -> list[Column]:
    return [*(Column(f'{kib}K', f'commit-{kib}k-{link}', COMMIT_ERROR)
              for kib in SIZES),
            Column('names', f'commit-names-{link}', COMMIT_ERROR)]


# The title, the width of a column, and the columns.
TABLES = (
    *(('ZFS commit, us', 8, commits(link)) for link in ('slow', 'fast')),
    ('ZFS bulk, MB/s', 9, [
        Column(data, f'bulk-{data}-{link}', BULK_ERROR, as_rate=True)
        for link in ('slow', 'scaled') for data in ('real', 'random')]),
    ('Direct 4K, us', 9, [
        Column('alone', 'direct-4k-slow', DIRECT_ERROR),
        Column('mixed', 'mixed-slow', SMALL_ERROR, 'small'),
        Column('(MB/s)', 'mixed-slow', DIRECT_ERROR, as_rate=True),
        Column('alone', 'direct-4k-fast', DIRECT_ERROR)]))


def rivals(costs: Costs) -> list[str]:
    return [name for name in costs if not name.startswith('twinlog')]


def ratio(costs: Costs, set_up: str, column: Column) -> str:
    """Its speed as a multiple of the best rival's, and a mark.  A loss must
    exceed the error.  A lead must also hold between any two rounds."""
    ours = column.rounds(costs, set_up)
    best = min((column.rounds(costs, name) for name in rivals(costs)),
               key=statistics.median)
    value = round(statistics.median(best) / statistics.median(ours), 2)
    if value > 1 + column.error and max(ours) < min(best):
        return f'{value:.2f}+'
    return f'{value:.2f}' + ('-' if value < 1 - column.error else '=')


def table(costs: Costs, title: str, width: int,
          columns: list[Column]) -> Iterator[str]:
    def row(name: str, cells: Iterator[str]) -> str:
        return f'{name:18}' + ''.join(cell.rjust(width) for cell in cells)

    yield f'{title:17}' + ''.join(
        f' {link.title}'.rjust(width * len(list(group))) for link, group
        in itertools.groupby(LOADS[column.load].link for column in columns))
    yield row('', (f'{column.title} ' for column in columns))
    for name in costs:
        yield row(NAMES[name], (f'{column.figure(costs, name):.0f} '
                                for column in columns))
    for name in costs:
        if rivals(costs) and name not in rivals(costs):
            yield row(NAMES[name].replace('twinlog', '  ratio'),
                      (ratio(costs, name, column) for column in columns))


def measured(costs: Costs, columns: list[Column]) -> list[Column]:
    return [column for column in columns
            if all(column.load in loads for loads in costs.values())]


class Beside(NamedTuple):
    """Commits beside bulk, with one setting."""
    microseconds: float
    megabytes: float  # of bulk in a second
    setting: str


def best_setting(costs: Costs, set_up: str, kib: int,
                 link: str) -> Beside | None:
    """The one with the fastest commits, whatever it costs the bulk."""
    return min((Beside(Column('', load, 0, 'small').figure(costs, set_up),
                       Column('', load, 0, as_rate=True).figure(costs, set_up),
                       setting) for setting in SETTINGS
                if (load := f'beside-{kib}k-{setting}-{link}')
                in costs[set_up]), default=None)


def beside_table(costs: Costs, link: str) -> Iterator[str]:
    best = {name: [cell for kib in BESIDE_SIZES
                   if (cell := best_setting(costs, name, kib, link))]
            for name in costs}
    sizes = [kib for kib in BESIDE_SIZES
             if best_setting(costs, next(iter(costs)), kib, link)]
    if not sizes:
        return
    yield ''
    yield f'ZFS commit of 8K beside bulk; {LINKS[link].title}'
    yield ' ' * 18 + ''.join(f'beside {kib}K  '.rjust(20) for kib in sizes)
    yield ' ' * 18 + '         us   MB/s  ' * len(sizes)
    for name, cells in best.items():
        yield f'{NAMES[name]:18}' + ''.join(
            f'{one.microseconds:11.0f}{one.megabytes:7.0f} {one.setting}'
            for one in cells)
    theirs = list(map(min, zip(*(best[name] for name in rivals(costs)))))
    for name, cells in best.items():
        if theirs and name not in rivals(costs):
            yield f'{NAMES[name].replace("twinlog", "  ratio"):18}' + ''.join(
                f'{rival.microseconds / one.microseconds:11.2f}'
                f'{one.megabytes / rival.megabytes:7.2f}  '
                for one, rival in zip(cells, theirs))


def tables(costs: Costs) -> list[str]:
    lines = []
    for title, width, columns in TABLES:
        if shown := measured(costs, columns):
            lines += ['', *table(costs, title, width, shown)]
    for link in BESIDE_LINKS:
        lines += beside_table(costs, link)
    return [line.rstrip() for line in lines]


def draw(versions: str, costs: Costs, path: str) -> None:
    """The commits, with a panel for each link."""
    panels = []
    for link in ('slow', 'fast'):
        rows = [[column.title,
                 *(1e6 / column.figure(costs, name) for name in costs)]
                for column in measured(costs, commits(link))]
        bars = ', '.join(
            f'${link} using {number}:xtic(1) title "{NAMES[name]}"'
            f' lc rgb "{COLOURS[name]}"'
            for number, name in enumerate(costs, 2))
        if rows:
            panels.append(plot.block(link, rows) + f'''
set title "ZFS commits a second over {LINKS[link].title}\\n\\
Emulated: {versions}\\n{ENCRYPTED}" noenhanced
set yrange [0:*]
set xtics norotate
set key below
plot {bars}
''')
    plot.draw_panels(panels, path)
