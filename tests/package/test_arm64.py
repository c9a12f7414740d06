"""A cross build for arm64 has no warning.  Its unit tests pass on Linux with
pages of 16 KiB, its simulator repeats this machine's runs, and its node is the
peer of this machine's node.  An emulator cannot show a weak memory order.
"""

import functools
import json
import os
import random
import re
from pathlib import Path

import machine
from lib import history, pair, rounds
from lib.packaged import outside
from lib.pair import check, equal

TRIPLET = 'aarch64-linux-gnu'
PLUGIN = 'plugins/twinlog/nbdkit-twinlog-plugin.so'
SIMULATOR = 'tests/sim/twinlog-sim'
MODES = ('', '--reloads --unrest', '--zil', '--machines',
         '--machines --reloads', '--files')
# The scripts need more than BusyBox; store-kept takes an emulator 7 minutes.
LEFT_OUT = ('scripts-', 'store-kept')
SEED = int(os.environ.get('TWINLOG_SEED', random.randrange(1 << 30)))
CROSS_FILE = f'''[binaries]
c = gcc / 'bin/cc'
ar = gcc / 'usr/bin/{TRIPLET}-ar'
strip = gcc / 'usr/bin/{TRIPLET}-strip'
pkgconfig = 'pkg-config'
[host_machine]
system = 'linux'
cpu_family = 'aarch64'
cpu = 'aarch64'
endian = 'little'
[properties]
sys_root = root
pkg_config_libdir = [root / 'usr/lib/{TRIPLET}/pkgconfig',
  root / 'usr/share/pkgconfig']
[built-in options]
c_args = ['--sysroot=' + root]
c_link_args = ['--sysroot=' + root]
'''
# In the tree $0, from the root $1, with the tests' data at their usual path.
LAYOUT = '''cd "$0"; chmod 755 .
mkdir -p bin build dev lib proc sys tmp usr/lib/$2 ".$3/tests"
chmod 1777 tmp; ln -s /bin usr
cp "$(find "$1" -type f -path '*bin/busybox')" bin
find "$1" -path "*/lib/$2/*.so*" ! -path "*/lib/$2/*/*" -exec cp -d -t lib {} +
cp -r "$1/usr/lib/$2/gconv" usr/lib/$2
cp -r "$3/tests/unit" ".$3/tests"
'''
INIT = '''#!/bin/busybox sh
/bin/busybox --install -s /bin
export PATH=/bin CK_TIMEOUT_MULTIPLIER=10
mount -t proc none /proc; mount -t sysfs none /sys; mount -t devtmpfs none /dev
ip link set lo up
grep -m 1 KernelPageSize /proc/self/smaps
cd /build && . /tests
poweroff -f
'''


def extract(folder, suite, *packages):
    """They are not installed, so their absolute links must be corrected."""
    outside('mmdebstrap', '--quiet', '--variant=extract', '--mode=root',
            '--architectures=arm64', '--skip=check/qemu',
            f'--include={",".join(packages)}', suite, folder)
    for link in folder.rglob('*'):
        if link.is_symlink() and (to := link.readlink()).is_absolute():
            link.unlink()
            link.symlink_to(os.path.relpath(f'{folder}{to}', link.parent))


@functools.cache
def built():
    """The root of the libraries, the build, and for each unit test its program
    and whether it needs with-tmpfs.sh."""
    pair.requires_root()
    print(f'seed {SEED}', flush=True)
    work = Path(pair.make_directory())
    root, build = work / 'root', work / 'build'
    needed = outside(f'{pair.SOURCE}/scripts/install-packages', '--list', 'run')
    extract(root, machine.codename(), 'check', 'nbdkit', 'busybox-static',
            *(name for name in needed.split() if name.endswith('-dev')))
    outside(f'{pair.SOURCE}/scripts/unpack-gcc', work / 'gcc', TRIPLET)
    (work / 'cross').write_text(
        f"[constants]\nroot = '{root}'\ngcc = '{work}/gcc'\n{CROSS_FILE}")
    outside('meson', 'setup', '--cross-file', work / 'cross', '--werror',
            '-Dauto_features=enabled', build, pair.SOURCE)
    tests, targets = (json.loads(outside('meson', 'introspect', option, build))
                      for option in ('--tests', '--targets'))
    files = {target['id']: os.path.relpath(target['filename'][0], build)
             for target in targets}
    units = {test['name']: (files[test['depends'][0]], len(test['cmd']) > 1)
             for test in tests if test['suite'] == ['twinlog:unit']
             and not test['name'].startswith(LEFT_OUT)}
    outside('ninja', '-C', build, SIMULATOR,
            *(files[target['id']] for target in targets if target['installed']),
            *(program for program, _ in units.values()))
    return root, build, units


def emulated(program):
    root = built()[0]
    folders = [folder for name in ('lib', 'usr/lib')
               if (folder := root / name / TRIPLET).exists()]
    loader = next(root.rglob('ld-linux-aarch64.so.1'))
    return ['qemu-aarch64', str(loader), '--library-path',
            ':'.join(map(str, folders)), str(program)]


def same_runs():
    for mode in MODES:
        words = [*mode.split(), '--first', SEED, '--seeds', 8, '--trace']
        here, there = (pair.run([*program, *map(str, words)], timeout=None)
                       for program in ([f'{pair.BUILD}/{SIMULATOR}'],
                                       emulated(built()[1] / SIMULATOR)))
        lines = here.stdout.splitlines()
        check(len(lines) > 1000, f'no trace of {words}: {here.stderr}')
        for ours, theirs in zip(lines, there.stdout.splitlines(), strict=True):
            equal(theirs, ours, f'a line in the trace of {words}')
        print(f'{mode or "plain"}: {len(lines)} equal lines', flush=True)


def start(node, arm):
    words = node.arguments()
    if arm:
        root, build, _ = built()
        words = [*emulated(next(root.glob('usr/*bin/nbdkit'))), *(
            str(build / PLUGIN) if word.endswith(PLUGIN) else word
            for word in words[1:])]
    node.spawn(words).wait_up(60)


def survives_kills(**parameters):
    """Each kind of node is killed as the primary.  Then both stop, and each
    starts from the spool and the state file that the other kind has written."""
    both = pair.Pair(spool=True, lock='off', compress='lz4', **parameters)
    a, b = both.nodes
    for node in both.nodes:
        node.confined = False
        start(node, arm=node is b)
    a.wait(connection_state='Connected')
    a.twinlog('create', expect=pair.DONE)
    record, primary = history.History(1024), a
    for number in range(4):
        both.wait_complete(primary, 120)
        client = history.Client(primary, record, seed=SEED + number)
        enough = record.acknowledged + 300
        rounds.work_until(client, lambda: record.acknowledged > enough,
                          'writes', 120)
        primary.kill()
        client.work(lambda: False)
        client.close()
        dead, primary = primary, both.fail_over(primary)
        rounds.check_history(primary, record)
        start(dead, arm=dead is b)
    both.wait_complete(a, 120)
    a.twinlog('verify', expect=pair.DONE)
    for node in (b, a):
        node.terminate()
    for node in both.nodes:
        start(node, arm=node is a)
    a.wait(connection_state='Connected')
    a.twinlog('promote', expect=pair.DONE)
    rounds.check_history(a, record)
    print(f'{record.acknowledged} writes acknowledged, 0 lost', flush=True)


def kernel():
    """Debian 13's, since Debian 12 has none with large pages."""
    folder = Path(pair.make_directory(), 'kernel')
    extract(folder, 'trixie', 'linux-image-arm64-16k')
    return next(folder.glob('boot/vmlinuz-*'))


def initrd():
    root, build, units = built()
    tree = Path(pair.make_directory())
    outside('sh', '-ec', LAYOUT, tree, root, TRIPLET, pair.SOURCE)
    lines = []
    for name, (program, on_tmpfs) in units.items():
        outside(root.with_name('gcc') / f'usr/bin/{TRIPLET}-strip', '-o',
                tree / 'build' / name, build / program)
        tmpfs = (f'mkdir /{name}; mount -t tmpfs -o size=8m none /{name};'
                 f' TL_TMPFS=/{name}')
        lines.append(f'{tmpfs * on_tmpfs} ./{name}; echo "result {name} $?"')
    (tree / 'tests').write_text('\n'.join(lines))
    (tree / 'init').write_text(INIT)
    (tree / 'init').chmod(0o755)
    outside('sh', '-ec', 'cd "$0"; find . | cpio -o -H newc >"$1"', tree,
            build / 'initrd')
    return build / 'initrd'


def large_pages():
    said = outside('qemu-system-aarch64', '-machine', 'virt', '-cpu',
                   'neoverse-n1', '-smp', 2, '-m', 2048, '-nographic', '-nic',
                   'none', '-no-reboot', '-kernel', kernel(), '-initrd',
                   initrd(), '-append', 'quiet panic=-1')
    print(said, flush=True)
    check(re.search('KernelPageSize: +16 kB', said), 'pages of 16 KiB')
    results = dict(re.findall(r'result (\S+) (\d+)', said))
    equal([name for name in built()[2] if results.get(name) != '0'], [],
          'the unit tests that have failed')


def test_arm64():
    same_runs()
    survives_kills()
    survives_kills(tls='off')
    large_pages()


if __name__ == '__main__':
    pair.main(test_arm64)
