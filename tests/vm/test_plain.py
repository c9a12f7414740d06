"""The plain pair of README.md lives through each event of its table, with
stock nbd-client and real ZFS, under a writer whose acknowledgements are
recorded outside.

TWINLOG_ROUNDS: faults at random moments (3, one of each kind).
TWINLOG_SEED: their order and moments, and the order of the shutdown.
"""

import os
import random
import time

from lib import pair
from lib.pair import check, contains, equal
from lib.vm import storage, takeover
from lib.vm.plain import PlainPair

ROUNDS = int(os.environ.get('TWINLOG_ROUNDS', '3'))
SEED = int(os.environ.get('TWINLOG_SEED', random.randrange(1 << 30)))
NO_WRITES = 0x80000  # PF_MEMALLOC_NOIO of the kernel, by PR_SET_IO_FLUSHER


def beta_reboots(plain):
    plain.write()
    plain.reboot(plain.beta)
    storage.more_files(plain.alpha, 'while beta boots', 10)
    plain.stop_writing()  # it would slow the boot down
    plain.boot(plain.beta)


def beta_dies(plain):
    plain.write()
    plain.site.cable('down')
    storage.await_states(plain.alpha, 'Connecting')
    plain.site.cable('up')
    storage.more_files(plain.alpha, 'with the link', 10)
    storage.await_pair(plain.alpha)
    plain.beta.power_cut()
    plain.follow('beta dies, or the link fails')
    storage.more_files(plain.alpha, 'without beta', 10)
    plain.check_log()
    plain.stop_writing()
    plain.boot(plain.beta)


def crash_both(plain):
    """Only the files since the last transaction group may be lost."""
    plain.alpha.run('zpool sync')
    kept = storage.received(plain.alpha)
    plain.write()
    takeover.each(plain.site.nodes, lambda machine: machine.power_cut())
    with open(plain.alpha.records, 'wb') as records:
        records.writelines(kept)
    plain.boot(*plain.site.nodes)


def both_crash(plain):
    crash_both(plain)
    plain.follow('both crash')
    plain.swap()
    plain.check_served()


def moves(plain):
    """From the device of twinlog attach, and back from nbd-client's."""
    plain.move()
    plain.move()


def alpha_reboots(plain):
    plain.write()
    plain.reboot(plain.alpha)
    plain.boot(plain.alpha)
    plain.follow('alpha reboots without a move')
    plain.swap()
    plain.check_served()


def both_shut_down(plain):
    plain.write()
    plain.stop_writing()
    order = random.Random(SEED).sample(plain.site.nodes, 2)
    print('the first to shut down is', order[0].name)
    for machine in order:
        machine.turn_off('systemctl poweroff')
    plain.boot(*order)
    plain.follow('both shut down, in any order')
    plain.check_served()


def alpha_dies(plain):
    plain.move()
    plain.write()
    plain.alpha.power_cut()
    plain.fail_over()


LIFE = {
    'beta reboots': beta_reboots,
    'beta dies, or the link fails': beta_dies,
    'both crash': both_crash,
    'a planned move, or a failback': moves,
    'alpha reboots without a move': alpha_reboots,
    'both shut down, in any order': both_shut_down,
    'alpha dies': alpha_dies,
}


def test_life():
    plain = PlainPair()
    equal(sorted(plain.table), sorted(LIFE), 'the events of the README')
    for event, live_through in LIFE.items():
        plain.await_two_copies()
        plain.site.note(event)
        began = time.monotonic()
        live_through(plain)
        print(f'---- {event}: {time.monotonic() - began:.0f} s', flush=True)


def test_interrupted():
    """The acceptance of a loss ends between the label and the import."""
    plain = PlainPair()
    plain.await_two_copies()
    crash_both(plain)
    (beta, command), = plain.commands('both crash')
    plain.await_action(beta, '--accept-loss')
    beta.spawn('until test -e /sys/block/nbd0/backend; do sleep 0.1; done;'
               ' sleep 600 </dev/nbd0 & echo $! >/tmp/reader', '/dev/null')
    said = beta.run(f'{command} 2>&1', may_fail=True).output.decode()
    contains(said, ['an empty log', 'has it open', 'run the command again'],
             'the command beside a reader that stays')
    beta.run('kill $(cat /tmp/reader)')
    plain.type(beta, command)
    plain.swap()
    plain.check_served()


def kill_nbdkit(plain):
    """It is started again, and beta must not import beside alpha."""
    plain.alpha.run('kill -KILL $(pidof nbdkit); while pidof nbdkit; do'
                    ' sleep 0.1; done')
    plain.start_node(plain.alpha)
    storage.await_states(plain.beta, 'peer:Empty')
    said = plain.beta.run(plain.failover[0], may_fail=True)
    equal(said.status, 1, 'status of a failover beside a running alpha')
    contains(said.output.decode(), ['still has it imported'], 'its last line')
    equal(takeover.pools(plain.beta), {}, 'the pools of beta')


def is_io_flusher(machine, stat):
    """STAT is the path of the process's /proc/PID/stat, or of copies."""
    return int(machine.text(f'cat {stat}').split()[8]) & NO_WRITES != 0


def check_privileges(machine):
    machine.wait('test -s /tmp/told')
    check(is_io_flusher(machine, '/proc/$(pidof nbdkit)/stat'),
          'the node lacks PR_SET_IO_FLUSHER')
    check(not is_io_flusher(machine, '/tmp/told'),
          'the notify= command inherits PR_SET_IO_FLUSHER')


def test_faults():
    """A writer that begins after a failed log write would lose its files."""
    plain, chance = PlainPair(), random.Random(SEED)
    faults = [kill_nbdkit, lambda plain: plain.site.cable('down'),
              lambda plain: None]
    chance.shuffle(faults)
    for number in range(ROUNDS):
        fault, alpha = faults[number % len(faults)], plain.alpha
        plain.await_two_copies()
        if number:
            plain.move()
            alpha = plain.alpha
        alpha.run(f'rm -f {storage.RELAY}')
        storage.start_shared_writer(alpha, f'early{number}-')
        storage.more_files(alpha, 'at first', 10)
        storage.start_late_writers(alpha, f'late{number}-')
        time.sleep(chance.uniform(0, 5))
        fault(plain)
        time.sleep(chance.uniform(0, 15))
        check('error, dev nbd' not in alpha.text('dmesg'), 'no log error')
        alpha.power_cut()
        plain.site.cable('up')
        # The refusal has left beta primary, and has named the command.
        plain.fail_over(advised=fault is not kill_nbdkit)
        if number == ROUNDS - 1:
            plain.nbdkit[alpha] += ' notify="cat /proc/self/stat >>/tmp/told"'
        plain.boot(alpha)
    check_privileges(plain.beta)


if __name__ == '__main__':
    print(f'seed {SEED}', flush=True)
    pair.main(test_life, test_interrupted, test_faults)
