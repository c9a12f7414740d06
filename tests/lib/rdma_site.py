"""A pair under a checked history, on the cards of rdma.py."""

from lib import pair, rdma
from lib.busy import Busy
from lib.pair import DONE, wait_for
from lib.proxy import Proxy
from lib.rounds import work_until


class Site(Busy):
    """A busy pair with cards.  RULE is for a proxy in the TCP connection, which
    reads frames and therefore turns TLS off."""

    nodes = ()  # whose logs are shown: those of the pair

    def __init__(self, mode='auto', tls=True, rule=None, **parameters):
        self.fabric = rdma.Fabric()

        def prepare(both):
            self.a, self.b = self.fabric.equip(both).nodes
            if rule:
                self.proxy = Proxy(both)
                self.proxy.rule, self.stop = rule, self.proxy.stop
                pair.stop_at_end(self)
        if rule or not tls:
            parameters['tls'] = 'off'
        super().__init__(prepare, rdma=mode, **parameters)
        if mode == 'auto':
            self.on_rdma()
        self.sessions = self.connections()

    def connections(self):
        return [node.get('counters')['connections'] for node in self.both.nodes]

    def work(self, condition, what):
        work_until(self.client, condition, what, 10, 0.003)

    def requests(self, count=50):
        goal = self.client.completed + count
        self.work(lambda: self.client.completed >= goal, 'requests complete')

    def set(self, node, **changes):
        """Reload, which also ends the pause before the next attempt."""
        self.edit(node, **changes)
        node.twinlog('reload', expect=DONE)

    def uses_rdma(self):
        return all(node.get('rdma')['device'] for node in self.both.nodes)

    def on_rdma(self):
        self.work(self.uses_rdma, 'RDMA is in use')

    def on_tcp(self, node, words):
        self.work(lambda: words in node.get('rdma')['reason'],
                  f'the reason {words!r} on {node.name}')
        node.says('not RDMA', words)
        self.requests()

    def released(self):
        self.work(lambda: not self.a.card.objects + self.b.card.objects,
                  'all objects of the cards are destroyed')

    def recover(self, node):
        """Wait for the planned fault of NODE's card, and for RDMA's return."""
        def replaced():
            if not self.a.card.objects + self.b.card.objects:
                self.set(node)
            return not node.card.fault \
                and node.card.connections > node.card.failed \
                and self.uses_rdma()
        self.work(replaced, 'a new RDMA connection')

    def rest(self):
        self.requests()
        super().rest()
        wait_for(lambda: self.connections() == self.sessions, 'no reconnect')
