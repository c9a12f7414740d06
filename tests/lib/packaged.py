"""The Debian package of this checkout.  The first test that needs it builds
it, and the others share it until a source file outside of tests/ changes.
"""

import fcntl
import shutil
from pathlib import Path

from lib import pair
from lib.pair import check

CACHE = Path(pair.BUILD, 'package')


def outside(*command):
    """Run it on this machine; its standard output."""
    done = pair.run(list(map(str, command)), timeout=3600)
    check(done.returncode == 0, f'{command[0]}: {done.stdout}{done.stderr}')
    return done.stdout.strip()


def build():
    """The path of a copy that belongs to the calling test."""
    own = Path(pair.make_directory())
    with open(CACHE.with_suffix('.lock'), 'w') as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        current = CACHE / outside(
            'bash', '-c', 'ROOT=$0; . "$ROOT/scripts/lib/checks.sh";'
            ' digest_of_sources tests', pair.SOURCE)
        if not current.exists():
            shutil.rmtree(CACHE, ignore_errors=True)
            new = CACHE / 'new'
            new.mkdir(parents=True)
            outside(Path(pair.SOURCE, 'scripts/build-package'), new)
            new.rename(current)
        package, = current.glob('twinlog_*_*.deb')
        return shutil.copy(package, own)
