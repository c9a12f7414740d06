"""The agent of a volume that is attached, and load on its device."""

import json
import re

from lib.pair import check, equal
from lib.vm import storage
from lib.vm.storage import NAME, VOLUME, twinlog

KEPT = {'deadline': 20, 'store': '/dev/shm/slog0'}
# The kernel has timeouts only under this policy.
FAILS = {'on_partner_loss': 'error'}
LOAD = '/var/log/load'
SYSLOG = '/var/log/syslog'


def start_log(machine):
    """The system log, where the agent writes."""
    machine.spawn(f'syslogd -n -O {SYSLOG}', '/dev/null')
    machine.wait('test -S /dev/log')


def log_of(machine):
    """What the agents of MACHINE said so far."""
    return [line.split('twinlog', 1)[1]
            for line in machine.text(f'cat {SYSLOG}').splitlines()
            if 'twinlog[' in line]


def agent(machine):
    """The process of the agent."""
    return int(machine.text(f'head -n 1 /run/twinlog/{VOLUME}.attach'))


def node_status(machine):
    return json.loads(twinlog(machine, f'status {VOLUME} --json'))


def clients(machine):
    return node_status(machine)['clients']


def in_place(machine):
    """How many writes the node has read straight into its RAM."""
    return node_status(machine)['counters']['writes-in-place']


def in_pieces(machine):
    """How many writes the node has cut to let small ones pass."""
    return node_status(machine)['counters']['writes-in-pieces']


def kill_node(machine):
    machine.run('kill -9 $(pidof nbdkit) && '
                'while pidof nbdkit; do usleep 10000; done')


def suspend_node(machine):
    """After a writer closes the device, udev may reread the partition table.
    Until that read returns, every open() of the device blocks."""
    machine.run('udevadm settle && kill -STOP $(pidof nbdkit)')


def write_block(machine, number=0, seconds=60, may_fail=False):
    """One block, straight to the device, as dd writes it."""
    return machine.run(f'dd if=/dev/urandom of={NAME} bs=4096 count=1'
                       f' seek={number} oflag=direct conv=notrunc 2>&1',
                       seconds, may_fail=may_fail)


def start_load(machine, options):
    """Runs of fio, one after the other, that check what they wrote."""
    machine.run('rm -f /tmp/enough')
    machine.spawn(f'until test -e /tmp/enough; do fio --name=load {options}'
                  ' --verify=crc32c --verify_fatal=1 --time_based --runtime=5'
                  ' || { echo failed; exit 1; }; done; echo ended well', LOAD)


def load_goes_on(machine):
    """No run met an error so far, or read anything else than it wrote."""
    said = machine.text(f'cat {LOAD}')
    check(not said.endswith('failed'), f'fio: {said[-2000:]}')


def end_load(machine, seconds=120):
    machine.run('touch /tmp/enough')
    machine.wait(f'grep -x -e failed -e "ended well" {LOAD}', seconds)
    load_goes_on(machine)


def attach_again_beside_udev(machine, device):
    """udev has DEVICE open at the detach, and again or still at the attach."""
    def look():
        machine.run('rm -f /tmp/looks')
        machine.spawn(f'exec <{device}; : >/tmp/looks; exec sleep 2',
                      '/dev/null')
        machine.wait('test -e /tmp/looks')

    storage.attach(machine, f'--device {device}')
    look()
    storage.detach(machine)
    if 'nbd' in device:  # a free ublk device has no node
        look()
    storage.attach(machine, f'--device {device}')
    write_block(machine)
    storage.detach(machine)


def kernel_is_quiet(machine):
    """No request of a device has failed so far."""
    said = machine.text('dmesg')
    equal(re.findall(r'.*I/O error.*', said), [], "the kernel's log")


def create_kept_pair(lab, **parameters):
    """A pair whose RAM outlives nbdkit; its parameters."""
    parameters = {**KEPT, **parameters}
    storage.create_pair(lab, **parameters)
    return parameters


def create_kept_alone(machine, **parameters):
    """One node without the other, which nothing waits for."""
    storage.start_node(machine, **{**KEPT, **parameters})
    twinlog(machine, f'create {VOLUME} --alone')
