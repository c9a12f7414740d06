"""scripts/bench-mirrors measures a mirror of each kind, and writes its tables
and its picture."""

import argparse
import os
import re
import shutil

import emulator
import gain
import mirrors
import mirrors_report
from lib import pair
from lib.pair import check, contains, equal

SCRIPT = os.path.join(pair.SOURCE, 'scripts/bench-mirrors')


def test_ratio():
    """Against the fastest rival, not against our other set-ups."""
    column = mirrors_report.Column('', 'load', 0.02)
    for ours, expected in (((160, 160, 160), '1.25+'), ((250,) * 3, '0.80-'),
                           ((196, 196, 196), '1.02='), ((204,) * 3, '0.98='),
                           ((160, 160, 201), '1.25=')):
        costs = {name: {'load': [mirrors_report.Round(took, 0)
                                 for took in rounds]} for name, rounds in (
            ('twinlog_ublk', [100]), ('twinlog_nbd', ours), ('drbd', [300]),
            ('twinlog_ublk_plain', [90]), ('nvme', [200]))}
        equal(mirrors_report.ratio(costs, 'twinlog_nbd', column), expected,
              f'the ratio of {ours}')


def test_best_setting():
    """Each device has its own, and the ratio is to the fastest rival's."""
    costs = {name: {f'beside-128k-{setting}-scaled':
                    [mirrors_report.Round(131072 / megabytes, took)]
                    for setting, (took, megabytes) in zip('dbq', cells)}
             for name, *cells in (
                 ('twinlog_nbd', (900, 120), (600, 110), (500, 114)),
                 ('drbd', (3000, 124), (2000, 124), (3000, 124)),
                 ('nvme', (3800, 121), (1500, 120), (3800, 121)))}
    equal([' '.join(line.split()) for line in mirrors_report.tables(costs)[4:]],
          ['twinlog, NBD 500 114 q', 'DRBD 2000 124 b',
           'NVMe/TCP mirror 1500 120 b', 'ratio, NBD 3.00 0.95'], 'the table')


def test_log_that_was_not_used():
    said = 'LINUX 6.1\nRESULT bulk-real-scaled 6000 12000\nZFS 2.1-1 {}\nDONE'
    equal(mirrors.parse(said.format('ONLINE 2000 0'))[1],
          {'bulk-real-scaled': [(1, 2)]}, 'the rounds')
    for zfs in ('DEGRADED 2000 0', 'ONLINE 2000 7', 'ONLINE 0 0'):
        try:
            mirrors.parse(said.format(zfs))
        except pair.Failure:
            continue
        check(False, f'measured with {zfs}')


def test_run():
    directory = pair.make_directory()
    page = shutil.copy(os.path.join(pair.SOURCE, 'man/twinlog-results.pod'),
                       directory)
    plot = os.path.join(directory, 'plot.svg')
    result = pair.run([SCRIPT, '--built', pair.BUILD,
                       '--linux', emulator.available_kernels()[0],
                       '--set-up', 'twinlog_nbd', '--set-up', 'nvme',
                       '--load', 'commit-4k-slow', '--load', '*-names-slow',
                       '--load', 'bulk-real-scaled', '--load', 'mixed-slow',
                       '--pod', page, '--plot', plot], timeout=3000)
    equal(result.returncode, 0, f'exit status: {result.stderr}')
    rows = re.findall(r'^(?:twinlog, NBD|NVMe/TCP mirror) +(\d+)',
                      result.stdout, re.M)
    equal(len(rows), 6, f'rows of {result.stdout}')
    check(all(int(took) > 200 for took in rows[:2]),
          f'a commit took less than the round trip: {result.stdout}')
    check(100 < int(rows[3]) <= 125,
          f'NVMe/TCP does not have the rate of the link: {result.stdout}')
    with open(page) as file:
        contains(file.read(), result.stdout.splitlines(), 'the page')
    with open(plot) as file:
        contains(file.read(), ['NVMe/TCP mirror'], 'the picture')


def test_gain():
    """The guest's clock counts instructions, whatever the host's load."""
    results = gain.measure(emulator.available_kernels()[0], argparse.Namespace(
        set_up=['none', 'nbd_1', 'fio'], parameter=[], jobs=1, keep=None))
    for name, model in gain.DISKS.items():
        microseconds, megabytes = seen = results.disks[name]
        check(abs(microseconds - model.block_us()) <= 3
              and 0.85 < megabytes / model.megabytes < 1.15,
              f'fio saw {seen} for {model}')
    for log, load, least, most in (('none', 'one', 200, 1e6 / 4160),
                                   ('none', 'untar', 20, 1e6 / 4160 / 2),
                                   ('nbd_1', 'one', 2000, 1e6 / 200),
                                   ('nbd_1', 'bulk', 100, 125)):
        rounds = results.rates[log]['hdd', load]
        check(least < min(rounds) and max(rounds) < most,
              f'{log}, {load}: {rounds} is not the speed of the disk or link')


if __name__ == '__main__':
    pair.main(test_ratio, test_best_setting, test_log_that_was_not_used,
              test_run, test_gain)
