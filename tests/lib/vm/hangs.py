"""Ways in which a server of a site hangs, or is only slow.  A reboot ends each.
"""

from pathlib import Path

from lib import pair
from lib.packaged import outside
from lib.pair import check
from lib.vm import takeover
from lib.vm.storage import PARAMETERS, VOLUME

TIMEOUT = 40  # the default of hang-timeout=
DOUBT = 15 * TIMEOUT  # for so long, nfsd may be waiting for a dataset
WATCHDOG = '/sys/class/watchdog/watchdog0/state'
UNRECORDED_AFTER = 300  # seconds of uptime, in rule U5
AGENT = f'twinlog-pools@{VOLUME}'
# Only the first version of cgroups can freeze or throttle kernel threads.
FREEZE_NFSD = '''mkdir -p /run/freezer
mountpoint -q /run/freezer || mount -t cgroup -o freezer none /run/freezer
mkdir -p /run/freezer/nfsd; cd /run/freezer/nfsd
for pid in $(pgrep -x -P 2 nfsd); do echo $pid >tasks; done
echo FROZEN >freezer.state
'''
HALT_POOL = f'echo 0 >{PARAMETERS}/zfs_vdev_max_active\n'
THROTTLE = '''mkdir -p /run/blkio
mountpoint -q /run/blkio || mount -t cgroup -o blkio none /run/blkio
for disk in $(stat -L -c %Hr:%Lr {disks}); do for way in read write; do
  echo $disk {limit} >/run/blkio/blkio.throttle.${{way}}_{unit}_device
done; done
'''
STARVE = '''echo 20 >/proc/sys/kernel/threads-max
echo 1 >/proc/sys/vm/overcommit_kbytes; echo 2 >/proc/sys/vm/overcommit_memory
'''


def throttle(disks, limit, unit='iops'):
    """A script.  The limit 0 lifts it."""
    return THROTTLE.format(disks=disks, limit=limit, unit=unit)


def strike(machine, script):
    """The script may leave the machine unable to answer."""
    machine.run('cat >/run/hang', data=script.encode())
    machine.spawn('sleep 1; exec sh -e /run/hang', '/dev/console')


def await_uptime(machine):
    machine.wait(f'[ $(cut -d. -f1 /proc/uptime) -gt {UNRECORDED_AFTER - 50} ]')


def nfsd(machine):
    """Its threads do not run, as in a deadlock."""
    strike(machine, FREEZE_NFSD)


def move(machine):
    """nfsd hangs, and the administrator does not wait for the agent."""
    strike(machine, f'{FREEZE_NFSD}twinlog move {VOLUME} --force')


def pool(machine):
    """ZFS sends no more requests to its disks, which still work."""
    strike(machine, HALT_POOL)


def disks(machine):
    """Requests to all disks but the first wait for hours, without an error."""
    site = machine.lab
    luns = sorted({lun for lun, _ in machine.routes() - machine.unplugged})
    strike(machine, throttle(takeover.disks(luns[1:], site=site), 1, 'bps'))


def starved(machine):
    """The pool hangs, and no process can start or grow."""
    await_uptime(machine)
    strike(machine, HALT_POOL + STARVE)


def agent(machine):
    """So do the system disk and the agent, and the page cache is empty."""
    await_uptime(machine)
    strike(machine, f'kill -STOP $(systemctl show -P MainPID {AGENT})\n'
           + FREEZE_NFSD + throttle('/dev/vd?', 1, 'bps') + STARVE
           + 'echo 1 >/proc/sys/vm/drop_caches')


KINDS = {f'hang-{kind.__name__}': kind for kind in (move, pool, disks, agent)}


def forget(standby):
    """As if its last reset were over an hour ago."""
    standby.run(f'systemctl stop {AGENT} && sed -i \'s/"reset": [0-9]*/"reset":'
                f" 0/' /var/lib/twinlog/{VOLUME}.pools &&"
                f' systemctl start {AGENT}')


# ---- What the pair must do about them ----

def returns(service):
    """The standby, after its reset."""
    service.await_reset(service.standby)
    service.rejoins(resets=1)
    forget(service.standby)
    takeover.await_ready(service.active)


def is_taken_over(service, hang, why):
    old = service.active
    hang(old)
    service.begin(f'hang of the kind "{hang.__name__}"')
    if hang is nfsd:
        pair.stays(lambda: old.resets == service.resets[old], DOUBT - TIMEOUT,
                   'no early reset')
    old.await_reset(service.resets[old] + 1)
    print(f'{service.name}: reset after'
          f' {service.site.note("reset") - service.began:.0f} s', flush=True)
    service.moves()
    said = [line for line in old.console_since(0).decode(errors='replace')
            .splitlines() if 'resetting this machine' in line]
    check(why in said[-1], f'the reasons of the resets: {said}')
    returns(service)


def give_watchdog(machine):
    modules = Path(pair.make_directory(), 'tar')
    outside(f'{pair.SOURCE}/tests/vm/more-modules', machine.text('uname -r'),
            modules)
    machine.monitor.command('device_add', {'driver': 'i6300esb'})
    machine.run('cd /run; tar -x && insmod watchdog.ko && insmod i6300esb.ko',
                data=modules.read_bytes())
    machine.wait(f'grep -x active {WATCHDOG}')
