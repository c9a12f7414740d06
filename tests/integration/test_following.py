"""Which pool twinlog pools follow imports without reservations: with a power
command (F6), and without takeover= (T8).  The stand-ins are those of
lib/agents.py, whose two machines have one host name.
"""

import os

from lib import file_disks, pair
from lib.agents import GUID, KSTAT, POWER, WAIT, Site
from lib.pair import REFUSED, check, equal


def plain(name='tank', **parameters):
    return Site(name, takeover='off', auto_promote='on', **parameters)


def test_not_exported():
    """The other machine only stands still, and has the pool."""
    site = plain('tank two').start()
    site.a.pause()
    site.b.says('twinlog failover slog0 --fenced')
    equal(site.b.told('zpool import'), 0, 'imports')
    site.b.run('move', '--take', '--pool', 'tank two', expect=pair.FAILED)
    equal(site.b.told('zpool import'), 0, 'imports')
    site.a.power_cut()
    site.b.run('failover', '--fenced')
    site.b.serves()


def test_own_pool():
    """After its own crash a machine imports its pool without force, but not
    once the peer has had it.
    """
    site = plain(store=pair.make_directory('/dev/shm')).start()
    site.b.power_cut()
    site.a.node.wait(WAIT, copies=1, suspended=False)
    view = site.a.node.get('view')['number']
    claims = site.a.root / 'var/lib/twinlog/slog0.pools'
    pair.wait_for(
        lambda: claims.exists() and f'"claim": "{view}"' in claims.read_text(),
        'the claim is stored', WAIT)
    site.a.power_cut()
    site.a.boot()
    site.a.serves()
    equal(site.a.told('import -f'), 0, 'imports by force')
    site.b.boot()
    site.settle(site.a)

    site.a.power_cut()
    site.b.run('failover', '--fenced', '--pool', 'tank')
    site.a.node.start()  # its agent sees nothing of this
    site.pair.wait_complete(site.b.node, WAIT)
    site.b.pause()
    site.a.node.wait(WAIT, role='Primary')
    site.a.follow()
    site.a.says('pool tank was not exported')
    check(not site.a.has(), 'both machines have the pool')


def test_damaged_record():
    """The agent replaces it, although it knows no pool."""
    site = plain()
    site.pair.create()
    machine = site.b
    name = 'var/lib/twinlog/slog0.pools'
    machine.write(name, '{"pools": [{"gu')
    machine.follow()
    pair.wait_for(lambda: '"version": 1' in machine.read(name), 'the new file',
                  WAIT)


def test_dead_log():
    """The export could not write the label of the log."""
    site = plain().start()
    site.a.write('dead-log', '')
    site.a.run('pools leave')
    check('state: 0' in site.log.read_text(), 'the log says exported')
    site.settle(site.b)
    equal(site.b.told('import -f'), 0, 'imports by force')


def test_import_fails():
    """The log claims no takeover until the pool is imported."""
    site = Site().start()
    site.b.write('fail-import', '')
    site.a.stop_agent()  # so b keeps the role
    site.a.run('pools leave')
    site.b.says('pool tank is not imported')
    check('took over' not in site.b.read('said'), 'the log claims a takeover')
    (site.b.root / 'fail-import').unlink()
    site.b.says('took over')
    site.b.serves()


def test_two_of_one_name():
    site = plain()
    file_disks.make_pool(site.shelf, 'tank', 2222, state=file_disks.EXPORTED)
    site.start()
    equal(site.a.read(f'{KSTAT}/tank/guid'), f'{GUID}\n', 'the pool on a')
    # The other one is imported on b, and is neither served nor exported.
    site.b.write('other/guid', '2222\n')
    site.b.write('other/disks', '')
    site.b.write('other/state', 'ONLINE\n')
    os.rename(f'{site.b.root}/other', f'{site.b.root}/{KSTAT}/tank')
    site.a.run('pools leave')
    site.b.says('pool tank is not imported')
    site.b.run('pools leave')
    equal(site.b.told('zpool export'), 0, 'exports on b')
    site.a.serves()


def test_log_is_added():
    """The pool is served once it has its log on the volume, and taken out of
    the cache file.
    """
    site = Site()
    label = site.log.read_text()
    site.a.zpool('import', '-d', site.shelf, 'tank')
    site.a.write(f'{KSTAT}/tank/cachefile', '-\n')
    site.log.write_text('')
    site.pair.create()
    for machine in site.nodes:
        machine.follow()
    site.a.says('nothing is imported')
    pair.check('serves' not in site.a.read('said'), 'a claims to serve')
    equal(site.a.told('systemctl start twinlog-serving@'), 0, 'starts')
    site.log.write_text(label)
    site.a.says('this machine serves the pools tank')
    site.settle(site.a)
    equal(site.a.read(f'{KSTAT}/tank/cachefile'), 'none\n', 'cachefile')
    # Both machines forget a pool that is gone.
    site.log.write_text('')
    site.a.write('dead-log', '')
    site.a.zpool('export', 'tank')
    for machine in site.nodes:
        pair.wait_for(lambda: not machine.node.get('machine')['pools'],
                      f'{machine.name} has forgotten the pool', WAIT)


def test_power_command():
    """Only after a crash, before the import, and only once."""
    site = Site(takeover=POWER).start()
    site.a.run('move')
    site.settle(site.b)
    equal(site.a.told('power') + site.b.told('power'), 0, 'power commands')
    os.rename(site.shelf, site.shelf + '.away')
    try:
        site.b.power_cut()
        site.a.says('finds no disk of the pool')
        equal(site.a.told('power'), 0, 'power commands for an unseen pool')
        site.a.write('fail-import', '')
    finally:
        os.rename(site.shelf + '.away', site.shelf)
    site.a.says('pool tank is not imported: cannot import')
    (site.a.root / 'fail-import').unlink()
    site.a.serves()
    told = site.a.read('told')
    equal(told.count('power'), 1, 'power commands')
    check(told.find('power') < told.find('import -f'), told)
    equal([disk.state()['commands'] for disk in site.disks], [[]] * 3,
          'reservations')


def test_power_command_fails():
    site = Site(takeover='sh -c "exit 7"').start()
    site.a.power_cut()
    site.b.says('fencing failed with exit status 7', 2)
    equal(site.b.told('zpool import'), 0, 'imports')


def test_other_volume():
    """The other machine has the only copy of it, and keeps its power."""
    site = plain().start()
    other = pair.Pair(size='1M', volume='slog1', deadline=1).create()
    other.b.kill()
    other.a.wait(WAIT, copies=1, suspended=False)
    other.a.pause()
    other.b.start()
    (site.b.root / 'run/twinlog/slog1.ctl').symlink_to(other.b.control)
    site.a.pause()
    site.b.node.wait(WAIT, role='Primary')
    pair.contains(site.b.run('failover', '--fence', POWER, '--pool', 'tank',
                             expect=REFUSED),
                  ['only copy of another volume'], 'the refusal')
    equal(site.b.told('power'), 0, 'power commands')


def test_both_crash():
    """They continue only if no acknowledged write can be missing, whatever the
    settings of the new start are."""
    for lag, automatic in ((0, True), (1, False)):
        site = Site(spool=True, spool_lag=lag, on_spool_failure='error',
                    deadline=5).start()
        for machine in site.nodes:
            pair.wait_for(lambda: machine.node.get('spool')['state']
                          == 'follows', 'the spool is in sync', WAIT)
        site.a.node.connect().pwrite(b'1' * pair.BLOCK, 0)
        for machine in site.nodes:
            machine.pause()
        for machine in site.nodes:
            machine.power_cut()
            name = 'etc/twinlog/slog0.conf'
            before, after = machine.read(name).split(f'spool-lag = {lag}')
            machine.write(name, f'{before}spool-lag = {1 - lag}{after}')
            machine.node.parameters['spool_lag'] = 1 - lag
        for machine in site.nodes:
            machine.boot()
        if automatic:
            pair.wait_for(lambda: site.a.has() or site.b.has(), 'an import',
                          WAIT)
            active = site.a if site.a.has() else site.b
            site.settle(active)
            equal(bytes(active.node.connect().pread(1, 0)), b'1', 'the write')
        else:
            site.a.node.wait(WAIT, connection_state='Connected',
                             next_reason='restored')
            pair.stays(lambda: not site.a.has() and not site.b.has(), 2,
                       'both wait for an operator')
        site.stop()
        site.pair.stop()


if __name__ == '__main__':
    pair.main(test_not_exported, test_own_pool, test_dead_log,
              test_import_fails, test_two_of_one_name, test_log_is_added,
              test_power_command, test_power_command_fails, test_other_volume,
              test_both_crash, test_damaged_record)
