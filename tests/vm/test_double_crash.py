"""Both machines lose their power at once: the device says that its content was
lost and is not served, and ZFS imports the pool only where it is told to do
without the log's writes."""

import struct

from lib import pair, printed
from lib.pair import REFUSED, check, contains, equal
from lib.vm import storage
from lib.vm.machines import Lab
from lib.vm.storage import PATIENT, VOLUME

IMPORT = 'zpool import -f -o cachefile=none -d /dev/vda1'


def crash(lab):
    for machine in lab.nodes:
        machine.power_cut()
    lab.start()
    for machine in lab.nodes:
        storage.start_node(machine, **PATIENT)
    storage.await_states(lab.a, 'Connected')


def missing_log(machine):
    missing = machine.text('zpool status -P tank')
    contains(missing, ['UNAVAIL'], 'zpool status')
    return next(line.split()[0] for line in missing.splitlines()
                if 'UNAVAIL' in line and 'was' in line)


def serves_again(machine):
    check(storage.pool_is_healthy(machine), 'the pool is healthy')
    storage.log_is_whole(machine)
    storage.write_files(machine, 'again')
    equal(storage.pool_is_healthy(machine), True, 'the pool is healthy')


def test_both():
    lab = Lab().start()
    storage.pool_under_load(lab, 'double', **PATIENT)
    crash(lab)
    for machine in lab.nodes:
        said = storage.twinlog(machine, 'status')
        contains(said, ['disk:Empty', 'NO REACHABLE COPY'], 'status')
        contains(storage.attach(machine, expect=REFUSED), ['primary'],
                 'attach')
        contains(storage.twinlog(machine, f'promote {VOLUME}', REFUSED),
                 ['empty'], 'promote')
        refused = machine.run(f'{IMPORT} tank 2>&1', may_fail=True)
        check(refused.status != 0, f'imported without its log: {refused}')
        contains(refused.output.decode(), ['missing'], 'zpool import')

    # A blank log is no log either.
    storage.twinlog(lab.a, f'promote {VOLUME} --force')
    storage.await_pair(lab.a)
    storage.attach(lab.a)
    refused = lab.a.run(f'{IMPORT} -d {storage.NAME} tank 2>&1',
                        may_fail=True)
    check(refused.status != 0, f'imported with a blank log: {refused}')

    recipe, = printed.examples('twinlog-recovery', 'Importing without the log')
    for line in recipe.replace('=none', '=none -d /dev/vda1').splitlines():
        if 'OLD-LOG-DEVICE' in line:
            line = line.replace('OLD-LOG-DEVICE', missing_log(lab.a))
        lab.a.run(line)
    serves_again(lab.a)


def test_partition():
    """The log is on a partition.  Its label is whole again for the next
    failover."""
    lab = Lab().start()
    storage.create_pair(lab, **PATIENT)
    table = struct.pack('<4xB3xII48x2s', 0x83, 256, 24000, b'\x55\xaa')
    divide = (f'echo {table.hex()} | xxd -r -p | dd of={storage.NAME} bs=1'
              f' seek=446 conv=fsync && blockdev --rereadpt {storage.NAME} &&'
              ' udevadm settle')
    storage.attach(lab.a)
    lab.a.run(divide)
    storage.create_pool(lab.a, f'{storage.NAME}-part1')
    crash(lab)
    accept = f'twinlog failover {VOLUME} --accept-loss --share "" --search' \
        ' "/dev/vda1 /dev/disk/by-id" 2>&1'
    contains(lab.b.run(accept, may_fail=True).output.decode(),
             ["create the volume's partitions"], 'the first run')
    lab.b.run(f'{divide} && {accept}')
    serves_again(lab.b)
    storage.await_pair(lab.b)
    lab.b.power_cut()
    storage.fail_over(lab.a)
    storage.nothing_is_lost(lab.a)


def test_small_sectors():
    """nbd-client without -b has given the log ashift=9."""
    lab = Lab().start()
    storage.create_pair(lab, **PATIENT)
    lab.a.run(f'nbd-client -unix {storage.SOCKET} /dev/nbd1 && zpool create -o'
              ' cachefile=none tank /dev/vda1 log /dev/nbd1 &&'
              ' zfs create tank/data')
    crash(lab)
    lab.a.run(f'twinlog failover {VOLUME} --accept-loss --share "" --search'
              ' /dev/vda1')
    equal(lab.a.text('blockdev --getss /dev/nbd1'), '512', 'the sector size')
    storage.write_files(lab.a, 'again')
    check(storage.log_writes(lab.a) > 30, 'the log is used')
    check(storage.pool_is_healthy(lab.a), 'the pool is healthy')


if __name__ == '__main__':
    pair.main(test_both, test_partition, test_small_sectors)
