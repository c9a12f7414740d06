"""The same nbdkit line starts again, although nbdkit leaves its socket."""

import os
import socket

from lib import pair
from lib.pair import contains


def line(node, *option):
    """The node's command line, with OPTION in place of its --unix."""
    words = node.arguments()
    at = words.index('--unix')
    return ['env', '-C', node.directory, *words[:at], *option, *words[at + 2:]]


def test_each_spelling():
    node = pair.Pair().a
    node.socket, left = node.path('unused'), node.path('left.sock')
    for end, option in ((node.terminate, ['--unix', left]),
                        (node.kill, ['--unix', left]),
                        (node.kill, [f'--unix={left}']),
                        (node.kill, ['--un', 'left.sock']),
                        (node.kill, ['-fU', left]),
                        (node.kill, ['-Uleft.sock'])):
        node.spawn(line(node, *option))
        pair.wait_for(lambda: node.status() or not node.running(), 'a start')
        pair.check(node.running(), f'{option}: {node.log()}')
        with socket.socket(socket.AF_UNIX) as client:
            client.connect(left)
        end()


def test_others_are_kept():
    """A socket at which somebody listens, and a file."""
    node = pair.Pair().a
    with socket.socket(socket.AF_UNIX) as server:
        server.bind(node.path('live'))
        server.listen()
        open(node.path('file'), 'w').close()
        for path in (node.path('live'), node.path('file')):
            inode = os.stat(path).st_ino
            pair.equal(node.spawn(line(node, '-U', path)).wait_end(), 1, 'exit')
            contains(node.log(), [f'{path}: Address already in use'], 'log')
            pair.equal(os.stat(path).st_ino, inode, 'the file')


if __name__ == '__main__':
    pair.main(test_each_spelling, test_others_are_kept)
