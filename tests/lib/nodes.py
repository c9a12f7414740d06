"""One node, as a real nbdkit process, and the ways to talk to it: the `twinlog`
command, the control socket and libnbd.  It is confined as by its unit:
confine.py.

From the environment: TWINLOG_PRELOAD, libraries that nbdkit preloads (a
sanitizer's runtime); TWINLOG_SOCKET=own, where clients are to use the node's
own NBD socket.
"""

import contextlib
import errno
import functools
import json
import os
import signal
import socket
import subprocess
import sys
import time

from lib import confine
from lib.checks import SKIPPED, Failure, check, equal, has_all, wait_for
from lib.harness import (TWINLOG, built, die_with_parent, ended_badly,
                         give_directories, pause, run)

try:
    import nbd
except ImportError:
    print('skipped: python3-libnbd is not installed')
    sys.exit(SKIPPED)

PLUGIN = built('plugins/twinlog/nbdkit-twinlog-plugin.so')
DONE, FAILED, USAGE, REFUSED, UNREACHABLE, TIMED_OUT = range(6)

# Said while a view is being agreed, or another command is in progress.
TRY_AGAIN = ('is being agreed', 'another command is')
# ... and where somebody was too slow, for which a busy machine is enough.
TOO_SLOW = ('no answer from the arbiter', 'within the deadline')
# What a node goes on with once the command has timed out.  Of those that are
# refused where they were done already: what status shows then.
GOES_ON = {
    'create': {'role': 'Primary'},
    'degrade': None,
    'discard': {'connection_state': ('Connecting', 'SyncTarget', 'Connected')},
    'forget-peer': None,
    'promote': None,
    'switchover': {'role': 'Secondary', 'peer_role': 'Primary'},
}

# The exit status of a node that was sent this.
ENDS = {signal.SIGKILL: -signal.SIGKILL, signal.SIGTERM: 0, signal.SIGINT: 0,
        signal.SIGHUP: 0, signal.SIGQUIT: 0}

# Clients use the node's own socket unless a test says otherwise.
own_socket = os.environ.get('TWINLOG_SOCKET') == 'own'


def environment():
    env = dict(os.environ)
    if env.get('TWINLOG_PRELOAD'):
        env['LD_PRELOAD'] = env['TWINLOG_PRELOAD']
    return env


def failed_with(result, messages):
    """A command of twinlog did, with one of them."""
    return result.returncode == FAILED \
        and any(message in result.stderr for message in messages)


@functools.cache
def nbdkit_is_parallel():
    """May the plugin serve a connection's requests in parallel?"""
    version = subprocess.check_output(['nbdkit', '--version']).split()[1]
    return [int(part) for part in version.split(b'.')[:2]] >= [1, 34]


def either_socket(chance, parallel=False):
    """Is it to be the node's own one, or nbdkit's?  PARALLEL: the client's
    requests must reach the node together.
    """
    return chance.random() < 0.5 or own_socket \
        or (parallel and not nbdkit_is_parallel())


def new_client():
    """A handle of libnbd that can ask for extents once it is connected."""
    client = nbd.NBD()
    client.add_meta_context(nbd.CONTEXT_BASE_ALLOCATION)
    # Tests send more than the advertised maximum, as the kernel's client may.
    client.set_strict_mode(client.get_strict_mode()
                           & ~getattr(nbd, 'STRICT_PAYLOAD', 0))
    return client


def hang_up(client):
    """Close its connection, without waiting for the replies."""
    with socket.socket(fileno=os.dup(client.aio_get_fd())) as end:
        end.shutdown(socket.SHUT_RDWR)


def expect_error(function, number, what):
    """FUNCTION of libnbd fails with this errno value."""
    try:
        function()
    except nbd.Error as error:
        check(error.errnum == number,
              f'{what}: failed with {error}, expected'
              f' {errno.errorcode[number]}')
        return
    raise Failure(f'{what}: succeeded, expected {errno.errorcode[number]}')


class Waiting:
    """A write of one block by CLIENT that cannot end yet."""

    def __init__(self, client, letter=b'w', offset=0):
        self.client, self.results = client, []
        client.aio_pwrite(nbd.Buffer.from_bytearray(bytearray(letter * 4096)),
                          offset, self.done)

    def done(self, error):
        self.results.append(getattr(error, 'value', error))
        return 1

    def has_ended(self):
        with contextlib.suppress(nbd.Error):  # the callback has the result
            self.client.poll(10)
        return bool(self.results)

    def lasts(self, seconds):
        """It gets no reply, and its connection stays open."""
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            check(not self.has_ended(),
                  f'a write that must wait ended with {self.results}')
        return self

    def ends(self, error=0):
        wait_for(self.has_ended, 'the write ends', 20)
        equal(self.results, [error], 'result of the write')


class Node:
    """One nbdkit process, and where everything of it lies.

    RECORDS: the state file is below this directory instead of DIRECTORY.
    """

    def __init__(self, directory, volume, name, listen, peer, parameters,
                 records=None):
        self.name = name
        self.volume = volume
        self.directory = os.path.join(directory, f'{volume}-{name}')
        os.mkdir(self.directory)
        self.socket = self.path('nbd.sock')
        self.control = self.path('node.ctl')
        self.nbd = self.path('node.nbd')
        self.records = os.path.join(records or directory, f'{volume}-{name}')
        os.makedirs(self.records, exist_ok=True)
        self.state = os.path.join(self.records, 'node.state')
        self.parameters = {
            'name': volume,
            'node': name,
            'listen': listen,
            'peer': peer,
            'control': self.control,
            'nbd': self.nbd,
            'state': self.state,
            **parameters,
        }
        self.confined = confine.ON
        self.variables = {}  # added to its environment
        self.process = None
        self.ends = set()  # the exit statuses that it may have by now
        self.extra_pids = set()
        self.log_path = self.path('log')
        open(self.log_path, 'w').close()

    def path(self, name):
        return os.path.join(self.directory, name)

    # ---- The process ----

    def arguments(self, options=('-f',), **changes):
        """The command line; a parameter changed to None is left out."""
        parameters = {**self.parameters, **changes}
        words = ['nbdkit', *options, '--unix', self.socket, PLUGIN,
                 *(f'{key.replace("_", "-")}={value}'
                   for key, value in parameters.items() if value is not None)]
        if not self.confined:
            return words
        give_directories(words)
        return [*confine.words(), *words]

    def open_log(self):
        return open(self.log_path, 'a')

    def spawn(self, arguments=None, **changes):
        """Start the process, without waiting for it to be up."""
        check(not self.running(), f'{self.name} runs already')
        self.reap()
        self.ends = set()
        if os.path.exists(self.socket):
            os.unlink(self.socket)
        with self.open_log() as log:
            self.process = subprocess.Popen(
                arguments or self.arguments(**changes),
                stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                env={**environment(), **self.variables},
                preexec_fn=die_with_parent)
        return self

    def start(self, **changes):
        """Start the process and wait until it answers on both sockets."""
        self.spawn(**changes)
        self.wait_up()
        return self

    def wait_up(self, seconds=20):
        def up():
            check(self.running(),
                  f'{self.name} ended at its start: {self.log()!r}')
            return self.status() and os.path.exists(self.socket)
        wait_for(up, f'{self.name} is up', seconds)

    def running(self):
        return self.process is not None and self.process.poll() is None

    def pid(self):
        return self.process.pid

    def signal(self, number):
        self.process.send_signal(number)
        if number in ENDS:
            self.ends.add(ENDS[number])

    def reap(self):
        """It has ended.  Where the test had not told it to, or it did so in
        another way, the test fails, once everything is cleaned up.
        """
        if self.process is None:
            return
        status, self.process = self.process.returncode, None
        if status not in self.ends:
            ended_badly(self, f'with status {status},'
                        f' expected {sorted(self.ends) or "none"}')

    def kill(self):
        """SIGKILL, and wait until it is gone."""
        if self.process is not None:
            if self.running():
                self.signal(signal.SIGKILL)
            self.process.wait()
            self.reap()

    def terminate(self, seconds=10.0):
        """SIGTERM, and wait until it has ended."""
        self.signal(signal.SIGTERM)
        wait_for(lambda: not self.running(), f'{self.name} ends by SIGTERM',
                 seconds, 0.005)
        self.reap()

    def wait_end(self, seconds=10.0):
        """Wait until it ends by itself; its exit status."""
        wait_for(lambda: not self.running(), f'{self.name} ends', seconds)
        status, self.process = self.process.returncode, None
        return status

    def pause(self):
        pause(self.pid())

    def resume(self):
        self.signal(signal.SIGCONT)

    def clean_up(self):
        self.kill()
        for pid in self.extra_pids:
            try:
                os.kill(pid, signal.SIGKILL)
            except ProcessLookupError:
                pass

    # ---- What it says ----

    def log(self):
        with open(self.log_path, errors='replace') as log:
            return log.read()

    def log_lines(self, since=0):
        """The lines that were logged after the first SINCE characters."""
        return [line for line in self.log()[since:].splitlines() if line]

    def says(self, *words, since=0, seconds=10.0):
        """Wait for a line with all WORDS, whatever the case, after the first
        SINCE characters: it comes a moment after the status has changed.
        """
        wait_for(lambda: any(has_all(line.lower(), map(str.lower, words))
                             for line in self.log_lines(since)),
                 f'a line with {words} in the log of {self.name}', seconds)

    def kept_apart(self, *words):
        """Wait until its disconnect-reason has all WORDS.  Until the peer
        answers, the reason is a failed attempt to connect.
        """
        with contextlib.suppress(Failure):
            wait_for(lambda: has_all(
                (self.get('disconnect-reason') or '').lower(),
                map(str.lower, words)), 'the reason')
            return
        raise Failure(f'disconnect-reason of {self.name}: no {words} in'
                      f' {self.get("disconnect-reason")!r}')

    def connect_control(self, control, seconds):
        end = time.monotonic() + seconds
        while True:
            try:
                return control.connect(self.control)
            except BlockingIOError:  # others wait to be let in
                check(time.monotonic() < end, 'nobody is let in')
                time.sleep(0.01)

    def ask(self, request, seconds=15.0):
        """One request on the control socket; None if there is no node."""
        text = request if isinstance(request, bytes) \
            else json.dumps(request).encode() + b'\n'
        with socket.socket(socket.AF_UNIX) as control:
            control.settimeout(seconds)
            answer = b''
            try:
                self.connect_control(control, seconds)
                try:
                    control.sendall(text)
                except BrokenPipeError:
                    pass  # it was refused; the answer is there already
                while not answer.endswith(b'\n'):
                    more = control.recv(65536)
                    if not more:
                        break
                    answer += more
            except (FileNotFoundError, ConnectionRefusedError,
                    ConnectionResetError, BrokenPipeError):
                return None
            return json.loads(answer) if answer else None

    def status(self):
        """The object of `status --json`; None if there is no node."""
        answer = self.ask({'command': 'status'})
        if answer is None:
            return None
        equal(answer['status'], DONE, 'status of status')
        return answer['node']

    def get(self, key):
        status = self.status()
        return status and status[key]

    def wait(self, seconds=20.0, **states):
        """Wait until status shows these; underscores stand for '-'."""
        wanted = {key.replace('_', '-'): value
                  for key, value in states.items()}
        last = {}

        def reached():
            status = self.status() or {}
            last.clear()
            last.update({key: status.get(key) for key in wanted})
            return all(status.get(key) in (value if isinstance(value, tuple)
                                           else (value,))
                       for key, value in wanted.items())
        try:
            wait_for(reached, f'{self.name}: {wanted}', seconds)
        except Failure as failure:
            raise Failure(f'{failure}; it shows {last}') from None

    def answer(self, command, *options):
        """Run `twinlog COMMAND` for this node, and again only where it is told
        to try again.
        """
        end = time.monotonic() + 10
        while True:
            result = run([TWINLOG, '--control', self.control, command,
                          *options])
            if not failed_with(result, TRY_AGAIN) \
                    or time.monotonic() > end:
                return result
            time.sleep(0.05)

    def outcome(self, command, *options):
        """... and what becomes of it where it is not done in time.

        A busy machine is enough for that.  The node goes on trying, and says
        what came of it once it is asked again.
        """
        results = []

        def ended():
            results.append(self.answer(command, *options))
            late = results[-1].returncode == TIMED_OUT and command in GOES_ON \
                or failed_with(results[-1], TRY_AGAIN + TOO_SLOW)
            if late:
                print(f'  {command} on {self.name} was too slow', flush=True)
            return not late
        with contextlib.suppress(Failure):  # then the last one stands
            wait_for(ended, command)
        result = results[-1]
        if result.returncode == REFUSED and len(results) > 1 \
                and GOES_ON.get(command):
            with contextlib.suppress(Failure):  # it is refused for good
                self.wait(5, **GOES_ON[command])
                result.returncode = DONE
        return result

    def twinlog(self, command, *options, expect=None):
        """Run `twinlog COMMAND` for this node.  Where it is EXPECTed to be
        done, or to be refused, it may be late.
        """
        act = self.outcome if expect in (DONE, REFUSED) else self.answer
        result = act(command, *options)
        if expect is not None:
            check(result.returncode == expect,
                  f'twinlog {command} {" ".join(options)} on {self.name}: exit'
                  f' status {result.returncode}, expected {expect}:'
                  f' {(result.stdout + result.stderr).strip()!r}')
        return result

    # ---- Its NBD clients ----

    def door(self, own=None):
        """The socket for a client: the node's OWN, or nbdkit's."""
        return self.nbd if (own_socket if own is None else own) \
            else self.socket

    def uri(self, own=None):
        return f'nbd+unix:///?socket={self.door(own)}'

    def connect(self, own=None):
        client = new_client()
        client.connect_unix(self.door(own))
        return client
