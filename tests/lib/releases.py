"""The package of the last release: TWINLOG_OLD_PACKAGE, or from the history.
"""

import os
from pathlib import Path

from lib import packaged, pair

PREVIOUS = '4e0041d2'


def previous_package():
    if 'TWINLOG_OLD_PACKAGE' in os.environ:
        return Path(os.environ['TWINLOG_OLD_PACKAGE']).read_bytes()
    git = ['git', '-c', f'safe.directory={pair.SOURCE}', '-C', pair.SOURCE]
    if pair.run([*git, 'cat-file', '-e', PREVIOUS]).returncode != 0:
        pair.skip(f'this checkout lacks the commit {PREVIOUS}')
    work = Path(pair.make_directory())
    packaged.outside(*git, 'archive', '--prefix=source/', '-o', work / 'tar',
                     PREVIOUS)
    packaged.outside('tar', '-C', work, '-xf', work / 'tar')
    return Path(packaged.cached(f'package-{PREVIOUS}', PREVIOUS,
                                work / 'source')).read_bytes()


if __name__ == '__main__':
    pair.main(previous_package)
