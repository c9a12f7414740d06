"""The active machine loses its power under fsync load; the other one is
promoted, attaches the volume and imports the pool, and every file whose fsync
returned is there.  Then it is the other one's turn.

TWINLOG_POWER_CUTS: how many (2).
TWINLOG_BULK_CUTS: how many more, with large files that go in place (0).
TWINLOG_PIECE_CUTS: how many more, while small files overtake large ones (0).
TWINLOG_DEVICES: those of a and of b, such as "ublkb0 nbd0"; by default the
first free ones.
"""

import os
import random
import time

from lib import pair
from lib.pair import check, wait_for
from lib.vm import storage
from lib.vm.attached import in_pieces, in_place
from lib.vm.machines import SLOW, Lab

# A takeover waits so long for the next word of the machine that was cut.
DEADLINE = {'deadline': 10}
QUEUE = 'zfs_vdev_sync_write_max_active'
CUTS = int(os.environ.get('TWINLOG_POWER_CUTS', '2'))
BULK_CUTS = int(os.environ.get('TWINLOG_BULK_CUTS', '0'))
PIECE_CUTS = int(os.environ.get('TWINLOG_PIECE_CUTS', '0'))
DEVICES = {name: f'--device /dev/{device}' for name, device
           in zip('ab', os.environ.get('TWINLOG_DEVICES', '').split())}


def write_bulk(machine, number):
    """No transaction group comes by time, so that the files need the log."""
    machine.run(f'echo 3600 >{storage.PARAMETERS}/zfs_txg_timeout &&'
                ' zpool sync tank')
    before = in_place(machine)
    storage.write_files(machine, f'bulk{number}')
    wait_for(lambda: in_place(machine) > before, 'writes in place', SLOW, 0.2)
    print(f'cut {number}: {in_place(machine) - before} writes in place')


def limit(lab, rate):
    for each in lab.nodes:
        lab.space.run('tc', 'qdisc', 'replace', 'dev', f'cable-{each.name}',
                      'root', 'tbf', 'rate', rate, 'burst', '8kb', 'latency',
                      '2s')


def write_beside_bulk(lab, machine, number):
    """Small files to one dataset and large ones to another, over a full link.
    The judge finds the large ones through links."""
    limit(lab, '5mbit')
    other, bulk = f'tank/other{number}', f'bulk{number}'
    machine.run(f'echo 3600 >{storage.PARAMETERS}/zfs_txg_timeout &&'
                f' echo 100 >{storage.PARAMETERS}/{QUEUE} &&'
                f' zfs create {other} && for n in 0 1 2 3; do'
                f' ln -s /{other}/{bulk}-$n {storage.DATA}; done &&'
                ' zpool sync tank')
    before = in_pieces(machine)
    storage.start_shared_writer(machine, f'cut{number}')
    machine.spawn(f'fsync-writer write /{other} {bulk} {storage.RELAY} 4',
                  '/var/log/bulk')
    wait_for(lambda: in_pieces(machine) > before + 50, 'writes in pieces', SLOW,
             0.2)
    print(f'cut {number}: {in_pieces(machine) - before} writes in pieces')


def cut(lab, active, number):
    """One power cut of ACTIVE, at a random moment."""
    if number > CUTS + BULK_CUTS:
        write_beside_bulk(lab, active, number)
    elif number > CUTS:
        write_bulk(active, number)
    else:
        storage.write_files(active, f'cut{number}')
    time.sleep(random.random())
    active.power_cut()
    if number > CUTS + BULK_CUTS:
        limit(lab, '1gbit')
    survivor = lab.other(active)
    began = time.monotonic()
    storage.fail_over(survivor, DEVICES.get(survivor.name, ''))
    took = time.monotonic() - began
    count = storage.nothing_is_lost(survivor)
    print(f'cut {number}: {survivor.name} took over in {took:.1f} s,'
          f' {count} files acknowledged so far, 0 lost', flush=True)
    return survivor


def test_power_cut():
    lab = Lab().start()
    storage.create_pair(lab, **DEADLINE)
    storage.attach(lab.a, DEVICES.get('a', ''))
    storage.create_pool(lab.a)
    active = lab.a
    for number in range(1, CUTS + BULK_CUTS + PIECE_CUTS + 1):
        survivor = cut(lab, active, number)
        check(storage.pool_is_healthy(survivor), 'the pool is healthy')
        active.start()
        storage.start_node(active, **DEADLINE)
        storage.await_pair(survivor)
        active = survivor


if __name__ == '__main__':
    pair.main(test_power_cut)
