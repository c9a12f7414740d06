"""The warnings about a site's own services: its units, its LUNs and
serve-check=.  None of them prevents a move.
"""

import fcntl
import json
import os

from lib import pair
from lib.pair import check, contains, equal, wait_for
from lib.verdicts import SYSTEMCTL, WAIT, prepared, run_check, verdict

SHOW = '''#!/bin/sh
case $* in
  "show -P Wants"*) echo twinlog-nfs@slog0.service db.service; exit ;;
  show*db.service) printf 'ActiveState=active\\n\\n'
    exec cat "$TWINLOG_SYSROOT/db" ;;
esac
'''
SAVED = 'etc/rtslib-fb-target/saveconfig.json'
LUNS = 'sys/kernel/config/target/iscsi/iqn.x/tpgt_1/lun'


def warns(machine, reason, words):
    """Of `a`; without WORDS, there is no warning."""
    answer = verdict(machine, 'ready', warnings=[f'{reason}@a'] * bool(words))
    if words:
        contains(answer['warnings'][0]['text'], [words], 'the warning')
    return str(answer)


def is_locked(path):
    with open(path, 'a') as file:
        try:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            return True
    return False


def test_command():
    site = prepared(serve_check='health')
    a, b = site.nodes
    a.write('bin/health', '#!/bin/sh\n[ "$TWINLOG_VOLUME" = slog0 ]\n')
    b.write('bin/health', '#!/bin/sh\nexit 1\n')
    site.start()
    warns(b, 'check-failed', None)
    a.write('bin/health', '#!/bin/sh\necho secret; exit 3\n')
    check('secret' not in warns(b, 'check-failed', 'exit status 3'),
          'the status has the output')
    a.says('serve-check= has failed: secret')

    held = a.root / 'held'
    a.write('bin/health', f'#!/bin/sh\nflock {held} sleep 1000\n')
    warns(a, 'check-failed', 'no result in 10 seconds')
    wait_for(lambda: not is_locked(held), 'the check is killed', WAIT)
    wait_for(lambda: is_locked(held), 'the agent repeats the check', 2 * WAIT)
    a.run('move', '--force')
    wait_for(lambda: not is_locked(held), 'the move kills the check', WAIT)
    site.settle(b)
    verdict(b, 'ready', warnings=['check-failed@b'])
    b.run('move')


def test_untrusted_file():
    a, b = prepared().start().nodes
    os.chmod(a.config, 0o666)
    with open(a.config, 'a') as file:
        file.write(f'serve-check = touch {a.root}/ran\n')
    run_check(b)
    equal((a.root / 'ran').exists(), False, "anyone's command has run")
    os.chmod(a.config, 0o644)
    run_check(b)
    equal((a.root / 'ran').exists(), True, "root's command has run")


def test_units():
    site = prepared().start()
    for machine in site.nodes:
        machine.write('bin/systemctl', SHOW + SYSTEMCTL)
        machine.write('etc/systemd/system/twinlog-serving@slog0.target.wants/'
                      'db.service', '')
    skipped = 'inactive ConditionResult=no ConditionTimestampMonotonic='
    warns(site.b, 'unit-down', 'its state is unknown')
    for state, words in (
            ('active Job=', None), (skipped + '7', None),
            ('inactive Type=oneshot RemainAfterExit=no AssertResult=yes', None),
            (skipped + '0', 'run systemctl start db.service'),
            ('inactive Job=7', 'db.service is still starting'),
            ('failed', 'db.service has failed')):
        site.a.write('db', f'ActiveState={state} '.replace(' ', '\n'))
        warns(site.b, 'unit-down', words)
    site.a.run('move')


def test_stuck():
    """A service that cannot stop ends a move before NFS has paused.  A script
    that is ordered before NFS or the address is no such service."""
    a = prepared().start().a
    a.write('bin/systemctl', SHOW.replace('-nfs@', '-address@') +
            '[ "$*" != "stop -- db.service" ] || exec sleep 600\n' + SYSTEMCTL)
    unit = 'ActiveState=active\nBefore=twinlog-address@slog0.service\n'
    a.write('db', unit)
    result = pair.run(a.words('move'), env=a.environment(), timeout=600)
    contains(result.stderr, ['killing db.service', 'nothing has moved'],
             'the move')
    equal((result.returncode, a.has(), a.told('stop twinlog-serving')),
          (1, True, 0), 'its status, the pool, and the stops of the target')
    a.write('db', unit + 'Type=oneshot\n')
    a.run('move')
    equal(a.told('stop twinlog-serving'), 1, 'the stops of the target')


def test_systemctl_fails():
    """The service may still run, so only a forced move pauses NFS."""
    a = prepared().start().a
    a.write('db', 'ActiveState=active\n')

    def stop_added():
        return pair.run([f'{pair.BUILD}/client/twinlog-serve', 'stop-added',
                         a.config], env=a.environment()).returncode
    for script in (SYSTEMCTL, SHOW + SYSTEMCTL):
        a.write('bin/systemctl', script)
        equal(stop_added(), pair.DONE, 'stop-added')
    for words in ('stop*db.service', 'show*db.service', 'show*Wants*'):
        a.write('bin/systemctl',
                f'#!/bin/sh\ncase $* in {words}) exit 1; esac\n'
                + SHOW + SYSTEMCTL)
        equal(stop_added(), pair.FAILED, f'stop-added, if {words} fails')
        result = pair.run(a.words('move'), env=a.environment(), timeout=600)
        contains(result.stderr, ['may still run', 'nothing has moved'], words)
        equal((result.returncode, a.has(), a.told('stop twinlog-serving')),
              (1, True, 0), 'its status, the pool, and the stops of the target')
        a.site.settle(a)
    a.run('move', '--force')
    equal((a.told('stop twinlog-serving'), a.told('target --no-block')), (1, 0),
          'the stops of the target, and those that do not wait')


def test_luns():
    a, b = prepared().start().nodes
    saved = json.dumps({
        'storage_objects': [{'dev': '/dev/zvol/tank/d'}],
        'targets': [{'fabric': 'iscsi', 'wwn': 'iqn.x', 'tpgs': [{
            'tag': 1, 'luns': [{'index': 0, 'storage_object': '/block/d'}]}]}]})
    both = saved.replace('"luns": [', '"luns": [{"index": 1}, ')
    mapped = both.replace('"tag"', '"node_acls": [{"node_wwn": "iqn.c",'
                          ' "mapped_luns": [{"index": 0}]}], "tag"')
    tgtadm = ('#!/bin/sh\necho " Backing store path: /dev/{}"\n'
              'echo " Backing store flags:"\n')
    a.write(f'{LUNS}/none', '')
    a.write('var/run/tgtd/socket.0', '')
    a.write('bin/tgtadm', tgtadm.format('old'))
    for path, text, words in (
            ('etc/target/saveconfig.json', saved, 'systemctl restart target'),
            (SAVED, saved[:50], 'is unreadable'),
            (SAVED, saved, '/dev/zvol/tank/d does not exist'),
            ('dev/zvol/tank/d', '', 'LIO lacks the saved LUN of /block/d'),
            (f'{LUNS}/lun_1/alias', '', 'compare targetcli ls'),
            (f'{LUNS}/lun_0/alias', '', 'lun_1 is not saved; run'),
            (SAVED, both, None),
            (f'{LUNS}/../acls/iqn.c/lun_0/alias', '', 'iqn.c/lun_0 is not'),
            (SAVED, mapped, None),
            ('etc/tgt/targets.conf', '<target x>\nbacking-store /dev/new\n',
             'tgt lacks /dev/new'),
            ('bin/tgtadm', tgtadm.format('new'), None)):
        a.write(path, text)
        warns(b, 'lun-missing', words)


if __name__ == '__main__':
    pair.main(test_command, test_untrusted_file, test_units, test_stuck,
              test_systemctl_fails, test_luns)
