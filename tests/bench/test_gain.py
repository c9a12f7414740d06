"""What scripts/bench-mirrors --gain makes of its machines' output, and what it
refuses.  test_mirrors.py boots the machines."""

import argparse
from pathlib import Path
from unittest import mock

import emulator
import gain
import gain_report
from lib import pair
from lib.pair import check, contains, equal


def output(log, rounds, blocks):
    pools = ''.join(f'POOL {pool}\n' + ''.join(
        f'RESULT {load} {took * 1000 * gain.SCALE} 0\n'
        for load in gain.loads_of(log, pool) for took in rounds)
        for pool in gain.POOLS)
    return f'LINUX 6.12\n{pools}ZFS 2.3-1 {blocks}\nDONE\n'


SAID = {'none': output('none', (4000, 4000, 5000), '0 9'),
        'nbd_10': output('nbd_10', (100,) * 3, '9 0'),
        'ublk_10': output('ublk_10', (80,) * 3, '9 0'),
        gain.PLAIN: output(gain.PLAIN, (50,) * 3, '9 0'),
        'estimate': ''.join(
            f'POOL {pool}\nESTIMATE 10 {{"loads": [{{"size": 8192,'
            f' "writers": 1, "estimate": {rate / gain.SCALE}}}]}}\n'
            for pool, rate in (('hdd', 9000), ('ssd', 11000))) + 'DONE'}


def measure(said, keep=None, parameters=()):
    """The results, or None after a failure, and the set-ups that booted."""
    arguments = argparse.Namespace(set_up=list(said), parameter=parameters,
                                   jobs=1, keep=keep)
    with mock.patch.object(emulator, 'prepare'), mock.patch.object(
            emulator, 'boot', side_effect=lambda *a: said[a[2]]) as boot:
        try:
            results = gain.measure('6.12', arguments)
        except pair.Failure:
            results = None
    return results, [call.args[2] for call in boot.call_args_list]


def test_report():
    results, _ = measure(SAID)
    contains(' '.join(' '.join(gain_report.tables(results)).split()),
             ['no log, hard disks 250 20% 250 20% 250 20% 262 20%',
              'SAS SSDs 250 20% 250 20% twinlog',
              '10 Gbit/s, NBD 10,000 0% 10,000 0% twinlog',
              'tls=off 20,000 0% 20,000 0%', 'link is encrypted',
              'NBD -10 to +10', 'ublk -28 to -12'], 'tables')
    picture = Path(pair.make_directory(), "it's.svg")
    gain_report.draw(results, str(picture))
    contains(picture.read_text('utf-8'),
             ['NBD', '40×', 'ublk', '50×', 'not modelled', 'not hardware',
              'tls=off', '80×', 'link is encrypted'],
             'the picture')


def test_commits_that_went_elsewhere():
    for log, blocks in (('ssd', '9 1'), ('ssd', '0 0'), ('none', '0 0'),
                        ('disabled', '0 9')):
        check(not measure({log: output(log, [1], blocks)})[0],
              f'{log} was measured with the blocks {blocks}')


def test_resume():
    keep = pair.make_directory()
    equal(measure({**SAID, 'estimate': 'Oops'}, keep), (None, list(SAID)),
          'a failed run')
    equal(measure(SAID, keep)[1], ['estimate'], 'boots of the next run')
    equal(measure(SAID, keep, ['flush=on'])[1], list(SAID),
          'boots with another parameter')


def test_usage():
    for words, advice in (('--set-up drbd', 'use one of none'),
                          ('--load bulk*', 'omit --load'),
                          ('--parameter tls=off', f'--set-up {gain.PLAIN}'),
                          ('--set-up estimate', 'add --set-up nbd_10'),
                          ('--linux 6.1 --set-up ublk_1', 'has no ublk'),
                          ('--set-up nvme --plot x', 'add --set-up none')):
        ended = pair.run([f'{pair.SOURCE}/scripts/bench-mirrors', '--gain',
                          '--built', pair.BUILD, *words.split()])
        equal(ended.returncode, 2, f'exit status of {words}')
        contains(ended.stderr, [advice], words)


if __name__ == '__main__':
    pair.main(test_report, test_commits_that_went_elsewhere, test_resume,
              test_usage)
