"""Whether a crash would be taken over: twinlog check, status, wait and metrics,
with real nodes and agents.
"""

import json
import os
import re
import shutil
import sys

from lib import file_disks, pair, serving
from lib.agents import GUID, KSTAT
from lib.arbiter_disks import Disks, blank, write_config
from lib.pair import DONE, FAILED, check, contains, equal
from lib.verdicts import WAIT, prepared, run_check, verdict

LINES = {'ready': '# A crash now would be taken over: ',
         'not-ready': '# A crash now would NOT be taken over: ',
         'unknown':
         '# It is not known whether a crash now would be taken over: '}
KEYS = ('ready', 'verdict', 'reason', 'text', 'problems', 'warnings')
FINDING = r'takeover_finding{.*reason="(.*)",machine="(.*)",weight="(.*)"} 1'
MODPROBE = '#!/bin/sh\nmkdir -p "$TWINLOG_SYSROOT/sys/module/$2"\n'


def all_agree(site, answer):
    """Each output of each machine says the same."""
    for machine in site.nodes:
        node = machine.node
        node.wait(WAIT, **{f'takeover_{key}': answer[key] for key in KEYS})
        contains(node.twinlog('status').stdout,
                 [f'  takeover: {answer["verdict"]} ({answer["text"]})\n',
                  *(f'  takeover-warning: {warning["text"]}\n'
                    for warning in answer['warnings'])], 'status')
        metrics = node.twinlog('metrics').stdout
        contains(metrics,
                 [f'twinlog_takeover_ready{{volume="slog0",node="{node.name}"}}'
                  f' {int(answer["ready"])}\n'], 'metrics')
        equal(re.findall(FINDING, metrics),
              [(one['reason'], one['node'] or '', weight)
               for weight in ('problem', 'warning')
               for one in answer[f'{weight}s']], 'findings in the metrics')
        waited = node.twinlog(
            'wait', '--for', 'TakeoverReady', '--timeout', '0',
            expect=DONE if answer['ready'] else pair.TIMED_OUT)
        check(answer['ready'] or answer['text'] in waited.stderr, waited.stderr)
    result = run_check(site.b)
    equal(result.stdout.splitlines()[-1],
          LINES[answer['verdict']] + answer['text'], 'the last line')
    equal(result.stderr.splitlines(),
          [f'twinlog: {problem["text"]}' for problem in answer['problems']],
          'standard error')


def becomes(machine, reason):
    machine.node.wait(WAIT, takeover_reason=reason, takeover_ready=not reason)


def test_life():
    """From the file to a takeover; an agent dies, and a peer."""
    site = prepared()
    a, b = site.nodes
    (a.root / 'enabled/twinlog@slog0.service').unlink()
    result = run_check(a)
    equal((result.returncode, result.stderr), (DONE, ''), 'before the start')
    contains(result.stdout, ['# The node would start.\n# warning: on a, a unit',
                             f'{LINES["not-ready"]}the node does not run'],
             'before the start')
    a.write('enabled/twinlog@slog0.service', '')

    site.pair.create()
    pair.wait_for(lambda: a.node.get('takeover-reason') != 'no-peer-report',
                  "the peer's first report", WAIT)
    verdict(a, 'not-ready', ['no-agent@b', 'no-agent@a'])
    for machine in site.nodes:
        machine.follow()
    site.settle(a)
    becomes(b, '')
    answer = verdict(a, 'ready')
    equal(answer['text'], 'a serves, and b can take over', 'the text')
    all_agree(site, answer)

    a.power_cut()
    b.serves()
    verdict(b, 'unknown', ['disconnected@pair'])  # it is in write-through
    a.boot()
    site.settle(b)
    becomes(a, '')
    a.stop_agent()
    all_agree(site, verdict(b, 'not-ready', ['no-agent@a']))


def test_unknown():
    """The serving machine's agent dies."""
    site = prepared().start()
    becomes(site.b, '')
    site.a.stop_agent()
    site.b.node.wait(WAIT, takeover_verdict='unknown')
    all_agree(site, verdict(site.b, 'unknown', ['no-agent@a']))


def test_disks():
    """Each fault is on the standby alone, and each check sees the present."""
    site = prepared(watch_link='eth0').start()
    a, b = site.nodes
    first, second, _ = site.disks
    becomes(a, '')
    first.change(faults={'b': 2})
    verdict(a, 'ready', [], ['local-disk@b'])
    first.change(faults={'b': 3})
    verdict(a, 'ready', [], ['local-disk@b'])
    keys = first.state()['keys']
    first.change(faults={}, keys={**keys, 'c': 99})
    answer = verdict(a, 'not-ready', ['foreign-key@b'], ['foreign-key@a'])
    contains(answer['text'], [first.path], 'the text')
    first.change(keys=keys, types=[1, 3])
    answer = verdict(a, 'not-ready', ['no-reservations@b'],
                     ['no-reservations@a'])
    contains(answer['text'], [first.path, 'takeover=COMMAND'], 'the text')
    all_agree(site, answer)
    first.change(types=file_disks.NEW['types'])

    # Both machines lose one disk of the raidz, and then a second one.
    os.rename(first.path, f'{a.root}/first')
    verdict(b, 'ready', [], ['disk-missing@a', 'disk-missing@b'])
    contains(b.node.twinlog('status').stdout,
             ['tank: served by a, with a MISSING DISK\n',
              'action: follow "Replacing a disk"'], 'the headline')
    os.rename(second.path, f'{a.root}/second')
    verdict(b, 'not-ready', ['too-few-disks@b'], ['too-few-disks@a'])
    os.rename(f'{a.root}/first', first.path)
    os.rename(f'{a.root}/second', second.path)
    verdict(b, 'ready')

    # Without a check.
    b.write('sys/class/net/eth0/carrier', '0\n')
    becomes(a, 'link-down')
    b.write('sys/class/net/eth0/carrier', '1\n')
    becomes(a, '')


def test_machines():
    site = prepared().start()
    a, b = site.nodes
    becomes(a, '')
    file = b.read('etc/twinlog/slog0.conf')
    a.write(f'{KSTAT}/tank/failmode', 'panic\n')
    a.write(f'{KSTAT}/tank/multihost', 'on\n')
    a.write('enabled/zfs-import-scan.service', '')
    b.write('etc/twinlog/slog0.conf', file + 'reads = local\n')
    b.write('sys/module/spl/parameters/spl_hostid', f'{0x61616161}\n')
    cache = b.root / 'etc/zfs/zpool.cache'
    cache.parent.mkdir()
    cache.write_bytes(b'pool_guid' + GUID.to_bytes(8, sys.byteorder) + b'more')
    (b.root / 'enabled/twinlog-pools@slog0.service').unlink()
    all_agree(site, verdict(a, 'not-ready', ['same-host-id@pair'], [
        'cachefile@b', 'import-scan@a', 'not-enabled@b', 'failmode@a',
        'multihost-on@a', 'file-differs@b']))

    a.write(f'{KSTAT}/tank/failmode', 'wait\n')
    (a.root / 'enabled/zfs-import-scan.service').unlink()
    cache.write_bytes(b'pool_guid' + (GUID + 1).to_bytes(8, sys.byteorder))
    b.write('enabled/twinlog-pools@slog0.service', '')
    b.write('etc/twinlog/slog0.conf', file)
    b.write('bin/modprobe', '#!/bin/sh\n')  # as for a blacklisted module
    b.write('bin/zpool', '#!/bin/sh\nexit 1\n')
    shutil.rmtree(b.root / 'sys/module')
    (b.root / 'etc/hostid').unlink()
    verdict(a, 'not-ready', ['no-zfs@b', 'no-nbd@b', 'multihost-needs-id@b'],
            ['no-host-id@b', 'multihost-on@a'])

    a.write(f'{KSTAT}/tank/multihost', 'off\n')
    b.write('bin/modprobe', MODPROBE)
    b.write('etc/hostid', 'bbbb')
    (b.root / 'bin/zpool').unlink()
    for mode in ('none', 'lz4'):
        b.write('etc/twinlog/slog0.conf', file + f'compress = {mode}\n')
        text = verdict(a, 'ready', [],
                       ['file-differs@b'])['warnings'][0]['text']
        check(text.count('compress') == 1 and '-auto' not in text, text)
    b.write('etc/twinlog/slog0.conf', file + 'nonsense\n')
    verdict(a, 'ready', [], ['file-invalid@b'])
    b.write('etc/twinlog/slog0.conf', ''.join(
        line for line in file.splitlines(True)
        if not line.startswith(('arbiter', 'takeover'))))
    verdict(a, 'ready', [], ['file-differs@b'])
    b.stop_agent()
    (b.root / 'run/twinlog-slog0.settings').unlink()
    b.follow()
    becomes(a, 'bad-file')
    verdict(a, 'not-ready', ['bad-file@b'], ['file-differs@b'])

    b.write('etc/twinlog/slog0.conf', file)
    a.write(f'{KSTAT}/tank/state', 'SUSPENDED\n')
    becomes(b, 'pool-away')
    a.write(f'{KSTAT}/tank/state', 'ONLINE\n')
    becomes(b, '')
    site.log.write_text(file_disks.log_label('other', GUID + 1))
    verdict(a, 'not-ready', ['no-pool@a'])


def test_unwritable():
    """A move is refused before it stops anything."""
    a, b = prepared().start().nodes
    for machine in (a, b):
        records = machine.root / 'var/lib/twinlog'
        records.rename(machine.root / 'records')
        records.symlink_to('/proc')
        verdict(a, 'not-ready', [f'unwritable@{machine.name}'])
        contains(a.run('move', expect=pair.REFUSED), ['not store'], 'move')
        equal(a.told('zpool export'), 0, 'exports')
        records.unlink()
        (machine.root / 'records').rename(records)
    verdict(a, 'ready')
    for directory in (os.path.dirname(b.node.state), f'{b.root}/run'):
        if pair.run(['chattr', '+i', directory]).returncode != 0:
            return
        try:
            answer = verdict(a, 'not-ready', ['unwritable@b'])
        finally:
            pair.run(['chattr', '-i', directory])
        contains(answer['text'], [directory], 'the text')


def test_nfs_needs():
    site = prepared(serve_address='192.0.2.10/24 lo', serve_nfs='/tank/nfs')
    a, b = site.nodes
    for name in set(serving.NFS_PROGRAMS) - {'systemctl'}:
        b.write(f'bin/{name}', '')
    b.write('bin/modprobe', '#!/bin/sh\n')
    (b.root / 'sys/module/nfsd').rmdir()
    b.write('etc/exports.d', '')
    mask = b.root / 'etc/systemd/system/twinlog-attach@.service'
    mask.parent.mkdir(parents=True, exist_ok=True)
    mask.symlink_to('/dev/null')
    site.start()
    for words, repair in (
            ('twinlog-attach@.service is masked', mask.unlink),
            ('no nfsd module', lambda: b.write('bin/modprobe', MODPROBE)),
            ('var/lib/nfs/: ', lambda: b.write('var/lib/nfs/etab', '')),
            ('etc/exports.d/: ', (b.root / 'etc/exports.d').unlink)):
        contains(run_check(a).stdout.splitlines()[-1], ['on b', words], 'check')
        repair()
    check('on b' not in run_check(a).stdout, 'b has a finding')


def test_arbiter_disks():
    disks = Disks().init()
    site = prepared(arbiter=False, arbiter_disks=disks.list()).start()
    a, b = site.nodes
    becomes(a, '')
    blank(disks.paths[2])
    answer = verdict(b, 'ready', [], ['arbiter-disk@a', 'arbiter-disk@b'])
    contains(answer['warnings'][0]['text'], [disks.paths[2]], 'the text')
    contains(a.node.twinlog('metrics').stdout,
             [f'twinlog_arbiter_{name}{{volume="slog0",node="a"}} {value}\n'
              for name, value in (('answers', 1), ('disks', 3),
                                  ('disks_answering', 2))], 'metrics')
    blank(disks.paths[1])
    verdict(b, 'not-ready', ['arbiter-lost@a', 'arbiter-lost@b'])
    blank(disks.paths[0])
    disks.init()
    verdict(b, 'not-ready', ['no-record@a', 'no-record@b'])


def test_command():
    """A power command needs no reservations, but the other volumes matter."""
    power = f'{pair.make_directory()}/power'
    site = prepared(takeover=f'{power} --password secret')
    for disk in site.disks:
        disk.change(types=[])
    a, b = site.nodes
    site.pair.create()
    a.zpool('import', '-d', site.shelf, 'tank')
    for machine in site.nodes:
        machine.follow()
    site.settle(a)
    answer = verdict(a, 'not-ready', ['no-power-command@b'],
                     ['no-power-command@a', 'multihost-off@a'])
    check('secret' not in json.dumps(answer), 'the password is shown')
    os.symlink('/bin/true', power)
    a.write(f'{KSTAT}/tank/multihost', 'on\n')
    contains(verdict(a, 'ready')['text'], ['if its power command works'],
             'the text')

    other = pair.Pair(size='1M', volume='slog1').create()
    link = b.root / 'run/twinlog/slog1.ctl'
    link.symlink_to(other.b.control)
    answer = verdict(a, 'not-ready', ['other-volume@b'])  # no auto-promote=on
    contains(answer['text'], ['slog1'], 'the text')
    link.unlink()
    link.symlink_to(other.a.control)
    verdict(a, 'ready')
    other.a.kill()
    verdict(a, 'not-ready', ['other-volume@b'])


def test_services():
    site = prepared(serve_address='192.0.2.10/24 nosuch0',
                    serve_nfs='/nosuch/data/.nfs')
    a = site.a.has_services()
    site.start()
    mounts = 'rpool / zfs rw 0 0\ntank /nosuch zfs rw 0 0\n'
    a.write('proc/self/mounts', mounts + 'tank2/x /nosuch/data zfs rw 0 0\n')
    answer = verdict(a, 'not-ready', ['services@b', 'nfs-off-pool@a'],
                     ['services@a'])
    contains(answer['text'], ['no interface nosuch0'], 'the text')
    a.write('proc/self/mounts', mounts + 'tank2/x /nosuch/dat zfs rw 0 0\n')
    verdict(a, 'not-ready', ['services@b'], ['services@a'])


def test_parameters():
    """Without agents.  Some parameters may differ."""
    def findings(ours, theirs):
        both = pair.Pair(size='1M', takeover='on', **ours)
        both.b.parameters.update(theirs)
        both.create()
        found = []
        for node in both.nodes:
            pair.wait_for(lambda: node.get('peer-parameters'), 'parameters')
            node.wait(arbiter_shared=True)
            status = node.status()
            found.append([finding['text'] for finding in
                          status['takeover-problems']
                          + status['takeover-warnings']
                          if finding['reason'] != 'no-agent'])
        equal(found[0], found[1], 'the findings of the peer')
        return [text.partition(': ')[2].partition(';')[0] for text in found[0]]

    equal(findings({'watch_link': 'eth0', 'serve_address': '192.0.2.1/24 eth0',
                    'deadline': '100.000001'},
                   {'watch_link': 'en1', 'serve_address': '192.0.2.1/24 en1'}),
          [], 'with other interfaces')
    for theirs, found in (('FD00:0::1/64 c, 192.0.2.1/24 d', []),
                          ('192.0.2.1/24 a', ['serve-address'])):
        equal(findings({'serve_address': '192.0.2.1/24 a, fd00::1/64 b'},
                       {'serve_address': theirs}), found, f'with {theirs}')
    equal(findings({}, {'compress': 'none'}), [], 'with none beside auto')
    equal(findings({'serve_address': '192.0.2.1/2 eth0'},
                   {'serve_address': '192.0.2.1/24 eth0', 'takeover': 'off',
                    'auto_promote': 'on', 'watch_link': None, 'deadline': 77}),
          ['takeover, serve-address', 'deadline'], 'the differences')


def test_strange_reports():
    """Only an inspection that is complete, recent and understood counts."""
    both = pair.Pair(size='1M', takeover='on').create()
    view = both.a.get('view')['number']
    well = {'valid': True, 'seconds-old': 0, 'findings': {}}

    def shows(reason, report):
        def is_shown():
            for node, content in ((both.a, {'view': view, 'inspection': well}),
                                  (both.b, {'view': view, **report})):
                node.ask({'command': 'report', 'report': content})
            return all(node.get('takeover-reason') == reason
                       for node in both.nodes)
        pair.wait_for(is_shown, f'the reason is {reason!r} for {report}', WAIT)

    for reason, report in (
            ('not-inspected', {}),
            ('not-inspected', {'inspection': well, 'view': view + 1}),
            ('not-inspected', {'inspection': {**well, 'valid': 'yes'}}),
            ('not-inspected', {'inspection': {**well, 'seconds-old': 181}}),
            ('not-inspected', {'inspection': {**well, 'seconds-old': -1e300}}),
            ('newer-agent', {'inspection': {**well, 'findings': {'new': 1}}})):
        shows('', {'inspection': well})
        shows(reason, report)


def test_no_node():
    """Only before the first start is that no failure."""
    site = prepared()
    a, b = site.nodes

    def exits(status, *words):
        for options in ((), ('--json',)):
            result = run_check(b, *words, *options)
            equal(result.returncode, status,
                  f'exit status with {result.stdout}{result.stderr}')

    exits(DONE)
    site.start()
    verdict(a, 'ready')
    b.node.pause()
    exits(FAILED, 'takeover=off')
    b.node.kill()
    exits(FAILED)
    contains(run_check(b).stdout, ['would start', LINES['not-ready']], 'check')
    exits(DONE, 'takeover=off')
    exits(FAILED, 'arbiter=true')  # it has no record
    os.unlink(b.node.state)
    exits(FAILED)


def test_off():
    """Without takeover= no output mentions it."""
    node = pair.Pair(size='1M').create().a
    equal([node.get(f'takeover-{key}') for key in ('ready', 'verdict')],
          [None, 'off'], 'the verdict')
    for command in ('status', 'metrics'):
        check('takeover' not in node.twinlog(command).stdout, command)
    file = write_config(node)
    result = pair.run([pair.TWINLOG, 'check', file, '--json'])
    equal((result.returncode, sorted(json.loads(result.stdout))),
          (DONE, ['arbiter-shared', 'parameters', 'problems', 'running']),
          'twinlog check')
    result = pair.run([pair.TWINLOG, 'check', file, 'takeover=on'])
    equal(result.returncode, FAILED, 'exit status with takeover= in the file')
    contains(result.stdout.splitlines()[-1],
             [LINES['not-ready'], 'runs without takeover='], 'the last line')


if __name__ == '__main__':
    pair.main(test_life, test_unknown, test_disks, test_machines,
              test_unwritable, test_nfs_needs,
              test_arbiter_disks, test_command, test_services, test_parameters,
              test_strange_reports, test_no_node, test_off)
