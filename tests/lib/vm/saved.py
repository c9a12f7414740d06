"""The RAM and system disks of a site's servers, saved by one test for the next.

The shared disks must still be blank: a target cannot save a reservation, which
belongs to a session.

TWINLOG_SAVED=no: every site boots and installs from scratch.
"""

import contextlib
import fcntl
import hashlib
import os
import shutil
import subprocess
from pathlib import Path

from lib import pair

CACHE = Path(pair.BUILD, 'sites')
KEPT = 4  # states; the least recently used one is deleted first
IS_ON = os.environ.get('TWINLOG_SAVED') != 'no'
# The initrd's headers are left out, because they have dates.  The guests know
# the host's TSC frequency, which may change when the host boots.
INPUTS = '''cat vmlinuz "$0"/*.py /proc/sys/kernel/random/boot_id
cpio --quiet -i --to-stdout <debian.initrd
stat -L -c '%i %y' debian.disk; qemu-system-x86_64 --version'''


def path(site, package, *options):
    """The folder for the state of such a site, whether it exists or not."""
    inputs = subprocess.check_output(
        ['sh', '-ec', INPUTS, Path(__file__).parent], cwd=site.directory)
    digest = hashlib.sha256(inputs + package + repr(options).encode())
    return CACHE / digest.hexdigest()[:16]


@contextlib.contextmanager
def locked():
    CACHE.mkdir(exist_ok=True)
    with open(CACHE.with_suffix('.lock'), 'w') as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def restore(servers, state):
    """False if there is no such state.  One that fails to load is deleted."""
    with locked():
        if not state.exists():
            return False
        state.touch()
        try:
            for server in servers:
                server.restore(state)
        except (pair.Failure, OSError):
            shutil.rmtree(state.rename(new_folder()))
            raise
    return True


def new_folder():
    """Only this folder is ever incomplete, even after an interruption."""
    shutil.rmtree(CACHE / 'new', ignore_errors=True)
    (CACHE / 'new').mkdir()
    return CACHE / 'new'


def save(servers, state):
    with locked():
        if state.exists():
            return
        new = new_folder()
        for server in servers:
            server.save(new)
        new.rename(state)
        for old in sorted(CACHE.iterdir(), key=os.path.getmtime)[:-KEPT]:
            shutil.rmtree(old.rename(new))
