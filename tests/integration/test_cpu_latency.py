"""cpu-latency=: the kernel is asked to keep its CPUs awake while there is work,
on both nodes, and no longer.
"""

import os
import struct

from lib import confine, pair

DEVICE = '/dev/cpu_dma_latency'
ASKED = 7  # microseconds; nobody else asks for just that


def now():
    """What all that was asked comes to."""
    with open(DEVICE, 'rb', buffering=0) as file:
        return struct.unpack('i', file.read(4))[0]


def while_written(node, client):
    """Is it asked for, and by NODE?  The other one would hide that."""
    def asked():
        client.pwrite(bytes(pair.BLOCK), 0)
        return now() == ASKED
    pair.wait_for(asked, f'{node.name} asks for it', 10)
    pair.wait_for(lambda: now() != ASKED, f'{node.name} asks no more', 10)


def lend(node):
    """NODE may use the device, as it may in its unit."""
    twin, arguments = pair.twin_of(DEVICE), node.arguments
    confine.give(twin)
    node.arguments = lambda: [
        'unshare', '--mount', 'sh', '-c',
        f'mount --bind "$0" {DEVICE} && exec "$@"', twin, *arguments()]


def test_asked_for_while_written():
    for i in range(2):
        both = pair.Pair(arbiter=False)
        node = both.nodes[i]
        node.parameters['cpu-latency'] = ASKED
        lend(node)
        both.create()
        while_written(node, both.a.connect())
        both.stop()


def test_not_to_be_had():
    """Clear, and nothing is left behind."""
    both = pair.Pair(cpu_latency=0)
    hide = f'mount --bind /proc/version {DEVICE} && ' \
           f'mount -o remount,ro,bind {DEVICE} && exec "$@"'
    result = pair.run(['unshare', '--mount', 'sh', '-c', hide, 'sh',
                       *both.a.arguments()])
    pair.equal(result.returncode, 1, 'exit status')
    pair.contains(result.stderr, ['cpu-latency=0: cannot open', DEVICE,
                                  'run nbdkit as root'], 'the message')
    pair.equal([os.path.exists(path) for path in (both.a.control,
                                                  both.a.state)],
               [False, False], 'files')


if __name__ == '__main__':
    pair.requires_root()
    if not os.path.exists(DEVICE):
        pair.skip(f'this kernel has no {DEVICE}')
    if now() <= ASKED:
        pair.not_applicable('another program keeps the CPUs awake')
    pair.main(test_asked_for_while_written, test_not_to_be_had)
