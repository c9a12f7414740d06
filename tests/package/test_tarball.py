"""A distribution builds the package: from the tarball of the last commit, in a
root with only its Build-Depends and GCC 16, and without privileges.
"""

import re
from pathlib import Path

import machine
from lib import pair
from lib.packaged import outside
from lib.pair import check, contains

AS_BUILDER = 'setpriv --reuid=nobody --regid=nogroup --clear-groups'


def unpack(debian):
    """The folder of the sources, as the root sees it."""
    build = Path(pair.make_directory(), 'build')
    outside('meson', 'setup', '-Dtests=disabled', build, pair.SOURCE)
    outside('meson', 'dist', '-C', build, '--no-tests', '--allow-dirty',
            '--formats', 'gztar')
    tarball, = build.glob('meson-dist/*.tar.gz')
    outside('tar', '-C', debian.path('/srv'), '-xf', tarball)
    debian.run('chown', '-R', 'nobody:nogroup', '/srv')
    return '/srv/' + tarball.name.removesuffix('.tar.gz')


def test_clean_root():
    debian = machine.Machine()
    source = unpack(debian)
    debian.run('apt-get', 'build-dep', '-y', '--no-install-recommends', source)
    build = (f'cd {source} && HOME=/nonexistent'
             f' {AS_BUILDER} dpkg-buildpackage --no-sign')
    contains(debian.run('sh', '-c', build, expect=2), ['twinlog needs GCC 16'],
             "the build with Debian's compiler")
    outside(f'{pair.SOURCE}/scripts/unpack-gcc', debian.path('/opt/gcc'))
    said = debian.run('env', 'CC=/opt/gcc/bin/cc', 'sh', '-c', build,
                      seconds=None)
    summary = re.search(r'(?ms)^Ok: +(\d+).*?^Timeout.*?$', said)
    check(summary and int(summary[1]) > 100, 'the unit tests have not run')
    print(summary[0])
    debian.run('sh', '-c', 'ls /srv/twinlog_*.dsc /srv/twinlog_*.deb'
               ' /srv/twinlog-dbgsym_*.deb')


if __name__ == '__main__':
    pair.main(test_clean_root)
