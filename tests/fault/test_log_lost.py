"""Both nodes have lost the log: rule W10, with the stand-ins of lib/agents.py.
"""

import os
import re
import shutil
import subprocess

from lib import file_disks, pair
from lib.agents import GUID, LOG, POOLS, POWER, TELLS, Site
from lib.pair import FAILED, REFUSED, check, contains, equal

WAIT = 60  # seconds
ACCEPT = ('failover', '--accept-loss')
# It lists the log as missing, and claims its blocks if it finds a device.
CLAIMS = f'''#!/bin/sh
log=$TWINLOG_SYSROOT/{LOG} events=$TWINLOG_SYSROOT/events
case "$*$ZPOOL_VDEV_NAME_PATH$ZPOOL_VDEV_NAME_GUID" in
  "$*") ;;
  "import -d"*) [ -z "$ZPOOL_VDEV_NAME_GUID" ] || log=2222
    printf 'pool: tank\\nconfig:\\n\\ttank  UNAVAIL\\n\\tlogs\\n'
    exec printf '\\t  %s  UNAVAIL\\n' "$log" ;;
esac
case $* in
  events*) exec cat "$events" ;;
  *version=5000*)
    [ -b "$log" ] && echo sysevent.fs.zfs.history_event >"$events"; exit 1 ;;
  import*" -m "*) ln -s "$(cat "$TWINLOG_SYSROOT/volume")" "$log" ;;
esac
exec {file_disks.STAND_INS}/zpool "$@"
'''


def loss(machine):
    return (machine.node.get('machine') or {}).get('log-loss')


def is_asked(machine):
    return (machine.node.get('peer-machine') or {}).get('accepts-loss')


def imports(site):
    return [line for machine in site.nodes for line in
            re.findall('zpool import(.*?) -o', machine.read('told'))]


def advises(machine, reason, advice):
    pair.wait_for(lambda: advice in machine.node.get('next-text'), advice, WAIT)
    machine.node.wait(WAIT, next_reason=reason,
                      next='wait' if reason == 'better-copy' else 'refuse')


def both_refuse(site, reason='lacks-writes', advice='--accept-loss'):
    for machine in site.nodes:
        machine.boot()
    for machine in site.nodes:
        advises(machine, reason, advice)


def spooled(site):
    for node in site.pair.nodes:
        node.twinlog('wait', '--for', 'Spooled', '--timeout', str(WAIT),
                     expect=pair.DONE)


def test_command():
    site = Site().start()
    site.blackout()
    (site.b.root / POOLS).unlink()
    both_refuse(site)
    contains(site.b.run('failover', expect=REFUSED),
             ['have lost', 'twinlog failover slog0 --accept-loss'], 'refusal')
    site.a.run(*ACCEPT, '--dry-run')
    equal((imports(site), loss(site.a)), ([], None), 'the changes so far')
    contains(site.b.run(*ACCEPT), ['to pool tank', 'may be lost'], 'the loss')
    active = site.a if site.a.has() else site.b
    check(re.search('(?s)import.*zpool offline.*zfs share.*systemctl start',
                    active.read('told')), active.read('told'))
    for machine in site.nodes:
        machine.run(*ACCEPT)
    equal(imports(site), [' -f -m -N'], 'the imports')
    pair.wait_for(lambda: site.logs() == ['ONLINE'], 'a new log', WAIT)
    site.settle(active)

    active.power_cut()
    site.other(active).serves()
    active.boot()
    active.says('to acknowledge this', 2)
    site.settle(site.other(active))
    site.other(active).program('twinlog', 'acknowledge-loss', 'slog0')
    equal(loss(active), None, 'the record')


def test_late_agent():
    """The command waits for it, and does not ask it to accept the loss."""
    for options, imported in ((['--dry-run'], False), ([], True)):
        site = Site().start()
        a, b = site.nodes
        site.blackout()
        a.boot()
        b.node.start()
        advises(a, 'lacks-writes', '--accept-loss')
        with subprocess.Popen(a.words(*ACCEPT, *options), env=a.environment(),
                              text=True, stderr=subprocess.PIPE) as command:
            check(any('waiting: the other' in line for line in command.stderr),
                  f'no wait with {options}')
            pair.stays(lambda: not is_asked(b), 3,
                       f'b is not asked to accept the loss with {options}')
            b.follow()
            said = command.stderr.read()
        equal(command.returncode, pair.DONE, f'exit status after {said}')
        equal((a.has(), b.has()), (imported, False), 'the imports')
        site.stop()


def test_alone():
    """The dead machine has left its reservations, and no agent runs."""
    site = Site(write_through='off').start()
    site.a.power_cut()
    site.b.serves()
    site.blackout()
    a = site.a
    (a.root / POOLS).unlink()
    a.node.start()
    contains(a.run(*ACCEPT, expect=REFUSED), ['--fenced'], 'the refusal')
    contains(a.run(*ACCEPT, '--fenced', expect=REFUSED), ['--pool'], 'refusal')
    a.run(*ACCEPT, '--fenced', '--pool', 'tnak', expect=FAILED)
    a.write('fail-offline', '')
    said = a.run(*ACCEPT, '--fenced', '--pool', 'tank', expect=FAILED)
    check(0 <= said.find('registering') < said.find('promoting'), said)
    equal((a.has(), a.told('zfs share')), (True, 0), 'import and shares')
    (a.root / 'fail-offline').unlink()
    a.write('more', 'logs|\n  /dev/other  UNAVAIL|5\n')
    contains(a.run(*ACCEPT, expect=FAILED), ['/dev/other is missing'], 'end')
    equal(a.told('zfs share'), 0, 'shares without the other log')
    a.write('more', '')
    a.run(*ACCEPT, '--fenced')
    equal((site.logs(), site.holders(), a.told('zfs share') > 0),
          (['OFFLINE'], {'a'}, True), 'log, reservations and shares')


def test_failed_export():
    """The next import would drop what the pool acknowledged meanwhile."""
    site = Site().start()
    site.blackout()
    a = site.a
    a.node.start()
    a.write('fail-offline', '')
    a.run(*ACCEPT, '--fenced', expect=FAILED)
    a.write('fail-export', '')
    a.node.kill()
    shares = a.told('zfs share')
    said = a.run('pools leave', expect=FAILED)
    equal((a.has(), a.told('zfs share')), (True, shares), 'import and shares')
    contains(said, ['its lost log'], 'the last line')


def test_interrupted():
    """The other machine finishes the work, and has a record too."""
    site = Site().start()
    site.blackout()
    both_refuse(site)
    site.a.write('hang-offline', '')
    with subprocess.Popen(site.a.words(*ACCEPT),
                          env=site.a.environment()) as command:
        try:
            pair.wait_for(lambda: site.a.told('offline tank'), 'offline', WAIT)
        finally:
            site.a.power_cut()
            command.kill()
    pair.wait_for(lambda: site.b.told('zfs share') and loss(site.b),
                  'b serves', WAIT)
    equal(site.logs(), ['OFFLINE'], 'the log')


def test_nothing_lost():
    site = Site(takeover=POWER).start()
    site.a.zpool('offline', 'tank', f'{GUID}999')
    site.blackout()
    both_refuse(site)
    contains(site.a.run(*ACCEPT), ['nothing was lost'], 'the last lines')
    pair.wait_for(lambda: loss(site.a), 'the record stays', WAIT)
    equal(site.a.told('power'), 0, 'power commands')


def test_spare():
    """The stand-in drops it, as OpenZFS 2.1 does."""
    site = Site()
    spare = site.add_spare()
    site.start()
    pair.wait_for(lambda: '"77"' in site.a.read(POOLS), 'the spare', WAIT)
    site.blackout()
    site.a.write('more', '')
    site.a.write('fail-add', '')
    site.a.node.start()
    contains(site.a.run(*ACCEPT, '--fenced', expect=6), ['lost a spare'], 'end')
    equal(site.a.told(f'zpool add tank spare {spare.path}'), 1, 'additions')


def test_spools():
    """It is typed on the machine whose spool is not the one to use."""
    site = Site(spool=True, deadline=5).start()
    spooled(site)
    site.a.node.connect().pwrite(b'1', 0)
    site.blackout(blank=False)
    both_refuse(site, 'restored', 'was restored')
    pair.wait_for(lambda: any('--accept-loss' in machine.node.get('next-text')
                              for machine in site.nodes), 'the advice', WAIT)
    worse, = (machine for machine in site.nodes
              if not machine.node.get('may-accept-loss'))
    contains(site.other(worse).node.get('may-promote-reason'),
             ['twinlog failover slog0 --accept-loss'], 'the advice')
    contains(worse.run(*ACCEPT, '--dry-run', expect=REFUSED),
             ['dry run: asking the other'], 'the dry run')
    contains(worse.run(*ACCEPT, '--pool', 'tank', expect=REFUSED),
             ['--pool cannot be passed on'], 'the refusal of --pool')
    equal(imports(site), [], 'the imports so far')
    contains(worse.run(*ACCEPT, '--force'), ["spool's last checkpoint"],
             'the loss')
    site.settle(site.other(worse))
    equal(imports(site), [' -f -N'], 'the imports')


def test_spools_lack_label():
    """Their checkpoints are older than zpool add."""
    for accept in (lambda one: one.run(*ACCEPT, expect=FAILED),
                   lambda one: one.node.twinlog('promote', '--restored')):
        keeps_unlabelled_pool(accept)


def keeps_unlabelled_pool(accept):
    site = Site(spool=True, deadline=5).start()
    spooled(site)
    site.a.node.connect().pwrite(b'1', 0)
    site.blackout()
    both_refuse(site, 'restored', 'was restored')
    active = pair.wait_for(
        lambda: next((machine for machine in site.nodes
                      if machine.node.get('may-accept-loss')), None),
        'the advice', WAIT)
    for machine in site.nodes:
        machine.write('fail-import', '')  # ZFS misses the log
    accept(active)
    active.says('is not imported')
    active.stop_agent()
    active.follow()
    pair.stays(lambda: all('tank' in machine.read(POOLS)
                           and 'forgetting' not in machine.read('said')
                           for machine in site.nodes), 5, 'the pool is known')
    active.node.twinlog('wait', '--for', 'Served', '--timeout', '0',
                        expect=pair.TIMED_OUT)


def test_peer_has_saved_copy():
    """After a clean shutdown, the arbiter delays the node that has the data."""
    site = Site(deadline=5, write_through='off').start()
    a, b = site.nodes
    a.node.connect().pwrite(b'1', 0)
    b.power_cut()
    a.node.wait(WAIT, copies=1, suspended=False)
    a.stop_agent()
    a.node.terminate()
    site.blackout(blank=False)
    arbiter = site.pair.arbiter_directory
    os.rename(arbiter, f'{arbiter}.away')
    for machine in site.nodes:
        machine.boot()
    b.node.wait(WAIT, peer_disk_state='Restored')
    pair.stays(lambda: not any('--accept-loss' in node.twinlog('status').stdout
                               for node in site.pair.nodes), 3, 'no advice')
    said = b.run('failover', expect=REFUSED)
    check('have lost' not in said + b.read('said'), said)
    os.rename(f'{arbiter}.away', arbiter)
    a.serves()


def test_spools_missing():
    """Their disks may only be unmounted."""
    site = Site(spool=True, deadline=5, on_log_loss='accept').start()
    spooled(site)
    site.blackout()
    for node in site.pair.nodes:
        os.unlink(node.parameters['spool'])
    both_refuse(site, 'better-copy', 'may have more')
    contains(site.a.node.get('may-promote-reason'), ['--accept-loss --force'],
             'the advice')
    site.a.run(*ACCEPT, '--force')
    equal(imports(site), [' -f -m -N'], 'the imports')


def test_unattended():
    site = Site(on_log_loss='accept').start()
    site.blackout()
    site.b.boot()
    site.b.says('--accept-loss --fenced')
    equal(imports(site), [], 'the imports without a')
    site.a.boot()
    pair.wait_for(lambda: site.a.has() or site.b.has(), 'an import', WAIT)
    active = site.a if site.a.has() else site.b
    site.settle(active)
    active.says('to acknowledge this')
    active.run('acknowledge-loss')
    pair.wait_for(lambda: not loss(site.a) and not loss(site.b), 'no record',
                  WAIT)


def test_pool_lives():
    """Only the nodes crash, so ZFS has the writes until the export.  But an
    export does not prove that each dataset has them."""
    site = Site(on_log_loss='accept').start()
    for action in ('pause', 'kill', 'start'):
        for node in site.pair.nodes:
            getattr(node, action)()
    site.blank_log()
    for machine in site.nodes:
        advises(machine, 'lacks-writes', 'export the pool there')
        machine.run(*ACCEPT, '--fenced', expect=REFUSED)
    site.a.run('pools leave')
    pair.wait_for(lambda: any('the loss stays' in machine.read('said')
                              for machine in site.nodes), 'the recovery', WAIT)


def test_record_outlives_its_machine():
    site = Site()
    a, b = site.nodes
    b.write('var/lib/twinlog/slog0.loss', 'a loss\n')
    site.start()
    copy = a.root / 'var/lib/twinlog/slog0.peer-loss'
    pair.wait_for(copy.exists, 'the copy', WAIT)
    site.blackout()
    a.boot()
    a.node.wait(WAIT, log_loss='a loss')
    a.says('to acknowledge this')
    a.run('acknowledge-loss')
    a.node.wait(WAIT, log_loss='')
    b.boot()
    pair.wait_for(copy.exists, 'a new copy', WAIT)
    b.run('acknowledge-loss')
    pair.wait_for(lambda: not copy.exists(), 'no copy', WAIT)


def outdated_site():
    """The standby remembers only a pool that is gone."""
    site = Site().start()
    site.blackout()
    site.b.write(POOLS, site.b.read(POOLS).replace(f'"{GUID}"', '"7"')
                 .replace('tank', 'gone'))
    return site


def test_late_report():
    """The peer names its pool while the command waits for zpool."""
    a, b = outdated_site().nodes
    for machine in (a, b):
        machine.node.start()
    b.write('hang-status', '')
    with subprocess.Popen(b.words(*ACCEPT), env=b.environment(), text=True,
                          stderr=subprocess.PIPE) as command:
        try:
            pair.wait_for(lambda: b.told('zpool status'), 'the listing', WAIT)
            a.follow()
            pair.wait_for(lambda: (b.node.get('peer-machine') or {})
                          .get('imports', {}).get('complete'), 'a report', WAIT)
        finally:
            (b.root / 'hang-status').unlink()
        said = command.stderr.read()
    equal((command.returncode, b.has()), (6, True), f'the result of {said}')


def test_outdated_pools():
    site = outdated_site()
    both_refuse(site)
    contains(site.b.run(*ACCEPT, expect=6), ['pool gone'], 'the last line')
    check(site.b.has(), 'the pool is not imported')
    site.b.says('pool gone is not served')
    for machine, name in ((site.a, 'gone'), (site.b, 'tank'), (site.b, 'x')):
        machine.run('forget-pool', name, expect=REFUSED)
    site.b.program('twinlog', 'forget-pool', 'slog0', 'gone')
    pair.wait_for(lambda: site.logs() == ['ONLINE'], 'a new log', WAIT)
    site.b.node.wait(WAIT, next_reason='serves')
    equal([machine.read(POOLS).count('gone') for machine in site.nodes], [0, 0],
          'the pool in the files')


def test_no_pool():
    site = Site()
    site.blank_log()
    site.pair.create()
    site.blackout()
    both_refuse(site)
    contains(site.a.run(*ACCEPT, expect=REFUSED), ['twinlog promote'], 'advice')
    site.a.node.twinlog('promote', 'slog0', '--force', expect=pair.DONE)
    contains(site.a.run(*ACCEPT, expect=FAILED), ['names no pool'], 'the end')


def test_only_name():
    """Rule Z5, after udev has removed /dev/disk with the volume's name."""
    pair.requires_root()
    if not os.path.exists('/dev/loop-control'):
        pair.skip('no loop device')
    site = Site().start()
    site.blackout()
    for machine in site.nodes:
        shutil.rmtree(machine.root / 'dev/disk')
        for name, text in (('bin/zpool', CLAIMS), ('bin/udevadm', TELLS),
                           ('events', ''), ('volume', str(site.log)),
                           ('sys/module/zfs/version', '2.3.9-1\n')):
            machine.write(name, text)
    both_refuse(site)
    contains(site.a.run(*ACCEPT), ['with a blank log first'], 'the steps')
    equal(imports(site), [' -f -m -N'], 'the imports')


def test_usage():
    site = Site(takeover='off')
    site.pair.create()
    for options in (['--accept-loss', '--fence', 'true'],
                    ['--force', '--fenced']):
        said = site.a.run('failover', *options, expect=pair.USAGE)
        equal(said.count('\n'), 1, f'the lines of {said}')


if __name__ == '__main__':
    pair.main(test_command, test_alone, test_interrupted, test_nothing_lost,
              test_spare, test_spools, test_spools_missing, test_unattended,
              test_pool_lives, test_record_outlives_its_machine,
              test_outdated_pools, test_no_pool, test_usage,
              test_late_agent, test_late_report, test_failed_export,
              test_peer_has_saved_copy, test_only_name,
              test_spools_lack_label)
