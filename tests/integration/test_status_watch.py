"""`twinlog status --watch`: entries anywhere, and on a terminal what happens
now.
"""

import contextlib
import os
import pty
import select
import subprocess

from lib import pair


class Watching:
    """The command, with what it prints; on a terminal of that KIND."""

    def __init__(self, node, *options, kind=None):
        self.fd, end = pty.openpty() if kind else os.pipe()
        self.process = subprocess.Popen(
            [pair.TWINLOG, '--control', node.control, 'status', '--watch',
             *options], stdin=subprocess.DEVNULL, stdout=end,
            env={**os.environ, 'TERM': kind or 'xterm'},
            preexec_fn=pair.die_with_parent)
        os.close(end)
        self.text = ''

    def says(self, *words):
        """Wait until it has printed them all, in this order."""
        def there():
            if select.select([self.fd], [], [], 0)[0]:
                self.text += os.read(self.fd, 1 << 16).decode()
            at = 0
            for word in words:
                at = self.text.find(word, at) + 1
                if not at:
                    return False
            return True
        pair.wait_for(there, f'{words} from status --watch')

    def close(self):
        self.process.terminate()
        self.process.wait()
        os.close(self.fd)


def test_terminal():
    both = pair.Pair(resync_rate='4M').create()
    client = both.a.connect()
    with contextlib.closing(Watching(both.a, kind='xterm')) as watch:
        watch.says('slog0 node:a role:Primary', '-- now', 'a: Primary UpToDate',
                   'b: Secondary UpToDate')
        for block in range(both.a.get('size') // pair.MIB):
            client.pwrite(b'x' * pair.MIB, block * pair.MIB)
        watch.says('\033[', 'MiB/s p50:', 'writes wait for: this node ')
        both.b.kill()
        watch.says('b: Connecting')
        both.b.start()
        watch.says('b: Connecting', 'b: Secondary Inconsistent [#', ' eta:')
        both.a.kill()
        both.a.start()
        watch.says(' eta:', 'a: Secondary ')


def test_elsewhere():
    """No line is taken away again, and JSON is one object a line."""
    both = pair.Pair().create()
    clients = []  # one that left could hide the next one from the count
    for options, kind, word in (((), None, 'copies:2'),
                                ((), 'dumb', 'copies:2'),
                                (('--json',), 'xterm', '"copies":2')):
        with contextlib.closing(Watching(both.a, *options, kind=kind)) as watch:
            watch.says(word)
            clients.append(both.a.connect())  # one more is an entry
            watch.says(word, word)
            pair.check('\033' not in watch.text and '-- now' not in watch.text,
                       f'{options} {kind}: {watch.text}')


if __name__ == '__main__':
    pair.main(test_terminal, test_elsewhere)
