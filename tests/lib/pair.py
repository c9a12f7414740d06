"""Two nodes of a volume, as real nbdkit processes, for one test.

A test makes a Pair (or several) and starts its nodes.  Everything lives in one
directory of its own, on loopback ports of its own; at the end of the test,
however it ends, the processes are gone and the directory too.

A test imports this module alone.  It passes on what tests need of checks.py,
harness.py and nodes.py.
"""

import os
import shlex
import tempfile
import time

from lib import confine
from lib.checks import (  # noqa: F401
    PATIENCE, Failure, Skipped, check, contains, equal, has_all,
    not_applicable, requires_program, requires_root, skip, stays, wait_for)
from lib.harness import (  # noqa: F401
    BUILD, SOURCE, TWINLOG, address, built, clean_up, die_with_parent,
    free_port, main, make_directory, nodes_directory, pause, run, show_logs,
    stop_at_end, twin_of)
from lib.nodes import (  # noqa: F401
    DONE, FAILED, PLUGIN, REFUSED, TIMED_OUT, UNREACHABLE, USAGE, Node, Waiting,
    either_socket, environment, expect_error, hang_up, nbd, new_client)

ARBITER_SOURCE = os.path.join(SOURCE, 'scripts/twinlog-arbiter-file')
ARBITER = confine.public(ARBITER_SOURCE)
BLOCK = 4096
KIB, MIB, GIB = 1 << 10, 1 << 20, 1 << 30


def patient(seconds):
    """A deadline for two nodes: SECONDS, or more where this machine is so busy
    that their arbiter could not answer within it.
    """
    with tempfile.TemporaryDirectory(prefix='twinlog-test-') as directory:
        began = time.monotonic()
        for old, new in (('none', 'first'), ('first', 'second')):
            run([ARBITER_SOURCE, directory, 'cas', 'slog0', old, new])
        took = (time.monotonic() - began) / 2
    longer = round(4 * took, 1)
    if longer <= seconds:
        return seconds
    print(f'  a deadline of {longer} s: this machine is busy', flush=True)
    return longer


def in_time(arbiter):
    """Parameters with which a request ends in time after the loss of the peer:
    by the ARBITER's decision, or else with an error.
    """
    return {'arbiter': True} if arbiter \
        else {'arbiter': False, 'on_partner_loss': 'error'}


def make_psk(directory, *users):
    """Add a key for each of USERS to the file there, as the manual says."""
    path = os.path.join(directory, 'keys.psk')
    for user in users:
        equal(run(['psktool', '-p', path, '-u', user]).returncode, 0, 'psktool')
    os.chmod(path, 0o600)
    confine.give(directory)
    return path


class Pair:
    """Nodes `a` and `b` of one volume.

    ARBITER: True for the file arbiter, False for none, or a command line.
    STORE: a directory for store= files, or None.  SPOOL: has each node one, in
    its own directory?  Other keywords are parameters of the plugin.

    With deadline= and no DIRECTORY, the state files and the arbiter's record
    are in RAM: on a busy disk, one fsync can outlast a short deadline.
    """

    def __init__(self, size='16M', volume='slog0', arbiter=True, store=None,
                 spool=False, host='127.0.0.1', names=('a', 'b'),
                 directory=None, **parameters):
        self.directory = directory or make_directory()
        self.volume = volume
        records = self.directory
        if 'deadline' in parameters and not directory:
            records = make_directory('/dev/shm')
        self.arbiter_directory = os.path.join(records, 'arbiter')
        os.makedirs(self.arbiter_directory, exist_ok=True)
        parameters = {'size': size, **parameters}
        if arbiter is True:
            arbiter = f'{shlex.quote(ARBITER)} ' \
                      f'{shlex.quote(self.arbiter_directory)}'
        if arbiter:
            parameters['arbiter'] = arbiter
        self.ports = [free_port(host), free_port(host)]
        self.addresses = [address(host, port) for port in self.ports]
        self.nodes = []
        for i, name in enumerate(names):
            mine = dict(parameters)
            if store:
                mine['store'] = os.path.join(store, f'{volume}-{name}.ram')
            self.nodes.append(Node(self.directory, volume, name,
                                   self.addresses[i], self.addresses[1 - i],
                                   mine, records))
            if spool:
                self.nodes[i].parameters['spool'] = self.nodes[i].path('spool')
        self.a, self.b = self.nodes
        stop_at_end(self)

    def start(self):
        """Start both, wait until they are up and, if they can, connected."""
        for node in self.nodes:
            node.spawn()
        for node in self.nodes:
            node.wait_up()
        for node in self.nodes:
            node.wait(connection_state='Connected')
        return self

    def create(self):
        """Start both, and create the volume with `a` as its primary."""
        self.start()
        self.a.twinlog('create', expect=DONE)
        self.wait_complete(self.a)
        return self

    def other(self, node):
        return self.nodes[1 - self.nodes.index(node)]

    def wait_complete(self, primary, seconds=15.0):
        """Wait until PRIMARY serves and both hold everything."""
        primary.wait(seconds, role='Primary', disk_state='UpToDate',
                     connection_state='Connected', peer_role='Secondary',
                     peer_disk_state='UpToDate', copies=2, suspended=False)
        self.other(primary).wait(
            seconds, role='Secondary', disk_state='UpToDate',
            connection_state='Connected', peer_role='Primary',
            peer_disk_state='UpToDate')

    def store_files(self):
        """The files of store=, once the nodes have zeroed what they cleared."""
        def scrubbed(path):
            with open(path + '.header', 'rb') as header:
                return header.read(16) == b'twinlog store 1\0'
        paths = [node.parameters['store'] for node in self.nodes]
        wait_for(lambda: all(map(scrubbed, paths)), 'the stores are scrubbed')
        return paths

    def fail_over(self, dead):
        """Promote the other node of DEAD, whose process was killed."""
        other = self.other(dead)
        other.wait(5.0, connection_state='Connecting')
        other.twinlog('promote', expect=DONE)
        equal(other.get('role'), 'Primary', f'role of {other.name}')
        return other

    def stop(self):
        for node in self.nodes:
            node.clean_up()
