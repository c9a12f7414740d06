"""What scripts/twinlog-failover and twinlog move make of pools that fail or
hang.  The programs of ZFS are stand-ins that answer as OpenZFS does, and so is
`twinlog attach`, which takes a kernel with NBD.  tests/vm has the real ones.
"""


from lib import pair
from lib.pair import DONE, FAILED, USAGE
from lib.pools import Machine

PARTLY = 6
SOON = ('--timeout', '2')  # where something hangs

# What `zfs list` has of a file system that is not mounted, and of others.
DATASETS = '''no	on	-	off	0	/tank/full	tank/full
no	on	-	off	0	none	tank
no	off	-	off	0	/tank/a	tank/a
no	noauto	unavailable	off	0	/tank/b	tank/b
no	on	-	off	0	legacy	tank/c
no	on	-	off	1	/tank/d	tank/d
yes	on	-	off	0	/tank/e	tank/e
'''
REST = '\toff\toff\t1\t-\t-\n'  # no shares and no notes
NOT_MOUNTED = "echo \"cannot mount '/tank/full': directory is not empty\" >&2\n"


def lone_primary():
    """As after the end of the other machine."""
    node = pair.Pair().a.start()
    node.twinlog('create', '--alone', expect=DONE)
    return node


def list_as(machine, script):
    """What `zfs list` runs for the pool tank."""
    machine.write('list-tank',
                  f'[ "${{0##*/}}" = zpool ] || {{ {script}; exit; }}')


def not_mounting(machine):
    list_as(machine, 'cat datasets')
    machine.write('datasets', DATASETS.replace('\n', REST))
    for name in ('-a', 'tank/full'):
        machine.write(f'mount-{name}', f'{NOT_MOUNTED}exit 1')


def shared(machine):
    """How often the command of --share has run."""
    return machine.told('share \n')


def test_encrypted():
    """A key in a file is loaded.  A dataset that needs a prompt is named."""
    a = Machine(lone_primary())
    list_as(a, 'case $* in *keylocation*) cat keys ;; *) cat datasets ;; esac')
    a.write('keys', 'unavailable\tfile:///key\ttank/file\n'
                    'unavailable\tprompt\ttank/typed\n')
    a.write('datasets', ''.join(
        f'no\ton\tunavailable\toff\t0\t/tank/{name}\ttank/{name}{REST}'
        for name in ('file', 'typed')))
    a.write('load-key-tank/file', 'sed -i 1s/unavailable/available/ datasets')
    last = a.fail_over('--pool', 'tank', expect=PARTLY,
                       says=['tank/typed', 'key'])
    pair.check('tank/file' not in last, last)
    pair.equal([a.told(f'zfs {step}') for step in (
        'load-key', 'load-key tank/file', 'mount')], [1] * 3,
        'keys and mounts')


def test_key_behind_a_mount():
    """It is loaded before anything is shared."""
    a = Machine(lone_primary())
    list_as(a, 'case $* in *keylocation*) cat keys ;; *) cat datasets ;; esac')
    a.write('keys', 'unavailable\tfile:///link\ttank/secret\n')
    a.write('datasets', f'no\ton\t-\toff\t0\t/keys\ttank/keys{REST}'
            f'no\ton\tunavailable\toff\t0\t/secret\ttank/secret{REST}'
            f'no\ton\t-\toff\t0\t/secret/in\ttank/plain{REST}')
    a.write('proc/self/mounts', '')
    a.write('etc/exports.d/zfs.exports', '/keys *(rw)\n')
    a.write('mount-tank/keys', 'sed -i 1s/no/yes/ datasets\n'
            'echo tank/keys /keys zfs rw 0 0 >proc/self/mounts')
    a.write('share--a', 'cat etc/exports.d/zfs.exports >>told')
    a.write('load-key-tank/secret',
            'grep -q ^yes datasets || exit; sed -i s/unav/av/ datasets keys')
    a.fail_over('--pool', 'tank', expect=DONE)
    pair.equal([a.told(text) for text in (
        'zfs mount -a\nzfs share -a', 'mount tank/plain', '*(rw)')], [1, 0, 0],
        'the last steps, an early mount and an old share')


def test_mount_order():
    """No dataset is hidden by one that had to wait for its key."""
    a = Machine(lone_primary())
    list_as(a, 'cat datasets')
    a.write('datasets', ''.join(
        f'{mounted}\ton\t{key}\toff\t0\t{point}\ttank/{name}{REST}'
        for name, point, mounted, key in (
            ('a', '/srv/plain/in', 'no', 'available'),
            ('b', '/srv', 'no', 'available'),
            ('c', '/srv/plain', 'yes', '-'), ('d', '/srv2', 'yes', '-'))))
    a.fail_over('--pool', 'tank', expect=PARTLY, says=['would hide tank/c'])
    pair.equal([a.told(f'zfs {step}') for step in (
        'unmount', 'mount', 'mount tank/a')], [0, 1, 1], 'the mounts')


def test_stale_shares():
    a = Machine(lone_primary())
    kept = '# of ZFS\n/own\\040pool *(rw)\n'
    a.write('proc/self/mounts', 'own /own\\040pool zfs rw 0 0\n')
    a.write('etc/exports.d/zfs.exports', f'/tank/closed *(rw)\n{kept}')
    a.write('share--a', 'cat etc/exports.d/zfs.exports >>told')
    a.fail_over('--pool', 'tank', expect=DONE)
    pair.equal([a.told(kept), a.told('closed')], [1, 0], 'the old shares')


def test_not_mounted():
    """The rest is served."""
    a = Machine(lone_primary())
    not_mounting(a)
    for attempts in (1, 2):
        a.fail_over('--pool', 'tank', expect=PARTLY, says=['tank/full'])
        pair.equal(shared(a), attempts, 'shared')
    a.write('mount-tank/full', 'exit 0')
    a.fail_over('--pool', 'tank', expect=DONE)
    pair.equal([a.told('zfs mount tank'), a.told('zfs mount tank/full')],
               [3, 3], 'what was to be mounted')


def test_imported_meanwhile():
    a = Machine(lone_primary())
    a.write('import-tank', 'echo ONLINE >tank')
    a.fail_over('--pool', 'tank', expect=DONE)
    pair.equal(shared(a), 1, 'shared')


def test_one_of_several():
    """One fails or hangs: the others are served, and it is named."""
    node = lone_primary()
    in_use = 'cannot import: one or more devices are already in use'
    for wrong in (f'echo "{in_use}"; exit 1', 'hang',
                  'echo SUSPENDED >tank; exit 0'):
        a = Machine(node)
        a.write('import-tank', wrong)
        a.fail_over(*SOON, '--pool', 'tank', '--pool', 'home,data',
                    expect=PARTLY, says=['pool tank '])
        pair.check(a.has('home') and a.has('data'), 'the others are imported')
        pair.equal(shared(a), 1, 'shared')
    # What hangs may have done its work.
    a = Machine(node)
    a.write('import-tank', 'echo ONLINE >tank; hang')
    a.fail_over(*SOON, '--pool', 'tank', expect=PARTLY, says=['not finished'])
    pair.equal(shared(a), 1, 'shared')
    # Where it is the only one, nothing is served.
    a = Machine(node)
    a.write('import-tank', 'exit 1')
    a.fail_over('--pool', 'tank', expect=FAILED, says=['pool tank '])
    pair.equal(a.told('share'), 0, 'shared')


def test_suspended_before():
    a = Machine(lone_primary()).imported('tank', 'home')
    a.write('tank', 'SUSPENDED\n')
    a.write(a.device, '')
    for pools, status in (('tank', FAILED), ('tank,home', PARTLY)):
        a.fail_over('--pool', pools, expect=status,
                    says=['pool tank is SUSPENDED'])
    a.run('twinlog move', '--take', '--dry-run', '--pool', 'tank',
          expect=FAILED, says=['pool tank is SUSPENDED'])


def test_dead_log():
    """The pool was imported with another device than the one attached now."""
    a = Machine(lone_primary()).imported('tank')
    for _ in range(2):
        a.fail_over('--pool', 'tank', expect=FAILED,
                    says=['log device is dead'])
    pair.equal(shared(a), 0, 'shared')


def test_share():
    a = Machine(lone_primary())
    for wrong in ('false',
                  f'while [ -e {a.directory}/told ]; do sleep 0.2; done'):
        a.fail_over(*SOON, '--pool', 'tank', '--share', wrong, expect=FAILED,
                    says=['not shared'])
    a.fail_over('--pool', 'tank', '--share', '', expect=DONE)


def test_no_answer():
    """Of zpool, to any question: nothing is changed, nobody is fenced."""
    both = pair.Pair(deadline=1).create()
    both.a.kill()
    both.b.wait(connection_state='Connecting')
    b = Machine(both.b)
    b.write('list-name', 'hang')
    b.run('twinlog-failover', *SOON, '--pool', 'tank', '--fence', 'false',
          expect=FAILED, says=['Nothing was changed'])
    pair.equal(both.b.get('role'), 'Secondary', 'role')


def test_late_promotion():
    """The primary hangs, and the promotion that finds this out times out."""
    both = pair.Pair(deadline=60).create()
    both.a.pause()
    b = Machine(both.b)
    # It takes effect later; until then another promote fails.
    b.write('twinlog-promote', f'cd {b.directory}; mkdir asked || exit 1\n'
            f'(sleep 1; rm twinlog-promote; {pair.TWINLOG} "$@")'
            f' >/dev/null 2>&1 9>&- &\nexit {pair.TIMED_OUT}\n')
    b.fail_over('--pool', 'tank', expect=DONE)
    pair.check(b.has('tank'), 'the pool is imported')


def test_names():
    """As people type them."""
    a = Machine(lone_primary())
    a.fail_over('--pool=tank/', '--pool', ' home, tank', '--pool', '/data/x',
                '--pool', 'old\N{NO-BREAK SPACE}', expect=DONE)
    command = 'import -f -N -o cachefile=none -d /dev/disk/by-id'
    pair.equal([a.told(f'{command} {name}')
                for name in ('tank\n', 'home\n', 'data\n', 'old\n')], [1] * 4,
               'imports')
    for name in (',', '*', '/', '-m'):
        a.fail_over('--pool', name, expect=USAGE, says=['name of a pool'])
    a.fail_over('--timeout', '90s', expect=DONE)
    for seconds in ('0', '1,5', '1000000', '-1'):
        a.fail_over('--timeout', seconds, expect=USAGE, says=['seconds'])


def test_move():
    """Both halves; and what the second one lacks is known to the first."""
    both = pair.Pair().create()
    a, b = Machine(both.a).imported('tank', 'home'), Machine(both.b)
    # The options hold on both machines; here they would have one node.
    variables = ' '.join(f'{key}="{value}"' for key, value
                         in b.environment().items()
                         if key in ('PATH', 'TWINLOG_COMMAND',
                                    'TWINLOG_SYSROOT'))
    a.write('other', '#!/bin/sh\necho "$1" | sed "s,^TWINLOG_COMMAND=[^ ]* ,,;'
            f's,{a.directory},{b.directory},;'
            f's,{both.a.control},{both.b.control}," >{a.directory}/there\n'
            f'{variables} exec sh {a.directory}/there\n')
    for pool in ('tank', 'home'):
        b.write(f'import-{pool}', 'exit 1')
    a.run('twinlog move', '--pool', 'tank home', '--other',
          f'{a.directory}/other', expect=FAILED, says=['serves them again'])
    pair.equal((both.a.get('role'), a.has('tank'), a.has('home')),
               ('Primary', True, True), 'what a has taken back')
    for pool in ('tank', 'home'):
        b.write(f'import-{pool}', '')
    not_mounting(b)
    a.run('twinlog move', '--pool', 'tank home', '--other',
          f'{a.directory}/other', expect=PARTLY, says=['moved', 'named above'])
    pair.equal(both.b.get('role'), 'Primary', 'role')
    pair.equal([a.has('tank'), a.has('home'), b.has('tank'), b.has('home')],
               [False, False, True, True], 'where the pools are')


def test_move_back():
    """What cannot be exported stays, and so does the role."""
    both = pair.Pair().create()
    a = Machine(both.a).imported('home', 'tank')
    pools = (*SOON, '--pool', 'home', '--pool', 'tank')
    for wrong in ('echo "pool is busy"; exit 1', 'hang'):
        a.write('export-tank', wrong)
        a.run('twinlog move', *pools, expect=FAILED, says=['nothing has moved'])
        pair.check(a.has('home') and a.has('tank'), 'both are imported')
    before = a.told('share')
    a.write('tank', 'SUSPENDED\n')
    a.run('twinlog move', *pools, expect=FAILED, says=['Nothing was changed'])
    pair.equal(a.told('export home'), 2, 'exports')
    pair.equal(a.told('share'), before, 'shared')
    # Where zpool cannot tell whether a pool is imported, it may well be.
    a.write('list-tank', 'exit 2')
    a.write('export-tank', 'exit 1')
    a.run('twinlog move', '--pool', 'tank', expect=FAILED,
          says=['nothing has moved'])
    pair.equal(a.told('export tank'), 3, 'exports')
    pair.equal(both.a.get('role'), 'Primary', 'role')


if __name__ == '__main__':
    pair.main(test_encrypted, test_key_behind_a_mount, test_not_mounted,
              test_imported_meanwhile,
              test_one_of_several, test_mount_order, test_stale_shares,
              test_suspended_before, test_dead_log, test_share, test_no_answer,
              test_late_promotion, test_names, test_move, test_move_back)
