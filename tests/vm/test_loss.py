"""Both machines lose power under NFS load, outside of write-through or during a
change.  No acknowledged write is lost unless somebody has accepted the loss.

TWINLOG_POWER_CUTS: of test_random (2), from a random place in CUTS.
"""

import itertools
import os
import random
import re
import time

from lib import pair
from lib.pair import check, equal, wait_for
from lib.vm import scsi, takeover, write_through
from lib.vm.machines import SLOW
from lib.vm.site import Site
from lib.vm.storage import VOLUME
from lib.vm.takeover import TOOK_OVER
from lib.vm.write_through import (ACCEPT, BEGINS, DRAINED, ENDED, REFUSES,
                                  UNDRAINED, switch)

# The first and the last line of a change.
LINES = {'on': (BEGINS, DRAINED), 'off': (UNDRAINED, ENDED)}
# The change, and whether both machines lose power.  That leaves the volume
# blank, so a following "off" renews the log.
CUTS = (('on', True), ('off', False), ('off', True), ('off', True),
        ('on', False), ('off', False))


def without_spools(service):
    """An import with -m may drop spares and caches."""
    spare, cache = scsi.by_id(4), scsi.by_id(5)
    takeover.without_zed(service.active,
                         f'zpool add -f tank spare {spare} cache {cache}')
    for machine in service.site.nodes:  # until both agents know of them
        machine.wait(f'tr -d " \\n" </var/lib/twinlog/{VOLUME}.pools |'
                     ' grep -F \'"spares":["\'')
    check(service.accepts_by_command('both machines lose power'),
          'the cut has lost no record')
    said = service.active.text('zpool status tank')
    check(re.search(r'cache\s+\S+ +ONLINE.*\s+spares\s+\S+ +AVAIL', said), said)


def one_machine_is_left(service):
    """The records after the loss must survive the next power cut."""
    service.blackout('both machines lose power, and one starts')
    machine = service.standby
    service.start(machine)
    equal(machine.run(ACCEPT, may_fail=True).status, pair.REFUSED,
          'exit status without --fenced')
    check(service.accept(machine, '--fenced'), 'the cut has lost no record')
    service.acknowledge_loss(machine)
    service.second_failure('that machine loses power, and its peer starts')
    service.restart_standby()


def test_accept():
    service = write_through.serve(takeover.install(Site(disks=5)))
    without_spools(service)
    one_machine_is_left(service)


def with_spools(service):
    """They save all but the last second, in which a writer has one record."""
    for machine in service.site.nodes:
        takeover.await_state(machine, 'peer:Spooled')
    service.load.await_progress(5)
    lost = service.accepts_by_command('both machines lose power, with spools')
    check(lost <= len(service.load.streams), f'{lost} records are lost')


def test_spools():
    with_spools(write_through.new_service(
        spool=f'/var/lib/twinlog/{VOLUME}.spool'))


# ---- During a change ----

def time_of_change(service, word):
    service.begin(f'write-through {word}')
    switch(service.site.a, word)
    first, last = (service.await_logged(service.active, line).time
                   for line in LINES[word])
    return last - first


def serves_or_refuses(service, drained):
    a = service.site.a
    # The request keeps the volume blank; it is filed even without a primary.
    a.run(f'twinlog write-through {VOLUME} on --timeout 0', may_fail=True)
    wait_for(lambda: service.who_logged(f'{TOOK_OVER}|{REFUSES}'),
             'a machine serves or refuses', SLOW / 2, 0.5)
    if service.who_logged(REFUSES):
        check(not drained, 'a refusal in write-through')
        service.refuses()
        service.accept(a)
        service.acknowledge_loss(a)
    else:
        service.returns()
    takeover.await_pair(service.active)


def cut_during(service, word, both, delay):
    a, old = service.site.a, service.active
    switch(a, 'on' if word == 'off' else 'off')
    takeover.await_ready(old)
    service.fill_intent_log()
    service.begin(f'{"both lose" if both else "the primary loses"} power'
                  f' {delay:.1f} s into "{word}"')
    a.spawn(f'twinlog write-through {VOLUME} {word}', '/dev/null')
    wait_for(lambda: service.logged(old, LINES[word][0]), 'the change begins',
             SLOW / 4)
    time.sleep(delay)
    old.power_cut()
    if both:
        service.standby.power_cut()
    drained = service.logged(old, DRAINED)
    service.say('after ' + [line.text for line in service.site.journal.lines
                            if line.source == old.name][-1])
    if both:
        service.start()
        serves_or_refuses(service, drained)
    else:
        service.returns()
        old.start()
        takeover.await_pair(service.active)
        switch(a, 'off')
        service.rejoins()


def random_cuts(service, count):
    seed = int(os.environ.get('TWINLOG_SEED', random.randrange(1 << 30)))
    print(f'seed {seed}', flush=True)
    moments = random.Random(seed)
    times = {word: time_of_change(service, word) for word in LINES}
    first = moments.randrange(len(CUTS))
    for word, both in itertools.islice(itertools.cycle(CUTS), first,
                                       first + count):
        cut_during(service, word, both, moments.uniform(0, 1.3) * times[word])
    switch(service.site.a, 'off')
    service.rejoins()


def test_random():
    random_cuts(write_through.new_service(pause=0.5),
                int(os.environ.get('TWINLOG_POWER_CUTS', '2')))


if __name__ == '__main__':
    pair.main(test_accept, test_spools, test_random)
