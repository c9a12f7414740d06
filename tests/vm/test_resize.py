"""The guide's "Resizing a volume", as printed but for the size, under an NFS
client that writes.  No machine resets, and the new log survives a power cut.
"""

import re
import shlex
import time

from lib import pair, printed
from lib.pair import MIB, check, equal
from lib.vm import storage, takeover
from lib.vm.storage import VOLUME

SMALL, LARGE = storage.SIZE, 2 * storage.SIZE  # MiB
EDIT, RESTART, FINISH = printed.examples('twinlog-guide', 'Resizing a volume')


def room_of_log(machine):
    """In MiB, as ZFS has it."""
    said = machine.text('zpool list -Hpv tank')
    found = re.search(rf'twinlog-{VOLUME}\t\d+\t(\d+)\t(\d+)', said)
    return (int(found[1]) + int(found[2])) // MIB


def follow(step, *machines):
    for machine in machines:
        print(machine.text(f'bash -exc {shlex.quote(step)}'), flush=True)


def begin(service, name, size):
    """Up to the restart of the secondary."""
    service.begin(name)
    follow(EDIT.replace('16G', f'{size}M'), service.standby, service.active)
    follow(RESTART, service.standby)
    service.await_logged(service.active, 'requested on the other machine')
    if 'not drained' in takeover.status(service.standby)['trouble']:
        print(f'{name}: the pool needs longer than a restart waits', flush=True)
        follow(f'twinlog write-through {VOLUME} on', service.active)
        follow(RESTART, service.standby)
        follow(f'twinlog write-through {VOLUME} off', service.active)
    equal(takeover.status(service.standby)['size'], size * MIB, 'the new size')
    check(takeover.status(service.active)['mark']['drained'], 'write-through')


def finish(service, size):
    primary = service.active
    follow(FINISH, primary)
    room = room_of_log(primary)
    print(f'{service.name}: the log has {room} MiB after'
          f' {time.monotonic() - service.began:.0f} s', flush=True)
    check(size / 2 < room < size, f'the log has {room} of {size} MiB')
    service.stays()
    service.rejoins()
    check(storage.pool_is_healthy(primary), 'the pool is healthy')
    written = storage.log_writes(primary)
    service.load.await_progress()
    check(storage.log_writes(primary) > written, 'ZFS uses the new log')
    takeover.await_ready(primary)


def resize(service, size):
    begin(service, f'a resize to {size} MiB', size)
    follow(RESTART, service.active)
    finish(service, size)


def test_ram():
    service = takeover.new_service()
    resize(service, LARGE)

    begin(service, 'the node crashes under the imported pool', SMALL)
    primary = service.active
    pair.wait_for(lambda: len(takeover.status(primary)['view']['members']) == 1,
                  'the primary runs degraded', 8 * takeover.DEADLINE, 2)
    primary.run(f'systemctl kill -s KILL twinlog@{VOLUME}')
    finish(service, SMALL)
    service.pull_the_plug('a power cut with the new log')


if __name__ == '__main__':
    pair.main(test_ram)
