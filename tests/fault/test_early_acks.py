"""twinlog check and twinlog setup name each setting that acknowledges a write
before it is in the log, and still allow a move.
"""

import json
import os

from lib import agents, file_disks, fresh, pair
from lib.pair import check, contains, equal
from lib.verdicts import prepared, run_check

ZFS = '''#!/bin/sh
case $* in *name,property,value,source*) exec cat "$TWINLOG_SYSROOT/get" ;; esac
'''
LOST = 'acknowledged writes can be lost: '
LIO = 'sys/kernel/config/target/core'
NVMET = 'sys/kernel/config/nvmet/subsystems/nqn/namespaces'
DEFAULTS = {'sync': 'standard', 'sharenfs': 'off', 'sharesmb': 'off',
            'acltype': 'off', 'xattr': 'on', 'readonly': 'off'}


def has_datasets(machine, datasets):
    """DATASETS has the local properties of each.  `zd` makes it that zvol."""
    datasets, rows, mounts = {'tank': {}, **datasets}, [], []
    for name, local in datasets.items():
        rows.append((name, 'type', 'volume' if 'zd' in local else 'filesystem',
                     '-'))
        for key, default in DEFAULTS.items():
            origin = name
            while origin and key not in datasets[origin]:
                origin = origin.rpartition('/')[0]
            rows.append((name, key, datasets[origin][key], 'local'
                         if origin == name else f'inherited from {origin}')
                        if origin else (name, key, default, 'default'))
        if 'zd' in local:
            link = machine.root / 'dev/zvol' / name.replace(' ', '+')
            link.parent.mkdir(parents=True, exist_ok=True)
            link.unlink(missing_ok=True)
            link.symlink_to(machine.write(f'dev/zd{local["zd"]}', ''))
        else:
            mounts.append('{0} /{0} zfs rw 0 0\n'.format(
                name.replace(' ', r'\040')))
    machine.write('get', ''.join('\t'.join(row) + '\n' for row in rows))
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
    has_datasets(a, {
        'tank/n': {'sharenfs': 'rw=@192.0.2.0/24,async ro=async.example'},
        'tank/n/child': {}, 'tank/host': {'sharenfs': 'rw=async'},
        'tank/safe': {'sharenfs': 'rw,async', 'sync': 'always'},
        'tank/a b': {}, 'tank/c': {}, 'tank/c/d': {}})
    for machine in (a, b):
        machine.write('etc/exports', '"/tank/a b" -async one(rw)\n'
                      '/tank/c one(rw,async,sync) two(ro,async)\n'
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

    for machine in (a, b):
        machine.write('etc/exports', '')
        machine.write('etc/exports.d/x.exports', '')
    a.write('var/lib/nfs/etab', '')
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
    names(b, *(f'Samba exports tank/{name} with a write cache; run zfs set'
               f' sync=always tank/{name}'
               for name in ('home', 'safe/x', 'user', 'smb')))
    a.write('bin/testparm', '#!/bin/sh\nexit 1\n')
    names(b, "Samba's shares are unknown, because testparm fails",
          'Samba exports tank/user', 'Samba exports tank/smb')


def test_targets():
    a, _ = prepared().start().nodes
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
    names(a, 'LIO exports tank/a b with a write cache; run zfs set sync=always'
          " 'tank/a b'", 'LIO exports tank/always through the page cache',
          'LIO exports tank/files with', 'LIO exports tank/plain with',
          'nvmet exports tank/plain with',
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
    names(a, 'tgt exports tank/always through the page cache; give its'
          ' backing-store write-cache off', 'tgt exports tank/plain with',
          'tgt exports tank/files with')
    a.write('sys/module/zfs/parameters/zvol_use_blk_mq', '1\n')
    contains('\n'.join(named(a)), ['tgt exports tank/a b with'], 'with blk-mq')


def test_acls():
    a, _ = prepared().start().nodes
    posix = {'acltype': 'posix'}
    has_datasets(a, {'tank/home': posix, 'tank/home/heir': {},
                     'tank/home/own': {'xattr': 'sa'},
                     'tank/always': posix | {'sync': 'always'},
                     'tank/replica': posix | {'readonly': 'on'},
                     'tank/smb': {'xattr': 'sa', 'sharesmb': 'on',
                                  'sync': 'always'}})

    def advises(remedy, *datasets):
        equal([line.partition('; run zfs set ')[2] for line in named(a)],
              [f'{remedy} tank/{name}' for name in datasets], 'the remedies')
    a.write('sys/module/zfs/version', '2.1.11-1\n')
    advises('xattr=dir sync=always', 'home', 'home/own', 'smb')
    a.write('sys/module/zfs/version', '2.3.2-2\n')
    advises('xattr=dir sync=always', 'home', 'home/own', 'always', 'smb')
    a.write('bin/zpool', '#!/bin/sh\ncase $* in *zilsaxattr*) exec echo enabled'
            f' ;; esac\nexec {file_disks.STAND_INS}/zpool "$@"\n')
    advises('')
    a.write('sys/module/zfs/version', '2.2.7-1\n')
    advises('xattr=sa', 'home')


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
    has_datasets(a, {'tank/fast': {'sync': 'disabled'}})
    contains(run_check(a).stdout, [f'# warning: {LOST}tank/fast has'], 'check')


def test_setup():
    site = fresh.Site()
    has_datasets(site.a, {'tank/fast': {'sync': 'disabled'}})
    said = site.a.setup(*site.words, answer='n\n', expect=pair.FAILED)
    contains(said.partition('[y/N]')[0],
             ['run zfs set sync=standard tank/fast\n'], 'setup')


if __name__ == '__main__':
    pair.main(test_properties, test_shares, test_targets, test_acls,
              test_servers_of_volumes,
              test_without_takeover, test_setup)
