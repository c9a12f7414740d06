"""A node refuses to serve as a ublk device what is none, keeps no descriptor
that a client passed, and goes on."""

import contextlib
import errno
import os
import socket

from lib import pair, raw
from lib.pair import BLOCK, KIB, equal, wait_for

UBLK = 0x5455
DEPTH, LONGEST = 128, 128 * KIB


def descriptors(node, path):
    directory = f'/proc/{node.pid()}/fd'
    count = 0
    for name in os.listdir(directory):
        with contextlib.suppress(FileNotFoundError):  # closed in the meantime
            count += os.readlink(f'{directory}/{name}') == path
    return count


def test_refused():
    both = pair.Pair()
    both.create()
    path = os.path.realpath(os.path.join(pair.make_directory(), 'file'))
    client = raw.Raw(both.a)
    with open(path, 'w+b') as file, open('/dev/zero', 'r+b') as device:
        for passed, depth, error in (([], DEPTH, errno.ENODEV),
                                     ([file] * 3, DEPTH, errno.ENODEV),
                                     ([file], 64, errno.EINVAL),
                                     ([device], DEPTH, None)):
            socket.send_fds(client.socket, [raw.request(UBLK, depth, LONGEST)],
                            [each.fileno() for each in passed])
            answer = client.answer()[1]
            pair.check(answer == error if error else answer != 0,
                       f'error {answer} for {passed}, depth {depth}')
            equal(both.a.get('ublk'), 'none', 'ublk')
        equal(descriptors(both.a, path) + descriptors(both.a, '/dev/zero'), 0,
              'descriptors that the node keeps')
        for _ in range(3):
            socket.send_fds(client.socket, [raw.request(raw.READ, 0, BLOCK)],
                            [file.fileno()])
            equal(client.answer(BLOCK), (0, 0, bytes(BLOCK)), 'a read')
    client.close()
    wait_for(lambda: not descriptors(both.a, path), 'the descriptor is closed')


if __name__ == '__main__':
    pair.main(test_refused)
