"""The state of the service, repairs, stops and a busy pool: rules T2, T6 and
T13, with real nodes and the stand-ins of lib/agents.py.
"""

import os

from lib import mounts, pair
from lib.agents import POWER, TELLS, WAIT, Site
from lib.mounts import zfs
from lib.pair import FAILED, check, contains, equal, stays, wait_for
from lib.verdicts import prepared, verdict

CARRIER = 'sys/class/net/eth0/carrier'
START, STOP = 'start twinlog-serving@', 'stop twinlog-serving@'


def clients(machine, key='service'):
    return machine.node.get(key)['clients']


def becomes(machine, state, *missing):
    def is_there():
        seen = clients(machine)
        return (seen['state'], tuple(seen['missing'])) == (state, missing)
    wait_for(is_there, f'{machine.name} is {state} {missing}', WAIT, 0.1)


def lacks(machine, text):
    wait_for(lambda: clients(machine)['text'] == text, text, 2 * WAIT, 0.1)


def hold(machine):
    """A shell has its working directory on the pool."""
    machine.write('proc/self/mountinfo', '30 1 0:50 / /tank rw - zfs tank rw\n')
    machine.write('proc/812/comm', 'bash\n')
    machine.write('proc/812/cgroup', '0::/user.slice/session-1.scope\n')
    for link, target in (('root', '/'), ('cwd', '/tank')):
        os.symlink(target, machine.root / 'proc/812' / link)


def test_repair():
    """Only what the agent has failed to mount is repaired, also by a restarted
    agent.  The rest is missing until it is restored or retired."""
    site = mounts.install(Site(deadline=5))
    a = site.a
    for name in ('late', 'closed', 'unshared'):
        zfs(a, f'create sharenfs=rw=* tank/{name}')
    blocked = a.write('blocked/tank/late', '')
    site.pair.create()
    for machine in site.nodes:
        machine.follow()
    becomes(a, 'in-part', 'dataset')
    a.has_peer_report()
    contains(clients(a)['text'], ['tank/late is', 'not mounted'], 'its text')
    equal(clients(a, 'peer-service')['state'], 'standby', 'the state of b')
    a.stop_agent()
    zfs(a, 'unmount tank/closed', 'unshare tank/unshared')
    expected = sorted([*mounts.served(a), '/tank/late *(rw)',
                       'tank/late /tank/late zfs rw 0 0'])
    a.follow()
    a.says('is still not mounted')
    os.unlink(blocked)
    a.says('all datasets of pool tank are served now')
    lacks(a, 'tank/closed is not mounted')
    equal(mounts.served(a), expected, 'mounts and exports')
    equal((a.told(START), mounts.notes(a)), (1, {}), 'starts and notes')
    zfs(a, 'set canmount=off tank/closed')
    lacks(a, 'tank/unshared is not shared')
    zfs(a, 'unmount tank')
    becomes(a, 'not-served', 'dataset')
    a.run('move', '--take')
    becomes(a, 'served')


def test_late_mount_hides_nothing():
    site = mounts.install(Site(deadline=5))
    a = site.a
    zfs(a, 'create keystatus=unavailable keylocation=file:///key tank/home',
        'create sharenfs=rw=* tank/home/public')
    site.pair.create()
    a.follow()
    lacks(a, 'tank/home is locked')
    report = a.write('tank/home/report', '')
    (a.root / 'tank/home/public').mkdir()
    a.write('key', '')
    a.says('loading the key of tank/home has succeeded')
    lacks(a, 'tank/home is not mounted, and would hide the files in /tank/home')
    equal(mounts.served(a), ['tank /tank zfs rw 0 0'], 'the mounts')
    os.unlink(report)
    becomes(a, 'served')
    contains('\n'.join(mounts.served(a)), ['/tank/home/public *'], 'the shares')


def test_failed_start():
    """A retry only starts the target."""
    site = mounts.install(Site(deadline=5))
    a = site.a
    zfs(a, 'create sharenfs=rw=* tank/closed')
    a.write('bin/systemctl', TELLS + '[ "$1" != start ]')
    site.pair.create()
    a.follow()
    becomes(a, 'in-part', 'share')
    zfs(a, 'unmount tank/closed')
    expected = mounts.served(a)
    a.write('bin/systemctl', TELLS)
    becomes(a, 'not-served', 'dataset')
    equal(mounts.served(a), expected, 'mounts and exports')


def test_key_of_no_mount():
    """A root above zvols has no mount that would miss its key."""
    site = mounts.install(Site(deadline=5))
    a = site.a
    zfs(a, 'create canmount=off keystatus=unavailable keylocation=file:///key'
        ' tank/vm')
    site.pair.create()
    a.follow()
    becomes(a, 'in-part', 'dataset')
    a.write('key', '')
    becomes(a, 'served')
    equal(zfs(a, 'list -o keystatus tank/vm'), 'available\n', 'the key')


def test_stop_stands():
    """Neither a crash of the agent nor a failed move ends it, and the import
    of its own export needs no power command."""
    site = Site(deadline=5, takeover=POWER, write_through='off').start()
    a, b = site.nodes
    a.power_cut()
    b.serves()
    a.boot()
    site.settle(b)
    b.write('run/twinlog-slog0.stopped', '')
    failing = b.write('fail-export', '')
    b.run('move', '--force', expect=FAILED)
    os.unlink(failing)
    a.stop_agent()
    b.stop_agent()
    b.zpool('export', 'tank')
    b.follow()
    becomes(b, 'stopped', 'pool')
    stays(lambda: not b.has() and b.told(START) == 1, 6, 'the stop stands')
    a.power_cut()
    b.node.wait(WAIT, copies=1, suspended=False)
    b.run('move', '--take', '--pool', 'tank')
    becomes(b, 'served')
    equal(b.told('power'), 1, 'power commands')


def test_stop_beside_a_failing_import():
    """It stands.  That machine is then not called ready, but gets a move."""
    site = prepared().start()
    a, b = site.nodes
    failing = b.write('fail-import', '')
    pair.run(a.words('move'), env=a.environment(), timeout=4 * WAIT)
    a.serves()
    site.settle(a)
    verdict(a, 'unknown', ['failed-before@b'])
    a.power_cut()
    b.node.wait(WAIT, role='Primary', next_reason='not-served')
    check(b.told('start twinlog-serving-stop@'), 'nothing would record a stop')
    b.write('run/twinlog-slog0.stopped', '')
    becomes(b, 'stopped', 'pool')
    os.unlink(failing)
    stays(lambda: not b.has(), 5, 'the stop stands')
    b.run('move', '--take')
    becomes(b, 'served')
    wait_for(lambda: not (b.root / 'run/twinlog-slog0.failed').exists(),
             'the failure is forgotten', WAIT)


def test_stopped_unit():
    """It is started again, unless it has left the configuration."""
    site = Site(deadline=5)
    a = site.a
    plain = a.read('etc/twinlog/slog0.conf')
    a.write('etc/twinlog/slog0.conf', plain + 'serve-address = 127.0.0.9/8 lo')
    site.pair.create()
    a.follow()
    wait_for(lambda: a.told('restart twinlog-address@'), 'the restart', WAIT)
    becomes(a, 'not-served', 'address')
    a.write('etc/twinlog/slog0.conf', plain)
    becomes(a, 'served')
    equal(a.told(START), 1, 'starts of the target')


def test_holder():
    a = Site(deadline=5, watch_link='eth0').start().a
    # One stands for the device, which the stand-in does not attach.
    connections = [a.node.connect() for _ in range(2)]
    contains(a.run('move', expect=FAILED),
             ['another NBD client', 'Nothing was changed'], 'move')
    for connection in connections:
        connection.shutdown()
    hold(a)
    contains(a.run('move', expect=FAILED),
             ['process 812 (bash) uses /tank', 'Nothing was changed'], 'move')
    equal(a.told(STOP), 0, 'stops of the target')
    a.write(CARRIER, '0\n')
    becomes(a, 'not-served', 'link')
    equal(clients(a)['text'], 'eth0 has no link', 'the cause')


def test_lost_link():
    """Each waits for the minute of T13."""
    reboots, warns, switch = (
        Site(deadline=10, watch_link='eth0', on_hang=on_hang).start()
        for on_hang in ('move', 'warn', 'move'))
    for machine in (reboots.a, warns.a):
        hold(machine)
    for machine in (*switch.nodes, reboots.a, warns.a):
        machine.write(CARRIER, '0\n')
    wait_for(lambda: reboots.a.told('systemctl reboot'), 'the reboot', 8 * WAIT)
    switch.b.write(CARRIER, '1\n')
    switch.a.node.wait(WAIT, next_reason='link-down')
    wait_for(lambda: 'process 812' in warns.a.node.get('next-text'),
             'the status names the holder', WAIT)
    stays(lambda: not switch.a.told(STOP), 5, 'the pool stays')
    switch.a.write(CARRIER, '1\n')
    equal((warns.a.told('reboot'), warns.a.told(STOP)), (0, 0), 'a has stayed')
    os.unlink(warns.a.root / 'proc/812/cwd')
    wait_for(warns.b.has, 'the move is repeated', 3 * WAIT)
    check(switch.a.has(), 'the pool has moved')
    check(not reboots.a.was_reset(), 'the reboot was a reset')


if __name__ == '__main__':
    pair.main(test_repair, test_late_mount_hides_nothing, test_failed_start,
              test_key_of_no_mount, test_stop_stands,
              test_stop_beside_a_failing_import, test_stopped_unit,
              test_holder, test_lost_link)
