"""Datasets that nobody mounts after a takeover keep their fsynced files through
a shutdown of both machines, and do not keep a pool from being served after a
lost log.

ZFS commits no transaction group by itself, so the files are only in the log.
"""

from lib import pair
from lib.pair import check, equal, wait_for
from lib.vm import storage, takeover, write_through
from lib.vm.machines import SLOW
from lib.vm.site import Site
from lib.vm.storage import VOLUME
from lib.vm.unmounted import has_files, write

SAVED = f'/var/lib/twinlog/{VOLUME}.state.saved'
KEY = 'printf %064d 7 |'
LOAD_KEY = f'{KEY} zfs load-key tank/locked'
BLOCK = 'dd of=/dev/zvol/tank/disk bs=4k conv=sync,fsync oflag=direct'
DATASETS = {
    'noauto': 'canmount=noauto',
    'legacy': 'mountpoint=legacy',
    'none': 'mountpoint=none',
    'off': 'canmount=off',
    'locked': 'encryption=on -o keyformat=hex',
}


def new_site():
    site = takeover.install(Site())
    takeover.each(site.nodes, write_through.hold_txgs)
    takeover.set_up(site)
    for name, options in DATASETS.items():
        site.a.run(f'{KEY} zfs create -u -o {options} tank/{name}')
    return site


def server(site):
    return wait_for(lambda: next(
        (machine for machine in site.nodes
         if machine.is_on() and takeover.has_address(machine)), None),
        'a machine serves', SLOW / 2, 2)


def warning(machine, reason):
    return next((one['text'] for one in
                 takeover.status(machine)['takeover-warnings']
                 if one['reason'] == reason), '')


def await_warning(machine, reason):
    text = wait_for(lambda: warning(machine, reason), reason, SLOW / 4, 3)
    print(text, flush=True)
    check('tank/locked (locked)' in text and text.count('tank/') == 1, text)


def power_off(site, groups):
    for group in groups:
        takeover.each(group, lambda machine: machine.turn_off('poweroff'))
    takeover.each(site.nodes, lambda machine: machine.start())
    active = server(site)
    takeover.await_pair(active)
    equal(takeover.status(active)['log-loss'], '', 'the reported loss')
    for machine in site.nodes:
        machine.wait(f'test ! -e {SAVED}')
    return active


def test_unmounted():
    site = new_site()
    a, b = site.nodes
    write(a, DATASETS, 'first')
    a.power_cut()
    takeover.await_service(b)
    await_warning(b, 'unreplayed')
    a.start()
    takeover.await_pair(b)
    active = power_off(site, [[b], [a]])
    await_warning(active, 'unreplayed')

    # Nobody has mounted any of them.
    active.run(LOAD_KEY)
    wait_for(lambda: not warning(active, 'unreplayed'), 'a replay', SLOW / 4, 3)
    write_through.switch(active, 'on')
    has_files(active, DATASETS, 'first')


def test_power_cut():
    """Nothing but the agent replays: write-through shows that it has."""
    site = new_site()
    a, b = site.nodes
    for machine in site.nodes:
        machine.run(f'{KEY} cat >/etc/tank.key && sync /etc/tank.key')
    a.run('zfs set keylocation=file:///etc/tank.key canmount=noauto'
          ' tank/locked && zfs create -V 8M tank/disk &&'
          ' zfs create -o encryption=on -o keyformat=hex'
          ' -o keylocation=file:///etc/tank.key tank/secret && zvol_wait')
    takeover.warnings(a)
    # The last close of a zvol commits a transaction group.
    a.spawn('sleep 3600 </dev/zvol/tank/disk', '/dev/null')
    a.run(f'echo start | {BLOCK} && zpool sync')
    names = [*DATASETS, 'secret']
    write(a, names, 'first')
    txg = write_through.txg(a)
    a.run(f'echo first | {BLOCK}')
    equal(write_through.txg(a), txg, 'the transaction group')
    a.power_cut()
    takeover.await_service(b)
    b.run(f'twinlog wait {VOLUME} --for WriteThrough --timeout {SLOW // 2}')
    equal(b.text('zfs list -H -o mounted tank/locked tank/secret'
                 ).split(), ['no', 'yes'], 'the mounts')
    b.run('zvol_wait && head -n 1 /dev/zvol/tank/disk | grep -ax first')
    has_files(b, names, 'first')
    equal(takeover.status(b)['log-loss'], '', 'the loss')


def test_lost_log():
    site = new_site()
    a, b = site.nodes
    write(a, DATASETS, 'lost')
    # As if b had no time for the replay.
    b.run('mount --bind /bin/false "$(command -v unshare)"')
    a.power_cut()
    takeover.await_service(b)
    b.power_cut()
    takeover.each(site.nodes, lambda machine: machine.start())
    wait_for(lambda: all('--accept-loss' in takeover.status(one)['next-text']
                         for one in site.nodes), 'the refusal', SLOW / 4, 3)
    said = b.run(f'{write_through.ACCEPT} 2>&1', may_fail=True).output.decode()
    print(said, flush=True)
    active = server(site)
    equal([log[0] for log in storage.logs_of_pool(active)], ['FAULTED'],
          'the states of the logs')
    await_warning(active, 'stale-log')
    takeover.await_pair(active)

    # Neither the next import -m nor a stale header drops these.
    unlocked = [name for name in DATASETS if name != 'locked']
    write(active, unlocked, 'second')
    active.power_cut()
    active = site.other(active)
    takeover.await_service(active)
    has_files(active, unlocked, 'second')

    active.run(LOAD_KEY)
    site.other(active).start()
    takeover.await_pair(active)
    takeover.await_log(active)
    equal(warning(active, 'stale-log'), '', 'the warning')
    takeover.await_ready(active)
    write(active, ['locked'], 'third')
    active.power_cut()
    active = site.other(active)
    takeover.await_service(active)
    active.run(LOAD_KEY)
    has_files(active, ['locked'], 'third')


if __name__ == '__main__':
    pair.main(test_unmounted, test_power_cut, test_lost_log)
