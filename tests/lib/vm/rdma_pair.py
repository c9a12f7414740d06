"""Two small machines with RDMA devices, and a pair under a checked history."""

import time

from lib import history, judge, pair, rounds
from lib.pair import BLOCK, MIB, equal
from lib.vm import debian, machines, rdma, storage
from lib.vm.attached import kill_node
from lib.vm.takeover import DEADLINE, each, status

CONFIG = '/etc/node.conf'
# Otherwise malloc keeps a varying number of freed buffers of 2 MiB.
EXACT_MEMORY = 'MALLOC_MMAP_THRESHOLD_=131072'
SIZE = 16 * MIB
CHECKED = 2 * MIB  # the history's part of the volume


class Machine(machines.Machine):
    """It can stand where a history expects a node."""

    cpu = debian.Machine.cpu
    kernel_options = debian.Machine.kernel_options

    def prepare(self):
        rdma.install(self)
        self.run('cp /bin/nbdkit /tmp/bridge && modprobe -a tcp_diag'
                 f' crc32_generic crc32c_generic rdma_ucm && {rdma.ADD}')

    def configure(self, *lines):
        self.run(f'cat >{CONFIG}', data='\n'.join([*lines, '']).encode())

    def start_node(self):
        storage.start_node(self, str(SIZE), config=CONFIG, arbiter='arbiter',
                           arbiter_timeout=20, deadline=f'{DEADLINE:g}',
                           resync_rate='2M', prefix=EXACT_MEMORY)

    def connect(self, own=None):
        return self.nbd_client(f'/tmp/bridge -s nbd socket={storage.SOCKET}')

    def log_lines(self):
        try:
            return super().log_lines() + self.text(
                f'tail -n 30 {storage.NODE_LOG}', 10).splitlines()
        except pair.Failure:
            return super().log_lines()


class Lab(machines.Lab):

    machine = Machine

    def start(self):
        super().start()
        each(self.nodes, Machine.prepare)
        return self


class Client(history.Client):

    pause = 0  # seconds before each request

    def issue(self):
        time.sleep(self.pause)
        super().issue()


class Load:
    """A new pair with these LINES in its files, and a client of `primary`."""

    def __init__(self, *lines):
        self.lab = lab = Lab(memory=1024).start()
        self.fabric = rdma.Fabric(lab)
        self.primary, self.secondary = lab.nodes
        for machine in lab.nodes:
            machine.configure(*lines)
        each(lab.nodes, Machine.start_node)
        storage.await_states(lab.a, 'Connected')
        storage.twinlog(lab.a, 'create')
        storage.await_pair(lab.a)
        lab.a.run(f'(head -c {CHECKED} /dev/zero; dd if=/dev/urandom bs=1M'
                  f' count={(SIZE - CHECKED) // MIB}) >/tmp/content && nbdcopy'
                  f' /tmp/content nbd+unix:///?socket={storage.SOCKET}')
        self.record = judge.Record(CHECKED // BLOCK)
        self.connect()

    def connect(self):
        self.client = Client(self.primary, self.record, seed=self.record.issued)

    def during(self, action, pause=0.05):
        """The client works meanwhile, and no request may fail.  Its PAUSE
        leaves the emulated CPU to ACTION."""
        self.client.pause = pause
        rounds.work_while(self.client, action)
        self.client.pause = 0
        equal(self.client.failed, 0, 'failed requests')

    def strike(self, fault):
        """Under full load."""
        enough = self.client.completed + 20
        self.client.work(lambda: self.client.completed >= enough
                         or self.client.failed)
        self.during(fault, 0)

    def work(self, count=100):
        """So many requests; the bytes that they wrote."""
        client, writes = self.client, self.record.writes
        first, enough = len(writes), client.completed + count
        client.work(lambda: client.completed >= enough or client.failed)
        client.drain()
        equal(client.failed, 0, 'failed requests')
        return sum(BLOCK * w.count for w in writes[first:] if not w.zero)

    def reload(self, *lines):
        """With LINES, the files change.  A reload also ends RDMA's pause."""
        def reload(machine):
            if lines:
                machine.configure(*lines)
            storage.twinlog(machine, 'reload')
        self.during(lambda: each(self.lab.nodes, reload))
        self.until(lambda now: not now['trouble'], 'the reload is complete')

    def until(self, condition, what, nodes=None):
        """CONDITION holds for the status of NODES, by default of both."""
        self.during(lambda: pair.wait_for(
            lambda: all(condition(status(machine))
                        for machine in nodes or self.lab.nodes),
            what, machines.SLOW / 4, 0.5))

    def fail_over(self):
        """Kill the primary under load, promote its peer, and restart it."""
        rounds.work_while(self.client, lambda: kill_node(self.primary))
        self.client.drain()
        self.primary, self.secondary = self.secondary, self.primary
        self.primary.wait('twinlog promote')
        self.connect()
        self.during(self.secondary.start_node)

    def is_unharmed(self, name):
        """The pair is whole and on RDMA, its copies are equal, and its history
        is linearizable."""
        self.during(lambda: (storage.await_pair(self.primary),
                             rdma.await_rdma(self.lab)))
        counts = self.fabric.carries(self.work)
        history.settle(self.client.handle, self.record)
        self.record.judge()
        history.nothing_lost(self.record)
        storage.twinlog(self.primary, 'verify')
        print(f'{name}: {self.record.acknowledged} writes so far, 0 lost; then'
              f' {counts}', flush=True)
