"""scripts/install-packages on machines that have other packages.  apt only
simulates, with its own lists and an edited copy of dpkg's status.
"""

import os
import re
import shutil
from pathlib import Path

from lib import pair
from lib.packaged import outside
from lib.pair import check, contains, equal

SCRIPT = f'{pair.SOURCE}/scripts/install-packages'
QEMU = 'qemu-system-x86, qemu-utils'


def install(groups, lacks, has, status=0, prefix=()):
    """What it says without the packages that match LACKS, and with HAS."""
    pair.requires_root()
    pair.requires_program('apt-get')
    work = Path(pair.make_directory())
    architecture = outside('dpkg', '--print-architecture')
    entries = Path('/var/lib/dpkg/status').read_text().strip().split('\n\n')
    (work / 'status').write_text('\n\n'.join(
        [entry for entry in entries
         if not re.match(f'Package: ({lacks})\n', entry)] +
        [f'Package: {name}\nStatus: install ok installed\nVersion: 99\n'
         f'Architecture: {architecture}\nMaintainer: none\nDescription: none\n'
         + more for name, more in has.items()]) + '\n')
    if not outside('apt-cache', 'madison', 'meson'):
        outside('apt-get', 'update', '-q')
    (work / 'apt-get').write_text(
        f'#!/bin/sh\n[ "$1" = update ] || exec {shutil.which("apt-get")}'
        f' --simulate -o Dir::State::status={work}/status'
        ' -o Dir::Cache::pkgcache= "$@"\n')
    (work / 'apt-get').chmod(0o755)
    done = pair.run([*prefix, SCRIPT, *groups], timeout=600, env=os.environ | {
        'PATH': f'{work}:{os.environ["PATH"]}', 'DPKG_ADMINDIR': str(work)})
    said = done.stdout + done.stderr
    equal(done.returncode, status, f'the exit status after {said}')
    return said


def test_other_flavours():
    """The QEMU of Proxmox VE, and libcurl with OpenSSL."""
    said = install(['run', 'tools'], 'qemu-.*|libcurl4-.*-dev|libuv1-dev', {
        'pve-qemu-kvm': f'Provides: {QEMU}\nConflicts: {QEMU}',
        'libcurl4-openssl-dev': 'Provides: libcurl-dev'})
    contains(said, ['Inst libuv1-dev '], "apt's plan")
    check(not re.search('Remv|Inst (qemu|libcurl4-.*-dev)', said), said)


def test_conflict():
    said = install(['run'], 'libuv1-dev', {'mine': 'Conflicts: libuv1-dev'}, 1)
    contains(said, ['has removed nothing'], 'the refusal')
    check(not re.search('(?m)^(Remv|Inst)', said), said)


def test_host_without_guests():
    release = Path(pair.make_directory(), 'os-release')
    release.write_text('VERSION_CODENAME=noble\n')
    said = install(['lab'], 'qemu-.*', {}, 1, [
        'unshare', '--mount', 'sh', '-ec',
        'mount --bind "$0" /etc/os-release; exec "$@"', str(release)])
    contains(said, ['need Debian 12 or 13'], 'the refusal')
    equal(said.count('\n'), 1, 'the lines of the refusal')


def compiler(version):
    """The folder of a cc that preprocesses __GNUC__ to VERSION."""
    program = Path(pair.make_directory(), 'cc')
    program.write_text(f'#!/bin/sh\necho {version}\n')
    program.chmod(0o755)
    return program.parent


def test_old_compiler():
    for name in (f'{compiler(15)}/cc', '/nonexistent/cc'):
        said = install(['run'], 'libuv1-dev', {}, 1, ['env', f'CC={name}'])
        contains(said, ['needs GCC 16', name], 'the refusal')
        equal(said.count('\n'), 1, 'the lines of the refusal')


def test_without_apt():
    programs = compiler(16)
    for name in ('date', 'dirname'):
        os.symlink(shutil.which(name), f'{programs}/{name}')
    contains(outside('env', f'PATH={programs}', 'CC=', SCRIPT, 'run'),
             ['has no apt', ' meson ninja-build '], 'the list')


if __name__ == '__main__':
    pair.main(test_other_flavours, test_conflict, test_host_without_guests,
              test_old_compiler, test_without_apt)
