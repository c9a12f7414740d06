"""The frame of a test: its programs, ports and directories, of which nothing is
left however it ends.

From the environment: TWINLOG_BUILD and TWINLOG_SOURCE, the two trees.
"""

import atexit
import contextlib
import ctypes
import os
import random
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import traceback

from lib import confine
from lib.checks import (SKIPPED, Failure, Skipped, check, requires_program,
                        wait_for)

BUILD = os.environ.get('TWINLOG_BUILD', '')
SOURCE = os.environ.get('TWINLOG_SOURCE', '')
TWINLOG = os.path.join(BUILD, 'client/twinlog')
os.environ['TWINLOG_SCRATCH'] = '1'  # no node registers in this machine's /run

PR_SET_PDEATHSIG = 1
_libc = ctypes.CDLL(None, use_errno=True)
_reserved = []
_directories = []
_pairs = []
_bad_ends = []  # of nodes, in this test


def built(path):
    """Where a node finds this file of the build; to be asked before `main`."""
    return confine.public(os.path.join(BUILD, path))


def free_port(host='127.0.0.1'):
    """A port that no other test takes while this process lives.

    Below the ranges of scripts/quickstart and of outgoing connections.  An
    abstract socket named for the port keeps other tests off it, also while the
    node that listens there is being restarted.
    """
    family = socket.AF_INET6 if ':' in host else socket.AF_INET
    for _ in range(1000):
        port = random.randrange(12000, 20000)
        claim = socket.socket(socket.AF_UNIX)
        try:
            claim.bind(f'\0twinlog-test-port-{port}')
        except OSError:
            claim.close()
            continue
        with socket.socket(family) as probe:
            try:
                probe.bind((host, port))
            except OSError:
                claim.close()
                continue
        _reserved.append(claim)
        return port
    raise Failure('no free port')


def address(host, port):
    return f'[{host}]:{port}' if ':' in host else f'{host}:{port}'


def die_with_parent():
    """Between fork and exec: this process does not outlive the test."""
    _libc.prctl(PR_SET_PDEATHSIG, signal.SIGKILL, 0, 0, 0)


def pause(pid):
    """SIGSTOP, and wait until every thread has stopped: one that has not seen
    the signal yet still works.
    """
    def stopped(task):
        try:
            with open(f'/proc/{pid}/task/{task}/stat') as stat:
                return stat.read().rpartition(')')[2].split()[0] == 'T'
        except (FileNotFoundError, ProcessLookupError):
            return True  # it has ended
    os.kill(pid, signal.SIGSTOP)
    wait_for(lambda: all(map(stopped, os.listdir(f'/proc/{pid}/task'))),
             f'process {pid} has stopped', 10, 0.001)


def run(arguments, **keywords):
    """Run a program to its end, at most a minute; its output as text."""
    keywords.setdefault('timeout', 60)
    keywords.setdefault('stdin', subprocess.DEVNULL)
    return subprocess.run([str(word) for word in arguments], text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                          preexec_fn=die_with_parent, **keywords)


def make_directory(parent=None):
    """A directory that is removed at the end of the test."""
    _directories.extend(confine.make_copies())
    directory = tempfile.mkdtemp(prefix='twinlog-test-', dir=parent)
    _directories.append(directory)
    return directory


def nodes_directory(parent=None):
    """One for nodes that none of their parameters names."""
    directory = make_directory(parent)
    confine.give(directory)
    return directory


def give_directories(words):
    """Those of the test that one of WORDS names become the nodes'."""
    for directory in set(_directories) - {confine.COPIES}:
        if any(directory in word for word in words):
            confine.give(directory)


def twin_of(device):
    """Another file for DEVICE, which may be given to a node: the machine's own
    stays as it is.
    """
    path, real = f'{make_directory("/dev")}/device', os.stat(device)
    os.chmod(os.path.dirname(path), 0o755)
    os.mknod(path, real.st_mode & ~0o077, real.st_rdev)
    return path


def stop_at_end(pair):
    """PAIR has `stop` and `nodes`, whose logs tell of a failure."""
    _pairs.append(pair)


def clean_up():
    """Each step is taken, whatever becomes of the ones before it."""
    with contextlib.ExitStack() as steps:
        steps.callback(check_ends)
        steps.callback(remove_directories)
        while _pairs:
            steps.callback(_pairs.pop().stop)


def remove_directories():
    for directory in _directories:
        # An arbiter command that a killed node had started may still write.
        for _ in range(100):
            shutil.rmtree(directory, ignore_errors=True)
            if not os.path.exists(directory):
                break
            time.sleep(0.05)
    _directories.clear()


def ended_badly(node, how):
    """The test fails for it, once everything is cleaned up."""
    show_log(node)
    _bad_ends.append(f'node {node.name} ended {how}')


def check_ends():
    """Fail for the nodes that ended as they should not."""
    ends = '; '.join(_bad_ends)
    _bad_ends.clear()
    check(not ends, ends)


def show_logs():
    for pair in _pairs:
        for node in pair.nodes:
            show_log(node)


def show_log(node):
    lines = node.log_lines()
    print(f'---- log of {node.volume}, node {node.name} ({len(lines)} lines)',
          *lines[-getattr(node, 'shown', 40):], sep='\n', file=sys.stderr,
          flush=True)


def main(*tests):
    """Run the functions in turn, each with a clean slate.  Does not return.

    Names on the command line choose among them.  The exit status is that of a
    skipped program only where no test passed.
    """
    wanted = sys.argv[1:]
    passed = failed = skipped = 0
    if not os.path.exists(TWINLOG):
        print(f'{TWINLOG} is missing: set TWINLOG_BUILD and TWINLOG_SOURCE,'
              ' or run this through meson test', file=sys.stderr)
        sys.exit(1)
    unknown = set(wanted) - {test.__name__ for test in tests}
    if unknown:
        sys.exit(f'there is no test function {min(unknown)}')
    requires_program('nbdkit')
    atexit.register(clean_up)
    for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
        signal.signal(number, lambda *_: sys.exit(1))
    for test in tests:
        if wanted and test.__name__ not in wanted:
            continue
        _directories.extend(confine.make_copies())
        began = time.monotonic()
        errors, ran = [], True
        for step in (test, clean_up):
            try:
                step()
            except Skipped as skip:
                ran = False
                skipped += skip.code == SKIPPED
            except Exception as error:
                traceback.print_exc()
                show_logs()
                errors.append(str(error))
        if errors:
            # The runner's summary repeats only this line.
            cause = '; '.join(errors).strip().replace('\n', ' | ')
            print(f'FAILED {test.__name__}: {cause}', flush=True)
            failed += 1
        elif ran:
            print(f'ok {test.__name__} ({time.monotonic() - began:.1f} s)',
                  flush=True)
            passed += 1
    sys.exit(1 if failed else SKIPPED if skipped and not passed else 0)
