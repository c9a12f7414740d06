"""twinlog check --prove-fence on a site."""

import time

from lib.pair import check, equal
from lib.vm import storage, takeover

PROVE = f'twinlog check /etc/twinlog/{storage.VOLUME}.conf --prove-fence'


def has_no_errors(machine):
    equal(machine.text('zpool scrub -w tank && zpool status -x'),
          'all pools are healthy', 'the pool')


def fence_is_proven(active):
    began = time.monotonic()
    said = active.text(f'{PROVE} 2>&1; echo status $?')
    print(f'{said}\nafter {time.monotonic() - began:.0f} s', flush=True)
    check(said.endswith('3 of 3 disks refused the standby on every path\n'
                        'status 0'), 'the fence is proven')
    equal(said.count('\n  path sd'), 3 * len(active.paths), 'paths')
    takeover.await_free_disks(active)
    has_no_errors(active)
