"""The disk of a spool with a lag hangs: the volume goes on in RAM, says so, and
the spool counts again once the disk answers.
"""

import os

from lib import pair, spooled
from lib.disks import frozen, new_disk, own_mounts
from lib.duration import Duration


def test_hangs():
    both = spooled.make(spool_lag=1)
    with new_disk() as disk:
        node = both.a
        node.parameters['spool'] = os.path.join(disk, 'spool')
        both.create()
        spooled.catch_up(both)
        deadline = node.get('deadline-seconds')
        client = node.connect()
        with frozen(disk):
            write = Duration()
            client.pwrite(b'2' * pair.BLOCK, 0)
            pair.wait_for(lambda: node.get('spool')['trouble'],
                          'the spool is bypassed')
            client.pwrite(b'3' * pair.BLOCK, 0)
            write.end().at_most(3 * deadline, 'two writes and the notice')
            node.says('the spool is bypassed')
            pair.check(node.get('spool')['state'] != 'follows', 'it follows')
            pair.contains(node.twinlog('status', expect=pair.DONE).stdout,
                          ['(it takes too long)'], 'status')
            # Alone, too.
            both.b.kill()
            node.wait(copies=1, suspended=False)
            client.pwrite(b'4' * pair.BLOCK, 0)
        pair.wait_for(lambda: spooled.has_all(node), 'it follows again', 30)
        pair.equal(node.get('spool')['trouble'], '', 'trouble')
        client.pwrite(b'5' * pair.BLOCK, 0)  # which waits for it again
        node.kill()
        node.start()
        node.wait(role='Primary')
        spooled.holds(node, b'5')
        both.stop()


if __name__ == '__main__':
    pair.requires_root()
    pair.requires_program('mkfs.ext4')
    own_mounts()
    pair.main(test_hangs)
