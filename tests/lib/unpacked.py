"""Debian packages that would start a daemon if they were installed."""

import os

from lib import pair


def known(*names):
    """The first of NAMES that is a package in this release of Debian."""
    return next((name for name in names if f'Package: {name}\n' in pair.run(
        ['apt-cache', 'show', name], timeout=600).stdout), names[-1])


def unpack(*packages):
    """A directory with the files of PACKAGES, until the end of the test."""
    directory = pair.make_directory()
    os.chmod(directory, 0o755)
    result = pair.run(['sh', '-ec', '''apt-get download -q "$@"
                       for file in *.deb; do dpkg -x "$file" .; done''', 'sh',
                       *packages], cwd=directory, timeout=600)
    if result.returncode != 0:
        pair.skip(f'cannot download {" ".join(packages)}: {result.stderr}')
    return directory
