"""Datasets that a takeover does not mount: rules Z1 and Z2, with the stand-ins
of lib/agents.py."""

import errno
import subprocess

from lib import pair
from lib.datasets import Datasets
from lib.pair import DONE, check, contains, equal
from lib.verdicts import prepared

WAIT = 90  # seconds
LOCKED = {'keystatus': 'unavailable'}
OPEN = {'keystatus': 'available'}
ACCEPT = ('failover', '--accept-loss')


def warning(machine, reason):
    return next((one['text'] for one in machine.node.get('takeover-warnings')
                 if one['reason'] == reason), '')


def await_warning(machine, reason):
    return pair.wait_for(lambda: warning(machine, reason), reason, WAIT)


def await_logs(site, *states):
    pair.wait_for(lambda: site.logs() == list(states), f'logs {states}', WAIT)


def started():
    """Machine a is done with its datasets, and sees no new one."""
    site = prepared()
    datasets = Datasets(site)
    site.start()
    pair.wait_for((site.a.root / 'listed').exists, 'a listing', WAIT)
    return site, datasets


def test_takeover():
    site, datasets = started()
    a, b = site.nodes
    datasets.add('data', mounted='yes')
    datasets.add('noauto', 'unreplayed')
    datasets.add('archive', 'unreplayed', readonly='on')
    datasets.add('secret', 'unreplayed', **LOCKED)
    datasets.add('backup', readonly='on', **LOCKED)
    datasets.add('damaged', 'broken')
    datasets.add('disk', type='volume', mounted='-', volmode='default')
    datasets.add('hidden', type='volume', mounted='-', volmode='none')
    b.write('hang-mount', '')
    a.power_cut()
    b.says('this machine serves')
    pair.wait_for(lambda: b.told('mount -n'), 'a mount', WAIT)
    check(0 <= b.read('told').rfind('systemctl start twinlog-serving')
          < b.read('told').find('mount -n'), 'a mount before the services')
    (b.root / 'hang-mount').unlink()

    # A pass leaves a dataset to the next one while the watcher has its lock.
    pair.wait_for(lambda: datasets.having('unreplayed') == ['secret'] and
                  'damaged' in warning(b, 'unreplayed'), 'the replays', WAIT)
    text = await_warning(b, 'unreplayed')
    contains(text, ['only in RAM', 'tank/secret (locked)',
                    'tank/hidden (volmode=none)',
                    'tank/damaged (cannot be mounted)'], 'the warning')
    equal(text.count('tank/'), 3, f'datasets in {text!r}')
    contains(b.program('twinlog', 'status', 'slog0'), [text], 'the status')
    equal([b.told(f'zfs tank/{words}') for words in (
        'noauto /tmp -o ro', 'noauto', 'archive /tmp -o ro', 'data', 'disk')],
        [1, 1, 1, 0, 0], 'the mounts')
    equal(site.logs(), ['ONLINE'], 'the log')


def test_key_is_loaded():
    site, datasets = started()
    datasets.add('noauto', 'unreplayed')
    datasets.add('secret', 'unreplayed', **LOCKED)
    site.a.power_cut()
    await_warning(site.b, 'unreplayed')
    site.b.says('write-through cannot begin yet')
    datasets.set('secret', **OPEN)
    site.b.program('twinlog', 'wait', 'slog0', '--for', 'WriteThrough',
                   '--timeout', str(WAIT))
    equal(site.b.told('zfs tank/noauto'), 1, 'mounts of the other dataset')


def test_move_during_a_replay():
    """The export waits for one mount, and the other machine does the rest."""
    site, datasets = started()
    a, b = site.nodes
    for name in ('first', 'second'):
        datasets.add(name, 'unreplayed', **OPEN)
    b.write('hang-mount', '')
    a.run('move')
    pair.wait_for(lambda: b.told('mount -n'), 'a mount', WAIT)
    with subprocess.Popen(b.words('move'), env=b.environment(), text=True,
                          stderr=subprocess.PIPE) as command:
        check(any('waiting until the change' in line
                  for line in command.stderr), 'the move does not wait')
        equal(b.told('zpool export'), 0, 'exports beside the mount')
        (b.root / 'hang-mount').unlink()
        said = command.stderr.read()
    equal(command.returncode, DONE, f'exit status after {said}')
    pair.wait_for(lambda: not datasets.having('unreplayed'), 'replays', WAIT)
    equal(b.told('mount -n'), 1, 'mounts on b')


def test_after_an_export():
    """Nothing is mounted until ZFS refuses an offline."""
    site, datasets = started()
    a, b = site.nodes
    datasets.add('replica', 'unreplayed')
    a.run('move')
    pair.wait_for((b.root / 'listed').exists, 'a listing', WAIT)
    pair.stays(lambda: not b.told('mount -n'), 2, 'a mount after an export')
    a.power_cut()
    await_logs(site, 'OFFLINE')


def test_export_without_a_handover():
    """The labels may be older than the other machine's last import."""
    site = prepared()
    a, b = site.nodes
    Datasets(site).add('replica')
    a.write('hang-import', '')
    site.pair.create()
    for machine in site.nodes:
        machine.follow()
    a.says('importing pool tank')
    a.power_cut()
    pair.wait_for(lambda: b.told('zfs tank/replica'), 'the replay', WAIT)


def test_replay_ends_early():
    site, _ = started()
    a, b = site.nodes
    message = ('{},{},9,-;WARNING: ZFS replay transaction error 22, dataset {},'
               ' seq 0x5, txtype 22 \n').format
    b.write('dev/kmsg', message(4, 7, 'tanker/other')
            + message(12, 8, 'tank/user') + message(4, 9, 'tank/a b'))
    a.power_cut()
    loss = pair.wait_for(lambda: b.node.get('log-loss'), 'the loss', WAIT)
    contains(loss, ['the replay of tank/a b early'], 'the loss')
    b.serves()
    b.run('acknowledge-loss')
    b.stop_agent()
    contains(b.run('failover').splitlines()[-1], ['done'], 'a second look')
    b.write('dev/kmsg', message(4, 10, 'tank'))
    contains(b.run('failover').splitlines()[-1],
             ['served, but ZFS has ended the replay of tank early'], 'the end')
    b.run('acknowledge-loss')
    block = ('4,{},9,-;WARNING: ZFS read log block error {}, dataset {},'
             ' seq 0x3\\x0a\n').format
    b.write('dev/kmsg', block(11, errno.ENXIO, 'tank/listed')
            + block(12, errno.EBADE, 'tank/torn'))
    contains(b.run('failover').splitlines()[-1],
             ['the replay of tank/torn early'], 'after an unreadable block')


def lose_log(site, partly=False):
    site.blackout()
    for machine in site.nodes:
        machine.boot()
    for machine in site.nodes:
        machine.node.wait(WAIT, next_reason='lacks-writes')
    said = site.a.run(*ACCEPT, expect=6 if partly else DONE)
    check('nothing was lost' not in said, said)
    active = site.a if site.a.has() else site.b
    equal(active.told('zfs share') > 0, True, 'whether it serves')
    return active


def test_loss_without_a_replay():
    """The export has kept that dataset's log."""
    site, datasets = started()
    datasets.add('noauto', 'unreplayed', 'dropped')
    site.a.stop_agent()
    site.a.zpool('export', 'tank')
    active = lose_log(site)
    equal(datasets.having('dropped'), [], 'stale headers')
    check(active.node.get('log-loss'), 'no loss is on record')
    await_logs(site, 'ONLINE')


def test_loss_with_a_locked_dataset():
    site, datasets = started()
    datasets.add('secret', 'unreplayed', 'dropped', **LOCKED)
    active = lose_log(site)
    equal((site.logs(), datasets.noted()), (['FAULTED'], ['secret']),
          'the log and the notes')
    active.run('acknowledge-loss')
    pair.wait_for(lambda: not active.node.get('log-loss'), 'no record', WAIT)
    site.settle(active)

    # The next import drops nothing.  A mount by hand leaves the header.
    active.power_cut()
    active = site.other(active)
    active.says('this machine serves')
    datasets.set('secret', mounted='yes', **OPEN)
    pair.wait_for(lambda: 'secret (mounted)' in warning(active, 'stale-log'),
                  'the warning', WAIT)
    equal(active.node.get('log-loss'), '', 'the recorded loss')
    site.other(active).boot()
    datasets.set('secret', mounted='no')
    await_logs(site, 'ONLINE')
    equal((datasets.having('dropped'), datasets.noted(),
           warning(active, 'stale-log')), ([], [], ''), 'what is left')


def test_repair_resets_first():
    """The repair and the replay both find the key, in either order."""
    site, datasets = started()
    for machine in site.nodes:
        machine.write('proc/self/mounts', 'tank /tank zfs rw 0 0\n')
    datasets.add('secret', 'unreplayed', 'dropped', mountpoint='/tank/secret',
                 sync='disabled', **LOCKED)
    active = lose_log(site, partly=True)
    contains(await_warning(active, 'stale-log'), ['(locked, sync=disabled)'],
             'the warning')
    active.write('hang-mount', '')
    datasets.set('secret', sync='standard', **OPEN)
    pair.wait_for(lambda: active.told('mount -n'), 'a reset', WAIT)
    pair.stays(lambda: not active.told('zfs mount tank/secret'), 7,
               'a mount before the reset')
    (active.root / 'hang-mount').unlink()
    pair.wait_for(lambda: active.told('zfs mount tank/secret') and
                  not warning(active, 'stale-log'), 'the repair', WAIT)
    equal((datasets.having('dropped'), active.told('tank/secret /tmp -o rw')),
          ([], 1), 'the stale headers and the resets')


def test_zfs_that_clears_headers():
    site, datasets = started()
    datasets.add('secret', **LOCKED)
    for machine in site.nodes:
        machine.write('sys/module/zfs/version', '2.3.8-1\n')
    lose_log(site)
    equal(datasets.noted(), [], 'the notes')


if __name__ == '__main__':
    pair.main(test_takeover, test_key_is_loaded, test_move_during_a_replay,
              test_after_an_export, test_export_without_a_handover,
              test_replay_ends_early,
              test_loss_without_a_replay, test_loss_with_a_locked_dataset,
              test_repair_resets_first, test_zfs_that_clears_headers)
