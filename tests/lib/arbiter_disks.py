"""Regular files as the disks of twinlog-arbiter-disk, and their faults."""

import contextlib
import json
import os
import shlex
import signal
import subprocess

from lib import pair

PROGRAM = pair.built('client/twinlog-arbiter-disk')
SEED = os.path.join(pair.BUILD, 'client/twinlog-arbiter-seed')
FAULTS = os.path.join(pair.BUILD, 'tests/integration/libfaulty-disk.so')
SIZE = 3 * pair.MIB
LOST, UNKNOWN = 1, 2

# A node finds the program there.
os.environ['PATH'] = f'{os.path.dirname(PROGRAM)}:{os.environ["PATH"]}'


def blank(path, size=SIZE):
    with open(path, 'wb') as file:
        file.truncate(size)
    return path


def one_line(result, status, *words):
    """The program has failed with STATUS, and one line that has WORDS."""
    pair.equal(result.returncode, status, f'status after {result.stderr!r}')
    pair.equal(result.stderr.count('\n'), 1, f'lines in {result.stderr!r}')
    pair.contains(result.stderr, words, 'the message')


def write_config(node):
    """The configuration file of NODE, as old as its directory."""
    path = node.path('node.conf')
    with open(path, 'w') as file:
        file.writelines(f'{key.replace("_", "-")} = {value}\n'
                        for key, value in node.parameters.items()
                        if value is not None)
    os.utime(path, (0, 0))
    return path


def seed(node, *options):
    return pair.run([SEED, '--config', write_config(node), *options,
                     node.volume])


class Disks:
    """The arbiter of VOLUME, for the nodes a and b."""

    def __init__(self, count=3, volume='slog0'):
        self.directory = pair.make_directory()
        self.volume = volume
        self.paths = [blank(self.path(f'disk{i}')) for i in range(count)]
        self.nodes = ()
        pair.stop_at_end(self)

    def path(self, name):
        return os.path.join(self.directory, name)

    def list(self):
        return ' '.join(self.paths)

    def command(self):
        return shlex.join([PROGRAM, '--disks', self.list()])

    def words(self, node, verb, *more, disks=None):
        return ['env', f'TWINLOG_NODE={node}', f'LD_PRELOAD={FAULTS}',
                'ASAN_OPTIONS=verify_asan_link_order=0', PROGRAM, '--disks',
                ' '.join(disks or self.paths), verb, self.volume, *more]

    def run(self, *words, **options):
        return pair.run(self.words(*words, **options))

    def start(self, *words):
        """As a process group of its own."""
        return subprocess.Popen(
            self.words(*words), stdin=subprocess.DEVNULL, text=True,
            stdout=subprocess.PIPE, stderr=subprocess.PIPE, process_group=0)

    def expect(self, status, record, *words, **options):
        result = self.run(*words, **options)
        pair.equal((result.returncode, result.stdout, result.stderr),
                   (status, record and record + '\n', ''), ' '.join(words))

    def swap(self, node, old, new):
        self.expect(pair.DONE, '', node, 'cas', old, new)

    def init(self):
        result = self.run('a', 'init')
        pair.equal(result.returncode, pair.DONE, f'init: {result.stderr}')
        return self

    def status(self, *more, **options):
        result = self.run('a', 'status', '--json', *more, **options)
        return result, json.loads(result.stdout)

    def contents(self):
        self.settle()
        return [pair.run(['cksum', path]).stdout for path in self.paths]

    @contextlib.contextmanager
    def fault(self, name, *numbers):
        """See tests/integration/faulty_disk.c."""
        flags = [blank(f'{self.paths[i]}.{name}', 0) for i in numbers]
        try:
            yield
        finally:
            for flag in flags:
                os.unlink(flag)

    def processes(self):
        """Those of the program that use these disks."""
        found = []
        for pid in filter(str.isdigit, os.listdir('/proc')):
            with contextlib.suppress(OSError), \
                    open(f'/proc/{pid}/cmdline', errors='replace') as file:
                line = file.read()
                if self.directory in line and \
                        line.split('\0')[0].endswith('twinlog-arbiter-disk'):
                    found.append(int(pid))
        return found

    def settle(self):
        pair.wait_for(lambda: not self.processes(), 'no process is left')

    def stop(self):
        for pid in self.processes():
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
