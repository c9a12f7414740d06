"""The levels of the lines in a real journal: WHERE THE LOG IS in
twinlog-recovery(7).
"""

import contextlib
import functools
import json
import os
import shutil
import socket
import subprocess

import nbd

from lib import alerts, pair, spool_faults
from lib.alerts import WAIT
from lib.pair import DONE, FAILED, REFUSED, check, contains, equal, wait_for

CRITICAL, ERROR, WARNING, NOTICE, INFO = range(2, 7)
# It runs a program whose syslog is the machine's journal.
SYSLOG = '''#!/bin/sh
exec unshare --mount sh -ec '
  cd "$TWINLOG_SYSROOT"
  mkdir -p devices/shm
  ln -sf "$PWD/run/systemd/journal/dev-log" devices/log
  ln -sfn /proc/self/fd devices/fd
  for name in null zero urandom; do
    touch devices/$name
    mount -n --bind /dev/$name devices/$name
  done
  mount -n --rbind /dev/shm devices/shm
  mount -n --rbind devices /dev
  exec "$@"' sh "$@"
'''
# What the node says about a container without CAP_SYS_RESOURCE.
HOST = 'the system refused'


class Machine(alerts.Machine):
    """The node and the agent write to the journal, as in their units."""

    def __init__(self, site, node):
        super().__init__(site, node)
        self.write('bin/with-syslog', SYSLOG)
        node.open_log = functools.partial(self.stream, 'nbdkit', node.variables)

    @contextlib.contextmanager
    def stream(self, name, variables):
        with socket.socket(socket.AF_UNIX) as stream:
            stream.connect(str(self.root / 'run/systemd/journal/stdout'))
            stream.sendall(f'{name}\n\n30\n1\n0\n0\n0\n'.encode())
            status = os.fstat(stream.fileno())
            variables['JOURNAL_STREAM'] = f'{status.st_dev}:{status.st_ino}'
            yield stream

    def unit(self, words):
        variables = self.environment()
        with self.stream('twinlog-pools', variables) as stream:
            return subprocess.Popen(
                words, env=variables, stderr=stream, start_new_session=True,
                preexec_fn=pair.die_with_parent)

    def follow(self):
        self.agent = self.unit(self.words('pools follow'))

    def type(self, script, *options, expect=DONE):
        """As in a terminal that has inherited JOURNAL_STREAM."""
        result = pair.run(['with-syslog', *self.words(script, *options)],
                          env=self.environment() | self.node.variables,
                          timeout=2 * WAIT)
        equal(result.returncode, expect, f'{script}: {result.stderr}')
        check(all(line.startswith(f'twinlog-{script}: ')
                  for line in result.stderr.splitlines()), result.stderr)

    def reboot(self):
        equal(self.unit(self.words('pools leave')).wait(2 * WAIT), DONE,
              'the exit status of pools leave')
        self.agent.terminate()
        self.event('stopped')
        self.node.terminate()
        self.site.other(self).node.wait(WAIT, copies=1)
        self.sync()
        self.power_cut()
        self.boot()

    def entries(self):
        self.sync()
        return [(int(entry['PRIORITY']), entry['SYSLOG_IDENTIFIER'],
                 entry['MESSAGE'])
                for entry in map(json.loads, pair.run(
                    ['journalctl', '-q', '-o', 'json'],
                    env=self.environment()).stdout.splitlines())
                if entry.get('SYSLOG_IDENTIFIER', '').startswith(
                    ('nbdkit', 'twinlog'))]

    def levels(self, text, count=1):
        """Wait for COUNT lines with TEXT; the levels of all such lines."""
        def enough():
            found = [level for level, _, line in self.entries() if text in line]
            return len(found) >= count and found
        return wait_for(enough, f'{self.name} logs {text!r}', WAIT, 0.3)

    def names(self, level, text):
        equal(self.levels(text)[0], level, f'the level of {text!r}')

    def warnings(self):
        """For a node that is down, its link accepts a connection and closes it.
        """
        return [line for level, _, line in self.entries()
                if level <= WARNING and HOST not in line
                and 'it does not answer TLS' not in line]

    def log_lines(self):
        return ['<%d>%s: %s' % entry for entry in self.entries()]


class Site(alerts.Site):
    machine = Machine


def test_healthy():
    """A start, a refusal, a dry run, a move, and a reboot in each role."""
    site = Site(deadline=5, spool=True).start()
    a, b = site.nodes
    b.type('failover', expect=REFUSED)
    a.type('failover', '--dry-run', '--pool', 'unknown', expect=FAILED)
    a.type('move', '--force')
    site.settle(b)
    b.event('move')
    for machine in (a, b):
        machine.reboot()
        site.settle(site.other(machine))
        machine.event('started', number=2)
    a.event('move')
    for machine in site.nodes:
        equal(machine.warnings(), [], f'the warnings of {machine.name}')
    contains(str({name for _, name, _ in a.entries()}),
             ['nbdkit', 'twinlog-pools', 'twinlog-move', 'twinlog-history'],
             'the programs in the journal')
    b.names(NOTICE, 'for a planned move use')


def test_takeover():
    """The primary loses power, and the import and the mail fail."""
    site = Site(deadline=2, alert_delay=3).start()
    a, b = site.nodes
    b.write('fail-import', '')
    b.write('fail-mail', '')
    a.power_cut()
    b.names(WARNING, 'asking to be promoted')
    check(WARNING in b.levels('no connection to the peer'), 'the lost peer')
    b.names(WARNING, "removing the peer's key")
    equal(b.levels('pool tank is not imported', 2)[:2], [ERROR, INFO],
          'an attempt and its repetition')
    # Before its promotion, b cannot know that nobody serves.
    outage = ('tank: not served', 'full service has not been confirmed')
    equal(wait_for(lambda: [level for level, _, line in b.entries()
                            if any(text in line for text in outage)],
                   'the outage is logged', WAIT, 0.3)[0], ERROR, 'its level')
    b.names(WARNING, 'an alert is not sent yet')
    (b.root / 'fail-import').unlink()
    b.names(WARNING, 'took over from a')
    b.names(NOTICE, 'the pools are served')


def test_without_agent():
    site = Site(deadline=2, takeover='off', on_hang=None,
                **pair.in_time(False))
    a, b = site.nodes
    site.pair.create()
    b.node.kill()
    client = a.node.connect()
    for _ in range(2):
        with contextlib.suppress(nbd.Error):
            client.pwrite(bytes(pair.BLOCK), 0)
    equal(a.levels('clients get I/O errors'), [ERROR], 'two failed writes')
    a.node.kill()
    site.pair.start()
    for machine in site.nodes:
        machine.names(ERROR, "both nodes have lost the volume's data")


def test_reset():
    site = Site().start()
    a, b = site.nodes
    a.pause()
    b.serves()
    a.resume()
    wait_for(a.was_reset, 'the reset', WAIT)
    a.names(CRITICAL, 'resetting this machine')
    a.power_cut()
    a.boot()
    a.names(ERROR, 'the machine reset itself')
    b.names(NOTICE, 'the machine reset itself')


def test_parts():
    """A spool, the arbiter, a service, and the start of a node fail."""
    site = Site(deadline=2, spool=True)
    a, b = site.nodes
    a.write('bin/zfs', '#!/bin/sh\necho "<2>zfs says $1" >&2\n'
            + a.read('bin/zfs'))
    a.write('bin/systemctl', '#!/bin/sh\n[ "$1" != start ] ||'
            ' { echo "<7>the job has failed"; exit 1; }\n')
    site.pair.create()
    a.follow()
    a.names(ERROR, 'a service has not started')
    a.names(WARNING, '<7>the job has failed')
    a.names(INFO, '<2>zfs says')
    a.names(INFO, 'the spool is in sync')
    with spool_faults.faulty(a.node, word='EIO'):
        a.node.connect().pwrite(b'x' * pair.BLOCK, 0)
        a.names(ERROR, 'cannot write the spool')
    shutil.rmtree(site.pair.arbiter_directory)
    b.node.kill()
    check(min(a.levels('arbiter: ')) <= WARNING, 'the arbiter')
    b.node.spawn(dedline=3).wait_end()
    b.names(ERROR, 'dedline')
    equal(b.unit([f'{pair.BUILD}/client/twinlog-serve', 'start-address',
                  b.write('typo.conf', 'serve-address = nowhere\n')]).wait(),
          FAILED, 'the exit status of twinlog-serve')
    b.names(ERROR, 'nowhere')


if __name__ == '__main__':
    spool_faults.preload()
    pair.main(test_healthy, test_takeover, test_without_agent, test_reset,
              test_parts)
