"""rdma=auto on a software driver: a checked history through faults, with and
without TLS, and no leak over many connections.

TWINLOG_RDMA: the driver, rxe or siw (rxe).
TWINLOG_STEPS: the names of the faults to run (all).
TWINLOG_ROUNDS: reconnects (100).
"""

import contextlib
import json
import os
import time

from lib import pair
from lib.network import PORT
from lib.pair import MIB, check, equal
from lib.vm import rdma, storage
from lib.vm.attached import kill_node
from lib.vm.rdma_pair import Load
from lib.vm.takeover import each, status

ROUNDS = int(os.environ.get('TWINLOG_ROUNDS', '100'))
AUTO = 'rdma=auto'


def on_tcp(now):
    return not now['rdma']['device']


def degraded(load):
    load.until(lambda now: now['copies'] == 1 and not now['suspended'],
               'the primary runs degraded', [load.primary])
    load.work()


@contextlib.contextmanager
def falls_back(load):
    """The fault inside costs RDMA, but no request and not the session."""
    before = rdma.session(load.lab)
    count = status(load.primary)['rdma']['fallbacks']
    yield
    load.until(lambda now: now['rdma']['fallbacks'] > count, 'a fallback',
               [load.primary])
    load.work()
    equal(rdma.session(load.lab), before, 'the session')


def lost_packets(load, which=''):
    with falls_back(load):
        load.strike(lambda: load.fabric.drop(which))
    load.fabric.repair()
    load.reload()


def lost_answers(load):
    """Data arrives by RDMA, and then again by TCP."""
    lost_packets(load, f'iifname "cable-{load.secondary.name}"')


def large_packets(load):
    with falls_back(load):
        load.strike(lambda: load.fabric.drop('meta length > 600'))
    load.reload()
    load.until(lambda now: on_tcp(now) and 'MTU' in now['rdma']['reason'],
               'the status blames the MTU')
    load.fabric.repair()
    load.reload()


def stalled_receiver(load):
    """More is written than the receiver has buffers for."""
    handle = load.client.handle
    with falls_back(load):
        load.secondary.run('kill -STOP $(pidof nbdkit)')
        large = handle.aio_pwrite(bytearray(b'x' * 3 * MIB), 4 * MIB)
        load.until(on_tcp, 'the primary gives RDMA up', [load.primary])
        load.secondary.run('kill -CONT $(pidof nbdkit)')
    while not handle.aio_command_completed(large):
        handle.poll(-1)


def removed_device(load):
    """The command returns only when the node has closed the device."""
    for machine in load.lab.nodes:
        load.during(lambda: rdma.await_rdma(load.lab))
        with falls_back(load):
            load.strike(lambda: machine.run(rdma.REMOVE))
        machine.run(rdma.ADD)
        load.reload()


def cut_cable(load):
    load.strike(lambda: load.lab.cable('down'))
    degraded(load)
    load.lab.cable('up')


def killed_secondary(load):
    """The full resync runs under load, and by RDMA."""
    def resync():
        load.strike(lambda: kill_node(load.secondary))
        degraded(load)
        load.during(load.secondary.start_node)
        load.during(lambda: rdma.await_rdma(load.lab))
        load.fabric.take_counts()
        backlog = status(load.primary)['out-of-sync']
        load.during(lambda: storage.await_pair(load.primary))
        return backlog
    print(f'  resync: {load.fabric.carries(resync)}', flush=True)


def killed_primary(load):
    load.fail_over()


FAULTS = (stalled_receiver, lost_packets, lost_answers, large_packets,
          removed_device, cut_cable, killed_secondary, killed_primary)


def suffer(load, kind):
    chosen = os.environ.get('TWINLOG_STEPS', '').split()
    load.is_unharmed(kind)
    for fault in FAULTS:
        if not chosen or fault.__name__ in chosen:
            began = time.monotonic()
            fault(load)
            load.is_unharmed(f'{kind}, {fault.__name__}'
                             f' ({time.monotonic() - began:.0f} s)')
    each(load.lab.nodes, rdma.kernel_is_sound)


def bench(lab):
    address = f'10.0.0.2:{PORT + 1}'
    answerer = lab.b.text(f'twinlog bench --answer {address} >/var/log/answer'
                          ' 2>&1 </dev/null & echo $!')
    lab.b.wait(f'ss -ltn | grep {address}')
    said = json.loads(storage.twinlog(
        lab.a, f'bench --ping {address} --size 4K,1M --seconds 0.5 --json'))
    lab.b.run(f'kill {answerer}')  # it keeps the device open
    equal(said['rdma-reason'], '', 'why RDMA was not measured')
    for key in ('link', 'rdma'):
        check(said[key]['bytes-per-second'] and said[key]['pings'], f'{said}')
        print(f'bench, {key}: {said[key]}', flush=True)


def test_faults():
    load = Load(AUTO, 'tls=off')
    bench(load.lab)
    suffer(load, 'plain')
    load.reload('rdma=off')
    load.until(lambda now: on_tcp(now) and now['transport'] == 'tls',
               'TLS is in use')
    load.primary.run(f'{rdma.REMOVE} && {rdma.ADD}')  # also with rdma=off
    load.reload(AUTO)
    suffer(load, 'TLS')


def reconnect(load, count):
    """Each new connection reaches RDMA before it is closed."""
    load.primary.run(f'''set -e
        test -p /tmp/silent || mkfifo /tmp/silent # to sleep without a fork
        exec 3<{storage.NODE_LOG} 4<>/tmp/silent
        cat <&3 >/dev/null
        await() {{
            while :; do
                read -r line <&3 || read -t 0.02 _ <&4 || true
                case $line in *"$1"*) return ;; esac
            done
        }}
        for _ in $(seq {count}); do
            ss -Ktn state established 'sport = {PORT} or dport = {PORT}'
            twinlog reload
            await 'uses RDMA on'
        done >/dev/null''')


def usage(machine):
    """KiB of the node's memory, and the resources that are counted exactly."""
    memory, *exact = machine.text('''cd /proc/$(pidof nbdkit)
        awk '/^RssAnon/ { print $2 }' status
        grep -e ^Threads -e ^VmPin status
        echo descriptors $(ls fd | wc -l)
        rdma resource''').splitlines()
    return int(memory), [' '.join(line.split()) for line in exact]


def least_usage(load):
    """Of each machine.  A connection's buffers grow with its load, so take the
    least of several new connections."""
    samples = []
    for _ in range(3):
        reconnect(load, 1)
        rdma.await_rdma(load.lab)
        samples.append(each(load.lab.nodes, usage))
    return [(min(kib for kib, _ in one), min(exact for _, exact in one))
            for one in zip(*samples)]


def test_reconnects():
    load = Load(AUTO, 'on-partner-loss=freeze')  # which saves the views
    nodes = load.lab.nodes
    load.is_unharmed('at first')
    reconnect(load, 20)
    load.is_unharmed('warmed up')
    before = least_usage(load)
    connections = status(load.primary)['counters']['connections']
    for done in range(0, ROUNDS, 25):
        reconnect(load, min(25, ROUNDS - done))
        load.work(30)
        print('  KiB:', *(kib for kib, _ in each(nodes, usage)), flush=True)
    load.is_unharmed(f'{ROUNDS} reconnects')
    check(status(load.primary)['counters']['connections']
          >= connections + ROUNDS, 'each round has made a connection')
    for machine, old, new in zip(nodes, before, least_usage(load)):
        print(f'{machine.name}: {old} before, {new} after', flush=True)
        equal(new[1], old[1], f'resources of {machine.name}')
        check(new[0] <= old[0] + 512, f'the memory of {machine.name} has grown')
        rdma.kernel_is_sound(machine)


if __name__ == '__main__':
    pair.main(test_faults, test_reconnects)
