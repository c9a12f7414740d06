"""Someone else runs zpool: rules W3, W6, W7, T8 and T14, with the stand-ins of
lib/agents.py.
"""

from pathlib import Path

import nbd

from lib import pair
from lib.agents import GUID, LOG, POWER, REQUEST, Site
from lib.pair import check, equal
from lib.verdicts import prepared, run_check, verdict

WAIT = 60  # seconds
LEAF = f'{GUID}999'


def await_logs(site, *states):
    pair.wait_for(lambda: site.logs() == list(states), f'logs {states}', WAIT)


def await_ready(machine):
    pair.wait_for(lambda: machine.node.get('takeover-ready'), 'ready', WAIT)


def fail_log(site, state, **more):
    site.set_log_vdevs([{**site.log_vdevs()[0], 'state': state, **more}])


def test_online_in_write_through():
    """The successor's volume is blank, and lacks the log's partition."""
    site = Site(deadline=5).start()
    a, b = site.nodes
    a.write(REQUEST, '')
    pair.wait_for(lambda: a.node.get('mark')['drained'], 'the mark', WAIT)
    sealed = Path(f'{site.log}.sealed')
    sealed.touch()
    view = a.node.get('view')
    client = a.node.connect()
    try:
        client.pwrite(bytes(pair.BLOCK), 0)
        raise pair.Failure('a drained volume has taken a write')
    except nbd.Error as error:
        equal(error.errno, 'EIO', 'the error')
    client.shutdown()
    a.zpool('online', 'tank', LEAF)
    await_logs(site, 'OFFLINE')
    equal(a.node.get('view'), view, 'the view')

    site.blackout()
    fail_log(site, 'FAULTED', path='LOG-part3')
    b.boot()
    pair.wait_for(b.has, 'the import on b', 2 * WAIT)
    await_logs(site, 'OFFLINE')
    equal((b.told('zpool import'), b.told(' -m ')), (2, 0), 'imports, with -m')
    equal(list(b.root.glob(f'{LOG}-part*')), [], 'links')


def test_failed_log():
    site = prepared().start()
    a = site.a
    for state in ('FAULTED', 'REMOVED'):
        a.write('fail-online', '')
        a.write('fail-clear', '')
        fail_log(site, state, used=4096)
        pair.wait_for(lambda: 'not use its log' in run_check(site.b).stdout,
                      'the finding, between two attempts to reopen it', WAIT)
        (a.root / 'fail-clear').unlink()
        (a.root / 'fail-online').unlink()
        await_logs(site, 'ONLINE')
        await_ready(a)
    check(a.told(f'zpool offline -ft tank {LEAF}'), 'the fault stayed lasting')

    a.zpool('offline', 'tank', LEAF)
    verdict(a, 'not-ready', ['log-unused@a'])
    site.blank_log()
    a.zpool('offline', '-t', 'tank', LEAF)
    fail_log(site, 'UNAVAIL', used=0)
    a.verdict()
    await_logs(site, 'ONLINE')
    await_ready(a)


def test_no_label():
    """The survivor imports the pool only if it was known to lack the label."""
    site = prepared().start()
    a, b = site.nodes
    site.blank_log()
    verdict(a, 'not-ready', ['log-unlabelled@a'])
    a.power_cut()
    b.node.wait(WAIT, role='Primary')
    b.says('pool tank is not imported: the volume lacks the label', 2)
    b.node.wait(WAIT, next_reason='no-label')
    equal(b.told('zpool import'), 0, 'imports')
    check('b' not in site.holders(), 'b has fenced')
    check('serves' not in b.read('said'), 'b claims to serve')
    fail_log(site, 'OFFLINE')
    b.run('failover', '--pool', 'tank')
    check(b.has(), 'b lacks the pool')

    site = prepared().start()
    a, b = site.nodes
    a.zpool('offline', 'tank', LEAF)
    site.blank_log()
    verdict(a, 'not-ready', ['log-unused@a'])
    pair.wait_for(lambda: b.node.get('machine')['pools'][0].get('marked'),
                  'b remembers the pool', WAIT)
    a.power_cut()
    pair.wait_for(b.has, 'the import on b', WAIT)


def test_second_volume():
    """A second log on the same volume is no such fault."""
    a = prepared().start().a
    a.write('more', f'logs|\n  {a.root}/{LOG}1  ONLINE|77\n')
    answer = verdict(a, 'not-ready', ['two-volumes@a'])
    pair.contains(answer['text'], ['tank also uses twinlog-slog01'], 'the text')
    for suffix in ('-part2', '/old'):
        a.write('more', f'logs|\n  {a.root}/{LOG}{suffix}  ONLINE|77\n')
        verdict(a, 'ready')


def test_import_on_standby():
    """No reservation stops it."""
    site = Site(deadline=5, takeover=POWER).start()
    a, b = site.nodes
    b.zpool('import', '-f', '-d', site.shelf, 'tank')
    pair.wait_for(b.was_reset, 'the reset of b', WAIT)
    b.says('both machines have imported a pool')
    a.node.wait(WAIT, next_reason='pool-on-both')
    pair.wait_for(lambda: 'pool-on-standby' in str(
        a.node.get('takeover-problems')), 'the finding', WAIT)
    b.run('pools leave', expect=pair.FAILED)
    equal((b.told('zpool export'), a.was_reset()), (0, False),
          'exports on b, and a reset of a')


def test_stock_units():
    """Pool 1 is in the agent's file, and 2 has its log on the volume."""
    machine = Site().a
    listing = ''.join(
        f'   pool: p{guid}\n     id: {guid}\n config:\n\n\tp{guid}  ONLINE\n'
        f'\t  sda  ONLINE\n\tlogs\t\n\t  {log}  OFFLINE\n\n'
        for guid, log in ((1, '77'), (2, 'twinlog-slog0-part1'),
                          (3, 'twinlog-slog01'), (4, 'sdb')))
    machine.write('bin/zpool', '''#!/bin/sh
cd "$TWINLOG_SYSROOT"
case $* in *' '[0-9]) echo "$*" >>told; ! [ -e fail ] ;; *) cat listing ;; esac
''')
    machine.write('listing', listing)
    machine.write('var/lib/twinlog/slog0.pools',
                  '{"version": 1, "pools": [{"guid": "1"}]}')

    def imports(cache, status, options, guids):
        machine.write('told', '')
        machine.program('twinlog-unit', 'import', cache, expect=status)
        equal(machine.read('told').splitlines(),
              [f'import -N {options} {guid}' for guid in guids], 'the imports')

    imports('none', 0, '', [])
    machine.write('etc/systemd/system/multi-user.target.wants/'
                  'twinlog-pools@slog0.service', '')
    imports('none', 1, '-o cachefile=none', [3, 4])
    imports('/cache', 1, '-c /cache', [3, 4])
    machine.write('listing', listing[listing.index('   pool: p3'):])
    imports('/cache', 0, '', [])
    record = machine.root / 'var/lib/twinlog/slog0.pools'
    for text in ('{"version": 1, "po', '{"version": 2, "pools": []}'):
        record.write_text(text)
        imports('/cache', 255, '', [])
    both = machine.read('listing')
    machine.write('listing', both.replace('\tlogs\t\n', '', 1))
    imports('/cache', 255, '-c /cache', [3])
    record.unlink()
    imports('/cache', 0, '', [])
    machine.write('fail', '')
    imports('none', 255, '-o cachefile=none', [3, 4])


if __name__ == '__main__':
    pair.main(test_online_in_write_through, test_failed_log, test_no_label,
              test_second_volume, test_import_on_standby, test_stock_units)
