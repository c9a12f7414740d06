"""A move to a machine that cannot serve: rule T12, with the stand-ins of
lib/agents.py.
"""

from lib import confine, pair
from lib.agents import KSTAT, POWER, WAIT, ZFS_WITHOUT_SHARES, Site
from lib.pair import FAILED, REFUSED, equal


def test_not_ready():
    """The fault and its repair are both newer than the last inspection."""
    site = Site(deadline=5).start()
    site.b.write('fail-list', '')
    for options in ((), ('--dry-run',)):
        pair.contains(site.a.run('move', *options, expect=REFUSED),
                      ['on b, zpool list fails', '--force'], 'the refusal')
    equal(site.a.told('systemctl stop'), 0, 'stops of the services')
    (site.b.root / 'fail-list').unlink()
    site.a.run('move')
    site.settle(site.b)

    site.a.stop_agent()
    pair.contains(site.b.run('move', expect=REFUSED),
                  ['on a, twinlog-pools does not report'], 'the refusal')
    pair.contains(site.b.run('pools leave'), ['the role stays here'],
                  'the end of pools leave')
    equal(site.b.node.get('machine')['pools'][0]['place'], 'away',
          'the pool in the last report')


def test_forced():
    """No zpool command works there, and the pool returns."""
    site = Site(deadline=5, takeover=POWER).start()
    site.b.write('bin/zpool', '#!/bin/sh\nexit 1\n')
    pair.contains(site.a.run('move', '--force', expect=FAILED),
                  ['this machine serves them again'], 'the end of the move')
    site.settle(site.a)
    equal(site.a.told('power') + site.b.told('power'), 0, 'power commands')


def test_both_fail():
    """The role returns only once."""
    site = Site(deadline=5).start()
    for machine in site.nodes:
        machine.write('fail-import', '')
    pair.contains(site.a.run('move', expect=FAILED), ['the role is back here'],
                  'the end of the move')
    pair.stays(lambda: site.a.node.get('role') == 'Primary', 12, 'a is Primary')
    (site.a.root / 'fail-import').unlink()
    site.settle(site.a)
    pair.wait_for(lambda: not site.b.node.get('machine')['failed'],
                  'b forgets its failure', WAIT)


def test_import_runs():
    """zpool does not list the pool yet, and a would fence b."""
    site = Site(deadline=5, takeover=POWER).start()
    site.b.stop_agent()
    site.b.write('hang-import', '')
    site.a.run('pools leave')
    site.b.run('move', '--take', '--timeout', '3', expect=FAILED)
    for words in (('move', '--force'), ('pools leave',)):
        pair.contains(site.b.run(*words, expect=FAILED), ['has not finished'],
                      'the refusal')
    login = dict.fromkeys(('TMPDIR', 'XDG_RUNTIME_DIR', 'HOME'),
                          pair.make_directory())
    pair.contains(pair.run(site.b.words('move', '--force'), timeout=4 * WAIT,
                           env={**site.b.environment(), **login}).stderr,
                  ['has not finished'], 'the refusal in a login session')
    equal(site.b.node.get('role'), 'Primary', 'the role of b')


def test_handover_during_import():
    """Only the role is handed back, and the labels still say "exported"."""
    site = Site(deadline=5, takeover=POWER).start()
    a, b = site.nodes
    b.write('hang-import', '')
    a.run('pools leave')
    pair.wait_for(lambda: any(pool['place'] == 'importing' for pool in
                              a.node.get('peer-machine')['pools']),
                  'b reports its import', 2 * WAIT)
    b.stop_agent()
    imports = a.told('zpool import')
    b.node.ask({'command': 'switchover'})
    a.says('waiting until the other machine reports')
    pair.stays(lambda: a.told('zpool import') == imports, 3, 'a waits')
    equal(a.told('power'), 0, 'power commands')


def test_agent_is_slow():
    """The first --take fails, as if the agent of b still had the lock."""
    site = Site(deadline=5).start()
    other = site.a.write('other', f'''#!/bin/sh
case $1 in *--dry-run*) exit 0 ;; esac
until [ -e {site.b.root}/{KSTAT}/tank ]; do sleep 0.1; done
! mkdir {site.a.root}/asked
''')
    site.a.run('move', '--other', other)
    site.settle(site.b)


def test_move_is_final():
    """b serves, but a share has failed.  The agent of a starts much later."""
    site = Site(deadline=5, takeover='off').start()
    site.b.write('bin/zfs', ZFS_WITHOUT_SHARES)
    site.a.stop_agent()
    site.a.run('pools leave')
    site.b.node.wait(WAIT, next_reason='not-served')

    def silence():  # at the last report of b
        status = site.b.node.status()
        return (status['peer-machine']['seconds-old']
                - status['machine']['seconds-old'])
    pair.wait_for(lambda: silence() > 17, 'b misses the agent of a', 2 * WAIT)
    site.a.follow()
    pair.stays(site.b.has, 5, 'b has the pool')


def test_two_arbiters():
    """The arbiter of b would not confirm its fence."""
    site = Site(deadline=5)
    directory = pair.make_directory()
    confine.give(directory)
    parameters, file = site.b.node.parameters, 'etc/twinlog/slog0.conf'
    own = f'{pair.ARBITER} {directory}'
    site.b.write(file, site.b.read(file).replace(parameters['arbiter'], own))
    parameters['arbiter'] = own
    site.start().a.node.wait(WAIT, arbiter_shared=False)
    pair.contains(site.a.run('move', '--dry-run', expect=REFUSED),
                  ['different arbiters'], 'the refusal')


if __name__ == '__main__':
    pair.main(test_not_ready, test_forced, test_both_fail, test_import_runs,
              test_agent_is_slow, test_move_is_final, test_two_arbiters,
              test_handover_during_import)
