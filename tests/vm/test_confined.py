"""What a node has needed root for, from its unit in a Debian with systemd."""

from lib import pair
from lib.pair import equal
from lib.vm import debian, machines, storage

UNIT = 'twinlog@slog0'
PARTITION = debian.DATA_DISK
AS_NODE = 'runuser -u twinlog --'
LOOKER = 'runuser -u nobody -g nogroup -G adm --'
FAILOVER = ('TWINLOG_FAILOVER=/run/twinlog-slog0.failover'
            ' TWINLOG_OLD_ROLE=Secondary TWINLOG_OLD_PEER_ROLE=Primary'
            ' TWINLOG_PEER_ROLE=Unknown'
            ' twinlog-failover slog0 --notify --fenced')


def restarts(machine):
    machine.run(f'systemctl restart {UNIT} || ! journalctl -n 20 -u {UNIT}')
    storage.await_states(machine, 'Primary')
    status = f'/proc/$(systemctl show -P MainPID {UNIT})/status'
    equal(machine.text(f'stat -c %U {status}'), 'twinlog', 'user')
    equal(machine.text(f'grep CapEff {status}').split()[1], f'{1 << 24:016x}',
          'capabilities')


def after_root(machine, more):
    """A volume that root has made by hand goes on in the unit."""
    machine.configure(more)
    machine.run('rm -rf /var/lib/twinlog /run/twinlog &&'
                ' chmod 600 /etc/twinlog/slog0.conf &&'
                ' systemd-run -q -u old -p Type=notify nbdkit -f --unix'
                ' /run/twinlog/slog0.sock twinlog'
                ' config=/etc/twinlog/slog0.conf'
                ' && twinlog create slog0 --alone && systemctl stop old')
    restarts(machine)


def test_unit():
    machine = debian.Lab().a
    machine.start()
    debian.by_apt(machine)

    after_root(machine, f'spool = {PARTITION}\ncpu-latency = 10\n'
               'status-group = adm\nnotify = twinlog-failover --notify --fence'
               ' "id -u >>/run/fenced"\n')
    restarts(machine)
    machine.run(f'udevadm trigger --settle {PARTITION} &&'
                f' {AS_NODE} test -w {PARTITION} &&'
                f' ! {AS_NODE} test -r {PARTITION.removesuffix("-part1")}')
    machine.run(f'{LOOKER} twinlog metrics && ! {LOOKER} twinlog demote')
    for times in (1, 2):
        machine.run(f'{AS_NODE} env {FAILOVER}')
        machine.wait(f'test -e {storage.NAME} &&'
                     ' flock -n /run/twinlog-slog0.lock true')
        if machines.UBLK:
            machine.run(f'readlink {storage.NAME} | grep ublkb')
        equal(machine.text('cat /run/fenced').split(), ['0'] * times, 'fenced')
        machine.wait(f'twinlog detach slog0 && ! test -e {storage.NAME}')
    machine.run(f'systemctl reload {UNIT} && systemctl stop {UNIT} &&'
                f' ! {AS_NODE} test -r {PARTITION}')

    machine.run('install -d -o twinlog -g twinlog /dev/shm/arbiter')
    after_root(machine, 'store = /dev/shm/slog0\n'
               'arbiter = twinlog-arbiter-file /dev/shm/arbiter\n'
               'notify = grep CapEff /proc/self/status'
               ' >/dev/shm/of-$(id -un)\n')
    for who in ('', AS_NODE):
        machine.run(f'cd /root && {who} twinlog check /etc/twinlog/slog0.conf')
    machine.run('twinlog demote slog0 && twinlog promote slog0')
    machine.wait(f'grep {"0" * 16} /dev/shm/of-twinlog')
    equal(machine.text(f'journalctl -u {UNIT} | grep warning: || true'), '',
          'warnings')
    machine.no_unit_failed()


if __name__ == '__main__':
    pair.main(test_unit)
