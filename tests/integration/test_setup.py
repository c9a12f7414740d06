"""twinlog setup: its proposal, its refusals, and a run that is interrupted at
each step.
"""

import os
import re
import shutil
import signal
import sys

from lib import file_disks, fresh, pair
from lib.agents import GUID, KSTAT
from lib.pair import FAILED, REFUSED, TIMED_OUT, USAGE, check, contains, equal

FILE = 'etc/twinlog/slog0.conf'
READY = '# A crash now would be taken over: a serves, and b can take over'


def is_ready(said):
    equal(said.splitlines()[-1], READY, 'the last line')


def changes_nothing(machine, words, expect, *texts, **how):
    before = machine.site.contents()
    said = machine.setup(*words, expect=expect, **how)
    contains(said, texts, 'setup')
    equal(machine.site.contents(), before, f'the machines, after\n{said}')
    return said


def test_two_commands():
    """Over IPv6; then a second pool, and a lost log."""
    site = fresh.Site(family=6)
    a, b = site.nodes
    a.begin(*site.words)
    words = a.for_peer()
    (b.root / 'etc/hostid').write_bytes((1).to_bytes(4, sys.byteorder))
    contains(b.setup(*words, expect=REFUSED), ['zgenhostid -f'], 'a clone')
    check(not (b.root / FILE).exists(), 'the clone has the file')
    b.write('etc/hostid', 'bbbb')
    key, other = a.node.get('tls')['fingerprint'], 43 * 'A' + '='
    wrong = [other if word == key else word for word in words]
    contains(b.setup(*wrong, '--timeout', '3', expect=TIMED_OUT),
             [f'This node refuses the key {key}'], 'another fingerprint')
    equal(a.node.get('counters')['connections'], 0, 'sessions')
    contains(b.setup(*words, expect=REFUSED), [f'has pinned the key {other}'],
             'the right fingerprint')
    b.node.twinlog('forget-peer', expect=pair.DONE)
    is_ready(b.setup(*words))
    is_ready(a.end())
    contains(a.read('output'), ['run twinlog move slog0 on'], 'the drill')
    equal(a.read(FILE), b.read(FILE), 'the files')
    for more in (['size=128M'], ['--nfs'], ['notify@b=true'],
                 ['--peer', f'[{site.pair.hosts[1]}]:9']):
        changes_nothing(a, [*site.short, *more], REFUSED, 'never overwritten')
    by_volume = ['slog0', *site.short[1:]]
    for machine, again in ((a, site.words), (b, by_volume)):
        is_ready(changes_nothing(machine, again, 0, ': none', answer=''))
    equal([line for line in a.read('told').splitlines() if 'zpool add' in line],
          [f'zpool add -o ashift=12 tank log {a.root}/dev/disk/by-id/'
           'twinlog-slog0'], 'the changes of the pool')

    for disk in file_disks.make_pool(site.shelf, 'two', 2222):
        fresh.blank(f'{disk.path}-part9')
    a.zpool('import', '-d', site.shelf, 'two')
    second = ['two', '--search', site.shelf, '--peer', site.pair.hosts[1]]
    changes_nothing(a, [*second, 'size=64M', 'lock=off', '--dry-run'], 0,
                    'name = slog1', f'listen@b = [{site.pair.hosts[1]}]:10811',
                    'Fewer than three disks')
    changes_nothing(a, [*second, 'name=slog0'], REFUSED, 'for another pool')

    (a.root / 'enabled').unlink()
    a.stop_agent()
    a.node.kill()
    os.unlink(a.node.state)
    for part in site.parts:
        fresh.blank(part)
    (b.root / 'enabled').unlink()
    b.power_cut()
    changes_nothing(a, site.words, REFUSED, 'a new volume would be blank')
    os.unlink(a.config)
    changes_nothing(a, site.words, REFUSED, 'restore the file')


def interrupt(machine, words, step):
    for fate in ('dies', 'survives'):
        machine.write('interrupt', f'{step} {fate}\n')
        machine.setup(*words, expect=-signal.SIGKILL)
    machine.write('interrupt', '')


def test_interrupted():
    """b gets a copy of the file, and finds its name by its address."""
    site = fresh.Site()
    a, b = site.nodes
    for name in ('etc/twinlog-node', FILE):
        half = a.root / f'{name}.setup'
        half.mkdir()
        contains(a.setup(*site.words, expect=FAILED), [half.name], 'setup')
        half.rmdir()
        half.write_text('half')
    for step in ('arbiter', 'enable'):
        interrupt(a, site.words, step)
    a.setup(*site.short, '--timeout', '0', expect=TIMED_OUT)
    shutil.copy(a.config, b.config)
    interrupt(b, site.short, 'enable')
    b.setup(*site.short, '--no-wait', '--yes', answer='')
    for step in ('create', 'add'):
        interrupt(a, site.words, step)
    is_ready(a.setup(*site.words))
    equal(a.told('zpool add'), 1, 'zpool add')

    # "A machine is replaced" of twinlog-recovery(7).
    for name in ('enabled', 'active', 'etc/twinlog-node'):
        (b.root / name).unlink()
    b.power_cut()
    os.unlink(b.node.state)
    os.unlink(f'{b.node.state}.key')
    b.begin(*site.short, 'name=slog0')
    site.until(lambda: 'run there:\n  twinlog forget-peer slog0'
               in b.read('output'), 'setup names the command')
    site.until(lambda: a.node.twinlog('forget-peer').returncode == 0,
               'forget-peer')
    is_ready(b.end())
    a.run('move')
    site.settle(b)


def test_peer_became_primary():
    """zpool refuses the log, and the role moves before the next run."""
    site = fresh.Site()
    a, b = site.nodes
    failure = a.write('fail-add', '')
    a.begin(*site.words)
    b.setup(*a.for_peer(), '--no-wait')
    contains(a.end(FAILED), ['cannot add: I/O error'], 'setup')
    equal(a.told('zpool add'), 1, 'zpool add')
    os.unlink(failure)
    a.node.twinlog('switchover', expect=pair.DONE)
    contains(a.setup(*site.short, expect=FAILED),
             ['restart twinlog-pools@slog0 on the peer'], 'setup')
    b.run('pools leave')
    b.stop_agent()
    b.follow()
    is_ready(a.setup(*site.short))


def test_slow_inspection():
    """Setup waits for more than a minute, and says why."""
    site = fresh.Site()
    a, b = site.nodes
    hold = a.root / 'hold'
    a.write('bin/zfs', f'#!/bin/sh\n[ "$1" = share ] || [ ! -e {hold} ] ||'
            f' exit 1\n{a.read("bin/zfs")}')
    a.begin(*site.words)
    words = a.for_peer()
    hold.touch()
    b.begin(*words)
    site.until(lambda: a.told('zpool add'), 'the pool has its log')
    site.until(lambda: 'Still waiting: on a, the inspection has not finished'
               in a.read('output'), 'setup says why it waits')
    b.process.kill()
    b.end(-signal.SIGKILL)
    b.setup(*site.short, '--timeout', '0', expect=TIMED_OUT)
    hold.unlink()
    is_ready(a.end())


def test_proposal():
    site = fresh.Site()
    a = site.a
    changes_nothing(a, [*site.words, '--dry-run'], 0, 'takeover = on',
                    *(f'arbiter-disks = {part}\n' for part in site.parts))
    changes_nothing(a, site.words, FAILED, 'nothing was changed', answer='n\n')
    changes_nothing(a, site.words, FAILED, 'add --yes', answer='')
    with open(site.parts[0], 'r+b') as part:
        part.seek(pair.MIB)
        part.write(b'content')
    network = site.pair.hosts[0].rsplit('.', 1)[0]
    said = changes_nothing(
        a, [*site.short, '--peer', site.pair.hosts[1], '--nfs', '--address',
            f'{network}.0/24'], USAGE, 'address of a network', 'size = 4G',
        f'listen@node-{site.pair.hosts[1]} ', '/24 cable\n',
        'serve-nfs = /var/lib/twinlog-nfs', f'disks = {site.parts[1]}\n')
    equal(said.count('arbiter-disks = '), 1, 'partitions')
    for part in site.parts[1:]:
        part.unlink()
    changes_nothing(a, site.words, FAILED, 'one more small disk')
    os.symlink(fresh.blank(f'{site.shelf}/lun'), f'{site.shelf}/wwn-lun')
    spare = site.add_spare().path
    said = changes_nothing(a, site.words, FAILED, 'choose a place above',
                           f'zpool remove tank 77 && wipefs -a {spare}\n')
    offers = re.findall('arbiter-disks=(.*)', said)
    equal(offers, [f'{site.shelf}/wwn-lun', spare], 'the offers')
    changes_nothing(a, [*site.words, f'arbiter-disks={offers[0]}', '--dry-run'],
                    0, 'arbiter init')
    words = [*site.words, '--dry-run',
             f'arbiter={pair.ARBITER_SOURCE} {site.pair.arbiter_directory}']
    site.disks[2].change(faults={'a': 3})
    changes_nothing(a, words, FAILED, 'not known whether')
    site.disks[2].change(faults={}, types=[])
    changes_nothing(a, words, FAILED, 'takeover@NODE=COMMAND')
    changes_nothing(a, [*words, 'takeover=echo b'], USAGE, 'power itself off')
    words.append('takeover@a=echo b')
    changes_nothing(a, words, USAGE, 'add takeover@b=')
    changes_nothing(a, [*words, 'takeover@b=onn'], USAGE,
                    'for node b: proposal:', 'takeover=onn')
    said = changes_nothing(a, [*words, 'takeover@b=echo a'], 0, 'zpool add')
    check('arbiter init' not in said, said)


def test_other_pools():
    site = fresh.Site()
    a = site.a
    for version, option in (('2.2.3-1', ''),
                            ('2.2.10-1', ' --allow-ashift-mismatch')):
        a.write('zfs-version', f'zfs-{version}\nzfs-kmod-2.3.2-2\n')
        changes_nothing(a, [*site.words, '--dry-run'], 0,
                        f'zpool add{option} -o ashift=12 tank log')


def test_lines_of_the_peer():
    site = fresh.Site()
    a, b = site.nodes
    changes_nothing(a, [*site.words, 'spool@b=log.spool', '--dry-run'], USAGE,
                    'spool@b=log.spool: expected an absolute path')
    words = [*site.words, 'notify@b=echo "it\'s" $secret']
    a.setup(*words, '--no-wait')
    check(words[-1] in a.for_peer(), 'the command for b')
    equal(os.stat(a.config).st_mode & 0o777, 0o600, 'the mode of the file')
    changes_nothing(a, [*words, '--dry-run'], 0)
    changes_nothing(a, [*site.short, 'notify@b=true', '--dry-run'], 0,
                    'notify@b = true\n', 'replace ')
    # As after a copy of /etc/twinlog*, or of the system disk.
    for name in (FILE, 'etc/twinlog-node'):
        shutil.copy(a.root / name, b.root / name)
    changes_nothing(b, [*site.short, '--no-wait'], REFUSED, 'so it is not a',
                    '/etc/twinlog-node')


def test_watched_link():
    site = fresh.Site()
    a, b = site.nodes
    for machine, name in ((a, 'eth0'), (a, 'bond0.7'), (b, 'en1')):
        machine.space.run('sh', '-ec', f'''
            ip link add {name} type veth peer name to-{name}
            ip link set {name} up; ip link set to-{name} up''')
    one, two = '203.0.113.10/24', '198.51.100.10/24'
    a.setup(*site.words, '--address', f'{one} eth0', '--no-wait')
    words = [*a.for_peer(), f'serve-address@b={one} en1', '--dry-run']
    changes_nothing(b, words, 0, 'watch-link = eth0', 'watch-link@b = en1')
    changes_nothing(b, [*words, 'watch-link@b=en2'], FAILED, 'no interface en2')
    words.remove('watch-link=eth0')
    check('watch-link' not in changes_nothing(b, words, 0), 'only b watches')
    words = [*site.words, '--address', f'{one} bond0.7,{two} eth0',
             f'serve-address@b={two} en2, {one} en1', '--dry-run']
    changes_nothing(a, words, 0, 'watch-link = bond0.7', 'watch-link@b = en1')
    changes_nothing(a, [*words, 'watch-link=eth0'], 0, 'watch-link@b = en2')


def test_cpu_latency():
    """Only a has the device, until both have files without the line."""
    device = 'dev/cpu_dma_latency'
    if not os.path.exists(f'/{device}'):
        pair.not_applicable(f'this kernel has no /{device}')
    site = fresh.Site()
    a, b = site.nodes

    def proposed(machine, words, *texts):
        return re.findall('^  cpu-latency(.* = .*)', changes_nothing(
            machine, [*words, '--dry-run'], 0, *texts), re.M)
    equal(proposed(a, site.words, 'stays off'), [], 'without the device')
    a.write(device, '')
    equal(proposed(a, [*site.words, 'cpu-latency=off']), [' = off'], 'declined')
    for states, lines in (((), [' = 3']), ((0, 1, 170), [' = 3']),
                          ((0, 2000), []), ((0, 10, 140), [' = 10'])):
        for number, latency in enumerate(states):
            a.write('sys/devices/system/cpu/cpu0/cpuidle/'
                    f'state{number}/latency', f'{latency}\n')
        equal(proposed(a, site.words), lines, f'with the states {states}')
    contains(a.setup(*site.words, '--no-wait'), ['costs power'], 'setup')
    words = a.for_peer()
    equal(proposed(b, words, 'stays off'), [' = 10', '@b = off'], 'on b')
    text = a.read(FILE)
    a.write(FILE, text.replace('cpu-latency = 10\n', ''))
    equal(proposed(a, [*site.words, 'flush=on'], 'replace '), [], 'corrected')
    a.write(FILE, text)
    b.begin(*words)
    is_ready(a.setup(*site.words))
    is_ready(b.end())
    equal(proposed(b, words, ': none'), [], 'the same command again')
    b.write(device, '')
    for machine in site.nodes:
        machine.write(FILE, re.sub('cpu-latency.*\n', '', machine.read(FILE)))
        equal(proposed(machine, site.short, ': none'), [], 'an existing pair')


def test_refusals():
    site = fresh.Site()
    a, b = site.nodes
    own, peer = site.pair.hosts
    for more, status, cause in (
            (['--peer', own], USAGE, 'is this machine'),
            (['--peer', 'beta'], USAGE, 'numeric address'),
            (['notify=a\nb'], USAGE, 'line break'),
            (['--guid', '5'], REFUSED, 'another pool named tank')):
        changes_nothing(a, [*site.short, *more], status, cause)
    changes_nothing(a, [*site.words, '--address', f'fd00::9/64 lo, {own}/24'],
                    REFUSED, 'serve-address = fd00::9/64 lo\n',
                    f'serve-address = {own}/24 cable\n', f'{own} is a machine')
    changes_nothing(a, [*site.words, '--address', f'{own}/24'], REFUSED,
                    "machine's own address")
    changes_nothing(b, site.words, FAILED, 'not imported here')
    a.write('logs', '/dev/disk/by-id/twinlog-slog1 ONLINE\n')
    changes_nothing(a, [*site.words, 'name=slog0'], REFUSED,
                    'has the log /dev/disk/by-id/twinlog-slog1')
    for name, text, status, cause in (
            ('fail-status', '', FAILED, 'zpool status fails'),
            ('logs', '/dev/ssd1 ONLINE\n', REFUSED, 'has the log /dev/ssd1'),
            ('etc/twinlog-node', 'c\n', USAGE, 'this machine is c')):
        file = a.write(name, text)
        changes_nothing(a, site.words, status, cause)
        os.unlink(file)

    def arbiter(node, *words):
        pair.run([f'{pair.BUILD}/client/twinlog-arbiter-disk', '--disks', part,
                  *words], env={**os.environ, 'TWINLOG_NODE': node}, check=True)
    part = site.parts[0]
    words = [*site.words, f'arbiter-disks={part}']
    pair.run(['mkswap', part], check=True)
    changes_nothing(a, words, REFUSED, 'signature of type swap')
    for node, volume, cause in (('a', 'other', 'another arbiter'),
                                ('c', 'slog0', 'belong to the node c')):
        fresh.blank(part)
        arbiter(node, 'init', volume)
        changes_nothing(a, words, REFUSED, cause)
    fresh.blank(part)
    arbiter('a', 'init', 'slog0')
    arbiter('a', 'cas', 'slog0', 'none', 'old')
    changes_nothing(a, words, REFUSED, 'has the record')

    fresh.blank(part)
    a.setup(*site.words, '--no-wait')
    words = a.for_peer()
    equal(words[1:3], ['--guid', str(GUID)], 'the command for b')
    changes_nothing(a, words, FAILED, 'this machine is a')
    changes_nothing(b, ['a' if word == 'b' else word for word in words],
                    REFUSED, 'so it is not a')
    changes_nothing(a, [*site.short, '--peer', f'c={peer}:9', '--dry-run'], 0,
                    f'listen@c = {peer}:9\n', 'size = 64M\n', 'replace ')
    changes_nothing(a, [*site.words, f'arbiter-disks={part}'], REFUSED,
                    'has other arbiter disks')
    # As after a power failure in the middle of the init.
    for part in site.parts[:0:-1]:
        fresh.blank(part)
        changes_nothing(a, [*site.short, '--dry-run'], 0, 'arbiter init')
    a.setup(*site.short, '--no-wait')
    a.program('twinlog-arbiter-disk', 'cas', 'slog0', 'none', 'used')
    for part, advice in zip(site.parts[::-1], ('arbiter add', 'Starting over')):
        fresh.blank(part)
        changes_nothing(a, site.short, REFUSED, advice)
    a.write(f'{KSTAT}/tank/state', 'SUSPENDED\n')
    changes_nothing(a, site.short, FAILED, 'is not usable')


if __name__ == '__main__':
    pair.main(test_two_commands, test_interrupted, test_peer_became_primary,
              test_slow_inspection, test_proposal, test_other_pools,
              test_lines_of_the_peer, test_watched_link, test_cpu_latency,
              test_refusals)
