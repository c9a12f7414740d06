"""twinlog setup changes the defaults that acknowledge a write before it is in
the log, and twinlog check fails until then.  Other such settings are named.
"""

import json
import os
import sys

from lib import agents, file_disks, fresh, pair
from lib.pair import check, contains, equal
from lib.verdicts import prepared, run_check

ZFS = f'''#!/bin/sh
case $* in *name,property,value,source* | *'-s local'* | *twinlog:setup* | \\
  'inherit sync '* | 'inherit xattr '*)
  exec {file_disks.STAND_INS}/property_zfs "$@" ;; esac
'''
PARAMETERS = 'sys/module/zfs/parameters'
FALLOCATE = 'zfs_fallocate_reserve_percent'
NFSD = 'proc/fs/nfsd'
LOST = 'acknowledged writes can be lost: '
LIO = 'sys/kernel/config/target/core'
NVMET = 'sys/kernel/config/nvmet/subsystems/nqn/namespaces'


def has_datasets(machine, datasets):
    """DATASETS has the local properties of each.  `zd` makes it that zvol."""
    datasets, mounts = {'tank': {}, **datasets}, []
    for name, local in datasets.items():
        if 'zd' in local:
            link = machine.root / 'dev/zvol' / name.replace(' ', '+')
            link.parent.mkdir(parents=True, exist_ok=True)
            link.unlink(missing_ok=True)
            link.symlink_to(machine.write(f'dev/zd{local["zd"]}', ''))
        elif 'locked' not in local:
            mounts.append('{0} /{0} zfs rw 0 0\n'.format(
                name.replace(' ', r'\040')))
    machine.write('properties', json.dumps(datasets))
    machine.write('proc/self/mounts', ''.join(mounts))
    machine.write('bin/zfs', ZFS + agents.ZFS)


def named(machine):
    """The pair is ready, and has only such warnings."""
    result = run_check(machine, '--json')
    answer = json.loads(result.stdout)['takeover']
    equal((result.returncode, answer['verdict']), (0, 'ready'), str(answer))
    for warning in answer['warnings']:
        equal(warning['reason'], 'early-ack', str(warning))
    return [warning['text'].replace(LOST, '') for warning in answer['warnings']]


def names(machine, *beginnings):
    """Exactly these settings of a."""
    lines = named(machine)
    equal(len(lines), len(beginnings), f'the number of {lines}')
    for line, beginning in zip(lines, beginnings):
        check(line.startswith(f'on a, {beginning}'), f'{beginning}: {lines}')


def proposed(site, *more):
    """The changes that close a loss, and the warnings."""
    lines = site.a.setup(*site.words, *more, '--dry-run').splitlines()
    return ([change.strip() for change, reason in zip(lines, lines[1:])
             if 'or a crash loses writes' in reason],
            [line.partition(LOST)[2] for line in lines if LOST in line])


def proposes(site, changes, *warnings, more=()):
    found, lines = proposed(site, *more)
    equal([one.removeprefix('zfs set ').partition(',')[0] for one in found],
          changes, 'the changes')
    equal(len(lines), len(warnings), f'the number of {lines}')
    for line, words in zip(lines, warnings):
        contains(line, [words], 'a warning')


def always(*names):
    return [f'sync=always tank/{name}' for name in names]


def test_properties():
    site = prepared().start()
    a, b = site.nodes
    has_datasets(a, {'tank/my vms': {'sync': 'disabled'},
                     'tank/my vms/disk': {'zd': 0},
                     'tank/my vms/safe': {'sync': 'standard'}})
    b.write('sys/module/zfs/parameters/zil_nocacheflush', '0\n')
    line = ('on a, tank/my vms has sync=disabled, inherited by tank/my vms/'
            "disk; run zfs set sync=standard 'tank/my vms'")
    equal(named(b), [line], 'the warnings')
    contains(run_check(a).stdout, [f'# warning: on a, {LOST}tank/my'], 'check')
    equal([one['text'].replace(LOST, '')
           for one in b.node.get('takeover-warnings')], [line], 'the status')

    has_datasets(a, {f'tank/d{n}': {'sync': 'disabled'} for n in range(2000)})
    b.write('sys/module/zfs/parameters/zil_replay_disable', '1\n')
    lines = named(a)
    equal(len(lines), 2001, 'warnings on the serving machine')
    contains(lines[-1], ['on b, with zil_replay_disable=1', 'echo 0 >'], 'b')
    contains(named(b)[-1], ['on a, this list is incomplete'], 'the last line')
    has_datasets(a, {'tank': {'sync': 'disabled'},
                     **{f'tank/d{n}': {} for n in range(2000)}})
    contains(named(b)[-1],
             ['tank/d0, ', ' more; run zfs set sync=standard tank'], 'heirs')
    a.run('move')
    site.settle(b)
    equal(a.told('zfs set sync') + b.told('zfs set sync'), 0, 'changes')


def test_shares():
    a, b = prepared().start().nodes
    a.write('sys/module/zfs/version', '2.1.11-1\n')
    has_datasets(a, {
        'tank/n': {'sharenfs': 'rw=@192.0.2.0/24,async ro=async.example'},
        'tank/n/child': {}, 'tank/host': {'sharenfs': 'rw=async'},
        'tank/safe': {'sharenfs': 'rw,async', 'sync': 'always'},
        'tank/a b': {}, 'tank/c': {}, 'tank/c/d': {}})
    for machine in (a, b):
        machine.write('etc/exports', '"/tank/a b" -async one(rw)\n'
                      '/tank/safe one(rw,async,sync)\n/tank/c two(ro,async)\n'
                      '/tank/safe/sub *(rw,async)\n/srv *(rw,async)\n')
        machine.write('etc/exports.d/x.exports', '/ *(rw,crossmnt,async)\n')
    a.write('etc/exports.d/zfs.exports', '/tank/n *(rw,async)\n')
    a.write('var/lib/nfs/etab', '/tank/a\\040b\tone(rw,async)\n'
            '/tank/n\t*(rw,async)\n/tank/c/d\tthree(rw,async,wdelay)\n')
    names(b, "tank/n has async in sharenfs; run zfs set sharenfs='rw=@192.0.2.0"
          "/24,sync ro=async.example' tank/n",
          '/etc/exports exports /tank/a b with async',
          '/etc/exports.d/x.exports exports / with async',
          'exportfs has exported /tank/c/d to three with async')


def test_samba():
    site = fresh.Site()
    a = site.a
    a.write('sys/module/zfs/version', '2.1.11-1\n')
    has_datasets(a, {
        'tank/home': {}, 'tank/home/ann': {}, 'tank/iso': {}, 'tank/user': {},
        'tank/safe': {'sync': 'always'}, 'tank/safe/x': {'sync': 'standard'},
        'tank/smb': {'sharesmb': 'on'}})
    a.write('etc/samba/smb.conf', '')
    a.write('bin/testparm', '''#!/bin/sh
[ "$1" != -sv ] || printf '[global]\\n\\tread only = No\\n'
printf '[homes]\\n\\tpath = /tank/home/%%U\\n'
printf '[iso]\\n\\tpath = /tank/iso\\n\\tread only = Yes\\n'
printf '[safe]\\n\\tpath = /tank/safe\\n'
''')
    a.write('var/lib/samba/usershares/u', '#VERSION 2\npath=/tank/user/dir\n')
    proposes(site, always('home', 'user', 'smb'), 'Samba exports tank/safe/x'
             ' with a write cache; run zfs set sync=always tank/safe/x')
    a.write('bin/testparm', '#!/bin/sh\nexit 1\n')
    a.write('sys/module/zfs/version', '2.3.2-2\n')
    proposes(site, ['xattr=dir tank/user', 'xattr=dir tank/smb',
                    *always('user', 'smb')],
             "Samba's shares are unknown, because testparm fails")


def test_targets():
    site = fresh.Site()
    a = site.a
    has_datasets(a, {'tank/files': {}, 'tank/a b': {'zd': 0},
                     'tank/plain': {'zd': 16},
                     'tank/always': {'zd': 32, 'sync': 'always'}})
    a.write('dev/zd0p1', '')
    for name, device, readonly in (('a', 'zd0p1', 0), ('b', 'zd16', 1),
                                   ('c', 'zd32', 0), ('d', 'sda', 0)):
        a.write(f'{LIO}/iblock_0/{name}/info', 'Status: ACTIVATED\n  iBlock'
                f' device: {device}  UDEV PATH: /x  readonly: {readonly}\n')
    for name, path, mode in (('a', '/dev/zvol/tank/always', 'Buffered-WCE'),
                             ('b', '/dev/zvol/tank/plain', 'O_DSYNC'),
                             ('c', '/tank/files/a  b', 'Buffered-WCE')):
        a.write(f'{LIO}/fileio_1/{name}/info', 'TCM FILEIO ID: 0        File:'
                f' {path}  Size: 4096  Mode: {mode} Async: 0\n')
    a.write(f'{LIO}/fileio_1/d/info', 'TCM FILEIO ID: 1        File: /dev/zd16'
            '  Size: 4096  Mode: O_DSYNC Async: 1\n')
    for n, values in enumerate(((1, '/dev/zd16', 0), (0, '/dev/zd0', 0),
                                (1, '/dev/zd32', 0), (1, '/dev/zd32', 1))):
        for name, value in zip(('enable', 'device_path', 'buffered_io'),
                               values):
            a.write(f'{NVMET}/{n}/{name}', f'{value}\n')
    proposes(site, [*always('files'), "sync=always 'tank/a b'",
                    *always('plain')],
             'LIO exports tank/always through the page cache',
             'nvmet exports tank/always through the page cache')

    os.rename(a.root / 'sys/kernel/config', a.root / 'unloaded')
    a.write('etc/tgt/targets.conf', 'include /etc/tgt/conf.d/*.conf\n')
    a.write('etc/tgt/conf.d/tank.conf', '''<target iqn.a>
    <backing-store /dev/zvol/tank/always>
        write-cache on  # off
    </backing-store>
    <backing-store "/dev/zvol/tank/a+b">
    </backing-store>
    write-cache off
</target>
<target iqn.b>
    backing-store /dev/zvol/tank/plain
    bs-type aio
    write-cache off
</target>
''')
    a.write('var/run/tgtd/socket.0', '')
    a.write('bin/tgtadm', '#!/bin/sh\n' + ''.join(
        f'printf "  Readonly: No\\n  Backing store type: rdwr\\n  Backing store'
        f' path: {path}\\n  Backing store flags: {flags}\\n"\n'
        for path, flags in (('None', ''), ('/dev/zvol/tank/a+b', ''),
                            ('/dev/zd16', 'sync'), ('/dev/zd32', 'direct'),
                            ('/tank/files/x', ''))))
    proposes(site, always('files', 'plain'), 'tgt exports tank/always through'
             ' the page cache; give its backing-store write-cache off')
    a.write(f'{PARAMETERS}/zvol_use_blk_mq', '1\n')
    check("zfs set sync=always 'tank/a b'" in proposed(site)[0], 'with blk-mq')


def test_attributes():
    site = fresh.Site()
    a = site.a
    a.write('sys/module/zfs/version', '2.1.11-1\n')
    has_datasets(a, {
        'tank/data': {}, 'tank/data/heir': {}, 'tank/local': {}, 'tank/iso': {},
        'tank/own': {'xattr': 'sa', 'sync': 'standard'},
        'tank/replica': {'readonly': 'on'}, 'tank/none': {'xattr': 'off'},
        'tank/secret': {'locked': 'yes'}, 'tank/home': {},
        'tank/home/old': {'readonly': 'on'},
        **{f'tank/home/{n}': {} for n in range(2000)}})
    a.write('etc/exports', '/tank/iso *(ro)\n' + ''.join(
        f'/tank/{name} *(rw,crossmnt)\n' for name in (
            'data', 'own', 'replica', 'none', 'secret',
            *(f'home/{n}' for n in range(2000)))))
    stays = 'run zfs set xattr=dir tank/own', 'run zfs set sync=always tank/own'
    proposes(site, always('data', 'secret', 'home'), *stays)
    a.write('sys/module/zfs/version', '2.4.5-1\n')
    proposes(site, ['xattr=dir tank/data', 'xattr=dir tank/secret',
                    'xattr=dir tank/home', *always('data', 'secret', 'home')],
             *stays)
    a.write(f'{NFSD}/threads', '8\n')
    a.write(f'{NFSD}/versions', '+3 +4 +4.1 -4.2\n')
    proposes(site, [])


def test_umask():
    """NFSv4.2 goes only if the server knows that no client has mounted it."""
    site = fresh.Site()
    a = site.a
    a.write('sys/module/zfs/version', '2.1.11-1\n')
    has_datasets(a, {'tank/home': {'acltype': 'posix', 'xattr': 'off'},
                     'tank/data': {}, 'tank/local': {'acltype': 'posix'}})
    a.write('etc/exports', '/tank/home *(rw)\n/tank/data *(rw)\n')
    for name in ('rpc.nfsd', 'rpc.mountd', 'exportfs', 'nfsdcld', 'rpc.statd',
                 'sm-notify', 'rpcbind', 'nfsconf', 'rpc.idmapd'):
        a.write(f'bin/{name}', '#!/bin/sh\n')
    nfs = '--nfs', '--address', site.pair.hosts[0].rsplit('.', 1)[0] + '.99/24'
    idle = {f'{NFSD}/threads': '8\n', f'{NFSD}/v4_end_grace': 'Y\n',
            f'{NFSD}/versions': '+3 +4 +4.1 +4.2\n', 'bin/nfsconf': '#!/bin/sh',
            f'{NFSD}/clients/1/info': 'name: "c"\nminor version: 1\n'}
    modes = 'with acltype=posix (tank/home), a mode'
    for other in ({}, {f'{NFSD}/threads': '0\n'},
                  {f'{NFSD}/v4_end_grace': 'N\n'},
                  {f'{NFSD}/clients/1/info': 'name: "c"\nminor version: 2\n'},
                  {'bin/nfsconf': "#!/bin/sh\nprintf '[nfsd]\\nvers4.2 = y'"}):
        for name, text in (idle | other).items():
            a.write(name, text)
        if other:
            proposes(site, always('home', 'data'), 'can lose their umask',
                     modes, more=nfs)
        else:
            proposes(site, ['turn NFSv4.2 off', *always('home')], modes,
                     more=nfs)


def test_module():
    site = fresh.Site()
    a = site.a
    a.write(f'{PARAMETERS}/{FALLOCATE}', '110\n')
    a.write('etc/modprobe.d/zfs.conf', f'# options zfs {FALLOCATE}=110\n')
    for version, loses in (
            ('2.3.9', False), ('2.3.10', False), ('2.4.4', False),
            ('2.4.3', True), ('2.3.8', True), ('2.2.12', True)):
        a.write('sys/module/zfs/version', f'{version}-1\n')
        proposes(site, [f'set {FALLOCATE}=0'] * loses)
    a.write('etc/modprobe.d/zfs.conf', f'options zfs {FALLOCATE}=110\n')
    a.write(f'{PARAMETERS}/zfs_deadman_failmode', 'continue\n')
    proposes(site, [], 'with zfs_deadman_failmode=continue', 'log fallocate')


def test_servers_of_volumes():
    """A LUN must move with its target."""
    site = prepared().start()
    a = site.a
    has_datasets(a, {'tank/disk': {'zd': 0, 'sync': 'always'}})
    for device in ('zd0', 'zd16', 'dm-1'):
        a.write(f'dev/{device}', '')
        a.write(f'{LIO}/iblock_0/{device}/info',
                f'  iBlock device: {device}  readonly: 0\n')
    wanted = ('etc/systemd/system/twinlog-serving@{}.target.wants/'
              'rtslib-fb-targetctl.service').format

    def strays():
        return [one['text'].split(': ')[1].split(';')[0] for one in json.loads(
            run_check(a, '--json').stdout)['takeover']['warnings']
            if one['reason'] == 'local-export']
    equal(strays(), [], 'with a target that no volume has')
    unit = a.write(wanted('slog1'), '')
    equal(strays(), ['tank/disk (LIO belongs to slog1)'], "with slog1's target")
    contains(a.run('move', expect=pair.REFUSED), ['tank/disk (LIO'], 'the move')
    os.unlink(unit)
    a.write(wanted('slog0'), '')
    equal(strays(), ['/dev/zd16 (LIO)'], 'with its own target')


def test_without_takeover():
    a, _ = prepared(takeover='off').start().nodes
    has_datasets(a, {'tank/fast': {'sync': 'disabled'},
                     'tank/smb': {'sharesmb': 'on', 'xattr': 'dir'}})
    contains(run_check(a).stdout, [f'# warning: {LOST}tank/fast has',
                                   'run zfs set sync=always tank/smb'], 'check')


def test_life():
    """Setup, a later loss, setup again, and --undo."""
    site = fresh.Site()
    a, b = site.nodes
    (a.root / 'etc/hostid').write_bytes((1).to_bytes(4, sys.byteorder))
    datasets = {'tank': {}, 'tank/smb': {'sharesmb': 'on'},
                'tank/mine': {'sharesmb': 'on'}, 'tank/disk': {'zd': 0}}
    has_datasets(a, datasets)
    for machine in site.nodes:
        machine.write('sys/module/zfs/version', '2.1.11-1\n')
        machine.write(f'{PARAMETERS}/{FALLOCATE}', '110\n')

    def local():
        return json.loads(a.read('properties'))

    def options():
        return [(one.read(f'{PARAMETERS}/{FALLOCATE}').strip(),
                 (one.root / 'etc/modprobe.d/twinlog.conf').exists())
                for one in site.nodes]
    a.setup(*site.words, answer='n\n', expect=pair.FAILED)
    equal(local(), datasets, 'the properties after a no')
    a.setup(*site.words, '--no-wait')
    b.setup(*a.for_peer(), '--no-wait')
    a.setup(*site.words)
    equal(local()['tank/smb']['sync'], 'always', 'sync')
    equal(options(), [('0', True)] * 2, 'the options')
    contains(b.read('etc/modprobe.d/twinlog.conf'),
             [f'\noptions zfs {FALLOCATE}=0\n'], 'the file')
    equal(run_check(b).returncode, 0, 'the check after setup')

    a.write('dev/zd0', '')
    a.write(f'{LIO}/iblock_0/a/info', '  iBlock device: zd0  readonly: 0\n')
    result = run_check(b)
    equal(result.returncode, pair.FAILED, result.stdout)
    contains(result.stdout, ['served by a, but a crash would LOSE WRITES',
                             'LIO exports tank/disk with a write cache',
                             'taken over, but would LOSE WRITES'], 'the check')
    equal(json.loads(run_check(b, '--json').stdout)['takeover']['headline']
          ['action-text'], 'on a, run: twinlog setup tank', 'the action')
    a.run('move')
    site.settle(b)
    b.run('move')
    site.settle(a)
    contains(a.setup(*site.short), ['+ zfs set sync=always tank/disk'], 'setup')
    equal(run_check(b).returncode, 0, 'the check after the second setup')

    now = local()
    now['tank/mine']['sync'] = datasets['tank/mine']['sync'] = 'disabled'
    a.write('properties', json.dumps(now))
    for machine in (b, a):
        machine.setup(*site.short, '--undo')
    equal(local(), datasets, 'the properties after --undo')
    equal(options(), [('110', False)] * 2, 'the options after --undo')


if __name__ == '__main__':
    pair.main(test_properties, test_shares, test_samba, test_targets,
              test_attributes, test_umask, test_module, test_servers_of_volumes,
              test_without_takeover, test_life)
