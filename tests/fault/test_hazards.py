"""twinlog setup and twinlog check name what a move of the pool would break."""

import ipaddress
import json
import struct

from lib import fresh, mounts, pair
from lib.mounts import zfs
from lib.pair import check, contains, equal
from lib.verdicts import names, prepared, run_check, verdict

NFS = ('rpc.nfsd', 'rpc.mountd', 'exportfs', 'nfsdcld', 'rpc.statd',
       'sm-notify', 'rpcbind')
HARMLESS = """# tank/old /srv/old zfs defaults
tank2/old /a zfs defaults
tank/old /b zfs auto,noauto
/tank/data /c none bind,nofail
/tank/data /d none bind,x-systemd.required-by=twinlog-serving@slog0.target
/tanker /e none bind
far:/tank/data /g nfs defaults
//tank/share /f cifs defaults
"""


def connect(machine, table, *connections):
    """Each is (server, port, client, state)."""
    def words(address):
        return ''.join(f'{word:08X}' for word, in struct.iter_unpack(
            'I', ipaddress.ip_address(address).packed))
    machine.write(f'proc/net/{table}', 'heading\n' + ''.join(
        f' 0: {words(server)}:{port:04X} {words(client)}:0300 {state:02X} 0\n'
        for server, port, client, state in connections))


def lists(answer, expected):
    """EXPECTED has the whole detail of each finding, or None."""
    found = answer['problems'] + answer['warnings']
    texts = dict(zip(names(found), (finding['text'] for finding in found)))
    for name, detail in expected.items():
        check(f': {detail}; ' in texts.get(name, '') if detail
              else name not in texts, f'{name} is not {detail}: {texts}')


def refuses_move(machine, *words):
    line = machine.run('move', expect=pair.REFUSED).splitlines()[-1]
    contains(line, [*words, '--force moves anyway'], 'the refusal')
    equal(machine.told('systemctl stop'), 0, 'stops of the services')


def test_fstab_and_names():
    a, b = mounts.install(prepared()).start().nodes
    zfs(a, 'create sharenfs=rw=render1 mountpoint=/srv/data tank/data',
        'share -a')
    for machine, order in ((a, 1), (b, -1)):
        machine.write('etc/fstab', HARMLESS)
        machine.write('etc/exports', '/tank @farm *.example 192.0.2.9 gone\n')
        machine.write('etc/netgroup', 'farm (one,,) (two,,)\n')
        machine.write('etc/hosts', ''.join(
            f'192.0.2.{n} render1\n' for n in (3, 4)[::order]))
    verdict(a, 'ready')

    for link in ('dev/zvol/tank/vm/disk', 'dev/disk/by-uuid/12'):
        (a.root / link).parent.mkdir(parents=True)
        (a.root / link).symlink_to(a.write('dev/zd0', ''))
    a.write('etc/fstab', 'tank/a\\040b /a auto noauto,auto\n'
            'UUID="12" /b ext4 rw\n')
    b.write('etc/fstab', '/dev/zvol/tank/v /c xfs rw\n/srv/data/x /d none bind'
            '\no /e overlay lowerdir=/x:/tank/y\nt /tank/t tmpfs rw')
    b.write('etc/hosts', '')
    b.write('etc/netgroup', 'farm (one,,)\n')
    b.write('etc/exports.d/more.exports', '/srv/data/x *\n/local *\n')
    answer = verdict(b, 'not-ready', ['extra-export@b', 'host-differs@b'],
                     ['fstab@a', 'fstab@b'])
    lists(answer, {
        'fstab@a': 'tank/a b on /a, UUID="12" on /b',
        'fstab@b': '/dev/zvol/tank/v on /c, /srv/data/x on /d, o on /e,'
        ' t on /tank/t',
        'host-differs@b': '@farm (one; on the serving machine one two), render1'
        ' (not found; on the serving machine 192.0.2.3 192.0.2.4)',
        'extra-export@b': '/srv/data/x for *'})
    b.write('bin/getent', '#!/bin/sh\nexec sleep 600\n')
    contains(run_check(a).stderr, ['render1 (no answer in time;'], 'check')
    b.write('bin/getent', '#!/bin/sh\nexit 2\n')
    refuses_move(a, '/srv/data/x for *; correct sharenfs')
    b.write('etc/exports.d/more.exports', '')
    refuses_move(a, 'render1 (not found;', 'make the name resolve alike')
    a.run('move', '--force')
    b.serves()


def test_clients_and_exports():
    a, b = mounts.install(prepared(
        serve_address='192.0.2.10/24 nosuch0, 2001:db8::10/64 nosuch0',
        serve_nfs='/tank/nfs-state')).start().nodes

    def finds(expected):
        lists(json.loads(run_check(a, '--json').stdout)['takeover'], expected)

    zfs(a, 'create sharenfs=rw=* tank/data', 'share -a')
    for machine in (a, b):
        for directory in ('tank/data', 'tank/x', 'tank/y', 'iso', 'nfs'):
            machine.write(f'{directory}/file', '')
        machine.write('etc/exports', '/nfs *(fsid=0)\n/tank/x *\n/tank/y *\n')
    a.write('var/lib/nfs/etab', '/tank/data *(rw)\n/tank/x *(ro)\n/tank/y *\n')
    connect(a, 'tcp', ('192.0.2.10', 2049, '192.0.2.3', 1),
            ('192.0.2.1', 22, '192.0.2.4', 1),
            ('192.0.2.1', 2049, '192.0.2.5', 6),
            ('127.0.0.1', 2049, '127.0.0.1', 1))
    connect(a, 'tcp6', ('2001:db8::10', 2049, '2001:db8::3', 1))
    found = {'own-address@a': '2001:db8::3 (at 2001:db8::1)',
             'local-export@a': '/iso', 'local-export@b': '/iso',
             'extra-export@a': 'sharenfs of tank/data,'
             ' /tank/x for * with other options, /tank/y for *'}
    for machine, members in ((a, 'one,two'), (b, 'two,one')):
        machine.write('bin/nfsconf', '#!/bin/sh\necho "[mountd]\n'
                      ' manage-gids = y"\n')
        machine.write('etc/passwd', 'one:x:2001:100::/:\n')
        machine.write('etc/group', f'team:x:3001:{members}\n'
                      f'sudo:x:27:{machine.name}\n')
    found['groups-differ@b'] = 'team, guests'
    finds(dict.fromkeys(found) | {'local-root@a': '/nfs'})

    b.write('etc/passwd', 'one:x:2002:100::/:\n')
    b.write('etc/group', 'team:x:3001:one,two\nguests:x:3002:two\n')
    connect(a, 'tcp6', *[('2001:db8::1', 2049, '2001:db8::3', 1)] * 2)
    zfs(a, 'unshare tank/data')
    a.write('var/lib/nfs/etab', '/tank/x *(rw)\n/iso *\n')
    b.write('etc/exports.d/zfs.exports', '/tank/data *\n/iso *\n')
    finds(found)
    connect(a, 'tcp', *(('192.0.2.1', 2049, f'192.0.2.{n}', 1)
                        for n in range(20, 250)))
    contains(run_check(b).stdout, ['192.0.2.1) and more; on that'], 'check')


def test_two_volumes():
    """Machine a also has the servers of slog1."""
    a, b = mounts.install(prepared()).start().nodes
    zfs(a, 'create sharenfs=rw=* tank/data', 'share tank/data')
    a.write('etc/twinlog/slog1.conf', 'name = slog1\nserve-nfs = /vault/nfs\n')
    a.write('var/lib/nfs/etab', '/tank/data *(rw)\n/vault *(rw)\n')

    def answer():
        return json.loads(run_check(a, '--json').stdout)['takeover']
    lists(answer(), {'local-export@a': '/tank/data (NFS belongs to slog1)'})
    contains(json.dumps(answer()), ['Several pools on one volume'], 'remedy')
    owner = a.root / 'run/twinlog-nfs/volume'
    owner.parent.mkdir()
    owner.symlink_to('slog1')
    contains(a.run('move', expect=pair.REFUSED),
             ['exports /tank/data', 'Several pools on one volume'], 'the move')
    equal(a.told('systemctl stop'), 0, 'stops of the services')
    owner.unlink()
    a.run('move')
    b.serves()


def test_setup():
    site = mounts.install(fresh.Site())
    a, b = site.nodes
    zfs(a, 'create sharenfs=rw=render1 tank/data', 'mount -a', 'share -a',
        'create sharenfs=on tank/replica', 'create canmount=noauto tank/hand',
        'mount tank/hand')
    a.write('etc/hosts', '192.0.2.3 render1\n')

    connect(a, 'tcp', ('192.0.2.1', 2049, '192.0.2.3', 1))
    a.write('var/lib/nfs/rmtab', '2001;db8;;4:/tank:0x00000001\n')
    a.write('var/lib/nfs/etab', '/iso *\n/tank/x *\n/tank/data render1(rw)\n')
    for name in ('iso/file', 'tank/x/file', *(f'bin/{one}' for one in NFS)):
        a.write(name, '')
    floating = site.pair.hosts[0].rsplit('.', 1)[0] + '.99/24'
    contains(a.setup(*site.words, '--nfs', '--address', floating, '--dry-run'),
             ['  192.0.2.3 (at 192.0.2.1)\n  2001:db8::4 (if',
              '-o readonly=off tank/twinlog-nfs\n  zpool add',
              ':\n  /iso\nRemedy: ', '/tank/x, which only exportfs'], 'setup')

    def refuses(machine, words):
        machine.write('etc/fstab', HARMLESS + 'tank/old /srv/old zfs defaults')
        before = site.contents()
        contains(machine.setup(*words, expect=pair.FAILED).splitlines()[-1],
                 ['/etc/fstab', ': tank/old on /srv/old;'], 'the refusal')
        equal(site.contents(), before, 'the files')
        machine.write('etc/fstab', HARMLESS)

    refuses(a, site.words)
    said = a.setup(*site.words, '--no-wait').partition('[y/N]')[0]
    contains(said, ['render1 must resolve to 192.0.2.3', '  tank/replica\n'],
             'setup')
    check('tank/hand' not in said, f'a mount that moves is named: {said}')
    refuses(b, a.for_peer())
    for hosts, found in (('', 'not found'), ('192.0.2.4 render1', '192.0.2.4')):
        b.write('etc/hosts', f'{hosts}\n')
        contains(b.setup(*a.for_peer(), '--dry-run'),
                 [f'render1 ({found}; on the serving machine 192.0.2.3)'], 'b')
    b.write('etc/hosts', a.read('etc/hosts'))
    said = b.setup(*a.for_peer(), '--dry-run')
    check('render1' not in said, f'a name that agrees is named: {said}')
    cut = [word.replace('=192.0.2.3', '') for word in a.for_peer()]
    contains(b.setup(*cut, expect=pair.USAGE), ['--hosts: expected'], 'b')
    a.write('etc/hosts', '\x1b[2J render1\n')
    said = a.setup(*site.words, '--no-wait')
    contains(said, ["compare 1 of the clients' names only at the end"], 'a')
    check('\x1b' not in said, 'a control character is printed')


def test_long_answers():
    site = mounts.install(fresh.Site())
    a = site.a
    zfs(a, 'create tank/data', 'mount -a')
    a.write('etc/exports', '/tank/data render(rw) @farm(rw)\n')
    a.write('bin/getent', """#!/bin/sh
case "$1 $2" in
  'ahosts render') seq -f 192.0.2.%g 20 ;;
  'netgroup farm') echo farm $(seq -f '(render%g,,)' 20) ;;
esac
""")
    said = a.setup(*site.words, '--dry-run')
    contains(said, ['getent ahosts render must list the same addresses',
                    'getent netgroup farm must list the same hosts'], 'setup')
    check('must resolve to' not in said, f'a hash is the advice: {said}')


if __name__ == '__main__':
    pair.main(test_fstab_and_names, test_clients_and_exports,
              test_two_volumes, test_setup,
              test_long_answers)
