"""The standby is compared with all that the pools and their clients need."""

import itertools
import json
import os
import shutil
import socket
import subprocess

from lib import file_disks, pair
from lib.agents import GUID, KSTAT
from lib.listed import dataset, has_datasets
from lib.pair import check, contains, equal
from lib.verdicts import WAIT, prepared, run_check, verdict

FEATURES = 'sys/module/zfs/features.pool'


def names(findings, *words):
    contains(' '.join(finding['text'] for finding in findings), words,
             'the findings')


def test_features_and_importers():
    a, b = prepared().start().nodes
    a.write('properties', 'size\t1G\nfeature@used\tactive\n'
            'feature@idle\tenabled\nfeature@off\tdisabled\n')
    for name in ('used', 'idle', 'off'):
        a.write(f'{FEATURES}/org.example:{name}/uname', f'{name}\n')
    b.write(f'{FEATURES}/com.example:used/uname', 'used\n')
    wants = 'etc/systemd/system/zfs-import.target.wants'
    unit = a.write(f'{wants}/zfs-import@t\\x61nk.service', '')
    storages = ('zfspool: old\n\tdisable\n\tpool tank\n\n'
                'zfspool: vms\n\tpool tank/vms\n\tnodes x,{}\n\n'
                'rbd: ceph\n\tpool tank\n\nzfspool: local\n\tpool tank2\n')
    b.write('etc/pve/storage.cfg',
            storages.format(socket.gethostname().split('.')[0]))
    answer = verdict(b, 'not-ready', ['feature-missing@b'],
                     ['importer@a', 'importer@b', 'feature-enabled@b'])
    names(answer['problems'], 'org.example:used of pool tank')
    names(answer['warnings'], "disable 'zfs-import@t\\x61nk.service'",
          'pvesm set vms ')

    for name in ('used', 'idle'):
        b.write(f'{FEATURES}/org.example:{name}/uname', f'{name}\n')
    os.rename(unit, f'{a.root}/{wants}/zfs-import@tank2.service')
    b.write('etc/pve/storage.cfg', storages.format('no.such'))
    a.write('proc/cmdline', 'ro root=ZFS=rpool/ROOT/debian\n')
    verdict(a, 'ready')
    b.write('proc/cmdline', 'ro root=zfs:AUTO\n')
    b.write('etc/zfs/zfs-list.cache/tank', '')
    verdict(a, 'ready', warnings=['importer@b', 'mount-generator@b'])


def with_older_standby(**parameters):
    """Rule Z6.  The stand-in's labels always name a."""
    site = prepared(**parameters)
    for machine, version in zip(site.nodes, ('2.2.0-1', '2.1.16-1')):
        machine.write('sys/module/zfs/version', f'{version}\n')
        machine.write('proc/sys/kernel/hostname', machine.name)
        machine.node.variables['TWINLOG_SYSROOT'] = str(machine.root)
    return site


def test_older_zfs_without_agents():
    site = with_older_standby(takeover=None, on_hang=None, arbiter=False)
    a, b = site.nodes
    site.pair.create()
    a.run('move', '--take')
    b.node.wait(peer_zfs=202)
    a.power_cut()
    contains(b.run('failover', '--fenced', expect=pair.FAILED),
             ['older OpenZFS'], 'the refusal')
    check(not b.has(), 'the older OpenZFS has imported the pool')
    a.node.start()
    site.pair.wait_complete(b.node)
    b.run('move')
    a.run('failover')
    check(a.has(), 'the pool has not returned')


def test_older_zfs():
    site = with_older_standby()
    a, b = site.nodes
    site.start()
    verdict(a, 'not-ready', ['older-zfs@b'])
    for giver in (a, b):
        giver.run('move')
        site.settle(site.other(giver))

    def crash():
        a.power_cut()
        b.node.wait(WAIT, next_reason='older-zfs')
        check(not b.has(), 'the older OpenZFS has imported the pool')
    crash()
    contains(b.program('twinlog', 'status', '--control', b.node.control),
             ['boot that machine', 'has an older OpenZFS'], 'the status')
    a.boot()
    site.settle(a)

    crash()
    b.node.terminate()
    b.power_cut()
    b.boot()
    b.node.wait(WAIT, next_reason='older-zfs', peer_zfs=0)
    b.run('failover', '--pool', 'tank', expect=pair.FAILED)
    check(not b.has(), 'the pool was imported after a reboot')
    b.run('failover', '--accept-loss')
    b.serves()


def test_older_zfs_on_both():
    """What counts is the release with which the peer last served."""
    site = with_older_standby()
    a, b = site.nodes
    site.start()
    b.node.wait(peer_zfs=202)
    a.power_cut()
    b.node.wait(WAIT, next_reason='older-zfs')
    a.write('sys/module/zfs/version', '2.1.16-1\n')
    a.boot()
    site.settle(a)
    equal(b.told('zpool import'), 0, 'imports of the newer log')
    b.node.wait(peer_zfs=201)
    a.power_cut()
    pair.wait_for(b.has, 'the takeover', WAIT)


def test_keys():
    a, b = prepared().start().nodes
    secret = dataset('tank/s', root='tank/s', location='file:///etc/key')
    has_datasets(a, secret, dataset('tank/replica', 'on', 'tank/replica',
                                    'prompt', mounted='no', key='unavailable'))
    a.write('etc/key', 'c0ffee\n')
    # A move has both machines inspected by itself.
    contains(a.run('move', expect=pair.REFUSED), ['/etc/key is missing'],
             'move')
    b.write('etc/key', 'decade\n')
    names(verdict(a, 'not-ready', ['key-missing@b'])['problems'],
          'tank/s', 'differs')
    b.write('etc/key', 'C0FFEE')
    verdict(b, 'ready')
    equal(a.told('zfs load-key -n tank/s'), 1, 'trials of the key')
    has_datasets(a, secret.replace('hex', 'passphrase'))
    verdict(a, 'not-ready', ['key-missing@b'])
    b.write('etc/key', 'c0ffee')
    verdict(a, 'ready')
    has_datasets(a, secret.replace('hex', 'passphrase')
                 .replace('100000', '4000000000'))
    pair.wait_for(lambda: json.loads(run_check(a, '--json').stdout)
                  ['takeover']['fresh'], 'the slow hashes', 5 * WAIT)
    verdict(a, 'ready')
    for machine in (a, b):
        machine.write('etc/key', 'wrong')
    verdict(a, 'unknown', ['key-missing@a'])

    has_datasets(a, dataset('tank/p q', root='tank/p q', location='prompt'),
                 dataset('tank/p q/data', 'on', 'tank/p q'))
    names(verdict(a, 'not-ready', ['export-unmounted@a'],
                  ['dataset-unmounted@a'])['problems'],
          'tank/p q/data;', "keylocation=file://FILE 'tank/p q'")


def test_private_paths():
    """Only what root has listed on the standby is examined as root."""
    a, b = prepared().start().nodes
    listed = 'etc/twinlog/slog0.paths'

    def uses(path):
        has_datasets(a, dataset('tank/s', root='tank/s',
                                location=f'file://{path}'))

    def unchecked(*words):
        names(verdict(a, 'ready', [], ['path-unchecked@b'])['warnings'], *words)

    for machine in (a, b):
        machine.write('root/keys/other', '')
        os.chmod(machine.write('root/key', 'c0ffee\n'), 0o600)
    uses('/root/key')
    b.write(listed, '/root\n/root/ke\n/root/keys/\n#/root/key\n')
    unchecked('/root/key;', f'/{listed}')
    uses('/root/keys/../key')
    unchecked('/root/keys/../key')
    uses('/root/key')
    os.chmod(b.write(listed, '# Keys\n/root/key'), 0o666)
    unchecked('is refused', 'chmod')
    os.chmod(b.root / listed, 0o644)
    verdict(a, 'ready')
    b.write(listed, '\ufeff\t/root/ \r\n \r\n')
    os.chmod(b.write('root/key', 'decade\n'), 0o600)
    verdict(a, 'not-ready', ['key-missing@b'])

    os.unlink(b.root / listed)
    os.chmod(b.root / 'root', 0o700)
    has_datasets(a, dataset('tank/x', point='/root/key/x'))
    unchecked('/root/key/x')
    b.write(listed, '/root/key/x\n')
    names(verdict(a, 'not-ready', ['setup-differs@b'])['problems'],
          'move /root/key out')


def test_bad_requirements():
    """The test reports in place of the serving machine's agent."""
    a, b = prepared().start().nodes
    verdict(a, 'ready')
    report = a.node.get('machine')
    a.stop_agent()
    digests = itertools.count(1)

    def findings(*items):
        digest = str(next(digests))
        report['requirements'] = {'offered': digest, 'from': 0, 'piece': items,
                                  'total': len(items)}

        def inspection():
            a.node.ask({'command': 'report', 'report': report})
            found = b.node.get('machine').get('inspection', {})
            return found.get('checked') == digest and found
        pair.wait_for(inspection, f'the inspection of {items}', WAIT)
        found = b.node.get('machine')['inspection']
        return found['findings'] | found['advisories']

    b.write('etc/key', 'c0ffee\n')
    b.write('etc/twinlog/slog0.paths', '/etc/\n')
    for count in ('2000001', '2147483647', '4294967297', '-1'):
        contains(findings(['key', '/etc/key', 'tank', count, 0])
                 ['path-unchecked'], ['iterations'], 'the finding')
    check('path-unchecked' in findings(['key', 'etc/key', 'tank', 'raw', 0]),
          'a relative path was examined')

    b.write(f'{FEATURES}/org.example:used/uname', 'used\n')
    check('feature-missing' in findings(
        ['feature', '../../../../etc/key', 'tank', True]), 'a path as feature')

    os.symlink('/tank', b.root / 'bin/link')
    os.chmod(b.root / 'bin', 0o700)
    equal(list(findings(['link', '/bin/link', '/tank'])), ['path-unchecked'],
          'the findings about a private link')

    # The writer of a FIFO waits until somebody opens it.
    os.mkfifo(b.root / 'etc/fifo')
    with subprocess.Popen(['sh', '-c', ': >etc/fifo'], cwd=b.root) as writer:
        try:
            findings(['key', '/etc/fifo', 'tank', 'raw', 0],
                     ['mountpoint', '/etc/fifo', False])
            equal(writer.poll(), None, 'the exit status of the writer')
        finally:
            writer.kill()


def test_exports():
    """More of them than a report has room for."""
    a, b = prepared().start().nodes
    has_datasets(a, dataset('tank/home', canmount='noauto'))
    lines = [f'/tank/home/user{n} 192.0.2.0/24(rw)\n' for n in range(400)]
    a.write('etc/exports', ''.join(lines) + '/srv/local *\n')
    a.write('etc/exports.d/zfs.exports', '/tank/data *(rw)\n')
    b.write('etc/exports.d/home.exports', ''.join(reversed(lines[:-1])))
    b.write('etc/exports', lines[-1].replace('rw', 'ro'))
    answer = verdict(a, 'not-ready', ['export-unmounted@a', 'exports-differ@b'])
    names(answer['problems'], 'canmount=on tank/home',
          '/tank/home/user399 for 192.0.2.0/24')
    has_datasets(a, dataset('tank/home'))
    b.write('etc/exports', lines[-1])
    verdict(b, 'ready')


def test_what_clients_get():
    a, b = prepared().start().nodes
    has_datasets(a, dataset('tank/home'))

    def exports(first, second, *words):
        a.write('etc/exports', f'/tank/home {first}\n')
        b.write('etc/exports', f'/tank/home {second}\n')
        names(verdict(a, 'not-ready' if words else 'ready',
                      ['exports-differ@b'] if words else [])['problems'],
              *words)
    small, large, far = '192.0.2.0/28(rw)', '192.0.2.0/24', '198.51.100.0/24'
    exports(f'{small} {large} {far}', f'{far} {small} {large}')
    exports(f'{small} {large}', f'{large} {small}',
            f'192.0.2.0/28, which must come before {large}')
    exports('*(sec=krb5,rw,sec=sys,ro)', '*(sec=krb5,ro,sec=sys,ro)', 'for *')

    a.write('etc/krb5.keytab', '')
    b.write('etc/exports', a.read('etc/exports'))
    names(verdict(a, 'not-ready', ['setup-differs@b'])['problems'], 'keytab')
    contains(a.verdict(), ['would change client access'], 'the last line')
    b.write('etc/krb5.keytab', '')
    verdict(a, 'ready')


def test_mounts():
    a, b = prepared().start().nodes

    def finds(finding, *words):
        names(verdict(a, 'not-ready', [finding])['problems'], *words)

    has_datasets(a, dataset('tank/x', point='/srv/x', overlay='off'))
    for path, obstacle in (('srv', '/srv'), ('srv/x/file', '/srv/x')):
        file = b.write(path, '')
        finds('setup-differs@b', f'move {obstacle} out')
        os.unlink(file)

    for machine in (a, b):
        machine.write('etc/exports', '/nfs *(crossmnt)\n')
    for point, advice in (('legacy', 'a mountpoint'), (None, 'bind mount')):
        has_datasets(a, dataset('tank/x', point=point))
        a.write('proc/self/mounts', 'tank/x /nfs/x zfs rw 0 0\n')
        finds('export-unmounted@a', advice)
    unit = 'etc/systemd/system/twinlog-serving@slog0.target.wants/nfs-x.mount'
    a.write(unit, '')
    finds('setup-differs@b', 'add-wants', 'nfs-x.mount')
    b.write(unit, '')
    os.symlink('/tank/', f'{a.root}/nfs')
    finds('setup-differs@b', '/nfs a symbolic link to /tank')
    os.symlink('/tank', f'{b.root}/nfs')
    verdict(a, 'ready')


def test_nfs_server():
    site = prepared(serve_address='192.0.2.10/24 nosuch0',
                    serve_nfs='/tank/state/nfs')
    site.a.has_services()
    a, b = site.start().nodes
    warnings = ['services@a']
    has_datasets(a, dataset('tank/data', 'on'),
                 dataset('tank/state', canmount='noauto'))
    a.write('tank/data/file', '')
    a.write('etc/exports.d/zfs.exports', '/tank/data 192.0.2.1(rw)\n')
    a.write('var/lib/nfs/etab', '/tank/data 192.0.2.1(rw) 192.0.2.2(rw)\n')
    nfsconf = '#!/bin/sh\necho "[nfsd]\n {}"\n'
    a.write('bin/nfsconf', nfsconf.format('vers4.0 = off'))
    b.write('bin/nfsconf', nfsconf.format('Vers3 = No'))
    names(verdict(a, 'not-ready',
                  ['services@b', 'export-unmounted@a', 'exports-differ@b',
                   'setup-differs@b'], warnings)['problems'],
          'tank/state', '192.0.2.2, which only exportfs', 'vers3 is n, but y')
    has_datasets(a, dataset('tank/data', 'on'))
    b.write('etc/exports', '/tank/data 192.0.2.2(rw)\n')
    b.write('bin/nfsconf', nfsconf.format('vers3 = true\n threads = 64'))
    verdict(a, 'not-ready', ['services@b'], warnings)


def test_name_taken():
    a, b = prepared().start().nodes
    for name, text in (('guid', '77\n'), ('state', 'ONLINE\n'), ('disks', '')):
        b.write(f'local/{name}', text)
    b.write('logs', '')
    os.rename(f'{b.root}/local', f'{b.root}/{KSTAT}/tank')
    verdict(a, 'not-ready', ['name-taken@b'])
    os.rename(f'{b.root}/{KSTAT}/tank', f'{b.root}/{KSTAT}/local')
    verdict(a, 'ready')


def test_vdevs():
    site = prepared().start()
    a, b = site.nodes
    local = file_disks.make_pool(pair.make_directory(), 'tank', GUID, vdev=2)
    first, second = (f'{disk.path}  ONLINE|{disk.pairs["guid"]}\n'
                     for disk in local)
    a.write('more', f'cache|\n  {first}')
    names(verdict(a, 'ready', [], ['local-disk@b'])['warnings'], local[0].path)
    a.write('more', f'logs|\n  {first}')
    verdict(a, 'not-ready', ['vdev-missing@b'])
    a.write('more', f'logs|\n  {first.replace("ONLINE", "OFFLINE")}')
    verdict(a, 'ready')
    a.write('more', f'special|\n  mirror-2  ONLINE|\n    {first}    {second}')
    names(verdict(b, 'not-ready', ['vdev-missing@b'])['problems'],
          local[0].path)
    for disk in local:
        for path in (disk.path, disk.scsi):
            shutil.copy(path, site.shelf)
    verdict(a, 'ready')

    # The standby lacks the disk that makes up for one that is offline.
    a.write('states', f'{site.disks[0].path} OFFLINE\n')
    site.disks[1].change(faults={'b': 2})
    names(verdict(a, 'not-ready', ['vdev-missing@b'])['problems'],
          site.disks[1].path)

    # That disk is local, and has no reservations.
    a.write('states', '')
    site.disks[1].change(types=[])
    verdict(a, 'ready', [], ['local-disk@b'])
    site.disks[1].change(faults={}, types=file_disks.NEW['types'])

    # A cache without reservations.
    cache = file_disks.Disk(f'{site.shelf}/cache',
                            {'state': file_disks.CACHE, 'guid': 7})
    cache.change(types=[])
    a.write('more', f'cache|\n  {cache.path}  ONLINE|7\n')
    verdict(a, 'ready')


def test_sizes_and_draid():
    site = prepared().start()
    a = site.a
    tree = site.disks[0].pairs['vdev_tree']
    spare = {'type': 'dspare', 'id': 1, 'guid': 5, 'path': 'draid1-0-0'}
    tree['children'][0] = {'type': 'spare', 'id': 0, 'guid': 6,
                           'children': [tree['children'][0], spare]}
    tree['asize'] = 3 << 30
    for disk in site.disks:
        disk.relabel(state=file_disks.ACTIVE, txg=9)
    verdict(a, 'ready')
    os.truncate(site.disks[1].path, 2 << 20)
    names(verdict(a, 'not-ready', ['disk-too-small@b'],
                  ['disk-too-small@a'])['problems'], site.disks[1].path)


def test_removed_vdev():
    """Nobody asks for an inspection, and its disks are taken away."""
    site = prepared()
    removed = file_disks.make_pool(site.shelf, 'tank', GUID, vdev=2,
                                   state=file_disks.EXPORTED)
    a = site.start().a
    verdict(a, 'ready')
    for disk in removed:
        os.unlink(disk.path)

    def has_followed():
        status = a.node.status()
        check(status['takeover-verdict'] != 'not-ready'
              and not status['takeover-warnings'], f'a false finding: {status}')
        return status['takeover-ready'] and \
            status['peer-machine']['pools'][0]['disks'] == 3
    pair.wait_for(has_followed, 'the standby follows', 2 * WAIT, 0.1)


def test_one_shelf():
    site = prepared()
    a, b = site.nodes
    os.unlink(site.disks[2].path)
    site.disks = kept, lost = file_disks.make_pool(
        site.shelf, 'tank', GUID, state=file_disks.EXPORTED)
    site.start()
    lost.change(faults={'a': 2, 'b': 2})
    a.write(f'{KSTAT}/tank/disks', f'{kept.path}\n')
    verdict(a, 'not-ready', ['too-few-disks@b'],
            ['too-few-disks@a', 'move-only@b'])
    a.run('move')
    site.settle(b)

    # The other half says "exported" too, but is outdated.
    lost.relabel()
    lost.change(faults={'b': 2})
    kept.change(faults={'a': 2})
    b.run('move', expect=pair.REFUSED)
    imports = a.told('zpool import')
    b.run('move', '--force', expect=pair.FAILED)
    equal(a.told('zpool import'), imports, 'imports of the outdated half')
    check(b.has(), 'the pool is back')


if __name__ == '__main__':
    pair.main(test_features_and_importers, test_older_zfs,
              test_older_zfs_without_agents, test_older_zfs_on_both, test_keys,
              test_exports, test_what_clients_get, test_vdevs,
              test_private_paths, test_bad_requirements,
              test_mounts, test_nfs_server, test_name_taken,
              test_sizes_and_draid, test_removed_vdev, test_one_shelf)
