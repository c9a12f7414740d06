"""Debian packages that would start a daemon if they were installed."""

import os

from lib import pair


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
