"""A pair that is reloaded while a client writes."""

from lib import confine, pair
from lib.history import Client, History
from lib.pair import equal
from lib.rounds import check_history, work_for, work_until, work_while

BLOCKS = 1024


def configure(node, text):
    with open(node.path('conf'), 'w') as file:
        file.write(text)
    node.parameters['config'] = node.path('conf')


class Busy:
    """By default a plain pair with an arbiter: it goes on alone whenever it
    may.  What a reload can change is in the files, and in `lines`.  PREPARE is
    called with the pair before it starts.
    """

    def __init__(self, prepare=lambda both: None, deadline=30, **parameters):
        self.both = pair.Pair(size=BLOCKS * pair.BLOCK, deadline=deadline,
                              **parameters)
        prepare(self.both)
        self.told = self.both.b.path('told')
        self.both.b.parameters['notify'] = \
            f'echo $TWINLOG_OLD_PEER_ROLE $TWINLOG_PEER_ROLE >>{self.told}'
        self.lines = {
            node: {key: node.parameters.pop(key, None) for key in (
                'listen', 'peer', 'deadline', 'arbiter', 'spool', 'rdma',
                'tls')}
            for node in self.both.nodes}
        for node in self.both.nodes:
            self.edit(node)
        confine.give(self.both.directory)
        self.both.create()
        self.history = History(BLOCKS)
        self.client = Client(self.both.a, self.history)
        self.view = self.both.a.get('view')

    def edit(self, node, **changes):
        """A parameter that is changed to None leaves the file."""
        self.lines[node].update(changes)
        configure(node, ''.join(f'{key.replace("_", "-")} = {value}\n'
                                for key, value in self.lines[node].items()
                                if value is not None))

    def reload(self, node, *options, expect=pair.DONE, **changes):
        """What the command says."""
        self.edit(node, **changes)
        result = work_while(self.client, lambda: node.twinlog(
            'reload', *options, expect=expect))
        work_for(self.client, 0.05)
        return result.stdout + result.stderr

    def until(self, what, condition):
        work_until(self.client, lambda: all(
            condition(node.status()) for node in self.both.nodes), what)

    def rest(self):
        """No request has failed, and the pair had two copies all the time."""
        self.client.close()
        self.both.wait_complete(self.both.a)
        equal(self.client.failed, 0, 'requests that failed')
        equal(self.both.a.get('view'), self.view, 'view')
        with open(self.told) as told:
            pair.check('Primary Unknown' not in told.read(),
                       'notify= was told that the primary is gone')

    def end(self):
        """... and the secondary has every write."""
        self.rest()
        self.both.a.kill()
        check_history(self.both.fail_over(self.both.a), self.history)
