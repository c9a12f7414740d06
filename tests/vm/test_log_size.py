"""Synchronous load on a log for which ZFS has the settings that `twinlog size`
says: no write of the log falls back to the pool.  With larger ones some do.
The writes of another pool are not counted.

TWINLOG_LOG_SECONDS: how long (20).
"""

import os
import re

from lib import pair
from lib.pair import check, equal, wait_for
from lib.vm import storage
from lib.vm.attached import kernel_is_quiet
from lib.vm.machines import SLOW, Lab
from lib.vm.storage import PARAMETERS

SECONDS = int(os.environ.get('TWINLOG_LOG_SECONDS', '20'))
IOPS = 40  # of the disk of the main pool: the writer is faster
SIZE = storage.SIZE  # MiB
# Small writes among large ones take the most of the log for what they write,
# and of one writer more than of several, which share blocks.  The file is
# small, or zfs_dirty_data_max would hold the writer back long before the log
# has much in it.
FIO = 'fio --name=load --directory=/tank/data --rw=randwrite --sync=1' \
    ' --bssplit=4k/95:64k/5 --norandommap --size=1m'


def set_limits(machine, factor=1):
    """What the answer says for /etc/modprobe.d, times FACTOR, at once."""
    said = machine.text(f'twinlog size {SIZE}MiB')
    lines = re.findall(r'^options zfs (\w+)=(\d+)$', said, re.M)
    equal([name for name, _ in lines],
          ['zfs_dirty_data_max', 'zfs_wrlog_data_max'], said)
    for name, value in lines:
        machine.run(f'echo {int(value) * factor} >{PARAMETERS}/{name}')


def keep_groups_open(machine):
    """Transaction groups end when they are full, not after five seconds: what
    is in the log depends on the limits, and not on how fast the machine is."""
    machine.run(f'echo 600 >{PARAMETERS}/zfs_txg_timeout')


def blocks(machine):
    """Blocks of the log so far: in the main pool, and on the log device."""
    counters = storage.zfs_counters(machine)
    return [counters[f'zil_itx_metaslab_{kind}_count']
            for kind in ('normal', 'slog')]


def start_load(machine, seconds):
    machine.spawn(f'{FIO} --time_based --runtime={seconds}; echo ended $?',
                  '/var/log/load')


def test_recommended():
    lab = Lab(iops=IOPS)
    storage.lone_node(lab)
    set_limits(lab.a)
    keep_groups_open(lab.a)
    storage.attach(lab.a)
    storage.create_pool(lab.a)
    before = blocks(lab.a)
    start_load(lab.a, SECONDS)
    said = lab.a.text('twinlog size tank')
    wait_for(lambda: 'ended' in lab.a.text('tail -n 1 /var/log/load'),
             'the load has ended', 10 * SECONDS + SLOW, SECONDS / 100)
    equal(lab.a.text('tail -n 1 /var/log/load'), 'ended 0',
          lab.a.text('cat /var/log/load'))
    to_pool, to_log = (b - a for a, b in zip(before, blocks(lab.a)))
    held = storage.zfs_counters(lab.a)['dmu_tx_wrlog_delay']
    print(f'{SECONDS} s on {SIZE} MiB: {to_log} blocks to the log, {to_pool}'
          f' to the pool; {held} writes were held back\n{said}', flush=True)
    check(to_log > 0, 'the load wrote to the log')
    equal(to_pool, 0, 'blocks that fell back to the pool')
    check(' blocks that found no room in a log: 0\n' in said, said)
    # zpool counts what is in groups that have ended: so end one.
    lab.a.run(f'dd if=/dev/zero of={storage.DATA}/last bs=64k count=9'
              ' conv=fsync && zpool sync tank')
    said = lab.a.text('twinlog size tank --seconds 0.05')
    check(re.search(r'at most [1-9]\d* [MK]iB$', said, re.M), said)
    storage.log_is_whole(lab.a)
    kernel_is_quiet(lab.a)

    # The limits are what does it.
    set_limits(lab.a, 64)
    start_load(lab.a, SLOW)
    wait_for(lambda: blocks(lab.a)[0] > before[0],
             'a log that is too small for the limits is full', SLOW, 1)
    wait_for(lambda: re.search(r'no room in a log: [1-9]',
                               lab.a.text('twinlog size tank')),
             'twinlog size reports the full log', SLOW / 4, 1)


def test_other_pool():
    """A pool without a log takes synchronous writes while tank is idle."""
    machine = storage.lone_node(Lab())
    storage.attach(machine)
    storage.create_pool(machine)
    machine.run('truncate -s 128M /tmp/other &&'
                ' zpool create -o cachefile=none other /tmp/other')
    machine.spawn(f'{FIO.replace(storage.DATA, "/other")} --time_based'
                  f' --runtime={SLOW}', '/var/log/load')
    wait_for(lambda: blocks(machine)[0] > 9, 'the other pool writes', SLOW, 1)
    before = blocks(machine)[0]
    said = machine.text('twinlog size tank')
    print(said, flush=True)
    check(blocks(machine)[0] > before, 'the other pool has written meanwhile')
    count = 0 if storage.zfs_version(machine) >= (2, 2) else 'unknown'
    check(f' blocks that found no room in a log: {count}\n' in said, said)


if __name__ == '__main__':
    pair.main(test_recommended, test_other_pool)
