"""twinlog-arbiter-test passes both shipped arbiters, and fails broken ones."""

import os

from lib import pair
from lib.arbiter_disks import Disks, one_line

TEST = os.path.join(pair.BUILD, 'client/twinlog-arbiter-test')

# A sound arbiter; each bug replaces a part of it.
SOUND = '''#!/bin/sh
cd "${0%/*}"
exec 9>lock
flock 9
now=; [ ! -e record ] || now=$(cat record)
[ "$1" = cas ] || { echo "$now"; exit 0; }
[ "${now:-none}" = "$3" ] || { echo "$now"; exit 1; }
echo "$4" >new.$$; mv new.$$ record
'''
BUGS = (
    ('flock 9', '', 'mv', 'sleep 0.05; mv', 'both succeed'),
    ('[ "${now:-none}" = "$3" ]', 'true', 'never was the record'),
    ('= "$3" ]', '= "$3" ] || [ "$3" = none ]', 'OLD is none'),
    ('= "$3" ]', '= "$3" ] || grep -qsxF "$3" past', 'mv',
     'echo "$4" >>past; mv', 'an earlier record'),
    ('[ "${now:-none}" = "$3" ]', 'echo "${now:-none}" | grep -qF "$3"',
     'only the beginning'),
    ('echo "$now"; exit 1', 'exit 1', 'a repeated cas loses'),
    ('echo "$4" >', 'echo "$4" | cut -c-255 >', 'after a swap'),
    ('record', 'record-$TWINLOG_NODE', 'after a swap'),
    ('echo "$4" >new.$$; mv new.$$ record',
     '{ sleep 0.05; echo "$4"; } >record', 'after a kill'),
    ('exec 9>lock', 'echo no quorum >&2; exit 3', 'no quorum'),
)


def script(*changes):
    text = SOUND
    for old, new in zip(changes[::2], changes[1::2]):
        pair.check(old in text, f'no {old} in the script')
        text = text.replace(old, new)
    path = os.path.join(pair.make_directory(), 'arbiter')
    with open(path, 'w') as file:
        file.write(text)
    os.chmod(path, 0o755)
    return path


def trial(*words):
    return pair.run([TEST, '--timeout', '60', *words], timeout=400)


def passes(*words):
    result = trial(*words)
    pair.equal((result.returncode, result.stderr), (0, ''), ' '.join(words))


def test_sound_arbiters():
    """A second run finds the record of the first."""
    disks = Disks(volume='arbiter-test')
    pair.equal(disks.run('test-a', 'init').returncode, pair.DONE, 'init')
    passes('--rounds', '20', disks.command())
    # Like ssh, it gives a shell its arguments as one line.
    remote = 'env -u TWINLOG_NODE sh -c \'exec sh -c "$*"\' ssh'
    passes('--rounds', '2', disks.command(),
           f'{remote} "TWINLOG_NODE=test-b {disks.command()}"')
    passes('--rounds', '3', f'{pair.ARBITER_SOURCE} {pair.make_directory()}')
    passes('--rounds', '5', script())


def test_broken_arbiters():
    for *changes, expected in BUGS:
        one_line(trial('--rounds', '25', script(*changes)), pair.FAILED,
                 expected)
    one_line(trial('--timeout', '0.1', script('flock 9', 'sleep 100')),
             pair.FAILED, 'no answer within')


def test_real_records_are_safe():
    disks = Disks().init()
    disks.swap('a', 'none', 'real')
    before = disks.contents()
    one_line(trial(disks.command()), pair.FAILED, 'another arbiter')
    one_line(trial('--volume', 'slog0', disks.command()), pair.USAGE, 'scratch')
    pair.equal(disks.contents(), before, 'the disks')
    ignores_volume = script()
    pair.run([ignores_volume, 'cas', 'slog0', 'none', 'real'])
    one_line(trial(ignores_volume), pair.USAGE, 'nothing was written')
    pair.equal(pair.run([ignores_volume, 'read', 'slog0']).stdout, 'real\n',
               'the record')
    for words in ([], ['a', 'b', 'c'], ['--rounds', '0', 'a'], ['--fast', 'a']):
        one_line(trial(*words), pair.USAGE)


if __name__ == '__main__':
    pair.main(test_sound_arbiters, test_broken_arbiters,
              test_real_records_are_safe)
