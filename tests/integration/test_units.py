"""What the units of systemd do with a volume and its pools, with stand-ins for
the programs of ZFS; and what systemd says of the units.  tests/vm has a machine
that runs them.
"""

import os
import re
import shlex
import signal
import subprocess

from lib import pair
from lib.pair import DONE, FAILED
from lib.pools import Machine

UNITS = os.path.join(pair.SOURCE, 'scripts/systemd')
EXPOSURE = 20  # tenths
# As `zdb -l` has it; the tree repeats some keys.
FIELDS = '''------------------------------------
LABEL 0
------------------------------------
    version: 5000
    name: 'tank'
    state: {state}
    txg: {txg}
    pool_guid: 1111
    hostid: 1
    hostname: '{host}'
    vdev_tree:
        type: 'disk'
        state: 7
        txg: 9
'''
STATUS = '''echo '  pool: home
        /dev/sda1  ONLINE       0     0     0
  pool: tank
        /dev/sdb1  ONLINE       0     0     0
        {}  ONLINE       0     0     0'
exit 0
'''


class Follower(Machine):
    """A node with `twinlog pools follow` beside it."""

    nodes = ()  # whose logs are shown: those of the pair

    def __init__(self, node, state=1, txg=4, host='other'):
        super().__init__(node)
        self.write(self.device, FIELDS.format(state=state, txg=txg, host=host))
        self.write('told', '')

    def follow(self):
        self.process = subprocess.Popen(
            ['twinlog', 'pools', 'follow', self.node.volume, '--control',
             self.node.control, '--share', 'share'], env=self.environment(),
            start_new_session=True, preexec_fn=pair.die_with_parent,
            stderr=open(os.path.join(self.directory, 'said'), 'w'))
        pair.stop_at_end(self)
        return self

    def stop(self):
        os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()

    def says(self, text):
        def said():
            with open(os.path.join(self.directory, 'said')) as file:
                return text in file.read()
        pair.wait_for(said, f'it says {text!r}', 20)


def test_reboot():
    """The pool goes with the role, if not at once then when writes go on; and
    the node that stays goes on alone once the other one was stopped, not where
    it has died."""
    both = pair.Pair(arbiter=False, deadline=1).create()
    reboot(both, *(Follower(node).follow() for node in both.nodes))


def reboot(both, a, b):
    a.says('serves the pools tank')
    pair.check(not b.has('tank'), 'the other machine has the pool, too')
    a.write('status--LP', STATUS.format(a.device))
    b.write('import-tank', 'exit 1')
    a.run('twinlog pools leave', expect=DONE, says=['switching over'])
    b.says('pool tank is not imported')
    pair.check(not a.has('tank'), 'it was exported')
    pair.equal(a.told('export home'), 0, 'exports of another pool')
    b.write('import-tank', '')
    both.a.terminate()
    b.says('serves the pools tank')
    both.b.wait(suspended=False, copies=1)
    both.a.start()
    both.wait_complete(both.b)
    both.a.kill()
    both.b.wait(suspended=True)
    pair.stays(lambda: both.b.get('suspended'), 2, 'it waits for an operator')


def test_not_exported():
    """A pool of another machine stays alone, and so does one whose log is on
    the volume no more."""
    node = pair.Pair().a.start()
    node.twinlog('create', '--alone', expect=DONE)
    a = Follower(node, state=0).follow()
    a.says('run twinlog failover slog0 --fenced')
    pair.equal(a.told('import'), 0, 'imports')
    a = Follower(node, txg=0).follow()
    a.says('this machine serves')
    pair.equal(a.told('import'), 0, 'imports')
    # Two machines may have one host name.
    a = Follower(node, state=0, host=os.uname().nodename).follow()
    a.says('was not exported')
    pair.equal(a.told('import'), 0, 'imports')


def test_busy():
    """A pool in use keeps the volume and the role."""
    both = pair.Pair().create()
    a = Follower(both.a).imported('tank')
    a.write('status--LP', STATUS.format(a.device))
    a.write('export-tank', 'echo "pool is busy"; exit 1')
    a.run('twinlog pools leave', expect=FAILED, says=['pool is busy'])
    pair.equal(both.a.get('role'), 'Primary', 'role')


def test_late_switchover():
    """A switchover that timed out has moved the role all the same."""
    both = pair.Pair().create()
    a = Follower(both.a)
    a.write('twinlog-switchover', f'{pair.TWINLOG} "$@"; exit {pair.TIMED_OUT}')
    a.run('twinlog pools leave', expect=DONE)
    pair.equal(both.b.get('role'), 'Primary', 'role')


def test_dry_run():
    both = pair.Pair().create()
    a = Follower(both.a)
    a.run('twinlog pools follow', '--dry-run', expect=DONE,
          says=['dry run: ', 'share'])
    pair.check(not a.has('tank'), 'nothing is imported')
    a.imported('tank').write('status--LP', STATUS.format(a.device))
    a.run('twinlog pools leave', '--dry-run', expect=DONE,
          says=['dry run: switching over'])
    pair.check(a.has('tank'), 'nothing is exported')
    pair.equal(both.a.get('role'), 'Primary', 'role')


def test_units():
    """They are as closed as the manual says, and systemd understands them."""
    pair.requires_program('systemd-analyze')
    result = pair.run(['systemd-analyze', 'security', '--offline=yes',
                       '--no-pager', f'--threshold={EXPOSURE}',
                       os.path.join(UNITS, 'twinlog@.service')])
    pair.equal(result.returncode, 0, f'exposure: {result.stdout[-80:]}')
    print('  ' + result.stdout.splitlines()[-1], flush=True)


def setting(unit, key):
    with open(os.path.join(UNITS, unit)) as file:
        text = file.read().replace('\\\n', ' ')
    return re.findall(f'(?m)^{key}=(.*)', text)[-1]


def test_stop_outlasts_move():
    """The stop of the node waits for the stop job of the pools."""
    pair.contains(setting('twinlog@.service', 'ExecStop'),
                  ['systemctl stop twinlog-pools@'], 'the stop of the node')
    node, pools = (int(setting(unit, 'TimeoutStopSec'))
                   for unit in ('twinlog@.service', 'twinlog-pools@.service'))
    pair.check(node >= pools + 10, f'{node} s for a job of {pools} s')
    # Otherwise the job takes that time once more, after a SIGTERM.
    pair.equal(setting('twinlog-pools@.service', 'TimeoutStopFailureMode'),
               'kill', 'after a timeout')


def test_isolate():
    """`init 3` stops each unit that multi-user.target does not want."""
    wanted = {'twinlog@.service', 'twinlog-pools@.service',
              'twinlog-failover@.socket'}
    for unit in {name for name in os.listdir(UNITS) if '@' in name} - wanted:
        with open(os.path.join(UNITS, unit)) as file:
            pair.check('IgnoreOnIsolate=yes\n' in list(file), f'{unit} stays')


def test_agent_exits():
    """The pools leave only if the agent is stopped, not if it has exited."""
    pair.equal(setting('twinlog-pools@.service', 'Restart'), 'always', 'policy')
    pair.equal(setting('twinlog-pools@.service', 'KillMode'), 'process',
               'a restart must not wait for a zpool that hangs')
    line = setting('twinlog-pools@.service', 'ExecStop')
    for old, new in (('$OPTIONS', '--share "a b"'), ('$$', '$'),
                     ('twinlog pools', 'printf [%s]')):
        line = line.replace(old, new)
    for main, expected in (({}, ''),
                           ({'MAINPID': '7'}, '[leave][%i][--share][a b]')):
        result = pair.run(shlex.split(line),
                          env={'PATH': os.environ['PATH'], **main})
        pair.equal((result.returncode, result.stdout), (0, expected), str(main))


def cycles(units):
    """What systemd says of ordering cycles when it starts twinlog-pools@, the
    services and UNITS, each of which is the lines of its section [Unit].
    """
    directory = pair.make_directory()
    texts = {}
    for name in (name for name in os.listdir(UNITS) if name[-2:] != '.d'):
        with open(os.path.join(UNITS, name)) as file:  # no program is installed
            texts[name] = re.sub(r'(?m)^(Exec\w+)=\+?', r'\1=/bin/true ',
                                 file.read())
    for name, lines in {**units, 'all.target': (
            'Wants=twinlog-pools@slog0.service twinlog-serving@slog0.target '
            + ' '.join(units))}.items():
        texts[name] = f'[Unit]\n{lines}\n' + (
            '[Service]\nExecStart=/bin/true\n' if '.service' in name else '')
    for name, text in texts.items():
        with open(os.path.join(directory, name), 'w') as file:
            file.write(text)
    result = pair.run(
        ['systemd-analyze', 'verify', '--man=no', 'all.target'],
        env={**os.environ,
             'SYSTEMD_UNIT_PATH': f'{directory}:/lib/systemd/system'})
    return [line for line in (result.stdout + result.stderr).splitlines()
            if 'ordering cycle' in line or f'{directory}/twinlog' in line]


def test_servers_after_pools():
    """The drop-in of twinlog-services(7), with the order of OpenZFS's units."""
    pair.requires_program('systemd-analyze')
    early = 'DefaultDependencies=no\nAfter=zfs-import.target\n'
    units = {
        'zfs-import.target': '',
        'zfs-mount.service': early + 'Before=local-fs.target',
        'zfs-zed.service': '',
        'zfs.target': 'Wants=zfs-import.target zfs-mount.service'
                      ' zfs-share.service zfs-zed.service',
        'network.target': '',
        'network-online.target': 'After=network.target',
        'rpcbind.service': 'DefaultDependencies=no',
        'rpc_pipefs.target': '',
        'nfs-server.service': 'DefaultDependencies=no\n'
                              'After=network-online.target local-fs.target'
                              ' rpcbind.service twinlog-pools@slog0.service',
        'rpc-statd-notify.service': 'After=nfs-server.service',
        'smb.service': 'After=twinlog-pools@slog0.service'
                       ' twinlog-address@slog0.service',
    }
    # OpenZFS 2.1 shares after the NFS server starts, later releases before.
    for order in ('After', 'Before'):
        units['zfs-share.service'] = 'After=zfs-mount.service smb.service\n' \
                                     f'{order}=nfs-server.service'
        pair.equal(cycles(units), [], f'cycles with {order}')
    for unit, line in (('zfs.target', 'Before=twinlog-pools@slog0.service'),
                       ('smb.service', 'Before=twinlog-nfs@slog0.service')):
        pair.check(cycles({**units, unit: f'{units[unit]}\n{line}'}),
                   f'a cycle with {line} is not noticed')


def test_disks_stay():
    """The order is that of Debian 12 and 13.  A unit outlasts ours at a
    shutdown if the opposite order would be a cycle."""
    pair.requires_program('systemd-analyze')
    early = 'DefaultDependencies=no\n'
    remote = 'Before=remote-fs-pre.target\nAfter=network-online.target'
    units = {
        'network-online.target': '',
        'remote-fs-pre.target': '',
        'iscsid.service': early + remote,
        'open-iscsi.service': early + remote + ' iscsid.service',
        'nvmf-autoconnect.service': remote,
        'blk-availability.service': early + 'After=open-iscsi.service',
        'multipathd.service': early + 'Before=local-fs-pre.target'
                                      ' blk-availability.service',
    }
    pair.equal(cycles(units), [], 'cycles')
    for name in ('open-iscsi', 'nvmf-autoconnect', 'blk-availability'):
        unit = f'{name}.service'
        late = f'{units[unit]}\nAfter=twinlog@slog0.service'
        pair.check(cycles({**units, unit: late}), f'{name} may stop first')


if __name__ == '__main__':
    pair.main(test_reboot, test_not_exported, test_busy, test_late_switchover,
              test_dry_run, test_units, test_stop_outlasts_move, test_isolate,
              test_agent_exits, test_servers_after_pools, test_disks_stay)
