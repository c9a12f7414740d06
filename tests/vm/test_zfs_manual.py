"""What the manual says of ZFS itself, for the version in the machine
(TWINLOG_ZFS): what a written byte takes of the log, sector sizes, import -m."""

import contextlib

from lib import pair
from lib.pair import MIB, check, equal
from lib.vm import storage
from lib.vm.machines import Lab
from lib.vm.storage import DATA, DEVICE, PARAMETERS, SOCKET

# Of fio; K until OpenZFS 2.2.3, and from 2.2.4 on.
LOADS = (
    ('--bs=512', 8, 8),
    ('--bs=4k', 3, 2),
    ('--bs=8k', 1.5, 1.5),
    ('--bs=16k', 2.3, 1.3),
    ('--bs=32k', 1.1, 1.1),
    ('--bs=128k', 1.1, 1.1),
    ('--bssplit=4k/95:64k/5', 6.5, 3),
    ('--bssplit=4k/80:96k/20', 6.5, 3),
)
ROUNDING = 1.05
# ashift= of a pool on sectors of 512 bytes (0: not given), the client, and the
# ashift that the log gets.
SECTORS = ((0, 'attach', 12), (9, 'nbd-client', 9), (9, 'attach', 9),
           (12, 'nbd-client', 12), (13, 'attach', 13))


def is_new(machine):
    return storage.zfs_version(machine) >= (2, 2, 4)


def ratios(machine, load):
    """K by the space of the log, and by the counter that 2.2 has brought."""
    before = storage.zfs_counters(machine)
    machine.run('zpool sync tank && fio --name=load --sync=1 --rw=randwrite'
                f' --filename={DATA}/file --norandommap --size=2m --thread'
                f' --io_size=1g --number_ios=300 {load}')
    # This ends one transaction group, whose blocks are not free before two
    # more have ended.
    said = machine.text('zfs set test:group=end tank && zpool list -Hpv tank')
    space = int(said.splitlines()[-1].split()[2])
    grown = {name.removeprefix('zil_itx_'): value - before[name]
             for name, value in storage.zfs_counters(machine).items()}
    data = grown['copied_bytes'] + grown['needcopy_bytes']
    return space / data, grown.get('metaslab_slog_alloc', space) / data


def check_table(machine):
    machine.run(f'cd {PARAMETERS} && echo 3600 >zfs_txg_timeout && echo'
                f' {1024 * MIB} | tee zfs_dirty_data_max zfs_wrlog_data_max')
    storage.create_pool(machine)
    machine.run(f'dd if=/dev/zero of={DATA}/file bs=1M count=2')
    column, wrong = is_new(machine), []
    for load, *table in LOADS:
        space, counted = ratios(machine, load)
        print(f'{load}: K is {space:.2f}, counted {counted:.2f}', flush=True)
        if not (1 < space < table[column] * ROUNDING
                and 1 / ROUNDING < counted / space < ROUNDING):
            wrong.append(load)
    said = machine.text('twinlog size tank --seconds 0.05')
    check('a log with room for 80 MiB' in said, said)
    destroy_pool(machine)
    equal(wrong, [], 'loads that are not as in the table')


def add_log(machine, pool, client, log):
    """LOG is the ashift that it would get by itself; the one that it has."""
    options = ''
    if is_new(machine) and pool == 0:
        said = machine.text(f'! zpool add tank log {DEVICE}')
        check('different physical sector sizes is not allowed' in said, said)
    if is_new(machine) and pool < 12 and client == 'attach':
        options, log = '--allow-ashift-mismatch -o ashift=12', 12
    machine.run(f'zpool add {options} tank log {DEVICE}')
    return log


@contextlib.contextmanager
def connected(machine, client, log=12):
    """The volume has a log with this ashift, or none."""
    if client == 'attach':
        storage.attach(machine, f'--device {DEVICE}')
    else:
        machine.run(f'nbd-client -unix {SOCKET} {DEVICE}')
    equal(int(machine.text(f'blockdev --getss {DEVICE}')),
          4096 if client == 'attach' and log >= 12 else 512, 'sectors')
    yield
    machine.run('udevadm settle')
    if client == 'attach':
        storage.detach(machine)
    else:
        machine.run(f'nbd-client -d {DEVICE}')


def destroy_pool(machine):
    machine.run(f'zpool destroy tank && zpool labelclear -f {DEVICE}')


def write_to_log_only(machine):
    """And export the pool.  One that is frozen ends no transaction group."""
    machine.run('head -c 70001 /dev/urandom >/tmp/file &&'
                ' dd if=/tmp/file of=/tank/first conv=fsync &&'
                ' zpool freeze tank &&'
                ' dd if=/tmp/file of=/tank/file conv=fsync &&'
                ' zpool export tank')


def check_sectors(machine):
    """A log that one client has written is replayed through the other."""
    for pool, client, log in SECTORS:
        with connected(machine, client):
            machine.run(f'zpool create -f -o ashift={pool} tank /dev/vda1')
            log = add_log(machine, pool, client, log)
            machine.run(f'zdb -l {DEVICE} | grep "ashift: {log}$"')
            write_to_log_only(machine)
        other = 'nbd-client' if client == 'attach' else 'attach'
        with connected(machine, other, log):
            storage.import_pool(machine, DEVICE)
            machine.run('cmp /tmp/file /tank/file')
            machine.run('zpool status tank | grep -E "nbd0 +ONLINE +0 +0 +0"')
            destroy_pool(machine)
        print(f'ashift={log} by {client}: replayed', flush=True)


def check_missing_log(machine):
    machine.run('modprobe brd rd_nr=2 rd_size=131072')
    machine.run(f'zpool create -f tank /dev/vda1 log {DEVICE}'
                ' spare /dev/ram0 cache /dev/ram1')
    write_to_log_only(machine)
    machine.run(f'zpool labelclear -f {DEVICE}')
    command = 'zpool import -f -d /dev/vda1 -d /dev/ram0 -d /dev/ram1'
    said = machine.text(f'! {command} tank')
    check("use '-m'" in said, said)
    said = machine.text(f'{command} -m tank && zpool status tank')
    machine.run('test ! -e /tank/file')
    equal(['ram0' in said, 'ram1' in said], [is_new(machine)] * 2,
          f'spare and cache device in {said}')


def test_manual():
    machine = storage.lone_node(Lab())
    with connected(machine, 'attach'):
        check_table(machine)
    check_sectors(machine)
    storage.attach(machine, f'--device {DEVICE}')
    check_missing_log(machine)


if __name__ == '__main__':
    pair.main(test_manual)
