"""What `twinlog attach` and `detach` make of a device that they find: the
directory that stands for /sys/block is the test's own, so that the kernel has
no part in it.  Whoever gets as far as the kernel fails."""

import atexit
import fcntl
import os
import signal
import subprocess

from lib import pair

RUN = '/run/twinlog'
UNIT = os.path.join(pair.SOURCE, 'scripts/systemd/twinlog-attach@.service')
# Names of devices are made in /dev, and not in that of this machine.
INSIDE = 'mount --bind "$0" /sys/block && mount -t tmpfs none /dev && exec "$@"'
AT_THE_KERNEL = (pair.FAILED, 'modprobe nbd')


class Device:
    """/dev/nbd0 with VOLUME, as sysfs shows it, and what its agent knew."""

    def __init__(self, directory, volume):
        self.directory = os.path.join(directory, 'block')
        os.makedirs(os.path.join(self.directory, 'nbd0'))
        os.makedirs(RUN, exist_ok=True)
        self.memory = f'{RUN}/{volume}.attach'
        self.clean_up()
        atexit.register(self.clean_up)

    def clean_up(self):
        if os.path.exists(self.memory):
            os.unlink(self.memory)

    def belongs_to(self, uuid, volume):
        path = os.path.join(self.directory, 'nbd0', 'backend')
        with open(f'{path}.new', 'w') as file:
            file.write(f'twinlog {uuid} {volume}\n')
        os.rename(f'{path}.new', path)

    def remember(self, node, pid=1):
        """What an agent with the process PID knows while NODE serves."""
        now, view = node.status(), node.get('view')
        self.belongs_to(now['uuid'], node.volume)
        with open(self.memory, 'w') as file:
            file.write(f'{pid}\nnbd0\n0\n{now["uuid"]} {node.name}'
                       f' {now["size"]}\n{view["number"]} {view["id"]}'
                       f' {now["counters"]["promotions"]}\n'
                       f'{os.stat(node.control).st_mtime_ns}\n')

    def command(self, *words):
        return ['unshare', '-m', '--propagation', 'private', 'sh', '-c',
                INSIDE, self.directory, pair.TWINLOG, *words]

    def attach(self, node, **environment):
        """Its exit status, and what it said."""
        answer = pair.run(self.command(
            '--control', node.control, 'attach', node.volume, '--socket',
            node.socket, '--foreground'), env={**os.environ, **environment})
        return answer.returncode, answer.stderr


def new_pair(**parameters):
    pair.requires_root()
    if os.path.exists('/sys/module/nbd'):
        pair.not_applicable('this kernel has NBD: tests/vm has these')
    both = pair.Pair(volume=f'left-{os.getpid()}', **parameters)
    return both, Device(both.directory, both.volume)


def ends(said, expected, what):
    status, words = expected
    pair.check(said[0] == status and words in said[1],
               f'{what}: {said}, expected {expected}')


def test_without_memory():
    """As `detach --disconnect` leaves a device that is still in use."""
    both, device = new_pair()
    both.create()
    device.belongs_to(both.a.get('uuid'), both.volume)
    said = device.attach(both.a)
    ends(said, (pair.REFUSED, 'disconnected'), 'attach')
    pair.contains(said[1], ['/dev/nbd0', 'last user', 'detach'], 'attach')
    pair.check(not os.path.exists(device.memory), 'a refusal leaves a file')


def test_detach_of_another():
    """While it waits for the lock its device gets another volume."""
    both, device = new_pair()
    both.create()
    agent = subprocess.Popen(['sleep', '600'],
                             preexec_fn=pair.die_with_parent)
    device.remember(both.a, agent.pid)
    with open(device.memory) as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        process = subprocess.Popen(
            device.command('detach', both.volume), text=True,
            stdout=subprocess.PIPE, stderr=subprocess.PIPE,
            preexec_fn=pair.die_with_parent)
        try:
            agent.wait(30)
            device.belongs_to(both.a.get('uuid'), 'another')
            fcntl.flock(lock, fcntl.LOCK_UN)
            _, said = process.communicate(timeout=30)
        finally:
            agent.kill()
            process.kill()
    pair.equal((process.returncode, said), (pair.DONE, ''), 'detach')
    pair.check(not os.path.exists(device.memory), 'detach leaves a file')


def test_other_agent():
    """It has the device: whoever was to stay with it has no place there."""
    both, device = new_pair()
    both.create()
    device.remember(both.a, os.getpid())
    with open(device.memory) as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        ends(device.attach(both.a), (pair.REFUSED, f'process {os.getpid()}'),
             'attach --foreground')
        answer = pair.run(device.command('--control', both.a.control, 'attach'))
    pair.equal(answer.returncode, pair.DONE, 'status of attach')
    pair.contains(answer.stdout, ['attached as /dev/nbd0'], 'attach')


def test_service_manager():
    """It has an agent of its own, in the place of the one that is there."""
    both, device = new_pair()
    both.create()
    device.remember(both.a)
    with subprocess.Popen(['flock', '-o', device.memory, 'sleep', '600'],
                          start_new_session=True) as agent:
        try:
            device.remember(both.a, agent.pid)
            pair.wait_for(lambda: pair.run(
                ['flock', '-n', device.memory, 'true']).returncode != 0,
                          'the agent has its lock')
            ends(device.attach(both.a, NOTIFY_SOCKET='/nonexistent'),
                 AT_THE_KERNEL, 'attach by a service manager')
            agent.wait(10)
        finally:
            os.killpg(agent.pid, signal.SIGKILL)


def test_unit():
    """systemd removes the file that PIDFile= names whenever the agent ends:
    that must not be what the next one has to know."""
    with open(UNIT) as file:
        lines = [line.strip() for line in file if not line.startswith('#')]
    pair.check('Type=notify' in lines, 'systemd waits for the device')
    pair.check('ExecStart=twinlog attach %i --foreground' in lines,
               'systemd has the agent itself')
    pair.equal([line for line in lines if f'{RUN}/%i.attach' in line], [],
               "systemd's hands on the memory of the agent")


def test_missed_primary():
    """Another client is connected, which the device is not: the other node has
    served since."""
    both, device = new_pair(store=pair.make_directory('/dev/shm'))
    both.create()
    for primary in both.nodes:
        primary.twinlog('switchover', expect=pair.DONE)
        both.wait_complete(both.other(primary))
    device.remember(both.a)
    both.a.kill()
    both.fail_over(both.a)
    both.a.start()
    both.wait_complete(both.b)
    both.b.twinlog('switchover', expect=pair.DONE)
    both.wait_complete(both.a)
    pair.equal(both.a.get('counters')['promotions'], 1, 'promotions, as before')
    client = both.a.connect()
    ends(device.attach(both.a), (pair.REFUSED, 'meanwhile'), 'attach')
    client.shutdown()


def test_partner_went():
    """The device stayed connected, and the partner went and came: nobody else
    can have served."""
    both, device = new_pair()
    both.create()
    device.remember(both.a)
    before = both.a.get('view')['number']
    client = both.a.connect()
    both.b.kill()
    both.a.wait(copies=1, suspended=False)
    both.b.start()
    both.wait_complete(both.a)
    pair.check(both.a.get('view')['number'] > before + 1, 'two views at least')
    ends(device.attach(both.a), AT_THE_KERNEL, 'attach')
    client.shutdown()


if __name__ == '__main__':
    pair.main(test_without_memory, test_detach_of_another, test_other_agent,
              test_service_manager,
              test_unit, test_missed_primary, test_partner_went)
