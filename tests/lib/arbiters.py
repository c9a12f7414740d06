"""Arbiters that are slow, blocked or faulty."""

import os
import shlex

from lib import pair

BLOCKS = 1024
DEADLINE = pair.patient(1.0)
# What the command does instead of its work; "swapped" first does it.
FAULTS = {
    'hangs': 'exec sleep 20',
    'fails': 'echo out of order >&2; exit 2',
    'says nonsense': 'head -c 3000 /dev/zero | tr "\\0" "#"; echo; exit 1',
    'says half a line': 'printf slog; exit 1',
    'says nothing': 'exit 1',
    'is killed': 'kill -9 $$',
    'is not there': 'exec /does/not/exist',
    'swapped, hangs': 'work; exec sleep 20',
    'swapped, fails': 'work; exit 3',
    'swapped, is killed': 'work; kill -9 $$',
}
SCRIPT = '''#!/bin/sh
# ARBITER NODE COMMAND...: does what the file of this node says.
node=$1
shift
echo $$ >>{directory}/pids
work() {{
  {arbiter} {store} "$@" >/dev/null 2>&1
}}
if [ -e {directory}/fault-$node ]; then
  [ "$1" = read ] || echo "$node" >>{directory}/met
  . {directory}/fault-$node
fi
exec {arbiter} {store} "$@"
'''


class FaultyArbiter:
    """Makes the arbiter of each node of a pair as bad as it is told."""

    def __init__(self, both):
        self.directory = both.directory
        path = os.path.join(self.directory, 'faulty-arbiter')
        with open(path, 'w') as script:
            script.write(SCRIPT.format(
                directory=shlex.quote(self.directory),
                arbiter=shlex.quote(pair.ARBITER),
                store=shlex.quote(both.arbiter_directory)))
        os.chmod(path, 0o755)
        for node in both.nodes:
            node.parameters['arbiter'] = f'{shlex.quote(path)} {node.name}'

    def fault(self, node, commands):
        path = os.path.join(self.directory, f'fault-{node.name}')
        with open(path + '.new', 'w') as file:
            file.write(commands.replace('work', 'work "$@"') + '\n')
        os.rename(path + '.new', path)

    def good(self, node):
        os.unlink(os.path.join(self.directory, f'fault-{node.name}'))

    def go(self):
        open(os.path.join(self.directory, 'go'), 'w').close()

    def met(self):
        """How often a swap has met a fault."""
        try:
            with open(os.path.join(self.directory, 'met')) as file:
                return len(file.read().split())
        except FileNotFoundError:
            return 0

    def left(self):
        """Those of its processes that are still there."""
        with open(os.path.join(self.directory, 'pids')) as file:
            pids = file.read().split()
        return [pid for pid in pids if self.is_ours(pid)]

    def is_ours(self, pid):
        """Not another process that got the same number."""
        try:
            with open(f'/proc/{pid}/cmdline') as file:
                words = file.read()
            with open(f'/proc/{pid}/environ') as file:
                return bool(words) and \
                    f'TWINLOG_FAULTS={self.directory}' in file.read()
        except OSError:
            return False


def faulty_pair(kind=pair.Pair, **parameters):
    both = kind(size=BLOCKS * pair.BLOCK, deadline=DEADLINE, **parameters)
    arbiter = FaultyArbiter(both)
    os.environ['TWINLOG_FAULTS'] = both.directory
    for node in both.create().nodes:
        node.wait(arbiter_shared=True)
    return both, arbiter


def record(both):
    """What the arbiter has."""
    path = os.path.join(both.arbiter_directory, f'{both.volume}.record')
    with open(path) as file:
        return file.read()


def handicap(both):
    """Each node's way to the arbiter is slow while a file of its name is
    there, and blocked while NAME.held is: so that now this one, now the other
    wins.
    """
    script = os.path.join(both.directory, 'way-to-arbiter')
    with open(script, 'w') as file:
        file.write('#!/bin/sh\n[ ! -e "$0.$1" ] || sleep 0.5\n'
                   'while [ -e "$0.$1.held" ]; do sleep 0.02; done\nshift\n'
                   f'exec {shlex.quote(pair.ARBITER)} "$@"\n')
    os.chmod(script, 0o755)
    for node in both.nodes:
        node.parameters['arbiter'] = \
            f'{script} {node.name} {both.arbiter_directory}'
    return script
