"""scripts/bench-mirrors measures a mirror of each kind, and writes its tables
and its picture."""

import os
import re
import shutil

import mirrors
import mirrors_report
from lib import pair
from lib.pair import check, contains, equal

SCRIPT = os.path.join(pair.SOURCE, 'scripts/bench-mirrors')


def test_rate():
    """Against the fastest rival, not against our other driver."""
    costs = {name: {'zfs': mirrors_report.Cost(took, 0)} for name, took in (
        ('twinlog_ublk', 100), ('twinlog_nbd', 250), ('drbd', 300),
        ('nvme', 200))}
    equal([mirrors_report.rate(costs, name, 'zfs') for name in costs],
          ['2.00 x', '0.80 x', '', ''], 'rates')


def test_log_that_was_not_used():
    for zfs in ('DEGRADED 2000 0', 'ONLINE 2000 7', 'ONLINE 0 0'):
        try:
            mirrors.parse(f'LINUX 6.1\nRESULT zfs 1 1\nZFS 2.1.11-1 {zfs}\n')
        except pair.Failure:
            continue
        check(False, f'measured with {zfs}')


def test_run():
    directory = pair.make_directory()
    page = shutil.copy(os.path.join(pair.SOURCE, 'man/twinlog-results.pod'),
                       directory)
    plot = os.path.join(directory, 'plot.svg')
    result = pair.run([SCRIPT, '--built', pair.BUILD, '--linux', '6.1',
                       '--set-up', 'twinlog_nbd', '--set-up', 'nvme',
                       '--pod', page, '--plot', plot], timeout=3000)
    equal(result.returncode, 0, f'exit status: {result.stderr}')
    rows = re.findall(r'^(?:twinlog, NBD|NVMe/TCP mirror) +(\d+) .*',
                      result.stdout, re.M)
    equal(len(rows), 6, f'rows of {result.stdout}')
    check(all(int(took) > 200 for took in rows[:2]),
          f'a commit took less than the round trip: {result.stdout}')
    with open(page) as file:
        contains(file.read(), result.stdout.splitlines(), 'the page')
    with open(plot) as file:
        contains(file.read(), ['NVMe/TCP mirror'], 'the picture')


if __name__ == '__main__':
    pair.main(test_rate, test_log_that_was_not_used, test_run)
