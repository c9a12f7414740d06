"""The results of scripts/bench-mirrors, as tables and as a picture."""

from collections import namedtuple

import zfs_plot

Cost = namedtuple('Cost', 'microseconds instructions')  # the latter: thousands

NAMES = {'twinlog_ublk': 'twinlog, ublk', 'twinlog_nbd': 'twinlog, NBD',
         'drbd': 'DRBD', 'iscsi': 'iSCSI mirror', 'nvme': 'NVMe/TCP mirror'}
LINKS = {'slow': '1 Gbit/s, 200 us', 'fast': '25 Gbit/s, 20 us'}
LOADS = {'zfs': 'ZFS 4K', '4k-1': '4K, 1', '4k-16': '4K, 16',
         '128k-4': '128K, 4'}


def rate(costs, set_up, load):
    """Its rate, as a multiple of that of the fastest other product."""
    rivals = [cost[load].microseconds for name, cost in costs.items()
              if not name.startswith('twinlog')]
    if not rivals or not set_up.startswith('twinlog'):
        return ''
    return f'{min(rivals) / costs[set_up][load].microseconds:.2f} x'


def latencies(costs):
    yield f'{"Microseconds":16}' + ''.join(f'{link:>26}'
                                           for link in LINKS.values())
    yield ' ' * 16 + f'{"ZFS 4K":>11}{"rate":>8}{"4K, 1":>7}' * len(LINKS)
    for name, cost in costs.items():
        yield f'{NAMES[name]:16}' + ''.join(
            f'{cost["zfs-" + link].microseconds:11.0f}'
            f'{rate(costs, name, "zfs-" + link):>8}'
            f'{cost["4k-1-" + link].microseconds:7.0f}' for link in LINKS)


def mixed(costs):
    yield f'{"4K, 1 beside 128K, 4":20}' + ''.join(
        f'{link:>{width}}' for link, width in zip(LINKS.values(), (22, 26)))
    yield ' ' * 16 + f'{"4K: us":>14}{"128K: MB/s":>12}' * len(LINKS)
    for name, cost in costs.items():
        yield f'{NAMES[name]:16}' + ''.join(
            f'{cost["mixed-4k-" + link].microseconds:14.0f}'
            f'{(128 << 10) / cost["mixed-128k-" + link].microseconds:12.0f}'
            for link in LINKS)


def instructions(costs):
    yield f'{"Thousands of instructions":28}' + ''.join(
        f'{title:>10}' for title in LOADS.values())
    for name, cost in costs.items():
        yield f'{NAMES[name]:28}' + ''.join(
            f'{cost[load].instructions:10.0f}' for load in LOADS)


def tables(results):
    lines = []
    for versions, costs in results.items():
        lines += ['', versions, '', *latencies(costs), '', *mixed(costs),
                  '', *instructions(costs)]
    return lines[1:]


def draw(results, path):
    panels = []
    for number, (versions, costs) in enumerate(results.items()):
        rows = [[NAMES[name], *(1e6 / cost[f'zfs-{link}'].microseconds
                                for link in LINKS)]
                for name, cost in costs.items()]
        panels.append(zfs_plot.block(f'k{number}', rows) + f'''
set title "ZFS commits of 4 KiB a second, emulated: {versions}" noenhanced
set yrange [0:*]
set xtics norotate
set key below
plot $k{number} using 2:xtic(1) title "{LINKS['slow']}" lc rgb "#1b6ca8", \\
  '' using 3 title "{LINKS['fast']}" lc rgb "#9cc9e8"
''')
    zfs_plot.draw_panels(panels, path)
