"""The Debian package of this checkout.  The first test that needs it builds
it, and the others share it until a source file outside of tests/ changes.
"""

import fcntl
import os
import shutil
from pathlib import Path

from lib import pair
from lib.pair import check


def outside(*command):
    """Run it on this machine; its standard output."""
    done = pair.run(list(map(str, command)), timeout=None)
    check(done.returncode == 0, f'{command[0]}: {done.stdout}{done.stderr}')
    return done.stdout.strip()


def cached(folder, key, source):
    """The package of the tree SOURCE, as a copy that belongs to the calling
    test, with its twinlog-dbgsym beside it.  FOLDER, in the build, keeps the
    packages of one KEY."""
    own, cache = Path(pair.make_directory()), Path(pair.BUILD, folder)
    with open(cache.with_suffix('.lock'), 'w') as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (cache / key).exists():
            shutil.rmtree(cache, ignore_errors=True)
            new = cache / 'new'
            new.mkdir(parents=True)
            outside(Path(source, 'scripts/build-package'), new)
            new.rename(cache / key)
        shutil.copytree(cache / key, own, dirs_exist_ok=True)
        package, = own.glob('twinlog_*_*.deb')
        return str(package)


def build():
    """The path of this checkout's package."""
    return cached('package', outside(
        'bash', '-c', 'ROOT=$0; . "$ROOT/scripts/lib/checks.sh";'
        ' digest_of_sources tests', pair.SOURCE), pair.SOURCE)


if __name__ == '__main__' and 'TWINLOG_PACKAGE' not in os.environ:
    pair.main(build)
