"""Writes while the Cockpit page is open, and while it is closed."""

import peers
from figures import progress
from lib import cockpit, pair
from spools import fio

RATE = 'writes a second'
PERCENTILES = {'p50 in us': '50.000000', 'p99 in us': '99.000000',
               'p99.9 in us': '99.900000'}
LONGER = 10  # than other figures, so that each has several of the page's polls


def measure(arguments, figures):
    with cockpit.cockpit_files() as files:
        machine, page = cockpit.Machine(files), cockpit.Browser()
        both = machine.add(pair.Pair()).create()
        for number in range(arguments.pairs):
            progress(f'round {number + 1}: the page')
            for state in ('closed', 'open')[::-1 if number % 2 else 1]:
                if state == 'closed':
                    page.close()
                elif not page.text('#survival'):
                    page.open(machine.session)
                    page.shows('#survival', 'The data would survive')
                said = fio(LONGER * arguments.seconds, 'write', '--bs=4k',
                           '--ioengine=nbd', '--rw=randwrite', '--size=16M',
                           f'--uri={peers.unix_uri(both.a.nbd)}')
                figures.add((RATE, state), said['iops'])
                for name, key in PERCENTILES.items():
                    figures.add((name, state),
                                said['clat_ns']['percentile'][key] / 1000)
        pair.clean_up()


def show(figures, report):
    report.say('\nWrites of 4 KiB at depth 1\n\n'
               f'{"closed":>24}{"open":>8}   open / closed (95 % interval)')
    for name in (RATE, *PERCENTILES):
        share, low, high = figures.share((name, 'open'), (name, 'closed'))
        report.say(f'{name:16}{figures.of(name, "closed"):8.0f}'
                   f'{figures.of(name, "open"):8.0f}'
                   f'   {share:.2f} ({low:.2f} to {high:.2f})')
