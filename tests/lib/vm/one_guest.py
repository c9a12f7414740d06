"""One small guest is the array and both machines of a pair.

    guest = Lab().start()
    disk = Lio(guest)                        # or Nvmet
    a, b = disk.path('a'), disk.path('b')    # block devices
    with Pair(guest, [disk], {'a': [a], 'b': [b]}) as both:
        both.crash()

The targets, the initiators, the nodes and the agents are real.  ZFS is the
stand-in tests/lib/stand_ins/guest_zpool, and each machine has a directory as
its root.  The guest has twinlog-disks too: see `Side`.

TWINLOG_DEADLINE: deadline= of the nodes (15).
"""

import contextlib
import os
import shlex
from pathlib import Path

from lib import disk_layer, file_disks, pair
from lib.vm import machines, targets
from lib.vm.machines import SLOW

ADDRESS = '127.0.0.1'
DEADLINE = os.environ.get('TWINLOG_DEADLINE', '15')
SIZE = 64 * pair.MIB
BLOCK = 8192  # in 4 KiB: the block whose writes the array can hold
GUID = 1111   # of the pool

# Block N of /tmp/slow is BLOCK of disk N.  Its next write after the creation of
# /tmp/hold.N waits for the removal of /tmp/held.N.
START = '''set -e
mkdir -p /etc/iscsi /etc/multipath
modprobe nvme_core multipath=N io_timeout=900
modprobe -a loop dm_multipath dm_service_time scsi_dh_alua sd_mod iscsi_tcp \
  nvme_tcp
truncate -s 1M /tmp/slow
nbdkit -U /tmp/slow.socket -t 32 eval thread_model='echo parallel' \
  get_size='echo 1M' \
  pread='dd if=/tmp/slow skip=$(($4 / 512)) count=$(($3 / 512))' \
  pwrite='n=$(($4 / 4096)) held=
    ! mv /tmp/hold.$n /tmp/held.$n || held=yes
    while [ $held ] && [ -e /tmp/held.$n ]; do sleep 1; done
    dd of=/tmp/slow seek=$(($4 / 512)) conv=notrunc || exit
    [ ! $held ] || touch /tmp/written.$n' >/dev/null 2>&1
udevadm control --exit
nbd-client -unix /tmp/slow.socket /dev/nbd0 -b 512
'''

MACHINE = '''set -e
mkdir -p {root} {root}/../arbiter; cd {root}
mkdir -p bin disks tmp proc/spl/kstat/zfs var/lib/twinlog run/systemd/system \
  run/twinlog sys/module/nbd dev/disk/by-id etc/twinlog
cp /tmp/zpool bin
for name in zfs systemctl journalctl; do echo '#!/bin/sh' >bin/$name; done
echo '#!/bin/sh
case " $* " in *" attach "* | *" detach "*) exit 0 ;; esac
exec /bin/twinlog "$@"' >bin/twinlog
chmod +x bin/*
: >proc/sysrq-trigger
ln -s /tmp/log.label dev/disk/by-id/twinlog-slog0
i=0; for disk in {devices}; do ln -s $disk disks/$i; i=$((i + 1)); done
echo {leaves} >leaves
cat >etc/twinlog/slog0.conf
echo "export TWINLOG_SYSROOT=$PWD TMPDIR=$PWD/tmp PATH=$PWD/bin:$PATH" \
  TWINLOG_COMMAND=$PWD/bin/twinlog DM_DISABLE_UDEV=1 >env
'''


class Guest(targets.Machine):

    disks = pairs = 0

    def put(self, file, path):
        self.run(f'cat >{path} && chmod +x {path}',
                 data=Path(file).read_bytes())

    def does(self, command):
        return self.run(command, may_fail=True).status == 0

    def says(self, command):
        """Print the output of a command that may fail, and return it."""
        text = self.run(command, may_fail=True).output.decode().strip()
        print(f'# {command}\n{text}', flush=True)
        return text

    def new_device(self, command):
        """The block device that COMMAND creates."""
        return self.text(f'''set -e
            devices() {{ ls /dev | grep -E '^(sd[a-z]+|nvme[0-9]+n[0-9]+)$'; }}
            {{ echo none; devices || true; }} >/tmp/devices
            said=$({command} 2>&1) || {{ echo "$said"; exit 1; }}
            until name=$(devices | grep -vxFf /tmp/devices); do sleep 0.2; done
            echo /dev/$name''', SLOW // 4)

    def label(self, device, number, **tree):
        """Write the labels of the pool's top-level vdev NUMBER to DEVICE."""
        tree = {'type': 'disk', 'id': number, 'guid': number + 1, **tree}
        more = {'is_log': 1} if tree['is_log'] else {}
        disk = file_disks.Disk(self.lab.path('label'), file_disks.label(
            'tank', GUID, tree['guid'], tree, **more))
        self.run(f'cat 1<>{device} && sync', data=disk.first_labels())


class Lab(machines.Lab):

    machine = Guest

    def __init__(self, memory=1536, **keywords):
        super().__init__(memory=memory, **keywords)

    def build(self, builder=machines.BUILDER):
        super().build(builder)
        targets.build(self)

    def start(self):
        """The guest."""
        guest = self.a
        guest.start()
        guest.run(START)
        guest.put(disk_layer.PROGRAM, '/bin/twinlog-disks')
        guest.put(os.path.join(file_disks.STAND_INS, 'guest_zpool'),
                  '/tmp/zpool')
        print(f'  Linux {guest.text("uname -r")}', flush=True)
        return guest


def write(device, word):
    """The command that writes WORD to BLOCK."""
    return (f'echo {word} | dd of={device} bs=4k seek={BLOCK} count=1'
            ' conv=sync,notrunc oflag=direct')


class Side(disk_layer.Side):
    """The disk layer of machine NAME.  The small machines have no udev rules
    for the device mapper.  Below its own root, a side does not take the other's
    paths for its own."""

    def __init__(self, machine, name, *disks, **variables):
        machine.run(f'mkdir -p /tmp/{name}/run')
        super().__init__(name, disks, DM_DISABLE_UDEV=1,
                         TWINLOG_SYSROOT=f'/tmp/{name}', **variables)
        self.machine = machine

    def output(self, words):
        variables = [f'{key}={value}' for key, value in self.variables.items()]
        return self.machine.text(
            shlex.join(['env', *variables, 'twinlog-disks', *words]))

    def writes(self):
        """The first two tries may meet unit attentions."""
        once = f'dd if=/dev/zero of={self.disks[0]} bs=4k count=1 oflag=direct'
        return self.machine.run(' || '.join([once] * 3),
                                may_fail=True).status == 0


class Disk:
    """A blank disk of the array.  `path(HOST)` connects 'a', 'b' or 'c' once
    more, and returns the new block device."""

    def __init__(self, guest):
        guest.disks += 1
        self.guest, self.n = guest, guest.disks
        self.store, at = f'/dev/mapper/store{self.n}', 8 * BLOCK
        guest.run(f'''set -e; truncate -s {SIZE} /tmp/disk{self.n}
            loop=/dev/loop{self.n}; [ -b $loop ] || mknod $loop b 7 {self.n}
            losetup $loop /tmp/disk{self.n}
            echo "0 {at} linear $loop 0
              {at} 8 linear /dev/nbd0 {8 * self.n}
              {at + 8} {SIZE // 512 - at - 8} linear $loop {at + 8}" |
              DM_DISABLE_UDEV=1 dmsetup create store{self.n}''')
        self.target = self.kind(guest, ADDRESS, f'd{self.n}',
                                {self.n: self.store})

    def content(self):
        """Of BLOCK, on the medium."""
        return self.guest.text(f'dd if=/tmp/slow bs=4k skip={self.n} count=1'
                               ' 2>/dev/null').strip('\0\n')

    def hold(self, device, word):
        """Write WORD through DEVICE.  The target admits the write, and it
        reaches the medium after `release`."""
        self.guest.run(f'cd /tmp; rm -f written.{self.n}; touch hold.{self.n}')
        self.guest.spawn(write(device, word), f'/tmp/holder.{self.n}')
        self.guest.wait(f'test -e /tmp/held.{self.n}', SLOW // 4)

    def release(self):
        self.guest.run(f'rm -f /tmp/held.{self.n}; until'
                       f' [ -e /tmp/written.{self.n} ]; do sleep 0.2; done')


class Lio(Disk):

    kind = targets.Lio

    def __init__(self, guest):
        super().__init__(guest)
        self.paths = {}

    def path(self, host):
        number = self.target.add_path(host)
        device = self.guest.new_device(
            f'iscsistart -i {targets.iqn(host)} -t {self.target.target(number)}'
            f" -g 1 -a {ADDRESS} -P 'node.conn[0].timeo.noop_out_interval=0'")
        self.paths[device] = number
        if host == 'a':  # a dead machine does not abort its commands
            self.guest.run(f'echo 900 >/sys/block/{device[5:]}/device/timeout')
        return device

    def alua(self, device, state):
        self.target.alua(self.paths[device], state)


class Nvmet(Disk):

    kind = targets.Nvmet

    def path(self, host):
        return self.guest.new_device(self.target.connect(host))


@contextlib.contextmanager
def multipath(guest, paths, defaults='reservation_key file'):
    """Run multipathd on these paths to one disk; the map's device."""
    names = [os.path.basename(path) for path in paths]
    guest.run('cat >/etc/multipath.conf', data=f'''
        defaults {{
          find_multipaths no
          uid_attribute ""
          max_polling_interval 5
          {defaults}
        }}
        blacklist {{
          devnode "!^({"|".join(names)})$"
        }}\n'''.encode())
    # multipathd takes only the paths that udev has seen.
    guest.run('/lib/systemd/systemd-udevd --daemon >/dev/null 2>&1;'
              f' udevadm trigger {" ".join(paths)}; udevadm settle')
    guest.spawn('exec multipathd -d', '/tmp/multipathd.log')
    try:
        for name in names:
            guest.wait(f'ls /sys/block/{name}/holders | grep dm-', SLOW // 4)
        guest.wait('multipathd show maps | grep dm-', SLOW // 4)
        yield '/dev/' + guest.text(f'ls /sys/block/{names[0]}/holders')
    finally:
        guest.says('multipathd show topology; tail -n 20 /tmp/multipathd.log;'
                   ' multipathd shutdown; udevadm control --exit')


class Pair:
    """`a` serves a pool that is striped over DISKS.  DEVICES has the block
    devices of each machine; the first ones are those of DISKS, in order.
    Keywords are parameters of the volume."""

    def __init__(self, guest, disks, devices, **parameters):
        guest.pairs += 1
        self.guest, self.root = guest, f'/tmp/pair{guest.pairs}'
        self.disks, self.devices = disks, devices
        self.port = 11000 + 2 * guest.pairs
        self.parameters = {key.replace('_', '-'): value
                           for key, value in parameters.items()}

    def on(self, name, command):
        """COMMAND, as machine NAME runs it."""
        return f'cd {self.root}/{name}; . ./env; {command}'

    def install(self, name):
        root, i = f'{self.root}/{name}', 'ab'.index(name)
        parameters = {
            'name': 'slog0', 'size': '1M', 'node': name,
            'listen': f'{ADDRESS}:{self.port + i}',
            'peer': f'{ADDRESS}:{self.port + 1 - i}', 'control': f'{root}/ctl',
            'nbd': f'{root}/nbd', 'state': f'{root}/state',
            'arbiter': f'twinlog-arbiter-file {self.root}/arbiter',
            'takeover': 'on', 'deadline': DEADLINE, 'busy-poll': 0,
            'write-through': 'off', **self.parameters}
        self.guest.run(
            MACHINE.format(root=root, devices=' '.join(self.devices[name]),
                           leaves=len(self.disks)),
            data=''.join(f'{key}={value}\n'
                         for key, value in parameters.items()).encode())

    def spawn(self, name, command, log):
        self.guest.run(self.on(name, f'setsid {command} >>{log} 2>&1 </dev/null'
                               ' & echo $! >>groups'))

    def start_node(self, name):
        self.spawn(name, 'env TWINLOG_SCRATCH=1 nbdkit -f -U $PWD/socket'
                   ' twinlog config=$PWD/etc/twinlog/slog0.conf', 'node.log')

    def start_agent(self, name):
        self.spawn(name, 'twinlog pools follow slog0 --search $PWD/disks',
                   'said')

    def twinlog(self, name, words):
        return self.guest.text(
            self.on(name, f'twinlog --control $PWD/ctl {words}'))

    def await_state(self, name, state):
        self.twinlog(name, f'wait --for {state} --timeout {SLOW // 2}')

    def start(self):
        """Until both agents run.  The pair need not be ready."""
        for number, disk in enumerate(self.disks):
            self.guest.label(disk.store, number, is_log=0,
                             path=f'/dev/disk/by-id/d{number}')
        self.guest.run(f'truncate -s {SIZE} /tmp/log.label')
        self.guest.label('/tmp/log.label', len(self.disks), is_log=1,
                         path='/dev/disk/by-id/twinlog-slog0')
        for name in 'ab':
            self.install(name)
            self.start_node(name)
        self.guest.wait(f'ls {self.root}/a/ctl {self.root}/b/ctl', SLOW // 4)
        self.await_state('a', 'Connected')
        self.twinlog('a', 'create')
        self.await_state('a', 'peer:UpToDate')
        self.guest.run(self.on('a', 'zpool import tank'))
        for name in 'ab':
            self.start_agent(name)
        return self

    def __enter__(self):
        try:
            self.start().await_state('a', 'TakeoverReady')
        except pair.Failure as failure:
            self.__exit__(failure)
            raise
        return self

    def __exit__(self, failure, *_):
        for name in 'ab':
            self.crash(name)
        self.guest.run('rm -f /tmp/held.*')
        if failure:
            self.guest.says(f'cd {self.root}; tail -n 30 ?/node.log ?/said;'
                            ' dmesg | tail -n 30')

    def check(self, options='', name='a'):
        """The output of twinlog check, without the parameters."""
        return self.guest.says(self.on(
            name, f'twinlog check $PWD/etc/twinlog/slog0.conf {options} 2>&1 |'
            ' grep -v "^[a-z-]* *="'))

    def crash(self, name='a'):
        """Its node and its agent die.  Its sessions with the array remain."""
        self.guest.does(self.on(name, 'for group in $(cat groups); do'
                                ' kill -9 -$group; done; : >groups'))

    def has_pool(self, name='b'):
        return self.guest.does(
            f'test -d {self.root}/{name}/proc/spl/kstat/zfs/tank')

    def said(self, name='b'):
        """The log of its agent."""
        return self.guest.text(f'cat {self.root}/{name}/said')

    def await_promotion(self, name='b'):
        self.await_state(name, 'Primary')
