"""A node on each machine of a lab, the kernel's NBD client, and the pool
`tank` on the shared disk, whose log device is the volume.

These are the commands that an administrator would give.
"""

import re
import shlex
import time

from lib import pair
from lib.pair import DONE, TIMED_OUT, check, equal, wait_for
from lib.vm.machines import SLOW

VOLUME = 'slog0'
SOCKET = f'/run/twinlog/{VOLUME}.nbd'          # of the node
NBDKIT_SOCKET = f'/run/twinlog/{VOLUME}.sock'  # of nbdkit
DEVICE = '/dev/nbd0'  # for nbd-client
INDEX = 1000  # of the NBD device that `twinlog attach` takes
NAME = f'/dev/disk/by-id/twinlog-{VOLUME}'
SEARCH = f'/dev/vda1 {NAME}'  # where the devices of the pool are
DATA = '/tank/data'
RECORDS = '/dev/virtio-ports/records'
RELAY = '/tmp/relay.fifo'  # to RECORDS, which only one process can open
ADDRESSES = {'a': '10.0.0.1:10810', 'b': '10.0.0.2:10810'}
# Of nodes with which nothing is to fail, however slow this machine is.
PATIENT = {'deadline': 30}
# The state that a command may still reach after it has timed out.
LATE = {'create': 'Primary', 'promote': 'Primary', 'switchover': 'peer:Primary'}
NODE_LOG = '/var/log/nbdkit'
SIZE = 96  # MiB; a log device has 64 at least
PARAMETERS = '/sys/module/zfs/parameters'  # of ZFS


def start_node(machine, size=f'{SIZE}M', prefix='', **parameters):
    """Start nbdkit on MACHINE, and wait until the node answers."""
    other = machine.lab.other(machine)
    words = ['nbdkit', '-f', '--unix', NBDKIT_SOCKET, 'twinlog', size,
             f'name={VOLUME}', f'node={machine.name}',
             f'listen={ADDRESSES[machine.name]}',
             f'peer={ADDRESSES[other.name]}']
    words += [f'{key.replace("_", "-")}={value}'
              for key, value in parameters.items()]
    machine.run(f'rm -f {NBDKIT_SOCKET}')
    machine.spawn(f'{prefix} {shlex.join(words)}', NODE_LOG)
    try:
        machine.wait(f'test -S {NBDKIT_SOCKET} && twinlog status')
    except pair.Failure as failure:
        log = machine.text(f'cat {NODE_LOG}')
        raise pair.Failure(f'{failure}: {log}') from None


def twinlog(machine, command, expect=DONE, seconds=SLOW):
    """The command twinlog on MACHINE; its output."""
    result = machine.run(f'twinlog {command}', seconds, may_fail=True)
    output = result.output.decode(errors='replace')
    late = LATE.get(command.split()[0])
    if late and expect == DONE and result.status == TIMED_OUT:
        await_states(machine, late)
        return output
    equal(result.status, expect,
          f'exit status of twinlog {command} on {machine.name}, which said'
          f' {output.strip()!r}')
    return output


def await_states(machine, *states, seconds=SLOW):
    for state in states:
        twinlog(machine, f'wait {VOLUME} --for {state} --timeout {seconds}',
                seconds=seconds + 30)


def await_pair(primary):
    """Until both copies are complete."""
    await_states(primary, 'Primary', 'Connected', 'UpToDate', 'peer:UpToDate')


def create_pair(lab, **parameters):
    """A node on each machine, and the volume, with `a` as its primary."""
    for machine in lab.nodes:
        start_node(machine, **parameters)
    await_states(lab.a, 'Connected')
    twinlog(lab.a, f'create {VOLUME}')
    await_pair(lab.a)


def lone_node(lab, **parameters):
    """Only `a` is started, with a volume without a partner: where ZFS is the
    subject."""
    lab.a.start()
    start_node(lab.a, **PATIENT, **parameters)
    twinlog(lab.a, f'create {VOLUME} --alone')
    return lab.a


def attach(machine, options='', expect=DONE):
    """The volume as a block device; what the command said."""
    return twinlog(machine, f'attach {VOLUME} {options}', expect)


def detach(machine, options='', expect=DONE):
    return twinlog(machine, f'detach {VOLUME} {options}', expect)


def on_whole_disks(machine, command):
    """Run a zpool COMMAND that partitions disks.  Unless a disk is locked,
    udev recreates its partitions while ZFS opens them.  Their links can take
    longer to appear than the one second that ZFS waits."""
    disks = [word for word in command.split() if word.startswith('/dev/')
             and '-part' not in word and word != NAME]
    command = ' '.join([*(f'flock --shared --close {disk}' for disk in disks),
                        'sh -c', shlex.quote(command)])
    limit = f'{PARAMETERS}/zfs_vdev_open_timeout_ms'
    machine.run(f'usual=$(cat {limit}) && echo 60000 >{limit} && {command} &&'
                f' echo $usual >{limit}')
    machine.await_udev()


def create_pool(machine, log=NAME):
    """The pool, with the volume as its log device, and a file system."""
    machine.run('zpool create -o cachefile=none -o ashift=12 tank /dev/vda1'
                f' log {log}')
    machine.run('zfs create tank/data')


def import_pool(machine, log=NAME):
    """After the other machine died: never with -m, which does without a log.
    """
    machine.run('zpool import -f -o cachefile=none -d /dev/vda1'
                f' -d {log} tank')


def fail_over(survivor, options=''):
    """SURVIVOR serves the pool after the other one's power cut: as an
    administrator, or a cluster manager that has fenced, would do it.  What the
    script said."""
    return survivor.text(
        f'twinlog-failover {VOLUME} --fenced --pool tank --share ""'
        f' --search "{SEARCH}" {options} 2>&1')


def zfs_version(machine):
    """Such as (2, 1, 11)."""
    said = machine.text('cat /sys/module/zfs/version')
    return tuple(int(part) for part in said.split('-')[0].split('.'))


def zfs_counters(machine):
    """Of the logs and the transactions, since ZFS was loaded."""
    said = machine.text('cd /proc/spl/kstat/zfs && cat zil dmu_tx')
    return {name: int(value) for name, value
            in re.findall(r'^(\w+) +4 +(\d+)$', said, re.M)}


def pool_is_healthy(machine):
    return machine.text('zpool list -H -o health tank') == 'ONLINE'


def logs_of_pool(machine):
    """State of each log device, and its errors (read, write, checksum)."""
    said = machine.text('zpool status -p tank')
    return [line.split()[1:5] for line in said.splitlines()
            if f'twinlog-{VOLUME}' in line]


def log_of_pool(machine):
    logs = logs_of_pool(machine)
    check(len(logs) == 1, f'one log device: {logs}')
    return logs[0]


def log_is_whole(machine):
    """No request to the log device has failed."""
    equal(log_of_pool(machine), ['ONLINE', '0', '0', '0'],
          'state and errors of the log device')


def time_of_status(machine, seconds=SLOW):
    """How long `zpool status` takes; not to answer at all is a failure."""
    began = time.monotonic()
    machine.run('zpool status tank', seconds)
    return time.monotonic() - began


def log_writes(machine):
    """How many writes the kernel has sent to the volume so far."""
    device = f'$(basename $(readlink {NAME} || echo {DEVICE}))'
    return int(machine.text(f'cat /sys/block/{device}/stat').split()[4])


# ---- Records ----

def received(machine):
    """The whole lines that MACHINE sent out, whatever became of it."""
    with open(machine.records, 'rb') as file:
        lines = file.read().splitlines(keepends=True)
    return [line for line in lines if line.endswith(b'\n')]


def acknowledged(machine):
    return sum(line.startswith(b'done ') for line in received(machine))


def longest_stall(machine):
    """The longest time, in seconds, in which MACHINE acknowledged nothing."""
    times = [int(line.split()[3]) for line in received(machine)
             if line.startswith(b'done ')]
    return max(b - a for a, b in zip(times, times[1:])) / 1e6


def start_writer(machine, prefix, threads=2):
    """Files, each made durable with fsync; each is noted outside before it is
    begun, and again when its last fsync has returned."""
    machine.spawn(f'fsync-writer write {DATA} {prefix} {RECORDS} {threads}',
                  '/var/log/writer')


def start_shared_writer(machine, prefix):
    """The same, such that start_late_writers can follow."""
    machine.run(f'mkfifo {RELAY}')
    machine.spawn(f'dd bs=4096 <>{RELAY} >{RECORDS}', '/var/log/relay')
    machine.spawn(f'fsync-writer write {DATA} {prefix} {RELAY} 2',
                  '/var/log/writer')


def start_late_writers(machine, prefix, count=60):
    """Two more writers each second.  A writer that meets an error of the log
    waits for the transaction group; only a later one can lose its files."""
    machine.spawn(f'for n in $(seq {count}); do usleep 500000;'
                  f' fsync-writer write {DATA} {prefix}$n {RELAY} 1 & done',
                  '/var/log/late')


def keep_pool_busy(machine):
    """Give the next transaction group much to write, unless tank compresses.
    """
    machine.run(f'echo 131072 >{PARAMETERS}/zfs_vdev_aggregation_limit')
    machine.spawn('dd if=/dev/zero of=/tank/ballast bs=1M count=100',
                  '/var/log/ballast')


def more_files(machine, what, count=30, seconds=SLOW):
    """Until so many more are acknowledged."""
    enough = acknowledged(machine) + count
    wait_for(lambda: acknowledged(machine) >= enough,
             f'{count} files are acknowledged {what}', seconds, 0.05)


def write_files(machine, prefix, count=30):
    """The writer, until it has so many files acknowledged; it goes on."""
    start_writer(machine, prefix)
    more_files(machine, f'of {prefix}', count)


def pool_under_load(lab, prefix, **parameters):
    """The pair, attached to `a`, as the log of the pool, and the writer."""
    create_pair(lab, **parameters)
    attach(lab.a)
    create_pool(lab.a)
    write_files(lab.a, prefix)


def end_writer(machine):
    machine.run('kill $(pidof fsync-writer); '
                'while pidof fsync-writer; do usleep 10000; done')


def judge(machine, directory=DATA):
    """Compare what is on MACHINE with the notes of both; how many files were
    acknowledged, and how many of them are lost."""
    notes = b''.join(line for each in machine.lab.nodes
                     for line in received(each))
    machine.run('cat >/tmp/notes', data=notes)
    result = machine.run(f'fsync-writer verify {directory} /tmp/notes',
                         may_fail=True)
    output = result.output.decode(errors='replace').strip()
    check(result.status in (0, 1), f'fsync-writer verify: {output}')
    print(output)
    count, lost = output.splitlines()[-1].split()
    return int(count), int(lost)


def nothing_is_lost(machine, directory=DATA):
    """Every acknowledged file is on MACHINE; how many these are."""
    count, lost = judge(machine, directory)
    equal(lost, 0, 'lost files')
    return count


def memory(machine):
    """Total and available, in KiB."""
    lines = machine.text("awk '/^Mem(Total|Available):/ { print $2 }'"
                         ' /proc/meminfo').split()
    return int(lines[0]), int(lines[1])
