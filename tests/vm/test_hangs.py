"""HANGS in twinlog-takeover(7), under NFS load: a server that hangs is taken
over, and a slow one is not.

TWINLOG_MINUTES: for the slow cases together (10).
"""

import os
import time

from lib import pair, printed
from lib.pair import check, equal, wait_for
from lib.vm import addresses, hangs, takeover
from lib.vm.hangs import TIMEOUT, give_watchdog, is_taken_over
from lib.vm.machines import SLOW
from lib.vm.site import Site
from lib.vm.storage import PARAMETERS, VOLUME

HANGS = 'this machine hangs: '


def next_is(machine, reason):
    wait_for(lambda: takeover.status(machine)['next-reason'] == reason,
             f'{machine.name} says {reason}', SLOW / 2, 4)


def only_warns(service):
    service.begin('nfsd hangs, without on-hang=move')
    hangs.nfsd(service.active)
    next_is(service.active, 'hang-warns')
    service.standby.wait(f'twinlog status {VOLUME} | grep "nfs:down (nfsd"')
    service.active.run(f'twinlog check {VOLUME} | grep "machine hangs"')
    service.active.run('cd /run/freezer; echo THAWED >nfsd/freezer.state')
    next_is(service.active, 'serves')
    service.stays()
    for machine in service.site.nodes:
        machine.run(printed.examples(
            'twinlog-recovery', 'A machine hangs')[0] + 'sync')
    takeover.await_ready(service.active)


def agent_is_restarted(service):
    service.begin('only the agent hangs')
    machine = service.active
    pid = machine.text(f'systemctl show -P MainPID {hangs.AGENT}')
    machine.run(f'kill -STOP {pid}')
    service.await_logged(machine, 'this machine serves')
    machine.wait('[ $(pgrep -cx sentinel) = 1 ]')
    service.stays()
    takeover.await_ready(machine)


def kernel_freezes(service):
    service.begin('the kernel freezes')
    hangs.strike(service.active, 'echo 0 >/proc/sys/kernel/panic\n'
                                 'echo c >/proc/sysrq-trigger')
    service.moves()
    service.await_reset(service.standby)
    service.rejoins(resets=1)


class DualStack(Site):

    client_machine = addresses.Client


def test_services():
    site = takeover.install(DualStack())
    takeover.set_up(site, on_hang=None, write_through='off')
    service = takeover.Service(site)
    only_warns(service)
    addresses.add(service.active)
    is_taken_over(service, hangs.move, 'so does the move')
    addresses.check_and_remove(service.active)
    is_taken_over(service, hangs.agent, 'twinlog-pools hangs')


def test_nfsd():
    is_taken_over(takeover.new_service(write_through='off'), hangs.nfsd,
                  'so does the move')


def test_pool():
    service = takeover.new_service(write_through='off')
    is_taken_over(service, hangs.pool, 'a pool hangs')
    is_taken_over(service, hangs.disks, 'a pool hangs')


def test_resets():
    """Without memory, either the agent or its sentinel resets."""
    service = takeover.new_service(write_through='off')
    agent_is_restarted(service)
    is_taken_over(service, hangs.starved, '')
    give_watchdog(service.active)
    kernel_freezes(service)


# ---- Slow is not hung ----

FILL = f'''set -e
head -c 24M /dev/urandom >/run/random
zfs set reservation=200M tank/data
zfs create -o recordsize=4k -o dedup=on -o primarycache=none tank/old
zfs create tank/bulk
cp /run/random /tank/old
for n in 1 2 3 4; do cp /run/random /tank/bulk/$n; done
zpool sync
echo 1000 >{PARAMETERS}/zfs_txg_history'''
FULL = '''room=$(zfs get -Hpo value available tank/bulk)
zfs set reservation=$(((200 << 20) + room - 20000000)) tank/data
while :; do ! cat /run/random /run/random >/tank/bulk/last; sleep 20; done'''
FLOOD = '''for n in 1 2 3 4 5 6 7 8; do
  while [ ! -e /tmp/enough ]; do
    dd if=/dev/urandom of=/mnt/3/flood$n bs=256k count=8 conv=fsync
  done &
done; wait'''


def endure(service, name, seconds, command, proof):
    """The server runs COMMAND on slow disks, until PROOF shows its effect."""
    service.begin(name)
    machine, still = service.active, 0
    disks = takeover.disks(service.site.target.luns)
    machine.run('set -e\n' + hangs.throttle(disks, 150000, 'bps'))
    machine.run('cat >/run/work && systemd-run -q --collect -u work sh -e'
                ' /run/work', data=command.encode())
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        time.sleep(15)
        hang = takeover.status(service.standby)['peer-machine']['hang']
        still = max(still, hang['pool-seconds'], hang['nfs-seconds'])
        check(not service.logged(machine, HANGS), 'slow is taken for hung')
    machine.run(hangs.throttle(disks, 0, 'bps'))
    machine.wait(proof)
    machine.run('systemctl stop work', may_fail=True)
    history = '/proc/spl/kstat/zfs/tank/txgs'
    rows = machine.text(f'zpool sync; grep " C " {history}; echo 0 >{history}')
    longest = max(int(row.split()[-1]) for row in rows.splitlines())
    print(f'{name}: the longest transaction group took {longest / 1e9:.0f} s;'
          f' at most {still} s without progress, sampled', flush=True)
    service.stays()
    return longest / 1e9


def test_slow():
    seconds = float(os.environ.get('TWINLOG_MINUTES', '10')) * 60 / 5
    site = takeover.install(Site())
    takeover.set_up(site)
    site.a.run(FILL)
    service = takeover.Service(site, pause=5.0)
    times = [endure(service, 'a scrub', seconds,
                    'while :; do zpool scrub -w tank; sleep 3; done',
                    'zpool status | grep "scrub repaired"')]
    disk = takeover.disks([3])
    site.a.run(f'zpool offline tank {disk} && for n in 1 2 3; do'
               ' cp /run/random /tank/bulk/$n; done && zpool sync')
    times += [
        endure(service, 'a resilver', seconds, f'zpool online tank {disk}',
               'zpool status | grep "resilvered .* in "'),
        endure(service, 'a large destroy', seconds, 'zfs destroy tank/old',
               '! zfs list tank/old && zpool wait -t free tank'),
        endure(service, 'a full pool', seconds, FULL,
               'journalctl -u work | grep "No space"')]
    site.a.run('zfs set reservation=none tank/data')
    site.client.run('cat >/tmp/flood', data=FLOOD.encode())
    site.client.spawn(f'sh /tmp/flood & sleep {seconds:.0f}; touch /tmp/enough',
                      '/dev/null')
    times.append(endure(service, 'an overloaded nfsd', seconds,
                        'echo 1 >/proc/fs/nfsd/threads',
                        'test -s /tank/data/flood8'))
    check(max(times) > TIMEOUT, 'each transaction group was quick')
    equal([machine.resets for machine in site.nodes], [0, 0], 'the resets')


if __name__ == '__main__':
    pair.main(test_services, test_nfsd, test_pool, test_resets, test_slow)
