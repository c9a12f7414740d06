"""The disk layer of the takeover against a real kernel: labels that OpenZFS has
written, and reservations on two SCSI targets, through multipathd, and for NVMe.

One machine plays both.  Each of its paths to a disk is an initiator of its own.
"""

import json
import os

from lib import disk_layer, pair
from lib.disk_layer import take_and_give_back
from lib.pair import check, contains, equal
from lib.vm import machines, one_guest, scsi
from lib.vm.storage import on_whole_disks

LINKS = '/dev/disk/by-path'
MORE_PATHS = (11, 21)  # the SCSI ids of two more paths to the first disk
LABEL = 256 * pair.KIB
NVME = '/dev/nvme0n1'


class Machine(machines.Machine):
    def devices(self):
        words = [*super().devices(), '-device', 'virtio-scsi-pci',
                 '-blockdev', 'driver=null-co,node-name=null',
                 '-device', 'nvme,drive=null,serial=null']
        for lun in self.lab.target.luns:
            words += ['-blockdev', scsi.backend('a', lun),
                      '-device', json.dumps(scsi.device(lun))]
        for number in MORE_PATHS:
            backend = scsi.backend('a', 1).replace('=lun1', f'=lun{number}')
            words += ['-blockdev', f'{backend}{number}',  # the initiator's name
                      '-device', json.dumps(scsi.device(number))]
        return words

    def put(self, file, path):
        with open(file, 'rb') as source:
            self.run(f'cat >{path} && chmod +x {path}', data=source.read())

    def link(self, scsi_id):
        return self.text(f'udevadm settle; ls {LINKS}/*-scsi-0:0:{scsi_id}:0')

    def node(self, link):
        return self.text(f'basename $(readlink -f {link})')

    def cache(self, node):
        return self.text(f'cat /sys/block/{node}/queue/write_cache')

    def replug(self, scsi_id):
        """The kernel meets the disk as it does at a boot."""
        device = f'/sys/block/{self.node(self.link(scsi_id))}/device'
        self.run(f'host=$(readlink -f {device}/../..); echo 1 >{device}/delete;'
                 f' echo 0 {scsi_id} 0 | tee $host/scsi_host/*/scan')
        self.wait(f'ls {LINKS}/*-scsi-0:0:{scsi_id}:0')
        return self.node(self.link(scsi_id))


class Lab(machines.Lab):
    machine = Machine
    target = None

    def start(self):
        self.target = scsi.Target(self, 4)
        self.target.export()
        self.a.start()
        self.a.put(disk_layer.PROGRAM, '/bin/twinlog-disks')
        self.a.run('modprobe -a crct10dif_generic crc64_rocksoft_generic'
                   ' virtio_scsi sd_mod nvme')
        self.a.wait(f'[ $(ls {LINKS}/*-scsi-* | wc -l) = 6 ] && ls {NVME}')
        return self.a

    def stop(self):
        super().stop()
        if self.target is not None:
            self.target.stop()


class Side(one_guest.Side):
    def pool(self, search=LINKS, how='scan', **keywords):
        (pool,) = self.call(how, search, **keywords)
        return pool


def places(pool):
    return [(leaf['path'], leaf['whole'], leaf['child'], leaf['needed'])
            for leaf in pool['leaves']]


def labels(machine):
    a = Side(machine, 'a')
    disks = [machine.link(scsi_id) for scsi_id in (2, 3, 4)]
    nodes = [machine.node(disk) for disk in disks]
    raidz = [(f'{disk}-part1', disk, child, 2)
             for child, disk in enumerate(disks)]
    on_whole_disks(machine, "zpool create -o cachefile=none -m none 'tank two'"
                   f' raidz {" ".join(disks)}')
    pool = a.pool()
    print(f'  a scan takes {a.milliseconds} ms')
    equal((pool['name'], pool['label'], pool['hostname'], places(pool)),
          ('tank two', 'active', 'a', raidz), 'the pool')
    equal(pool['guid'], machine.text('zpool get -H -o value guid'), 'its GUID')

    machine.run('zpool export -a && udevadm settle')
    equal(a.pool()['label'], 'exported', 'after an export')
    (log,) = a.call('log', f'/dev/{nodes[0]}')  # which has no "-part1"
    equal((log['guid'], log['log']), (pool['guid'], 'exported'), 'as a log')

    # The first disk misses an import, and its label still says "exported".
    state = f'/sys/block/{nodes[0]}/device/state'
    machine.run(f'echo offline >{state} && zpool import -N -o cachefile=none'
                f" -d {LINKS} 'tank two' && echo running >{state}")
    equal(a.pool(disks[0])['label'], 'exported', 'the stale disk alone')
    equal(a.pool()['label'], 'active', 'all disks')
    machine.run('zpool export -a && udevadm settle')

    # Labels 0 and 1 of the last disk are damaged; then all four.
    part = f'{disks[2]}-part1'
    size = int(machine.text(f'blockdev --getsize64 {part}')) // LABEL * LABEL
    for offsets, found in (((0, LABEL), True),
                           ((size - 2 * LABEL, size - LABEL), False)):
        for offset in offsets:
            machine.run(f'echo x | dd of={part} bs=1 seek={offset + 100000}'
                        ' conv=fsync')
        equal(a.pool()['leaves'][2]['found'], found, 'a wrong checksum')

    # The other machine partitions a disk: here, through another path.
    other, same = machine.link(21), machine.link(1)
    on_whole_disks(machine, 'zpool create -o cachefile=none -m none new'
                   f' {other} && zpool export new')
    equal(a.call('scan', same), [], 'the kernel knows no partition')
    identity = f'stat -c %i /sys/block/{nodes[1]}/{nodes[1]}9'
    before = machine.text(identity)
    pools = a.call('reread', f'{same} {disks[1]}')
    equal(sorted(pool['name'] for pool in pools), ['new', 'tank two'], 'pools')
    equal(machine.text(identity), before, 'a disk that has not changed')


def tgt(machine):
    """It has neither APTPL nor PREEMPT AND ABORT."""
    a, b = Side(machine, 'a', machine.link(1)), \
        Side(machine, 'b', machine.link(21))
    take_and_give_back(a, b, Side.writes)

    b.expect('register')
    b.expect('reserve')
    node = machine.replug(1)
    equal(machine.cache(node), 'write through', 'a disk that is reserved')
    took = 0
    for command in ('register', 'read', 'preempt', 'read'):
        a.expect(command)
        took += a.milliseconds
    print(f'  a fence of one disk takes {took} ms')
    equal(machine.cache(node), 'write back', 'after the registration')
    a.expect('clear')
    contains(Side(machine, 'a', '/dev/vda').send('supported')[0], ['neither'],
             'a disk of virtio')


def lio(machine):
    """It has APTPL.  Nothing is preempted here: behind tcm_loop, the target of
    Linux 6.1 deadlocks in PREEMPT AND ABORT.
    """
    machine.run('''set -e
        modprobe -a configfs target_core_mod target_core_file tcm_loop
        mount -t configfs none /sys/kernel/config
        mkdir -p /var/target/pr /etc/target/pr
        disk=/sys/kernel/config/target/core/fileio_0/disk
        mkdir -p $disk
        echo fd_dev_name=/tmp/lio,fd_dev_size=1048576 >$disk/control
        echo 1 >$disk/enable
        echo 1234 >$disk/wwn/vpd_unit_serial
        for i in 1 2; do
          port=/sys/kernel/config/target/loopback/naa.500000000000000$i/tpgt_1
          mkdir -p $port/lun/lun_0
          echo naa.500000000000001$i >$port/nexus
          ln -s $disk $port/lun/lun_0/disk
        done''')
    nodes = 'ls -d /sys/devices/tcm_loop_0/*/host*/target*/*/block/*'
    machine.wait(f'[ $({nodes} | wc -l) = 2 ]')
    a, b = (Side(machine, name, '/dev/' + os.path.basename(node))
            for name, node in zip('ab', machine.text(nodes).split()))
    equal(a.send('supported'), [], 'what the disk lacks')
    b.expect('register')
    contains(machine.text(f'sg_persist -n -i -c {b.disks[0]}'), ['(PTPL_A): 1'],
             'the key survives a power loss')
    b.expect('reserve')
    a.sees('peer: peer')
    check(b.writes() and not a.writes(), 'only b can write')
    b.expect('clear')
    a.sees('none:')


def start_multipathd(machine, nodes, defaults):
    machine.run('modprobe -a dm_multipath dm_service_time; mkdir -p'
                ' /etc/multipath; cat >/etc/multipath.conf', data=f'''
        defaults {{
          find_multipaths no
          uid_attribute ""
          {defaults}
        }}
        blacklist {{
          devnode "!^({"|".join(nodes)})$"
        }}\n'''.encode())
    machine.spawn('exec multipathd -d', '/tmp/multipathd.log')
    machine.wait('multipathd show maps | grep dm-0')


def multipath(machine):
    a, b = Side(machine, 'a', '/dev/dm-0'), Side(machine, 'b', machine.link(21))
    on_whole_disks(machine, 'zpool create -f -o cachefile=none -m none many'
                   f' {b.disks[0]} && zpool export many')
    b.expect('register')
    b.expect('reserve')
    paths = [machine.replug(scsi_id) for scsi_id in (1, 11)]
    start_multipathd(machine, paths, '')
    machine.run('DM_DISABLE_UDEV=1 kpartx -a /dev/dm-0')
    equal([machine.cache(node) for node in ('dm-0', 'dm-1')],
          ['write through'] * 2, 'a disk that is reserved, and its partition')
    contains(a.send('supported')[0], ['reservation_key file'], 'the advice')
    a.expect('register')
    equal([machine.cache(node) for node in ('dm-0', 'dm-1')],
          ['write back'] * 2, 'after the registration')
    b.expect('clear')

    search = f'/dev/{paths[0]} /dev/{paths[1]} /dev/dm-0'
    equal(places(a.pool(search)), [('/dev/dm-1', '/dev/dm-0', 0, 1)],
          'the multipath device is preferred to its paths')

    machine.run('multipathd shutdown')
    machine.wait('! pidof multipathd')
    start_multipathd(machine, paths, 'reservation_key file')
    take_and_give_back(a, b, Side.writes)

    b.expect('register')
    b.expect('reserve')
    machine.run(f'echo offline >/sys/block/{paths[0]}/device/state')
    for command in ('register', 'preempt', 'reserve'):
        a.expect(command)
    a.sees('self: own')
    check(a.writes() and not b.writes(), 'a fence with one path down')


def hanging(machine):
    """A device that is suspended holds its readers, and they cannot be killed.
    """
    a = Side(machine, 'a')
    machine.run('export DM_DISABLE_UDEV=1; dmsetup create dead --table'
                ' "0 262144 linear /dev/vda 0" && dmsetup suspend dead')
    dead = '/dev/mapper/dead'
    for _ in range(6):
        contains(a.call('log', dead, limit=2000), [dead], 'a log that hangs')
    waiting = int(machine.text('pidof twinlog-disks | wc -w'))
    check(1 <= waiting <= 4, f'{waiting} processes wait for the disk')
    machine.run('DM_DISABLE_UDEV=1 dmsetup resume dead')
    machine.wait('! pidof twinlog-disks')
    equal(a.call('log', dead), [], 'a log without a label')
    machine.run('export DM_DISABLE_UDEV=1; dmsetup reload dead --table'
                ' "0 262144 error" && dmsetup resume dead')
    contains(a.call('log', dead), ['cannot be read'], 'a log that fails')


def nvme(machine):
    """The reservations are those of nvme_mock.c."""
    plain = Side(machine, 'a', NVME)
    contains(plain.send('supported')[0], ['it lacks'], 'no reservations')
    plain.sees(None)
    machine.put(pair.built('tests/vm/nvme-mock.so'), '/tmp/mock.so')
    for more in ({}, {'MOCK_SIMPLE': 1}):
        a, b = (Side(machine, name, NVME, LD_PRELOAD='/tmp/mock.so',
                     MOCK_HOST=name, **more) for name in 'ab')

        def writes(side):
            holder, keys = side.send('read')[0]['keys'].split(':')
            return holder == 'none' or 'own' in keys
        take_and_give_back(a, b, writes)
        Side(machine, 'c', NVME, LD_PRELOAD='/tmp/mock.so',
             **more).expect('register')
        a.sees('none: stranger')
        a.expect('register')
        a.sees('none: own')
        b.variables.update(MOCK_MANY=1, MOCK_HOST_ID=1)
        b.sees('none: peer stranger')
        a.expect('clear')
        equal(b.send('supported'), [], 'with a host identifier')
        b.variables.update(MOCK_HOST_ID=0)
        contains(b.send('supported')[0], ['host identifier'], 'without one')


def test_disks():
    machine = Lab(memory=1024).start()
    for part in (labels, tgt, lio, multipath, hanging, nvme):
        print(f'  {part.__name__}', flush=True)
        part(machine)


if __name__ == '__main__':
    pair.main(test_disks)
