"""The Debian package, and `meson install`, on a machine that has neither the
checkout nor what it takes to build: a pair works there, an upgrade and a
removal leave it alone, and a purge deletes what nobody can need.
"""

import os
import re
from pathlib import Path

import machine
from lib import packaged, pair

BLOCK = bytes(range(256)) * 16
PATH = '/tmp/twinlog.deb'


def build():
    """The package of this checkout, after a look by lintian."""
    package = packaged.build()
    pair.requires_program('lintian')
    result = pair.run(['lintian', '--allow-root', '--fail-on', 'error,warning',
                       package], timeout=300,
                      env={**os.environ, 'TMPDIR': pair.make_directory()})
    pair.equal(result.returncode, 0, f'lintian: {result.stdout}')
    return package


def has_good_binaries(package):
    """Each has its symbols, is hardened, and needs nothing of the compiler."""
    root = Path(pair.make_directory())
    symbols = list(Path(package).parent.glob('twinlog-dbgsym_*'))
    pair.equal(len(symbols), 1, 'the packages of symbols')
    packaged.outside('dpkg-deb', '-x', package, root)
    binaries = [file for file in root.rglob('*') if not file.is_symlink()
                and file.is_file() and file.read_bytes().startswith(b'\x7fELF')]
    pair.contains(' '.join(file.name for file in binaries),
                  ['twinlog-unit', 'nbdkit-twinlog-plugin.so'], 'the binaries')
    listing = packaged.outside('dpkg-deb', '-c', symbols[0])
    for file in binaries:
        said = packaged.outside('readelf', '-W', '--notes', '--dynamic',
                                '--segments', '--dyn-syms', file)
        pair.contains(said, ['Build ID', 'GNU_RELRO', 'BIND_NOW',
                             '__stack_chk_fail'], file.name)
        first, rest = re.search(r'Build ID: (..)(\w+)', said).groups()
        pair.contains(listing, [f'/.build-id/{first}/{rest}.debug'],
                      f'the symbols of {file.name}')
        pair.equal(re.findall(r'R(?:UN)?PATH.*|libgcc_s|libatomic', said), [],
                   f'what {file.name} needs of the compiler')


def later(package):
    """The same package with a higher version."""
    directory = os.path.join(pair.make_directory(), 'package')
    pair.run(['dpkg-deb', '-R', package, directory])
    path = f'{directory}/DEBIAN/control'
    with open(path) as file:
        text = re.sub('^(Version: .*)', r'\1+later', file.read(), flags=re.M)
    with open(path, 'w') as file:
        file.write(text)
    result = pair.run(['dpkg-deb', '-b', directory, f'{directory}.deb'])
    pair.equal(result.returncode, 0, f'dpkg-deb: {result.stderr}')
    return f'{directory}.deb'


def install(debian, package, option='--no-install-recommends', expect=0):
    """By default without the recommended mailer, which would start a daemon."""
    with open(package, 'rb') as file, open(debian.path(PATH), 'wb') as copy:
        copy.write(file.read())
    return debian.run('apt-get', 'install', '-y', option, PATH, expect=expect)


def mirrors(both):
    """What is written on one node is on the other when the first has died."""
    client = both.a.connect(own=True)
    client.pwrite(BLOCK, 4096)
    client.shutdown()
    both.a.kill()
    both.b.command('promote', '--fenced')
    client = both.b.connect(own=True)
    pair.equal(client.pread(len(BLOCK), 4096), BLOCK, 'the copy')
    client.shutdown()


def generates(debian):
    """The installed generator reads the installed example."""
    generator = '/usr/lib/systemd/system-generators/twinlog-generator'
    debian.run('sh', '-ec', f'''cd /etc/twinlog; mkdir /tmp/units
        {generator} /tmp/units; rmdir /tmp/units; mkdir /tmp/units
        sed s/^#serve-/serve-/ example.conf >nfs.conf
        {generator} /tmp/units; rm nfs.conf
        test -s /tmp/units/nfs-server.service.d/twinlog.conf''')


def upgraded(debian, both, package):
    """The nodes go on, as the processes that they were."""
    package, path = later(package), debian.path('/etc/twinlog/other.conf')
    for encoding in ('utf-8-sig', 'utf-16'):
        with open(path, 'w', encoding=encoding, newline='\r\n') as file:
            file.write('Gone@b = on\n# dead = 1\nSIZE=1M\n tls-peer = a=b\n'
                       'tls-kernel = off\nTLS@a = on\n')
        output = install(debian, package, expect=100)
        pair.equal(re.findall(r'other.conf: .* parameter (\S+);', output),
                   ['gone=', 'tls-kernel='], f'the refusal in {output}')
        pair.contains(output, ['other.conf: this release has no tls=on;'],
                      'the refusal')
    with open(path, 'w') as file:
        file.write('endpoints = the file of another program\ntls = on\n')
    debian.run('sh', '-c', """echo 'echo \\"version\\": \\"0.11.0\\"' >$0
               chmod +x $0""", '/usr/sbin/twinlog')
    pair.contains(install(debian, package, expect=100), ['before 0.12.0'],
                  'the refusal beside an old node')
    os.unlink(debian.path('/usr/sbin/twinlog'))
    output = install(debian, package)
    os.unlink(path)
    pair.contains(output, ['go on with version', 'slog0-alpha.conf',
                           'slog0-beta.conf'], 'apt-get install')
    for node in both.nodes:
        pair.check(node.running(), f'the upgrade ended {node.name}')
    pair.equal(both.a.get('copies'), 2, 'copies after the upgrade')


def refused_in_use(debian, both):
    output = debian.run('apt-get', 'purge', '-y', 'twinlog', expect=100)
    pair.contains(output, ['in use', 'slog0-beta.conf'], 'apt-get purge')
    pair.check(both.b.running(), 'the removal ended the node')
    both.b.command('status')  # the program is there, too


def removed(debian, both):
    """Removed, then purged: what a node with a spool needs stays."""
    both.b.terminate()
    kept = ['/etc/twinlog/slog0-alpha.conf', '/etc/twinlog/slog0-beta.conf',
            '/var/lib/twinlog/slog0-alpha.state',
            '/var/lib/twinlog/slog0-beta.state',
            '/var/lib/twinlog/slog0-alpha.state.key',
            '/var/lib/twinlog/slog0-beta.state.key']
    debian.run('apt-get', 'remove', '-y', 'twinlog')
    for path in kept:
        pair.check(debian.has(path), f'the removal deleted {path}')
    pair.check(not debian.has('/usr/bin/twinlog'), 'twinlog is still there')
    with open(debian.path(kept[1]), 'a') as file:
        file.write('spool = /srv/spool\n')
    records = [f'/var/lib/twinlog/slog0-alpha.{suffix}'
               for suffix in ('pools', '4711.txg', 'loss', 'peer-loss',
                              'maintenance')]
    records += ['/run/twinlog-slog0-alpha.settings']
    foreign = [f'/var/lib/twinlog/slog0-alpha.{rest}'  # of other volumes
               for rest in ('2.4711.txg', 'state1.pools', 'pools.loss')]
    for path in records + foreign:
        with open(debian.path(path), 'w') as file:
            file.write('{}')
    output = debian.run('apt-get', 'purge', '-y', 'twinlog')
    for path in [*kept[::2], *records]:
        pair.contains(output, [f'deleted {path}'], 'apt-get purge')
        pair.check(not debian.has(path), f'{path} is still there')
    for path in [*kept[1::2], f'{kept[3]}.saved', *foreign]:
        pair.check(debian.has(path), f'the purge deleted {path}')
        os.unlink(debian.path(path))


def test_installed():
    package = build()
    has_good_binaries(package)
    debian = machine.Machine()
    debian.run('apt-get', 'install', '-y', 'systemd-standalone-sysusers')
    pair.contains(install(debian, package, '--simulate'),
                  ['Inst sg3-utils ', 'Inst exim4-daemon-light '], "apt's plan")
    install(debian, package)
    pair.check(debian.has('/usr/share/doc/twinlog/README.md'),
               'the package lacks the README')
    generates(debian)
    for agent in ('twinlog', 'device'):
        debian.run(f'/usr/lib/ocf/resource.d/twinlog/{agent}', 'meta-data')
    pair.check(debian.has('/usr/share/cockpit/twinlog/manifest.json'),
               'the package lacks the Cockpit page')
    debian.run('twinlog-arbiter-etcd', '--version')
    both = machine.Pair(debian).create()
    upgraded(debian, both, package)
    mirrors(both)
    refused_in_use(debian, both)
    removed(debian, both)

    # What the package needed is still there, and takes meson's copy as well.
    result = pair.run(['meson', 'install', '-C', pair.BUILD, '--no-rebuild',
                       '--destdir', debian.root])
    pair.equal(result.returncode, 0, f'meson install: {result.stderr}')
    mirrors(machine.Pair(debian).create())


if __name__ == '__main__':
    pair.main(test_installed)
