"""A spool that was replaced by a backup of itself is not served as current."""

import os
import shutil

from lib import pair, spooled


def back_up_and_write(**parameters):
    """A pair that has acknowledged `2`; the backup of a's spool has `1`."""
    both = spooled.create(**parameters)
    for node in both.nodes:
        node.terminate()
    shutil.copyfile(both.a.path('spool'), both.a.path('backup'))
    both.start()
    both.wait_complete(both.a)
    spooled.catch_up(both)
    spooled.write(both.a, b'2')
    return both


def roll_back(node):
    shutil.copyfile(node.path('backup'), node.path('spool'))


def checkpoint_file(node):
    return node.parameters['state'] + '.checkpoint'


def test_peer_serves():
    """With the checkpoint file, without it, and with a damaged one."""
    for arbiter, file in ((True, 'kept'), (False, 'removed'),
                          (False, 'damaged')):
        both = back_up_and_write(arbiter=arbiter)
        for node in both.nodes:
            node.terminate()
        roll_back(both.a)
        if file == 'removed':
            os.remove(checkpoint_file(both.a))
        elif file == 'damaged':
            os.truncate(checkpoint_file(both.a), 30)
        both.start()
        both.wait_complete(both.b)
        spooled.holds(both.b, b'2')
        if file == 'damaged':
            both.a.says('it is damaged')
        pair.equal('it is damaged' in both.a.log(), file == 'damaged',
                   f'a warning of the file that is {file}')
        both.stop()


def test_only_member():
    """No peer has a valid copy to compare with."""
    both = back_up_and_write()
    both.b.terminate()
    both.a.wait(copies=1, suspended=False)
    both.a.terminate()
    roll_back(both.a)
    restored = spooled.read_back(both.a.start())
    pair.equal((restored['complete'], restored['counts']), (False, False),
               'complete and counts')
    pair.contains(both.a.get('spool')['trouble'], ['rolled back'], 'trouble')
    spooled.refuses(both.a, '--restored', '--fenced', words=['older state'])


def test_file_follows():
    """It names the last checkpoint without a clean shutdown, too."""
    both = spooled.create(**{'spool-lag': 0})

    def number():
        with open(checkpoint_file(both.a), encoding='ascii') as file:
            return int(file.read().split(':')[2])
    pair.wait_for(lambda: os.path.exists(checkpoint_file(both.a)), 'the file')
    shutil.copyfile(both.a.path('spool'), both.a.path('backup'))
    before = number()
    for _ in range(20):
        spooled.write(both.a, b'2')
    pair.wait_for(lambda: number() >= before + 20, 'the last checkpoint')
    spooled.crash(both)
    roll_back(both.a)
    pair.equal(spooled.read_back(both.a.start())['counts'], False, 'counts')


if __name__ == '__main__':
    pair.main(test_peer_serves, test_only_member, test_file_follows)
