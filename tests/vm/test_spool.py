"""What a spool is for, as in 2008 somebody wanted it: the log of a ZFS pool is
in the RAM of two machines, both lose their power, and the pool is imported with
its log.

TWINLOG_ROUNDS: how many power cuts (1).
"""

import json
import os

from lib import pair
from lib.pair import REFUSED, check, contains, equal
from lib.vm import storage
from lib.vm.machines import Lab
from lib.vm.storage import PATIENT, VOLUME

ROUNDS = int(os.environ.get('TWINLOG_ROUNDS', '1'))
SPOOL = f'/var/lib/twinlog/{VOLUME}.spool'
LAG = 1.0  # seconds
SLACK = 2.0  # an emulated machine may be held up for so long
PARAMETERS = {**PATIENT, 'spool': SPOOL, 'spool_lag': LAG}


def status(machine):
    return json.loads(storage.twinlog(machine, 'status --json'))


def follows(*machines):
    for machine in machines:
        pair.wait_for(lambda: status(machine)['spool']['state'] == 'follows',
                      f'the spool of {machine.name} follows', storage.SLOW)


def restored(*machines):
    """They have read their spools."""
    for machine in machines:
        storage.start_node(machine, **PARAMETERS)
    for machine in machines:
        storage.await_states(machine, 'Restored')


def ages_of_files(machine):
    """Seconds between each acknowledgement and the last one, least first."""
    times = sorted(int(line.split()[3]) for line in storage.received(machine)
                   if line.startswith(b'done '))
    return [(times[-1] - time) / 1e6 for time in reversed(times)]


def check_loss(lost, ages):
    seconds = ages[lost - 1] if lost else 0
    said = f'{lost} files lost, as many as of the last {seconds:.2f} s'
    print(said)
    check(seconds < LAG + SLACK, said)


def import_and_judge(machine):
    """Without -m; how many files are lost."""
    storage.attach(machine)
    storage.import_pool(machine)
    check(storage.pool_is_healthy(machine), 'the pool is healthy')
    storage.log_is_whole(machine)
    return storage.judge(machine)[1]


def test_power_cuts():
    """Both at once, under load, and no more than the last second is missing."""
    lab = Lab().start()
    storage.pool_under_load(lab, 'first', **PARAMETERS)
    active, before = lab.a, 0
    for number in range(ROUNDS):
        follows(*lab.nodes)
        storage.more_files(active, 'with both spools')
        for machine in lab.nodes:
            machine.power_cut()
        ages = ages_of_files(active)
        lab.start()
        restored(*lab.nodes)
        storage.await_states(lab.a, 'Connected')
        contains(storage.twinlog(lab.a, f'promote {VOLUME}', REFUSED),
                 ['spool'], 'promote')
        active = next(machine for machine in lab.nodes
                      if status(machine)['may-promote-restored'])
        storage.twinlog(active, f'promote {VOLUME} --restored')
        storage.await_pair(active)
        lost = import_and_judge(active) - before
        before += lost
        check_loss(lost, ages)
        storage.write_files(active, f'after{number}')


def test_one_comes_back():
    """The question of 2008: a pool in use, both off, one on."""
    lab = Lab().start()
    parameters = {**PARAMETERS, 'arbiter': 'arbiter'}
    storage.pool_under_load(lab, 'first', **parameters)
    follows(*lab.nodes)
    storage.more_files(lab.a, 'with both spools')
    for machine in lab.nodes:
        machine.power_cut()
    ages = ages_of_files(lab.a)
    lab.b.start()
    storage.start_node(lab.b, **parameters)
    storage.await_states(lab.b, 'Restored')
    contains(storage.twinlog(lab.b, f'promote {VOLUME} --restored', REFUSED),
             ['--fenced'], 'promote')
    storage.twinlog(lab.b, f'promote {VOLUME} --restored --fenced')
    check_loss(import_and_judge(lab.b), ages)
    storage.write_files(lab.b, 'after')


def test_switched_off():
    """In order: the nodes go on by themselves, and nothing is missing."""
    lab = Lab().start()
    storage.pool_under_load(lab, 'first', **PARAMETERS)
    follows(*lab.nodes)
    storage.end_writer(lab.a)
    lab.a.run('zpool export tank')
    storage.detach(lab.a)
    for machine in lab.nodes:
        machine.run('kill $(pidof nbdkit); '
                    'while pidof nbdkit; do usleep 10000; done')
        machine.power_cut()
    lab.start()
    for machine in lab.nodes:
        storage.start_node(machine, **PARAMETERS)
    storage.await_pair(lab.a)
    equal(import_and_judge(lab.a), 0, 'lost files')


if __name__ == '__main__':
    pair.main(test_power_cuts, test_one_comes_back, test_switched_off)
