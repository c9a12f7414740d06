"""G8 on Linux's own targets: the serving machine crashes while the target holds
one of its writes on each disk.  No such write may replace a block that the new
owner has written after its import.  Each disk of each takeover is one try.

TWINLOG_HOLDS: for each takeover, the seconds for which the writes are held
after the promotion (15).  45 outlasts the timeout of a SCSI command.
"""

import os
import time

from lib import pair
from lib.pair import check, equal, wait_for
from lib.vm import one_guest
from lib.vm.machines import SLOW

HOLDS = [int(word) for word in
         os.environ.get('TWINLOG_HOLDS', '15').split()]
DISKS = 5


def imports_within(both, seconds):
    end = time.monotonic() + seconds
    while not both.has_pool():
        if time.monotonic() > end:
            return False
        time.sleep(1)
    return True


def overwritten(guest, kind, seconds):
    """One takeover; the number of disks on which the late write has won."""
    disks = [kind(guest) for _ in range(DISKS)]
    devices = {name: [disk.path(name) for disk in disks] for name in 'ab'}
    with one_guest.Pair(guest, disks, devices) as both:
        for disk, device in zip(disks, devices['a']):
            disk.hold(device, 'old')
        both.crash()
        both.await_promotion()
        began, held = time.monotonic(), list(disks)
        # The import must also wait while only some of the writes are held.
        while held and not imports_within(
                both, seconds if len(held) == DISKS else 3):
            held.pop().release()
        wait_for(both.has_pool, 'b imports the pool', SLOW / 4, 1)
        took = time.monotonic() - began
        for disk, device in zip(disks, devices['b']):
            guest.run(one_guest.write(device, 'new'))
            equal(disk.content(), 'new', "the block after b's write")
        for disk in held:
            disk.release()
        for device in devices['a']:
            check(not guest.does(one_guest.write(device, 'later')),
                  f'the fenced machine can write to {device}')
        count = sum(disk.content() != 'new' for disk in disks)
        print(f'  held for {seconds} s: import {took:.0f} s after the'
              f' promotion, with {len(held)} writes in the target; {count} of'
              f' {DISKS} blocks overwritten', both.said(), sep='\n',
              flush=True)
    return count


def tries(kind):
    guest = one_guest.Lab().start()
    count = sum(overwritten(guest, kind, seconds) for seconds in HOLDS)
    equal(count, 0, f'late writes that landed, in {DISKS * len(HOLDS)} tries')


def test_lio():
    tries(one_guest.Lio)


def test_nvmet():
    tries(one_guest.Nvmet)


if __name__ == '__main__':
    pair.main(test_lio, test_nvmet)
