"""A node whose memory takes long, as 8 GiB do: it says so, it can be told to
end, and another one that starts meanwhile does not count on the same memory.
"""

import contextlib
import os
import signal
import socket

from lib import pair
from lib.disks import inside_mounts
from lib.duration import Duration
from lib.shutdown import BOUND, gone

LIBRARY = pair.built('tests/fault/libtwinlog-memory.so')
SIZE = 96  # MiB


@contextlib.contextmanager
def variables(**values):
    """Of the environment, for a node that is started meanwhile."""
    os.environ.update(values)
    try:
        yield
    finally:
        for name in values:
            del os.environ[name]


class Slow:
    """A pair whose node a gets no memory until `go`."""

    def __init__(self):
        self.both = pair.Pair(size=f'{SIZE}M', lock='off')
        self.node = self.both.a
        self.file = self.node.path('wait')
        open(self.file, 'w').close()
        self.variables = {'TWINLOG_PRELOAD': LIBRARY, 'TWINLOG_WAIT': self.file}

    def spawn(self, **keywords):
        with variables(**self.variables):
            self.node.spawn(**keywords)

    def go(self):
        os.unlink(self.file)
        self.node.wait_up()


def test_progress():
    """In the log, and for systemd."""
    slow = Slow()
    path = slow.node.path('notify')
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
        systemd.bind(path)
        systemd.settimeout(10 * pair.PATIENCE)
        with variables(NOTIFY_SOCKET=path):
            slow.spawn()
        slow.node.says(f'preparing memory: 0 % of {SIZE} MiB')
        told = systemd.recv(1000).decode().splitlines()
        pair.equal(told[0], f'STATUS=preparing memory: 0 % of {SIZE} MiB',
                   'what systemd is told')
        pair.check(told[1].startswith('EXTEND_TIMEOUT_USEC='), f'{told}')
        slow.go()
        slow.node.says('the memory is ready, after')
        pair.equal(systemd.recv(1000).decode().splitlines()[0], 'STATUS=',
                   'what systemd is told at the end')


def test_a_quick_start_is_silent():
    node = pair.Pair(size=f'{SIZE}M', lock='off').a
    took = Duration()
    node.start()
    if took.end().seconds < 2:
        pair.check('memory' not in node.log().replace('under memory', ''),
                   f'it says {node.log()!r}')


def test_large_pages():
    """Root has them, whatever the system allows a memfd: so 8 GiB are given
    back in no time.
    """
    pair.requires_root()
    if not os.path.exists('/sys/kernel/mm/transparent_hugepage'):
        pair.skip('this kernel has no large pages')
    node = pair.Pair(size=f'{SIZE}M', lock='off').a
    node.confined = False
    node.start()
    with open(f'/proc/{node.pid()}/smaps_rollup') as file:
        large = [int(line.split()[1]) for line in file
                 if line.startswith('ShmemPmdMapped:')]
    pair.check(large[0] > 0, 'no large page')
    print(f'  {large[0] >> 10} MiB of {SIZE}', flush=True)


def test_sigterm():
    slow = Slow()
    slow.spawn()
    slow.node.says('preparing memory')
    end = Duration()
    slow.node.ends.add(-signal.SIGTERM)  # nbdkit does not catch it yet
    slow.node.terminate()
    end.end().at_most(BOUND, 'the end')


def test_sigterm_in_the_background():
    """There the memory is locked again, which takes as long."""
    node = pair.Pair(size='512M').a
    pid_file = node.path('pid')
    with variables(TWINLOG_PRELOAD=LIBRARY, TWINLOG_SLOW_FORKED='1'):
        result = pair.run(node.arguments(('-P', pid_file)),
                          env=pair.environment())
    if 'RLIMIT_MEMLOCK' in result.stderr:
        pair.skip('no memory can be locked')
    pair.equal(result.returncode, 0, f'daemonising: {result.stderr}')
    pair.wait_for(lambda: os.path.exists(pid_file)
                  and os.path.getsize(pid_file), 'the pid file')
    with open(pid_file) as file:
        pid = int(file.read())
    node.extra_pids.add(pid)
    os.kill(pid, signal.SIGTERM)
    pair.wait_for(lambda: gone(pid), 'the daemon is gone', BOUND)
    node.extra_pids.clear()
    pair.check(not os.path.exists(node.control), 'control socket')


def test_two_at_once():
    """There is memory for one of them."""
    pair.requires_root()
    slow = Slow()
    first, second = slow.both.nodes
    figures = first.path('meminfo')
    with open(figures, 'w') as file:
        file.write(f'MemAvailable: {(SIZE + 50) << 10} kB\n')
    script = f'mount --bind {figures} /proc/meminfo'
    slow.spawn(arguments=inside_mounts(first, script))
    first.says('preparing memory')
    second.spawn(arguments=inside_mounts(second, script))
    pair.equal(second.wait_end(), 1, 'exit status of the second')
    second.says(f'less {SIZE} MiB that other nodes are just taking')
    slow.go()
    second.spawn(arguments=inside_mounts(second, script))
    second.wait_up()


if __name__ == '__main__':
    pair.main(test_progress, test_a_quick_start_is_silent,
              test_large_pages, test_sigterm,
              test_sigterm_in_the_background, test_two_at_once)
