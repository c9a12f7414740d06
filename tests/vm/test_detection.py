"""With the default deadline and a direct cable, a dead machine is noticed by
probes, and a slow one keeps its pools.  The host must be otherwise idle.

TWINLOG_ROUNDS: cuts of test_dead with each kind of link (1).
TWINLOG_LOAD_SECONDS: how long test_slow lasts (600).
"""

import itertools
import os
import random
import statistics
import time

from lib import pair
from lib.pair import check, equal, wait_for
from lib.vm import takeover
from lib.vm.machines import SLOW
from lib.vm.site import Site
from lib.vm.storage import VOLUME

ROUNDS = int(os.environ.get('TWINLOG_ROUNDS', '1'))
SECONDS = int(os.environ.get('TWINLOG_LOAD_SECONDS', '600'))
STALL = 3  # seconds


def new_service(**keywords):
    site = takeover.install(Site())
    takeover.set_up(site, deadline=None)
    return takeover.Service(site, **keywords)


def await_probes(service):
    """Until the standby would act on them."""
    def armed():
        ways = takeover.status(service.standby)['detection']
        return ways and ways['primary']['by'] == 'carrier'
    takeover.await_pair(service.active)
    wait_for(armed, 'the probes count', SLOW, 3)


def cut(service, link):
    """The seconds of each part of the pause, and of the client's pauses."""
    service.site.has_switch = link == 'switch'
    takeover.await_ready(service.active)
    await_probes(service)
    parts = service.pull_the_plug(f'cut with a {link}')
    pauses = service.load.pauses(service.counts)
    equal(bool(service.logged(service.active, 'seems dead')), link == 'cable',
          f'a takeover before the deadline, with a {link}')
    service.restart_standby()
    return parts | {f'the whole pause, NFSv{version}': seconds
                    for version, seconds in pauses.items()}


def print_table(link, cuts):
    print(f'With a {link}: minimum, median and maximum of {len(cuts)} cuts')
    for part in cuts[0]:
        seconds = [one.get(part, 0) for one in cuts]
        print(f'  {part:<28}{min(seconds):6.1f}'
              f'{statistics.median(seconds):6.1f}{max(seconds):6.1f}')


def test_dead():
    service = new_service()
    cuts = {'cable': [], 'switch': []}
    for number in range(ROUNDS):
        # The order alternates, so that each machine is cut with each link.
        for link in sorted(cuts, reverse=number % 2 == 1):
            cuts[link].append(cut(service, link))
    for link, parts in cuts.items():
        print_table(link, parts)
    service.site.has_switch = False
    await_probes(service)
    service.begin('the standby loses its power')
    service.standby.power_cut()
    alone = service.await_logged(service.active, 'running degraded')
    check(service.logged(service.active, 'silent on both networks'),
          'the primary has waited for the deadline')
    print(f'{service.name}: writes continue after'
          f' {alone.time - service.began:.1f} s', flush=True)
    service.stays()


# ---- Faults that must cause no takeover ----

def stall(machine):
    machine.pause()
    time.sleep(STALL)
    machine.resume()


def primary_stalls(site):
    stall(site.a)


def standby_stalls(site):
    stall(site.b)


def nbdkit_stalls(site):
    site.a.run(f'pid=$(systemctl show -P MainPID twinlog@{VOLUME}) &&'
               f' kill -STOP $pid && sleep {STALL} && kill -CONT $pid')


def cable_flaps(site):
    for seconds in (2, 0.3, 1, 7, 0.6):
        site.carrier(False)
        time.sleep(seconds)
        site.carrier(True)
        time.sleep(2)


def switch_restarts(site, meanwhile=lambda site: time.sleep(15)):
    """The standby's port returns first."""
    for machine in site.nodes:
        machine.link(False)
    meanwhile(site)
    site.b.link(True)
    time.sleep(5)
    site.a.link(True)


def switch_restarts_and_cable_flaps(site):
    switch_restarts(site, cable_flaps)


def primary_stalls_without_the_cable(site):
    site.carrier(False)
    time.sleep(1)
    stall(site.a)
    site.carrier(True)


def test_slow():
    """Each fault waits until the probes count again."""
    service = new_service(pause=0)
    site = service.site
    service.begin(f'{SECONDS} s of full load with faults')
    takeover.start_bulk(site.a)
    end = time.monotonic() + SECONDS
    faults = [nbdkit_stalls, primary_stalls, cable_flaps, switch_restarts,
              switch_restarts_and_cable_flaps, primary_stalls_without_the_cable,
              standby_stalls]
    seed = int(os.environ.get('TWINLOG_SEED', random.randrange(1 << 30)))
    print(f'seed {seed}', flush=True)
    random.Random(seed).shuffle(faults)  # the time may not suffice for all
    for fault in itertools.cycle(faults):
        if time.monotonic() >= end:
            break
        await_probes(service)
        site.note(fault.__name__)
        fault(site)
        pair.stays(lambda: not service.logged(site.b, takeover.PROMOTED), 15,
                   f'a takeover after {fault.__name__}', 1)
        service.load.await_progress()
        print(f'{fault.__name__}: no takeover;'
              f' view {takeover.status(site.a)["view"]["number"]}', flush=True)
    equal(service.logged(site.b, 'seems dead'), None, 'a wrong verdict')
    takeover.stop_bulk(site.a)
    service.load.throttle()
    service.stays()
    service.rejoins()


if __name__ == '__main__':
    pair.main(test_dead, test_slow)
