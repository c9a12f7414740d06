"""The agent changes to write-through and back: rules W1, W2 and W7, with the
stand-ins of lib/agents.py.
"""

import re
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from lib import arbiter_disks, arbiters, etcd, file_disks, pair
from lib.agents import GUID, LOG, REQUEST, TELLS, ZFS, Site
from lib.pair import equal

WAIT = 30  # seconds
LEAF = f'{GUID}999'


def report(machine):
    return (machine.node.get('machine') or {}).get('write-through', {})


def reaches(machine, state, obstacle='none'):
    def reached():
        now = report(machine)
        return (now.get('state'), now.get('obstacle')) == (state, obstacle) \
            and now
    return pair.wait_for(reached, f'{machine.name}: {state}, {obstacle}', WAIT)


def drained(machine):
    return machine.node.get('mark')['drained']


def switch_on(machine):
    machine.write(REQUEST, '')
    reaches(machine, 'on')
    equal(set(machine.site.logs()), {'OFFLINE'}, 'the logs')


def noted(site):
    notes = pair.run(['sh', '-c', 'cat "$0".note-*', str(site.log)]).stdout
    return {log['guid'] for log in site.log_vdevs()} & set(
        re.findall(r'\d+', notes))


def is_back(machine, logs=('ONLINE',)):
    site = machine.site
    pair.wait_for(lambda: site.logs() == list(logs) and not drained(machine)
                  and not noted(site), f'the logs are {logs}, unnoted', WAIT)
    reaches(machine, 'off')


def switch_off(machine, *logs):
    machine.write('told', '')
    (machine.root / REQUEST).unlink()
    is_back(machine, *logs)


def changes(machine):
    return re.findall('zpool ((?:o[nf]+line|add|remove|replace|export) .*)',
                      machine.read('told').replace(f'{machine.root}/{LOG}',
                                                   'LOG'))


def hangs_in(machine, verb):
    pair.wait_for(lambda: machine.told(f'zpool {verb}'), f'zpool {verb}', WAIT)


def begin_shutdown(machine):
    machine.write('bin/systemctl',
                  TELLS + '[ "$1" != is-system-running ] || echo stopping\n')


def power_off(machine):
    begin_shutdown(machine)
    machine.run('pools leave')
    machine.stop_agent()
    machine.node.terminate()
    machine.power_cut()


def starts_alone(machine):
    machine.site.blank_log()
    machine.write('bin/systemctl', TELLS)
    machine.boot()
    machine.node.wait(WAIT, role='Primary')
    machine.serves()
    reaches(machine, 'on')


def test_one_copy():
    """A spool makes no difference."""
    site = Site(deadline=5, spool=True).start()
    site.b.power_cut()
    equal(reaches(site.a, 'on')['cause'], 'one-copy', 'the cause')
    equal(site.logs(), ['OFFLINE'], 'the logs')
    equal(site.a.node.get('mark')['pools'], [str(GUID)], 'the marked pools')
    site.b.boot()
    is_back(site.a)
    equal(changes(site.a), [f'offline tank {LEAF}', f'offline -t tank {LEAF}',
                            f'online tank {LEAF}'], 'the commands')
    equal(site.a.read('said').count('changing to write-through'), 1, 'changes')


def test_arbiters():
    """The standby asks; with etcd, the volume is blank on the way back."""
    sites = [Site(deadline=5, arbiter=None,
                  arbiter_disks=arbiter_disks.Disks().init().list()).start(),
             Site(deadline=5, arbiter=etcd.Cluster(size=1).command,
                  arbiter_timeout=10).start()]
    for site in sites:
        site.b.write(REQUEST, '')
        equal(reaches(site.a, 'on')['cause'], 'peer-requested', 'the cause')
    sites[1].blank_log()
    for site in sites:
        (site.b.root / REQUEST).unlink()
        is_back(site.a)
    equal(changes(sites[1].a)[1:],
          [f'offline tank {LEAF}', 'add -f -o ashift=12 tank log LOG',
           f'remove tank {LEAF}'],
          'the renewal')


def test_etcd_successor():
    site = Site(deadline=5, arbiter=etcd.Cluster(size=1).command,
                arbiter_timeout=10).start()
    site.b.power_cut()
    pair.wait_for(lambda: drained(site.a), 'the mark', 4 * WAIT)
    site.a.power_cut()
    site.b.boot()
    pair.wait_for(site.b.has, 'the import on b', 4 * WAIT)
    equal(site.b.told(' -m '), 0, 'imports with -m')


def test_obstacles():
    site = Site(deadline=5)
    arbiter = arbiters.FaultyArbiter(site.pair)
    for machine in site.nodes:
        machine.write('etc/twinlog/slog0.conf', re.sub(
            '(?m)^arbiter = .*',
            f'arbiter = {machine.node.parameters["arbiter"]}',
            machine.read('etc/twinlog/slog0.conf')))
    a = site.start().a

    def refused(obstacle, words):
        a.write(REQUEST, '')
        pair.wait_for(lambda: words in reaches(a, 'refused', obstacle)['text'],
                      words, WAIT)
        equal((drained(a), a.node.get('suspended')), (False, False), 'the node')

    log, = site.log_vdevs()
    site.set_log_vdevs([{**log, 'path': str(site.log.resolve())}])
    refused('log-name', f'from pool tank, and add it as {a.root}/{LOG}')
    site.set_log_vdevs([{**log, 'guid': '7', 'state': 'FAULTED', 'used': 1}])
    refused('log-fails', 'zpool status')
    equal(changes(a), [], 'commands for a dead log')
    a.write('fail-offline', '')
    site.set_log_vdevs([log])
    refused('refused', 'pool tank: cannot offline: I/O error')
    a.write('bin/zfs', ZFS.replace('case', '''case $* in *' keystatus,keyl'*)
        printf 'unavailable\\tprompt\\ttank/s\\n' ;; esac; case''', 1))
    refused('refused', 'locked dataset tank/s: load its key')
    client = a.node.connect()
    (a.root / 'fail-offline').unlink()
    refused('other-data', 'another NBD client')
    partition = Path(a.write(f'{LOG}-part2', '\0' * pair.MIB))
    client.shutdown()
    refused('other-data', 'partition 2')
    partition = partition.rename(a.root / f'{LOG}-part1')
    partition.write_text(file_disks.log_label('other', 2222))
    refused('other-data', 'pool other, which is not imported')
    arbiter.fault(a.node, 'exit 2')
    partition.unlink()
    refused('arbiter', 'does not answer')
    arbiter.good(a.node)
    switch_on(a)
    partition.write_text(file_disks.log_label('destroyed', 2222))
    switch_off(a)


def test_by_hand():
    site = Site(deadline=5).start()
    a = site.a
    a.zpool('offline', '-t', 'tank', LEAF)
    switch_on(a)
    equal(site.log_vdevs()[0]['temporary'], False, 'the offline is temporary')
    a.zpool('offline', '-t', 'tank', LEAF)
    a.run('pools prepare')
    equal(site.log_vdevs()[0]['temporary'], False, 'the same under the mark')
    switch_off(a, ['OFFLINE'])

    switch_on(a)
    a.zpool('online', 'tank', LEAF)
    pair.wait_for(lambda: site.logs() == ['OFFLINE'] and drained(a),
                  'drained again', WAIT)

    a.zpool('export', 'tank')
    (a.root / REQUEST).unlink()
    reaches(a, 'on', 'pool-away')
    a.zpool('import', '-f', '-d', site.shelf, 'tank')
    is_back(a)


def test_mirror():
    site = Site(deadline=5).start()
    a = site.a
    log, = site.log_vdevs()
    site.set_log_vdevs([log, {**log, 'guid': '7', 'path': '/dev/local1'}])
    switch_on(a)
    equal(changes(a), ['offline tank 7', f'offline tank {LEAF}'], 'the order')
    site.blank_log()
    switch_off(a, ['ONLINE'] * 2)
    equal(changes(a), [f'offline tank {LEAF}', 'offline -t tank 7',
                       'online tank 7', f'replace -f tank {LEAF} LOG'],
          'the way back')


def test_partitions():
    site = Site(deadline=5, size='160M').start()
    a = site.a
    log, = site.log_vdevs()
    file_disks.make_pool(site.shelf, 'pond', 2222, 'raidz', 3)
    parts = [a.write(f'{LOG}-part1', site.log.read_text()),
             a.write(f'{LOG}-part3', file_disks.log_label('pond', 2222))]
    site.set_log_vdevs([
        {**log, 'path': 'LOG-part1', 'room': 80},
        {**log, 'path': 'LOG-part3', 'pool': '2222', 'guid': '2222999'}])
    site.blank_log()
    a.zpool('import', '-f', '-d', site.shelf, 'pond')
    switch_on(a)
    equal(sorted(a.node.get('mark')['pools']), ['1111', '2222'], 'the mark')
    for part in parts:
        Path(part).unlink()
    a.write('bin/udevadm', TELLS)
    a.write('bin/sfdisk', TELLS + 'grep ^part | tee -a "$TWINLOG_SYSROOT/told" '
                                  '| while read -r p _; do '
                                  'truncate -s 1M "$2-$p"; done\n')
    switch_off(a, ['ONLINE'] * 2)
    equal(sorted((leaf['pool'], leaf['path']) for leaf in site.log_vdevs()),
          [('1111', 'LOG-part1'), ('2222', 'LOG-part3')], 'the new logs')
    equal(a.told('sfdisk'), 1, 'partition tables')
    equal(re.findall(r'size=(\d+)MiB', a.read('told')), ['94', '64'], 'sizes')


def test_restarts():
    """The agent is killed during each command, which then ends without it."""
    site = Site(deadline=5).start()
    a = site.a
    verbs = ('offline', 'add', 'remove')
    for verb in verbs:
        a.write(f'hang-{verb}', '')
    a.write(REQUEST, '')
    for verb in verbs:
        hangs_in(a, verb)
        a.stop_agent()
        a.follow()
        if verb == 'offline':
            reaches(a, 'starting', 'busy')
        (a.root / f'hang-{verb}').unlink()
        if verb == 'offline':
            reaches(a, 'on')
            site.blank_log()
            (a.root / REQUEST).unlink()
    is_back(a)
    equal([a.told('zpool add'), a.told('zpool remove')], [1, 1], 'renewals')


def test_move():
    """A move waits for the offline, and the other machine goes back."""
    site = Site(deadline=5).start()
    a, b = site.nodes
    a.write('hang-offline', '')
    a.write(REQUEST, '')
    hangs_in(a, 'offline')
    pair.wait_for(lambda: 'pool tank offline' in report(a)['text'], 'progress')
    with ThreadPoolExecutor() as pool:
        move = pool.submit(a.run, 'move', '--force')
        pair.stays(lambda: not a.told('systemctl stop'), 3, 'a serves')
        (a.root / 'hang-offline').unlink()
        move.result()
    equal((b.has(), drained(b)), (True, True), 'the pool and the mark on b')
    (a.root / REQUEST).unlink()
    is_back(b)
    a.write('told', '')
    b.run('move', '--force')
    reaches(a, 'off')
    equal(changes(a), [], 'the changes in a plain move')


def test_poweroff():
    """In each order, and at once; the machine that stopped first starts."""
    sites = [Site(deadline=5).start() for _ in range(3)]
    for machine in (*sites[0].nodes, *reversed(sites[1].nodes)):
        power_off(machine)
    with ThreadPoolExecutor() as pool:
        list(pool.map(power_off, sites[2].nodes))
    for site in sites:
        told = site.a.read('told')
        pair.check(0 < told.find('zpool offline') < told.find('systemctl stop'),
                   'the services stop before the offline')
    for machine in (sites[0].a, sites[1].b, sites[2].b):
        starts_alone(machine)


def test_poweroff_before_import():
    """The only copy has writes of a crashed machine, so the import must end."""
    for obstacle in ('hang-import', 'fail-import'):
        site = Site().start()
        b = site.b
        b.write(obstacle, '')
        site.a.power_cut()
        hangs_in(b, 'import')
        if obstacle == 'fail-import':
            b.says('is not imported')
            b.stop_agent()
        begin_shutdown(b)
        with ThreadPoolExecutor() as pool:
            leave = pool.submit(b.run, 'pools leave')
            (b.root / obstacle).unlink()
            leave.result()
        equal((drained(b), site.logs(), b.has()), (True, ['OFFLINE'], False),
              f'the mark, the logs and the pool after {obstacle}')


def test_slow_takeover():
    """Scans yield until the pool is served (Z4), even if ZFS is too slow."""
    site = Site(deadline=5).start()
    b = site.b
    resilver = 'sys/module/zfs/parameters/zfs_resilver_min_time_ms'
    b.write(resilver, '3000\n')
    b.write('hang-offline', '')
    site.a.power_cut()
    hangs_in(b, 'offline')
    equal(b.read(resilver).strip(), '100', 'the parameter during the takeover')
    pair.wait_for(lambda: b.read(resilver).strip() == '3000',
                  'the parameter is restored', 2 * WAIT)
    b.says('the change has not finished within 20 seconds, while taking')
    (b.root / 'hang-offline').unlink()
    reaches(b, 'on')


def test_shutdown():
    """A machine that stops does not go back.  "auto" means "always"."""
    a = Site(deadline=5).start().a
    a.run('pools prepare')
    equal(changes(a), [], 'changes without a shutdown')
    begin_shutdown(a)
    a.run('pools prepare')
    reaches(a, 'on', 'node')
    for parameters, expected in (
            ({'write_through': 'off'}, False), ({'spool': True}, True),
            ({'spool': True, 'write_through': 'auto'}, True)):
        other = Site(deadline=5, **parameters).start().a
        begin_shutdown(other)
        other.run('pools prepare')
        equal(drained(other), expected, f'drained with {parameters}')
    equal(drained(a), True, 'still drained')


if __name__ == '__main__':
    pair.main(test_etcd_successor,
              test_one_copy, test_arbiters, test_obstacles, test_by_hand,
              test_mirror, test_partitions, test_restarts, test_move,
              test_poweroff, test_poweroff_before_import, test_shutdown,
              test_slow_takeover)
