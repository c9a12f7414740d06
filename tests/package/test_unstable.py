"""The default tier in a new root of Debian unstable.  It has the newest
compiler, libraries and nbdkit, and here also Ubuntu's coreutils, those in Rust.
"""

import os
import subprocess

from lib import pair

INSIDE = '''apt-get install -qy --no-install-recommends rust-coreutils
PATH=/usr/lib/cargo/bin/coreutils:$PATH
env --version | grep uutils
cc --version; nbdkit --version; getconf GNU_LIBC_VERSION
exec scripts/run-tests'''


def test_default_tier():
    pair.requires_root()
    pair.requires_program('mmdebstrap')
    outer = ('TWINLOG_', 'PYTHON', 'MALLOC_', 'CK_')
    environment = {name: value for name, value in os.environ.items()
                   if not name.startswith(outer)}
    status = subprocess.call(
        [f'{pair.SOURCE}/tests/vm/in-root', 'unstable', 'run default', 'sh',
         '-ec', INSIDE],
        env=environment | {'TWINLOG_VM_CACHE': pair.make_directory()})
    pair.equal(status, 0, 'the exit status of scripts/run-tests')


if __name__ == '__main__':
    pair.main(test_default_tier)
