"""`twinlog attach` and `detach` on the kernel's NBD client: the device and its
name, what is refused, and what happens to the device when its agent or the
primary role goes."""

import json

from lib import pair
from lib.pair import (FAILED, MIB, REFUSED, TIMED_OUT, UNREACHABLE, USAGE,
                      check, contains, equal, wait_for)
from lib.vm import storage
from lib.vm.attached import (agent, attach_again_beside_udev, clients,
                             create_kept_pair, kernel_is_quiet, kill_node,
                             log_of, start_log, write_block)
from lib.vm.machines import Lab
from lib.vm.storage import (INDEX, NAME, NBDKIT_SOCKET, SOCKET, VOLUME, attach,
                            detach, twinlog)

DISK = f'nbd{INDEX}'


def queue(machine, index, key):
    return machine.text(f'cat /sys/block/nbd{index}/queue/{key}')


def flushes_nothing(machine, index):
    """The node offers flush, and the kernel does without: a commit of ZFS saves
    that trip."""
    machine.run(f"nbdinfo --can flush 'nbd+unix:///?socket={SOCKET}'")
    equal(queue(machine, index, 'write_cache'), 'write through', 'cache')
    machine.run(f'dd if=/dev/zero of={NAME} bs=4096 count=1 conv=notrunc,fsync')
    counters = json.loads(twinlog(machine, 'status --json'))['counters']
    check(counters['writes'] > 0, 'nothing was written')
    equal(counters['flushes'], 0, 'flushes')


def is_gone(machine, index=INDEX):
    equal(machine.text(f'cat /sys/block/nbd{index}/size'), '0', 'size')
    machine.run(f'! test -e {NAME}')
    machine.run(f'! test -e /run/twinlog/{VOLUME}.attach')


def hold(machine, index):
    """A process that has the device open."""
    machine.spawn(f'sleep 300 <{NAME} & echo $! >/tmp/user; wait', '/dev/null')
    machine.wait('test -s /tmp/user && readlink /proc/$(cat /tmp/user)/fd/0'
                 f' | grep nbd{index}')


def let_go(machine):
    machine.run('kill $(cat /tmp/user)')
    machine.wait('! test -e /proc/$(cat /tmp/user)')


def check_device(machine):
    # The agent keeps its lock whatever is closed where it is started.
    said = attach(machine, '--device /dev/nbd3 <&-')
    contains(said, [VOLUME, '/dev/nbd3', NAME], 'attach')
    equal(machine.text(f'readlink -f {NAME}'), '/dev/nbd3', NAME)
    equal(machine.text(f'blockdev --getsize64 {NAME}'),
          str(storage.SIZE * MIB), 'size')
    equal(queue(machine, 3, 'logical_block_size'), '4096', 'block size')
    equal(queue(machine, 3, 'nr_requests'), '128', 'requests')
    flushes_nothing(machine, 3)
    equal(clients(machine), 1, 'clients')
    write_block(machine)

    # It is attached: that is what was wanted.
    before = agent(machine)
    contains(attach(machine), ['/dev/nbd3'], 'attach again')
    attach(machine, '--device /dev/nbd3')
    contains(attach(machine, '--device /dev/nbd2', REFUSED), ['/dev/nbd3'],
             'attach as another device')
    equal(agent(machine), before, 'agent')


def check_lock(machine):
    """Something that cleans up takes the files of agent and node away."""
    before = machine.text(f'cat /run/twinlog/{VOLUME}.attach')
    machine.run(f'rm /run/twinlog/{VOLUME}.attach /run/twinlog/{VOLUME}.ctl')
    machine.wait(f'twinlog status {VOLUME} &&'
                 f' test -s /run/twinlog/{VOLUME}.attach')
    equal(machine.text(f'cat /run/twinlog/{VOLUME}.attach'), before,
          "the agent's file")


def check_detach(machine):
    """Not while somebody uses it, unless that is said."""
    machine.run(f'mke2fs -F -b 4096 {NAME} && mount -t ext4 {NAME} /mnt')
    contains(detach(machine, expect=REFUSED), ['in use', 'mounted'],
             'detach of a mounted device')
    machine.run('umount /mnt')
    hold(machine, 3)
    contains(detach(machine, expect=REFUSED), ['in use', 'process'],
             'detach of an open device')
    let_go(machine)
    contains(detach(machine), ['detached'], 'detach')
    is_gone(machine, 3)
    contains(detach(machine), ['not attached'], 'detach again')
    twinlog(machine, 'detach', USAGE)
    twinlog(machine, 'detach --device /dev/nbd3', REFUSED)


def check_index(machine):
    """A script's cleanup misses the device, and an index in use is skipped."""
    attach(machine)
    equal(machine.text(f'readlink -f {NAME}'), f'/dev/{DISK}', NAME)
    machine.run('nbd-client -d /dev/nbd0')
    write_block(machine)
    twinlog(machine, f'detach --device /dev/{DISK}')
    is_gone(machine)
    machine.run('nbdkit --unix /tmp/other.sock memory 1M &&'
                ' nbd-client -unix /tmp/other.sock /dev/nbd900 &&'
                ' nbd-client -d /dev/nbd900 && udevadm settle &&'
                f' nbd-client -unix /tmp/other.sock /dev/{DISK}')
    contains(attach(machine), [f'/dev/nbd{INDEX + 1}'], 'beside another user')
    write_block(machine)
    detach(machine)
    machine.run(f'nbd-client -d /dev/{DISK}')


def check_foreground(machine):
    """As the unit has it: one that is killed is started again."""
    for log in ('/var/log/first', '/var/log/second'):
        machine.spawn(f'twinlog attach {VOLUME} --foreground', log)
        machine.wait(f'grep "the agent is process" {log}')
        write_block(machine)
        number = agent(machine)
        contains(attach(machine, '--foreground', REFUSED),
                 [f'process {number}'], 'a second agent')
        machine.run(f'kill -9 {number}')
        machine.wait(f'! test -e /proc/{number}')
    detach(machine)
    is_gone(machine)


def check_dead(machine):
    """A device that was disconnected in use stays for a while, but nobody takes
    it for attached.  Without udev, whose names come and go by themselves."""
    machine.run('udevadm control --exit; rm -f /run/udev/control')
    attach(machine)
    hold(machine, INDEX)
    contains(detach(machine, '--disconnect', TIMED_OUT), ['last user'],
             'detach --disconnect of an open device')
    machine.run(f'! test -L {NAME}')
    machine.run(f'! test -e /run/twinlog/{VOLUME}.attach')
    contains(attach(machine, expect=REFUSED),
             [f'/dev/{DISK}', 'disconnected', 'last user'],
             'attach beside a dead device')
    let_go(machine)
    machine.wait(f'! test -e /sys/block/{DISK}/backend')
    is_gone(machine)
    attach(machine)
    write_block(machine)


def test_device():
    lab = Lab().start()
    create_kept_pair(lab)
    check_device(lab.a)
    check_lock(lab.a)
    check_detach(lab.a)
    kernel_is_quiet(lab.a)
    check_index(lab.a)
    attach_again_beside_udev(lab.a, '/dev/nbd2')
    check_foreground(lab.a)
    check_dead(lab.a)


def test_nbdkit_socket():
    """The device goes through nbdkit where somebody asks for that, and where
    the node has no socket of its own."""
    lab = Lab().start()
    parameters = create_kept_pair(lab)
    for options in (f'--socket {NBDKIT_SOCKET}', ''):
        attach(lab.a, options)
        equal(queue(lab.a, INDEX, 'nr_requests'), '16', 'requests')
        write_block(lab.a)
        detach(lab.a)
        kill_node(lab.a)
        storage.start_node(lab.a, **parameters, nbd='off')
        storage.await_pair(lab.a)


def test_refusals():
    lab = Lab().start()
    create_kept_pair(lab)
    contains(attach(lab.b, expect=REFUSED), ['node b', 'primary', 'switchover'],
             'attach on a secondary')
    lab.a.run('rmmod nbd')
    contains(attach(lab.a, expect=FAILED), ['modprobe nbd'], 'without a module')
    lab.a.run('modprobe nbd nbds_max=4')

    lab.a.run('nbdkit --unix /tmp/other.sock memory 1M &&'
              ' nbd-client -unix /tmp/other.sock /dev/nbd1')
    contains(attach(lab.a, '--device /dev/nbd1', REFUSED), ['in use'],
             'a device in use')
    contains(attach(lab.a, '--socket /tmp/other.sock', REFUSED),
             ['not that of node a'], "another server's socket")
    contains(attach(lab.a, '--socket /tmp/none.sock', FAILED),
             ['/tmp/none.sock'], 'no socket')
    contains(twinlog(lab.a, 'detach --device /dev/nbd1', REFUSED),
             ['twinlog attached'], "detach of another one's device")
    lab.a.run('nbd-client -d /dev/nbd1')

    lab.a.run(f'nbd-client -unix {SOCKET} /dev/nbd0')
    contains(attach(lab.a, expect=REFUSED), ['another NBD client'],
             'two that write at once')
    lab.a.run('nbd-client -d /dev/nbd0')
    is_gone(lab.a, 0)
    attach(lab.a)
    detach(lab.a)
    lab.a.run('kill -9 $(pidof nbdkit)')
    attach(lab.a, expect=UNREACHABLE)


def test_agent_dies():
    """The device stays; another agent takes it over, if it may."""
    lab = Lab().start()
    parameters = create_kept_pair(lab)
    start_log(lab.a)
    attach(lab.a)
    first = agent(lab.a)
    lab.a.run(f'kill -9 {first}')
    write_block(lab.a)
    contains(attach(lab.a), [f'/dev/{DISK}'], 'attach for a new agent')
    check(agent(lab.a) != first, 'the agent that was killed is still named')
    write_block(lab.a)
    kill_node(lab.a)
    storage.start_node(lab.a, **parameters)
    write_block(lab.a)

    # The partner goes and comes while there is none: that is no other primary.
    lab.a.run(f'kill -9 {agent(lab.a)}')
    kill_node(lab.b)
    storage.await_states(lab.a, 'Connecting')
    twinlog(lab.a, f'degrade {VOLUME} --fenced')
    storage.start_node(lab.b, **parameters)
    storage.await_pair(lab.a)
    attach(lab.a)
    kill_node(lab.a)
    storage.start_node(lab.a, **parameters)
    write_block(lab.a)

    # It dies together with the node: the next one connects again.
    lab.a.run(f'kill -9 {agent(lab.a)}')
    kill_node(lab.a)
    storage.start_node(lab.a, **parameters)
    storage.await_states(lab.a, 'Primary')
    attach(lab.a)
    write_block(lab.a)
    kernel_is_quiet(lab.a)

    # The other node served meanwhile: what knows the device knows old data.
    lab.a.run(f'kill -9 {agent(lab.a)}')
    kill_node(lab.a)
    twinlog(lab.b, f'promote {VOLUME} --fenced')
    storage.start_node(lab.a, **parameters)
    storage.await_pair(lab.b)
    twinlog(lab.b, f'switchover {VOLUME}')
    storage.await_pair(lab.a)
    contains(attach(lab.a, expect=REFUSED), [f'/dev/{DISK}', 'detach'],
             'attach of a device that missed a primary')
    lab.a.run(f'nbd-client -unix {SOCKET} /dev/nbd1')
    contains(attach(lab.a, expect=REFUSED), [f'/dev/{DISK}', 'detach'],
             'the same beside a client that is connected')
    lab.a.run('nbd-client -d /dev/nbd1')
    detach(lab.a)
    attach(lab.a)
    write_block(lab.a)


def test_role_lost():
    """The device goes with the primary role, and does not come back."""
    lab = Lab().start()
    create_kept_pair(lab)
    start_log(lab.a)
    attach(lab.a)
    write_block(lab.a)
    twinlog(lab.a, f'switchover {VOLUME} --disconnect')
    wait_for(lambda: any('given up' in line for line in log_of(lab.a)),
             'the agent gives up', 30, 0.2)
    lab.a.wait(f'test $(cat /sys/block/{DISK}/size) = 0')
    attach(lab.b)
    write_block(lab.b)
    detach(lab.b)
    twinlog(lab.b, f'switchover {VOLUME}')
    storage.await_pair(lab.a)
    equal(lab.a.text(f'cat /sys/block/{DISK}/size'), '0', 'size')
    attach(lab.a)
    write_block(lab.a)


if __name__ == '__main__':
    pair.main(test_device, test_nbdkit_socket, test_refusals, test_agent_dies,
              test_role_lost)
