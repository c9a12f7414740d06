"""Power cuts of a pair that takes over through etcd, under a judged writer."""

import contextlib
import time

from lib import agents, history, judge, pair, rounds

BLOCKS = 256  # of the volume of an agents.Site


def first_write(node, record):
    """Write as soon as NODE accepts that; the time of the acknowledgement."""
    def connect():
        with contextlib.suppress(pair.nbd.Error):
            return node.connect()
        return None
    node.wait(60, role='Primary')
    client = pair.wait_for(connect, f'{node.name} accepts a client')
    # The last block, to which a history.Client never writes.
    write = record.issue(BLOCKS - 1, 1, False)
    client.pwrite(history.pattern(write.number, BLOCKS - 1),
                  (BLOCKS - 1) * pair.BLOCK)
    record.acknowledge(write, BLOCKS - 1, 1)
    acknowledged = time.monotonic()
    client.shutdown()
    return acknowledged


class Site(agents.Site):
    def __init__(self, cluster, deadline):
        super().__init__(deadline=deadline, arbiter=cluster.command,
                         arbiter_timeout=10)
        self.record = judge.Record(BLOCKS)
        self.active = self.start().a

    def cut(self, seed, member=None):
        """The active machine, and this etcd MEMBER, lose their power.  The
        seconds until the first acknowledged write.
        """
        old, new = self.active, self.other(self.active)
        record, enough = self.record, self.record.acknowledged + 200
        client = history.Client(old.node, record, seed=seed)
        rounds.work_until(client, lambda: record.acknowledged > enough,
                          'writes are acknowledged')
        rounds.work_for(client, client.random.uniform(0, 1))
        began = time.monotonic()
        self.pair.dark()  # no reset of a connection tells the peer
        if member:
            member.kill()
        old.power_cut()
        client.work(lambda: False)
        seconds = first_write(new.node, record) - began
        new.serves()
        rounds.check_history(new.node, record)
        record.judge()
        history.nothing_lost(record)
        self.active = new
        return seconds

    def rejoin(self):
        self.pair.light()
        self.other(self.active).boot()
        self.settle(self.active)
