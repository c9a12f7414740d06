"""The clauses on the Linux implementation of machine.h."""

from pathlib import Path

from lib import agents, datasets, pair
from lib.vm import storage, takeover
from lib.vm.machines import SLOW
from lib.vm.site import Site

PROGRAM = f'{pair.BUILD}/tests/contract/twinlog-contract'
DEADLINE = 120  # no clause waits for it

# The clauses that the stand-ins cannot meet, and what the stand-ins lack.
LACKING = {
    'open_log_prevents_detach': 'block device',
    'import_needs_log': 'block device',
    'sealed_volume_fails_log': 'block device',
    'services_start_and_stop': 'systemd',
    'scan_counts_as_work': 'transaction groups',
    'log_label_can_be_newer': 'transaction groups',
    'preempted_pool_suspends': 'transaction groups',
    'active_pool_needs_force': 'host ids',
}


def play(site, run, reset):
    lines = pair.run([PROGRAM], check=True).stdout.splitlines()
    for name, clause in map(str.split, lines):
        print(name, clause, flush=True)
        if clause == 'reset':
            reset(getattr(site, name))
        else:
            run(getattr(site, name), clause)


def test_stand_ins():
    site = agents.Site(deadline=DEADLINE)
    datasets.Datasets(site).add('data')
    site.pair.create()
    site.a.zpool('import', '-d', site.shelf, 'tank')

    def run(machine, clause):
        if clause in LACKING:
            print(f'  left out: the stand-ins have no {LACKING[clause]}')
            return
        result = pair.run([PROGRAM, clause, site.shelf], timeout=SLOW,
                          env=machine.environment())
        pair.equal(result.returncode, 0, f'{clause}: {result.stderr}')

    def reset(machine):
        machine.power_cut()
        machine.node.start()
    play(site, run, reset)


def set_up(site):
    takeover.create_pool(site.a)
    for machine in site.nodes:
        machine.run('cat >/root/contract && chmod +x /root/contract',
                    data=Path(PROGRAM).read_bytes())
        takeover.configure(machine, deadline=DEADLINE)
    site.a.run('twinlog-arbiter-disk init slog0')
    takeover.each(site.nodes, lambda machine: machine.run(
        'systemctl enable --now twinlog@slog0 && sync'))
    takeover.await_state(site.a, 'Connected')
    site.a.run('twinlog create slog0')
    takeover.await_pair(site.a)
    site.a.run('twinlog attach slog0 && zfs create -o canmount=noauto tank/data'
               f' && zpool add tank log {storage.NAME}')


def test_machines():
    site = takeover.install(Site())
    set_up(site)

    def run(machine, clause):
        machine.run(f'TWINLOG_COMMAND=twinlog /root/contract {clause}'
                    ' /dev/disk/by-id')

    def reset(machine):
        machine.power_cut()
        machine.start()
    play(site, run, reset)


if __name__ == '__main__':
    pair.main(test_stand_ins, test_machines)
