"""The kinds of work, and how a seed deals them."""

import random

from lib.vm import bonded, hangs, multipath, site, zfs_root
from lib.vm.life import data_work, disk_work, machine_work
from lib.vm.life.disk_work import adding, removing

RESTARTS = {
    'reboot': machine_work.reboot,
    'upgrade': machine_work.upgrade,
    'reinstall': machine_work.reinstall,
}
CHANGES = {
    'add-mirror': disk_work.add_mirror,
    'add-unannounced': disk_work.add_unannounced,
    'add-raidz': adding('', 'raidz1', 3),
    'add-draid': adding('', 'draid1:2d:1s', 4),
    'add-special': adding('special', 'mirror', 2),
    'add-dedup': adding('dedup', 'mirror', 2),
    'add-log': adding('log'),
    'add-cache': adding('cache'),
    'add-spare': adding('spare'),
    'attach': disk_work.attach,
    'replace': disk_work.replace,
    'replace-arbiter': disk_work.replace_arbiter,
    'remove-vdev': removing(('', 'special', 'dedup'), disk_work.add_mirror),
    'remove-disk': removing(('log', 'cache', 'spare'), adding('spare')),
    'grow': disk_work.grow,
    'dataset': data_work.dataset,
    'zvol': data_work.zvol,
    'key': data_work.key,
    'change-key': data_work.change_key,
    'typed-key': data_work.typed_key,
    'export': data_work.export,
}
DISK_FAULTS = {
    'local-cache': disk_work.local_auxiliary('cache'),
    'local-spare': disk_work.local_auxiliary('spare'),
    'local-side': disk_work.local_side,
    'local-special': disk_work.local_vdev('special'),
    'local-log': disk_work.local_vdev('log'),
    'offline': disk_work.offline,
    'dead-disk': disk_work.dead_disk,
    'lose-shelf': disk_work.lose_shelf,
    'lose-path': disk_work.lose_path,
}
TROUBLES = {
    'fill': data_work.fill,
    'restart-network': machine_work.restart_network,
    'stop-nfsd': machine_work.stop_nfsd,
    'lose-port': machine_work.lose_port,
}
STANDBY_FAULTS = {
    'reload': machine_work.reload,
    'no-zfs': machine_work.no_zfs,
    'old-zfs': machine_work.old_zfs,
    'no-agent': machine_work.no_agent,
    'no-nfs': machine_work.no_nfs,
    'importer': machine_work.importer,
}
# Their order in a round.  A restart after a change would hide a stale standby.
SUITS = (RESTARTS, CHANGES, DISK_FAULTS, TROUBLES, STANDBY_FAULTS)
STEPS = {name: step for suit in SUITS for name, step in suit.items()}
COMMON = ('plug', 'plug', 'plug', 'cut', 'move')  # each site also gets a hang
FAILURES = {*COMMON, *hangs.KINDS}
HAND = 16  # steps on each site

# Each site, and the steps that it always gets.
SITES = {
    'mirrors': (site.Site, ['remove-vdev', 'grow', 'lose-shelf']),
    'raidz': (zfs_root.Site, ['add-raidz', 'add-draid', 'lose-path']),
    'multipath': (multipath.Site, ['add-mirror', 'grow', 'lose-path']),
    'bonded': (bonded.Site, ['restart-network', 'lose-port', 'export']),
}
# Not for every site: ZFS removes no vdev from a pool with raidz or dRAID.
RESERVED = ('remove-vdev', 'add-raidz', 'add-draid', 'lose-port')
# Not with a root on ZFS.
UNLOADING = {'no-zfs', 'old-zfs'}
# Not before a hang: by rule U3, the standby must read every open data disk.
ONE_SIDED = {'local-side', 'lose-path'}


def hands(seed):
    """One for each site; together they have every step."""
    shuffler = random.Random(seed)
    deck = [name for name in STEPS if name not in RESERVED]
    while True:
        shuffler.shuffle(deck)
        dealt = []
        for index, (_, own) in enumerate(SITES.values()):
            cut = index * len(deck) // len(SITES)
            dealt += [list(dict.fromkeys(own + deck[cut:] + deck))[:HAND]]
        if all(has_room(hand, len(COMMON)) for hand in dealt) and \
                not UNLOADING & set(dealt[list(SITES).index('raidz')]):
            assert set().union(*dealt) == set(STEPS), 'HAND is too small'
            return dict(zip(SITES, dealt))


def has_room(names, rounds):
    """A round has at most one fault of the disks and one of the standby."""
    return all(len(suit.keys() & names) <= rounds
               for suit in (DISK_FAULTS, STANDBY_FAULTS))


def hangs_of(site_name, seed):
    """Together the sites have every kind."""
    kinds = random.Random(seed).sample(list(hangs.KINDS), len(hangs.KINDS))
    return kinds[list(SITES).index(site_name)::len(SITES)]


def deal(site_name, seed):
    """The class of the site, and its rounds: steps, and then a failure."""
    hand = hands(seed)[site_name]
    shuffler = random.Random(f'{site_name} {seed}')
    failures = [*COMMON, *hangs_of(site_name, seed)]
    count = len(failures)
    while True:
        shuffler.shuffle(hand)
        rounds = [hand[first::count] for first in range(count)]
        if not all(has_room(names, 1) for names in rounds):
            continue
        plan = list(zip(rounds, shuffler.sample(failures, count)))
        if not any(failure in hangs.KINDS and ONE_SIDED & set(names)
                   for names, failure in plan):
            break
    return SITES[site_name][0], [
        [name for suit in SUITS for name in names if name in suit] + [failure]
        for names, failure in plan]
