"""A Debian machine without a checkout: a root folder of its own, with nothing
in it but the system and apt.

Nothing is ever mounted where this test sees it: the folder is deleted in the
end, and what is mounted in it would be deleted, too.  Each command has /proc in
a mount namespace of its own, and /dev is a plain folder with a few nodes.
"""

import os

from lib import pair
from lib.vm.debian import PATH

SIZE = '16M'
INSIDE = 'mount -t proc proc "$0/proc" && exec chroot "$0" "$@"'


def codename():
    with open('/etc/os-release') as release:
        return dict(line.rstrip().replace('"', '').split('=', 1)
                    for line in release if '=' in line)['VERSION_CODENAME']


class Machine:
    """The folder, and what is run in it."""

    def __init__(self):
        pair.requires_root()
        pair.requires_program('mmdebstrap')
        self.root = os.path.join(pair.make_directory(), 'root')
        made = pair.run(['unshare', '--mount', '--propagation', 'private',
                         'mmdebstrap', '--quiet', '--mode=root',
                         '--variant=apt', '--skip=cleanup/apt/lists',
                         codename(), self.root], timeout=900)
        if made.returncode != 0 and os.environ.get('CI') != 'true':
            pair.skip(f'no Debian to install it on: {made.stderr[-300:]}')
        pair.equal(made.returncode, 0, f'mmdebstrap: {made.stderr}')

    def path(self, place):
        """What is at PLACE in the folder, as this test sees it."""
        return os.path.join(self.root, place.lstrip('/'))

    def inside(self, *words):
        return ['unshare', '--mount', '--propagation', 'private', 'sh', '-c',
                INSIDE, self.root, 'env', 'DEBIAN_FRONTEND=noninteractive',
                'LC_ALL=C', f'PATH={PATH}', *words]

    def run(self, *words, expect=0, seconds=600):
        """Run a command there; what it printed."""
        result = pair.run(self.inside(*words), timeout=seconds)
        output = result.stdout + result.stderr
        pair.equal(result.returncode, expect,
                   f'exit status of {" ".join(words)}: {output[-2000:]!r}')
        return output

    def has(self, place):
        return os.path.exists(self.path(place))

    def write(self, place, text):
        with open(self.path(place), 'w') as file:
            file.write(text)


class Node(pair.Node):
    """A node there, configured from the example."""

    def __init__(self, machine, name, listen, peer):
        # The second one of a volume on this machine has another name there.
        self.machine, self.file = machine, f'slog0-{name}'
        super().__init__(pair.make_directory(), 'slog0', name, listen, peer, {})
        self.socket, self.control, self.nbd = (
            machine.path(f'/run/twinlog/{self.file}.{kind}')
            for kind in ('sock', 'ctl', 'nbd'))
        self.configure()

    def configure(self):
        """From the example, but for one node: both are on this machine."""
        with open(self.machine.path('/etc/twinlog/example.conf')) as example:
            lines = [*example.read().splitlines(), f'node = {self.name}']
        mine = {'size': f'size = {SIZE}',
                'listen@alpha': f'listen = {self.parameters["listen"]}',
                'listen@beta': f'peer = {self.parameters["peer"]}'}
        for number, line in enumerate(lines):
            lines[number] = mine.pop(line.partition('=')[0].strip(), line)
        pair.equal(mine, {}, 'what the example lacks')
        self.machine.write(f'/etc/twinlog/{self.file}.conf', '\n'.join([
            *lines, 'deadline = 30',
            f'control = /run/twinlog/{self.file}.ctl',
            f'nbd = /run/twinlog/{self.file}.nbd',
            f'state = /var/lib/twinlog/{self.file}.state']) + '\n')

    def arguments(self, options=('-f',), **changes):
        """As its user, and after what the unit has root do."""
        self.machine.run('twinlog-unit', 'prepare',
                         f'/etc/twinlog/{self.file}.conf', 'twinlog')
        return self.machine.inside(
            'setpriv', '--reuid=twinlog', '--regid=twinlog', '--clear-groups',
            '--pdeathsig=keep', '--inh-caps=+ipc_lock',
            '--ambient-caps=+ipc_lock',
            'nbdkit', *options, '--unix', f'/run/twinlog/{self.file}.sock',
            'twinlog', f'config=/etc/twinlog/{self.file}.conf')

    def command(self, *words):
        """The installed `twinlog`, for this node."""
        return self.machine.run(
            'twinlog', '--control', f'/run/twinlog/{self.file}.ctl', *words)


class Pair:
    """Both nodes of a volume on that machine."""

    def __init__(self, machine):
        ports = [f'127.0.0.1:{pair.free_port()}' for _ in range(2)]
        self.a = Node(machine, 'alpha', *ports)
        self.b = Node(machine, 'beta', *reversed(ports))
        self.nodes = [self.a, self.b]
        pair.stop_at_end(self)

    def create(self):
        for node in self.nodes:
            node.start()
        self.a.command('wait', '--for', 'Connected', '--timeout', '60')
        self.a.command('create')
        self.a.command('wait', '--for', 'peer:UpToDate', '--timeout', '60')
        return self

    def stop(self):
        for node in self.nodes:
            node.clean_up()
