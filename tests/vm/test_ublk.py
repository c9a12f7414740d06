"""`twinlog attach` through ublk keeps what it promises through NBD, and the
requests of such a device are linearizable through faults.  Needs
TWINLOG_LINUX=6.12, and no ZFS.

TWINLOG_ROUNDS: rounds of faults under the history, and of 40 kills (1).
TWINLOG_NEWEST=yes: the guests boot the kernel of tests/vm/array-kernel.
"""

import json
import os
import re

from lib import history, judge, pair
from lib.pair import (BLOCK, FAILED, MIB, REFUSED, TIMED_OUT, check, contains,
                      equal, wait_for)
from lib.rounds import work_until
from lib.vm import machines, storage, targets
from lib.vm.attached import (FAILS, KEPT, agent, attach_again_beside_udev,
                             create_kept_pair, in_place, kernel_is_quiet,
                             kill_node, log_of, start_log, suspend_node,
                             write_block)
from lib.vm.machines import SLOW
from lib.vm.storage import NAME, NBDKIT_SOCKET, VOLUME, attach, detach, twinlog

ROUNDS = int(os.environ.get('TWINLOG_ROUNDS', '1'))
TAGS = 128  # TL_UBLK_DEPTH
QUEUE = '/sys/block/ublkb0/queue'


class NewestLab(machines.Lab):
    machine = targets.Machine

    def build(self):
        super().build()
        targets.build(self)


Lab = NewestLab if os.environ.get('TWINLOG_NEWEST') == 'yes' else machines.Lab


def status(machine):
    return json.loads(twinlog(machine, 'status --json'))


def is_gone(machine):
    machine.wait(f'! test -L {NAME}')
    equal(machine.text('find /dev /run/twinlog.ublk -name "ublk[bc]*" -o'
                       ' -path "/run/twinlog.ublk/*"'), '', 'what is left')


def no_kernel_warning(machine):
    said = machine.text('dmesg')
    check('WARNING' not in said and 'BUG' not in said, said[-3000:])
    release = machine.text('uname -r')
    check(Lab is not NewestLab
          or [int(n) for n in re.findall(r'\d+', release)] > [6, 15], release)
    print(f'  no warning of Linux {release}', flush=True)


def begin_writes(machine, count=1):
    """So many at once, in the background.  A read by udev can hold a tag.
    fio opens the device twice; the lock prevents a partition scan between."""
    machine.spawn(f'flock --shared {NAME}'
                  f' fio --name=w --filename={NAME} --direct=1 --rw=randwrite'
                  f' --ioengine=libaio --iodepth={count} --number_ios={count};'
                  ' echo ended $?', '/tmp/writes')
    machine.wait(f"awk '{{ exit $2 < {count} && $1 + $2 < {TAGS} }}'"
                 f' {QUEUE}/../inflight || grep ended /tmp/writes')


def end_writes(machine):
    """The writer's exit status."""
    machine.wait('grep ^ended /tmp/writes')
    return int(machine.text('grep ^ended /tmp/writes').split()[1])


def await_line(machine, text, count=1):
    wait_for(lambda: sum(text in line for line in log_of(machine)) >= count,
             f'the agent says {text!r}', SLOW, 0.2)


def check_device(machine):
    contains(attach(machine), ['/dev/ublkb0', NAME], 'attach')
    equal(machine.text(f'readlink -f {NAME}; blockdev --getsize64 {NAME};'
                       f' cd {QUEUE} && cat logical_block_size write_cache'),
          f'/dev/ublkb0\n{storage.SIZE * MIB}\n4096\nwrite through', 'device')
    machine.run('dd if=/dev/urandom of=/tmp/data bs=1M count=2 &&'
                f' dd if=/tmp/data of={NAME} bs=1M oflag=direct conv=fsync')
    node = status(machine)
    equal((node['ublk'], node['clients'], node['counters']['flushes']),
          ('serving', 1, 0), 'status')
    contains(attach(machine), ['/dev/ublkb0'], 'attach again')
    contains(attach(machine, '--driver nbd', REFUSED), ['detach'], 'as nbd')
    contains(machine.run(f'twinlog detach {VOLUME} <{NAME}', may_fail=True)
             .output.decode(), ['in use'], 'detach of an open device')
    detach(machine)
    is_gone(machine)
    nbd = f'nbd{storage.INDEX}'
    for options, device in (('--driver nbd', nbd),
                            (f'--socket {NBDKIT_SOCKET}', nbd),
                            ('--device /dev/ublkb5', 'ublkb5')):
        contains(attach(machine, options), [f'/dev/{device}'], options)
        machine.run(f'cmp -n {2 * MIB} /tmp/data {NAME}')
        detach(machine)
    contains(attach(machine, f'--driver ublk --socket {NBDKIT_SOCKET}', FAILED),
             ['--driver nbd'], "ublk on nbdkit's socket")
    attach_again_beside_udev(machine, '/dev/ublkb5')


def check_partitions(machine):
    """Made for small sectors, though the node itself may not scan for them."""
    image = machine.lab.path('gpt')
    with open(image, 'wb') as file:
        file.truncate(storage.SIZE * MIB)
    pair.run(['/usr/sbin/sfdisk', image], input='label: gpt\n;\n', stdin=None)
    attach(machine)
    with open(image, 'rb') as file:
        head = file.read(32 << 10)
        file.seek(-32 << 10, os.SEEK_END)
        machine.run(f'cat >{NAME}', data=head)
        machine.run(f'dd of={NAME} bs=32k seek={storage.SIZE * 32 - 1}',
                    data=file.read())
    detach(machine)
    attach(machine)
    equal(machine.text(f'cat {QUEUE}/logical_block_size'), '512', 'sectors')
    machine.wait(f'test $(readlink -f {NAME}-part1) = /dev/ublkb0p1')
    machine.run(f'udevadm settle && blkdiscard {NAME} &&'
                f' cmp -n {MIB} /dev/zero {NAME}')
    detach(machine)


def check_restarts(machine, start):
    """With every tag in use, and without an agent."""
    attach(machine, '--reconnect 600')  # however slow this machine is
    suspend_node(machine)
    begin_writes(machine, TAGS)
    kill_node(machine)
    start()
    equal(end_writes(machine), 0, 'writes over a restart')
    machine.run(f'kill -9 {agent(machine)}')
    write_block(machine)
    attach(machine, '--reconnect 600')
    machine.run('kill $(pidof nbdkit); while pidof nbdkit; do sleep 0.1; done')
    start()
    write_block(machine)
    kernel_is_quiet(machine)

    machine.run(f'kill -9 {agent(machine)}')
    attach(machine, '--reconnect 1')
    kill_node(machine)
    check(write_block(machine, may_fail=True).status, 'a write without a node')
    before = sum('connected again' in line for line in log_of(machine))
    start()
    await_line(machine, 'connected again', before + 1)
    write_block(machine)


def check_stopped_node(machine):
    suspend_node(machine)
    begin_writes(machine)
    contains(detach(machine, '--disconnect', TIMED_OUT), ['continue or kill'],
             'detach from a stopped node')
    machine.run('kill -CONT $(pidof nbdkit)')
    end_writes(machine)
    machine.run('udevadm settle')
    detach(machine, '--disconnect')
    is_gone(machine)


def test_device():
    """The node has no privileges."""
    machine = Lab().a
    machine.start()
    start_log(machine)
    machine.run('chmod 755 / && chown 65534 /run/twinlog /var/lib/twinlog')

    def start():
        storage.start_node(machine, prefix='/bin/setpriv --reuid 65534'
                           ' --regid 65534 --clear-groups', lock='off', **KEPT,
                           **FAILS)
    start()
    twinlog(machine, f'create {VOLUME} --alone')
    check_device(machine)
    check_partitions(machine)
    check_restarts(machine, start)
    check_stopped_node(machine)
    no_kernel_warning(machine)


def test_kills():
    """The node dies with requests on their way to it: stopped with a full
    queue, and running.  This crashes the kernels that attach refuses."""
    machine = Lab().a
    machine.start()
    storage.start_node(machine, **KEPT)
    twinlog(machine, f'create {VOLUME} --alone')
    attach(machine, '--driver ublk --reconnect 600')

    def restart():
        kill_node(machine)
        storage.start_node(machine, **KEPT)
    for _ in range(20 * ROUNDS):
        suspend_node(machine)
        begin_writes(machine, TAGS)
        restart()
        equal(end_writes(machine), 0, 'writes over a restart')
    machine.spawn(f'fio --name=w --filename={NAME} --direct=1 --rw=randwrite'
                  ' --ioengine=libaio --iodepth=64 --iodepth_low=32'
                  ' --time_based --runtime=1d; echo ended $?', '/tmp/writes')
    for _ in range(20 * ROUNDS):
        wait_for(lambda: status(machine)['counters']['writes'] > 100,
                 'the writer goes on', SLOW, 0.2)
        restart()
    machine.run('! grep -i error /tmp/writes && kill $(pidof fio)')
    end_writes(machine)
    kill_in_place(machine)
    no_kernel_warning(machine)


def kill_in_place(machine):
    """Without store=, the node dies while it reads writes into its RAM."""
    for _ in range(5 * ROUNDS):
        machine.run('udevadm settle')
        kill_node(machine)
        detach(machine, '--disconnect')
        machine.run('while pidof fio; do usleep 10000; done;'
                    f' rm /var/lib/twinlog/{VOLUME}*')
        storage.start_node(machine)
        twinlog(machine, f'create {VOLUME} --alone')
        attach(machine, '--driver ublk --reconnect 600')
        machine.spawn(f'fio --name=w --filename={NAME} --direct=1 --rw=write'
                      ' --bs=128k --ioengine=libaio --iodepth=16'
                      ' --iodepth_batch_submit=16 --iodepth_low=4 --time_based'
                      ' --runtime=1d', '/tmp/writes')
        wait_for(lambda: in_place(machine) > 100, 'writes in place', SLOW, 0.2)
    print(f'  {in_place(machine)} writes in place', flush=True)


def test_role_lost_and_frozen():
    lab = Lab().start()
    create_kept_pair(lab, deadline=5)
    start_log(lab.a)
    attach(lab.a)
    lab.a.spawn(f'sleep 600 <{NAME} & echo $! >/tmp/user', '/dev/null')
    lab.a.wait('readlink /proc/$(cat /tmp/user)/fd/0 | grep ublkb0')
    twinlog(lab.a, f'switchover {VOLUME} --disconnect')
    await_line(lab.a, 'given up')
    storage.await_pair(lab.b)
    twinlog(lab.b, f'switchover {VOLUME}')
    storage.await_pair(lab.a)
    contains(attach(lab.a, expect=REFUSED), ['/dev/ublkb0', 'last user'],
             'attach beside a dead device')
    lab.a.run('kill $(cat /tmp/user)')
    lab.a.wait(f'twinlog attach {VOLUME}')

    lab.b.power_cut()
    begin_writes(lab.a)
    lab.a.run(f'twinlog detach {VOLUME} --disconnect', may_fail=True)
    check(end_writes(lab.a), 'a write that only one node has succeeded')
    no_kernel_warning(lab.a)


def test_held():
    """With takeover= no request fails: rule T11."""
    lab = Lab().start()
    storage.create_pair(lab, deadline=5, takeover='true',
                        arbiter='test ! -e /tmp/down && arbiter')
    start_log(lab.a)
    attach(lab.a)
    for detaches in (False, True):
        for machine in lab.nodes:
            machine.run('udevadm settle && touch /tmp/down')
        lab.cable('down')
        begin_writes(lab.a, 4)
        wait_for(lambda: status(lab.a)['suspended'], 'suspended', SLOW, 1)
        lab.a.run('sleep 8; ! grep ended /tmp/writes')
        if detaches:
            lab.a.run(f'twinlog detach {VOLUME} --disconnect', may_fail=True)
        else:
            lab.a.run('rm /tmp/down')
            lab.cable('up')
        equal(end_writes(lab.a) != 0, detaches, 'the writes failed')
        if not detaches:
            storage.await_pair(lab.a)
    no_kernel_warning(lab.a)


class Device:
    """The attached device of MACHINE, where a history expects a node."""

    def __init__(self, machine):
        self.machine = machine
        with open(pair.built('tests/vm/direct.so'), 'rb') as plugin:
            machine.run('cat >/tmp/direct.so && cp /bin/nbdkit /tmp/bridge',
                        data=plugin.read())

    def connect(self, own=None):
        return self.machine.nbd_client(
            f'/tmp/bridge -s /tmp/direct.so device={NAME}')


def work(client, count=150):
    enough = client.completed + count
    client.work(lambda: client.completed >= enough or client.failed)
    equal(client.failed, 0, 'requests that failed')


def stall_each(lab, client):
    for machine in lab.nodes:
        work(client)
        machine.run('kill -STOP $(pidof nbdkit); sleep 1;'
                    ' kill -CONT $(pidof nbdkit)')


def cut_power(machine, client, record):
    """Under load.  The other machine then has all that was acknowledged."""
    other = machine.lab.other(machine)
    no_kernel_warning(machine)
    machine.power_cut()
    client.work(lambda: False)
    other.wait(f'twinlog promote {VOLUME} --fenced')
    attach(other, '--driver ublk')
    history.settle(Device(other).connect(), record)
    record.judge()
    history.nothing_lost(record)
    print(f'{record.acknowledged} writes acknowledged, 0 lost', flush=True)


def test_history():
    """First on a node that restarts, then on one that writes in place."""
    lab = Lab().start()
    parameters = create_kept_pair(lab, deadline=30)
    attach(lab.a, '--driver ublk --reconnect 600')
    record = judge.Record(4 * MIB // BLOCK)
    client = history.Client(Device(lab.a), record, seed=1)
    for _ in range(ROUNDS):
        for machine in (lab.a, lab.b, lab.a):
            work(client)
            kill_node(machine)
            storage.start_node(machine, **parameters)
        stall_each(lab, client)
    client.drain()
    kill_node(lab.b)
    storage.start_node(lab.b, deadline=30)
    storage.await_pair(lab.a)
    work(client)
    cut_power(lab.a, client, record)

    lab.a.start()
    storage.start_node(lab.a, deadline=30)
    storage.await_pair(lab.b)
    client = history.Bulk(Device(lab.b), record, seed=2)
    for _ in range(ROUNDS):
        stall_each(lab, client)
    work_until(client, lambda: in_place(lab.b) >= 20, 'writes in place', SLOW,
               pause=2)
    print(f'{in_place(lab.b)} writes in place', flush=True)
    equal(status(lab.b)['counters']['connections'], 2, 'sessions')
    work(client, 20)
    cut_power(lab.b, client, record)


if __name__ == '__main__':
    pair.main(test_device, test_role_lost_and_frozen, test_held, test_history,
              test_kills)
