"""The builds that a packager makes: without any feature and into a prefix, and
of every build type.  No build has a warning."""

import errno
import os
import shutil
from pathlib import Path
from unittest import mock

from lib import nodes, pair, raw
from lib.pair import check, contains, equal

LIBRARIES = {'etcd': 'libcurl', 'pacemaker': 'expat', 'rdma': 'librdmacm',
             'tests': 'check', 'ublk': 'liburing'}
HEADERS = ('curl/curl.h', 'expat.h', 'rdma/rdma_cma.h', 'infiniband/verbs.h',
           'check.h', 'liburing.h')
OFFER_UBLK = 0x5455


def run(*command, status=0):
    done = pair.run([str(word) for word in command], timeout=8 * 3600)
    said = done.stdout + done.stderr
    equal(done.returncode, status, f'{said[-4000:]}\nthe status of {command}')
    return said


def write(path, text):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    path.chmod(0o755)


def without_dependencies(work):
    """The start of a command that finds none of LIBRARIES and HEADERS."""
    for header in HEADERS:
        write(work / 'include' / header, '#error not installed\n')
    write(work / 'pkg-config',
          f'#!/bin/sh\necho "$*" | grep -qwE "{"|".join(LIBRARIES.values())}"'
          f' && exit 1\nexec {shutil.which("pkg-config")} "$@"\n')
    return 'env', f'PKG_CONFIG={work}/pkg-config', f'CFLAGS=-I{work}/include'


def setup(build, *options):
    """Meson warns if a feature is newer than the project's meson_version."""
    return ('meson', 'setup', '--fatal-meson-warnings', *options, build,
            pair.SOURCE)


def features(said):
    """Those that meson's summary shows as built."""
    return [name for name in LIBRARIES
            if f'{name}:YES' in said.replace(' ', '').splitlines()]


def test_options():
    work = Path(pair.make_directory())
    bare = without_dependencies(work)
    for name, library in LIBRARIES.items():
        said = run(*setup(work / name, f'-D{name}=disabled'))
        equal(features(said), [other for other in LIBRARIES if other != name],
              f'the features without {name}')
        check('-Werror' not in (work / name / 'build.ninja').read_text(),
              'warnings are errors by default')
        said = run(*bare, *setup(work / f'no-{name}', f'-D{name}=enabled'),
                   status=1)
        contains(said.partition('ERROR')[2], [library], 'the error')


def commands_name_the_feature(work, programs):
    for name, command in {
            'etcd': ['twinlog-arbiter-etcd', 'read', 'slog0'],
            'ublk': ['twinlog', 'attach', 'slog0', '--driver', 'ublk']}.items():
        said = run(programs / command[0], *command[1:], status=2)
        contains(said, [f'built without {name}'], command[0])
        equal(said.count('\n'), 1, f'the lines of {said}')
    write(work / 'cluster/cibadmin', '#!/bin/sh\n')  # it finds every resource
    write(work / 'slog0.conf', 'name = slog0\nsize = 64M\nnode = a\n'
          'listen = 127.0.0.1:10810\npeer = 127.0.0.2:10810\n')
    said = run('env', f'PATH={work}/cluster', programs / 'twinlog', 'check',
               work / 'slog0.conf', status=1)
    contains(said, ['built without its agents'], 'twinlog check')


def finds_ublk_device(twinlog):
    """One that a build with ublk has attached, in a mock of sysfs."""
    pair.requires_root()
    said = run('unshare', '--mount', 'sh', '-ec', '''
        mount -t tmpfs none /run; mount -t tmpfs none /sys/block
        mkdir /run/twinlog.ublk /sys/block/ublkb99999
        echo 7 >/sys/block/ublkb99999/diskseq
        echo twinlog uuid slog0 >/run/twinlog.ublk/7
        exec "$0" detach slog0''', twinlog, status=1)
    contains(said, ['built without ublk'], 'twinlog detach')


def nodes_work(plugin):
    with mock.patch.object(nodes, 'PLUGIN', str(plugin)):
        both = pair.Pair(rdma='auto').create()
    pair.wait_for(lambda: any('built without RDMA' in node.get('rdma')['reason']
                              for node in both.nodes), 'the reason for TCP')
    client = raw.Raw(both.a)
    client.socket.sendall(raw.request(OFFER_UBLK, 128, 128 * pair.KIB))
    equal(client.answer()[1], errno.ENOTSUP, 'the answer to a ublk device')
    client.close()


def test_minimal():
    work = Path(pair.make_directory())
    build, prefix, stage = work / 'build', work / 'prefix', work / 'stage'
    said = run(*without_dependencies(work),
               *setup(build, f'--prefix={prefix}', '--werror',
                      '--buildtype=plain'))
    equal(features(said), [], 'the features')
    run('meson', 'install', '-C', build, '--destdir', stage)
    os.rename(f'{stage}{prefix}', prefix)
    equal(run('find', stage, '!', '-type', 'd'), '', 'outside of the prefix')
    shutil.rmtree(build)
    run(prefix / 'bin/twinlog', 'bench', '--size', '4K', '--depth', '1',
        '--connections', '1', '--seconds', '0.05')
    commands_name_the_feature(work, prefix / 'bin')
    nodes_work(next(prefix.rglob('nbdkit-twinlog-plugin.so')))
    finds_ublk_device(prefix / 'bin/twinlog')


def compiles(kind):
    work = Path(pair.make_directory())
    run(*setup(work / 'build', f'--buildtype={kind}', '--werror',
               '--auto-features=enabled', '--prefix=/opt'))
    run('meson', 'install', '-C', work / 'build', '--destdir', work / 'stage')
    equal(os.listdir(work / 'stage'), ['opt'], 'the top directories')


def test_debug():
    """It differs from `plain` only by -g."""
    compiles('debug')


def test_minsize():
    compiles('minsize')


def test_release():
    compiles('release')


if __name__ == '__main__':
    pair.main(test_options, test_minimal, test_debug, test_minsize,
              test_release)
