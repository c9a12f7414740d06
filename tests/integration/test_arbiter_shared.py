"""The nodes prove that they use one arbiter, and no seed makes two current."""

import os
import shutil

from lib import confine, pair
from lib.arbiter_disks import one_line, seed, write_config
from lib.pair import contains, equal


class Site:
    """A pair with the file arbiter.  Unless SHARED, each node has its own."""

    def __init__(self, shared=False, **parameters):
        self.both = pair.Pair(on_partner_loss='freeze', **parameters)
        self.a, self.b = self.both.nodes
        if not shared:
            self.separate(self.b)
        self.both.create()
        self.says(shared)

    def separate(self, node):
        directory = pair.make_directory()
        confine.give(directory)
        node.parameters['arbiter'] = f'{pair.ARBITER} {directory}'

    def says(self, shared):
        for node in self.both.nodes:
            node.wait(arbiter_shared=shared, arbiter_comparing=False)

    def copy_record(self):
        shutil.copy(record(self.a), record(self.b))
        confine.give(os.path.dirname(record(self.b)))

    def holders(self):
        """The nodes whose arbiter has their view."""
        return [node.name for node in self.both.nodes
                if node.get('view')['id']
                in pair.run(['cat', record(node)]).stdout]


def record(node):
    return f'{node.parameters["arbiter"].split()[-1]}/slog0.record'


def check(node):
    return pair.run([pair.TWINLOG, 'check', write_config(node)])


def test_lost_record():
    """One arbiter without a record is not taken for two."""
    site = Site(shared=True)
    equal(site.a.get('view')['number'], 1, 'the view after the proof')
    os.unlink(record(site.a))
    contains(check(site.b).stdout, ['not proven', 'neither'], 'check')
    equal(seed(site.a).stdout, 'The arbiter of slog0 now has view 2.\n', 'seed')
    site.says(True)


def test_seed_after_a_move():
    site = Site()
    for node in site.both.nodes:
        contains(node.get('trouble'), ['different arbiters'], 'trouble')
        one_line(check(node), pair.FAILED, 'only the arbiter of node a')
    for node, options in (site.b, []), (site.a, ['--force']):
        site.both.other(node).twinlog('switchover', expect=pair.DONE)
        site.both.wait_complete(node)
        contains(seed(node, *options).stdout, ['now has', 'different arbiters'],
                 'seed')
        equal(site.holders(), [node.name], 'arbiters with the view')


def test_seed_without_a_primary():
    site = Site()
    site.a.twinlog('demote', expect=pair.DONE)
    site.b.wait(peer_role='Secondary')
    one_line(seed(site.b, '--force'), pair.REFUSED, 'another arbiter')
    os.unlink(record(site.a))
    one_line(seed(site.b), pair.REFUSED, 'run this on the peer')
    equal(seed(site.a).returncode, pair.DONE, 'seed')
    equal(site.holders(), ['a'], 'arbiters with the view')


def test_seed_without_the_peer():
    site = Site()
    site.a.kill()
    site.b.wait(connection_state='Connecting', arbiter_shared=None)
    one_line(seed(site.b, '--force'), pair.REFUSED, 'another arbiter')


def test_peer_without_a_state_file():
    """It may have served in a view that the lost record had."""
    site = Site(shared=True)
    site.a.kill()
    os.unlink(site.a.parameters['state'])
    os.unlink(record(site.a))
    site.a.start().wait(connection_state='Connected')
    one_line(seed(site.b), pair.REFUSED, 'no state file')


def test_record_of_another_volume():
    site, other = Site(shared=True), Site(shared=True)
    shutil.copyfile(record(other.a), record(site.a))
    one_line(seed(site.a), pair.REFUSED, 'another volume')
    equal(seed(site.a, '--force').returncode, pair.DONE, 'seed')
    site.says(True)


def test_copied_record():
    """An earlier release's seed has the same effect."""
    site = Site()
    site.copy_record()
    one_line(check(site.a), pair.FAILED, 'node a has view 2')
    equal(site.holders(), ['a'], 'arbiters with the view')


def test_restart_with_a_copy():
    """The node keeps its RAM, so that it needs no view to rejoin."""
    store = pair.make_directory('/dev/shm')
    site = Site(shared=True, store=store)
    for shared in False, True:
        site.b.kill()
        site.b.parameters['arbiter'] = site.a.parameters['arbiter']
        if not shared:
            site.separate(site.b)
            site.copy_record()
        site.b.start()
        site.says(shared)
        equal(len(site.holders()), 1 + shared, 'arbiters with the view')


if __name__ == '__main__':
    pair.main(test_lost_record, test_seed_after_a_move,
              test_seed_without_a_primary, test_seed_without_the_peer,
              test_record_of_another_volume, test_copied_record,
              test_restart_with_a_copy, test_peer_without_a_state_file)
