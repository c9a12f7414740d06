"""EVENTS and MAIL in twinlog-status(5), and twinlog bug-report."""

import os
import signal
import time

from lib import alerts, pair, printed
from lib.alerts import WAIT, Site
from lib.pair import FAILED, check, contains, equal, wait_for


def shell(machine, script):
    result = pair.run(['inside', 'sh', '-ec', script], cwd=machine.root,
                      env=machine.environment())
    equal(result.returncode, 0, f'{script}: {result.stderr}')
    return result.stdout


def test_plug():
    """The survivor's mailer hangs during the takeover, and then fails."""
    site = Site()
    a, b = site.nodes
    for name in ('hang-mail', 'fail-mail', 'hang-import'):
        b.write(name, '')
    b.log_event('an alert of yesterday', alert=True)
    site.start()
    wait_for((b.root / 'mailing').exists, 'the mailer runs', WAIT)
    began = time.monotonic()
    a.power_cut()
    cut = time.monotonic()
    b.event('promoted')
    time.sleep(1)
    held = time.monotonic() - cut
    (b.root / 'hang-import').unlink()
    takeover = b.event('takeover')
    check(held < takeover['pause-ms'] / 1000 < time.monotonic() - began + 20,
          f'the pause of {takeover}, with an import held for {held} s')
    contains(b.program('twinlog', 'history'),
             ['a: the agent has started', '* b: took over from a',
              'its latest are missing'], 'the history')

    b.configure('alert-delay = 3\n')
    b.event('degraded')
    (b.root / 'hang-mail').unlink()
    b.event('alert-failed')
    b.stop_agent()
    (b.root / 'fail-mail').unlink()
    b.configure('dedline = 3\nalert-mail = ops\n')
    b.follow()
    contains(b.mail('takeover'),
             ['twinlog slog0 on b: tank: served by b', '; took over the pools',
              'the connection to a was lost', 'The log lost nothing',
              'action: boot a'], 'the mail')
    contains(b.mail('degraded'), 'the peer is not connected', 'the mail')
    equal(b.mails('takeover')[0]['To'], 'ops', 'the recipient, despite a typo')
    b.write(b.config, b.read(b.config).replace('dedline = 3', ''))

    a.boot()
    contains(a.mail('crash'), 'may have lost power', 'the mail')
    b.mail('protected')
    for machine in site.nodes:
        order = [machine.event(*each) for each in (
            ('started', a), ('disconnected', b), ('takeover', b), ('crash', a),
            ('protected', b))]
        equal([event for event in machine.history() if event in order], order,
              f'the order on {machine.name}')
    b.stop_agent()
    b.follow()
    a.event('started', b, 3)
    equal([len(a.mails(kind) + b.mails(kind))
           for kind in ('takeover', 'degraded', 'crash')], [1, 1, 1], 'mails')
    ids = [event['id'] for event in b.history()]
    equal(len(set(ids)), len(ids), 'different events')


def test_reset():
    """The reset needs no historian, and is mailed after the boot."""
    site = Site().start()
    a, b = site.nodes
    a.pause()
    b.serves()
    frozen = alerts.historian(a)
    a.resume()
    os.kill(frozen, signal.SIGSTOP)
    wait_for(a.was_reset, 'the reset', WAIT)
    a.sync()
    a.power_cut()
    a.boot()
    reason = "the other machine has reserved the pool's disks"
    contains(a.mail('reset'), reason, 'the mail')
    equal(b.event('reset', a)['cause'], reason, 'the cause')
    equal(a.mails('crash'), [], 'other mails')


def test_blackout():
    """The agent dies first.  The spool then lacks a write."""
    site = Site(spool=True, spool_lag=60, alert_delay=20).start()
    a = site.a
    a.node.connect().pwrite(b'x' * pair.BLOCK, 0)
    a.agent.kill()
    a.event('died')
    site.blackout(blank=False)
    for machine in site.nodes:
        machine.boot()
    a.mail('crash')
    a.node.wait(WAIT, may_promote_restored=True)
    site.await_look(a)
    a.program('twinlog', 'promote', 'slog0', '--restored')
    contains(a.mail('loss'), ['while Restored', 'lost? Possibly'], 'the mail')


def test_moves():
    """An automatic move is mailed; a planned move and a reboot are not."""
    site = Site(deadline=5, watch_link='eth0').start()
    a, b = site.nodes
    a.write('sys/class/net/eth0/carrier', '0\n')
    contains(b.mail('takeover'), 'the link to the clients is down', 'the mail')
    a.write('sys/class/net/eth0/carrier', '1\n')
    site.settle(b)
    b.run('move', '--force')
    equal(b.event('move', a)['alert'], False, 'the alert of a planned move')
    b.agent.terminate()
    b.event('stopped')
    b.power_cut()
    b.boot()
    contains(a.event('started', b, 2)['text'], 'after a boot', 'the start')
    equal([event['event'] for event in a.history() if event['alert']],
          ['takeover'], 'the alerts')

    site.settle(a)
    b.write('fail-import', '')
    a.run('move', '--force', expect=pair.FAILED)
    contains(a.event('takeover')['text'],
             ['back after a failed move to b', 'on b, a pool is not imported'],
             'the return')


def test_findings():
    """One mail for each, despite a restart of the agent and a move."""
    site = Site(deadline=10, alert_delay=3).start()
    a, b = site.nodes

    def mails(reason):
        return sum(mail.get_payload().count(f'[{reason}]')
                   for machine in site.nodes for mail in machine.mails())
    for machine in site.nodes:
        machine.configure('serve-check = /bin/false\n')
    a.verdict()
    wait_for(lambda: mails('check-failed'), 'the mail', WAIT)
    site.await_look(b)
    a.stop_agent()
    pair.stays(lambda: mails('check-failed') == 1, 2, 'one mail')
    a.follow()
    site.settle(a)
    a.run('move', '--force')
    site.settle(b)
    b.verdict()
    contains(str(b.node.get('takeover-warnings')), 'on b, the command of',
             'the warnings')
    time.sleep(12)
    equal([event['machine'] for event in b.history()
           if event.get('reason') == 'check-failed'], ['a'], 'the events')


def test_commands():
    a = Site().a
    command, lines = printed.examples('twinlog-status', 'MAIL')
    contains(shell(a, command), ['a test for root', 'warning'], command)
    a.configure(lines)
    shell(a, command)
    equal([mail['To'] for mail in a.mails('test')],
          ['root', 'root,storage@example.org'], 'the recipients')
    contains(a.read('var/log/twinlog-slog0.alerts'), 'What happened on a',
             "the command's input")
    a.write(a.config, a.read(a.config).replace(lines, ''))
    a.write('fail-mail', '')

    def refused(words, *text):
        contains(a.program('twinlog', *words.split(), expect=FAILED), text,
                 words)
    refused('test-alert slog0', 'status 75: the queue is full')
    (a.root / 'usr/sbin/sendmail').unlink()
    refused('test-alert slog0', 'apt install')
    a.configure('alert-mail = off\n')
    refused('test-alert slog0', 'sends no alerts')
    refused('test-alert slog9', 'slog9.conf')
    refused('history slog9', 'neither a volume slog9')

    a.log_event('of another user', user=65534)
    a.log_event('of Müller \x1b[2J\u202e')
    equal([event['text'] for event in a.history()], ['of Müller ?[2J?'],
          'events')
    a.write('bin/journalctl', '#!/bin/sh\necho damaged >&2; exit 1\n')
    refused('history', 'cannot read the journal (damaged)')


def test_bug_report():
    """Without a node, with a broken file, and with a zpool that hangs."""
    a = Site(takeover='ipmitool -Psecret1 --pass=secret2 power off').a
    key = '5ec2e7' * 8
    a.configure(f'tls-psk = {a.write("keys", f"pair:{key}")}\n'
                "Serve_Check@b: probe 'secret3 secret4'\n"
                '# notify = tell secret5\n# the password is secret6\n'
                'takover = off secret7\n  -P secret8\nalert-mail = u:secretE\n')
    a.write('run/twinlog-slog0.settings', 'format=1\narbiter=ask secret9\n')
    a.write('run/twinlog-slog1.settings',
            'notify=page secretive Linux -P cable "the node is not ready"\n')
    a.write('proc/cmdline', 'ro rd.iscsi.password=secretF\n')
    a.log_event('the node is the primary')
    for line in ('bad: secretive, cable, secretF, secretG.',
                 'Command line: iscsi_password=secretG iommu.passthrough=1',
                 'using netroot=iscsi:u:secretH:v:a@secretI@192.0.2.1::::iqn',
                 'with rd.iscsi.in.password="a secretJ" "rootpw=b secretK" ro',
                 '  ISCSI_IN_PASSWORD=secretL root="iscsi:u:c secretM@h"',
                 'login with secret1, secret2 or "secret3 secret4" failed',
                 'tried secret5 and secret9', f'read {key}',
                 'fencing the other machine: pdu secretA', 'bad word secretA',
                 'line 3: alert-command=page secretB: given twice',
                 'unknown parameter "takeover pdu -P secret7 --x"',
                 'serve-check= has failed: secretC',
                 'https://me:secretD@etcd', 'needs takeover=on, and a pool'):
        a.log(MESSAGE=line, SYSLOG_IDENTIFIER='twinlog-failover')
    a.log(65534, MESSAGE='sharing: x login', SYSLOG_IDENTIFIER='twinlog')
    a.log_event('something happened')
    shell(a, *printed.examples('twinlog-recovery', 'Collecting the evidence'))
    file = a.root / 'twinlog-report.txt'
    report = file.read_text()
    equal([line for line in report.splitlines()
           if 'secret' in line or key in line], [], 'secrets')
    contains(report, ['size = 1M', 'takeover = [hidden]', 'login with [hidden]',
                      'needs takeover=on, and a pool', 'something happened',
                      'the node is the primary', 'iommu.passthrough=1',
                      'bad: [hidden], [hidden], ', '@192.0.2.1::::iqn', '" ro',
                      'uname -a\nLinux', os.uname().release], 'the report')
    equal(file.stat().st_mode & 0o777, 0o600, 'its mode')
    contains(a.program('twinlog', 'bug-report', '--output', file,
                       expect=FAILED), 'name a new file', 'a second report')
    a.write('bin/zpool', '#!/bin/sh\nexec sleep 1000\n')
    contains(a.program('twinlog', 'bug-report', '--timeout', '1'),
             'zpool status -P\n(it did not finish', 'the report')


def test_qualifying():
    """The commands of QUALIFYING YOUR HARDWARE in twinlog-guide(7)."""
    def guide(heading):
        return printed.examples('twinlog-guide', heading)

    site = Site().start()
    for machine in site.nodes:
        contains(shell(machine, *guide('Prove the fence and move the pool')),
                 ': proven: ', 'the proof')
        equal(site.other(machine).node.get('role'), 'Primary', 'the peer')
    a = site.a
    write, _, compare = guide('Rehearse')
    shell(a, f'ulimit -f 128; trap "" XFSZ; ! {write}')  # in place of Ctrl-C
    equal(shell(a, compare), '', 'the differences')
    with open(a.root / 'rehearsal', 'r+b') as file:
        file.seek(4096)
        file.write(bytes(4096))
    contains(shell(a, f'! {compare}'), ' 4097,', 'a lost write')


if __name__ == '__main__':
    pair.main(test_plug, test_reset, test_blackout, test_moves, test_commands,
              test_findings, test_bug_report, test_qualifying)
