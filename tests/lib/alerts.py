"""The site of agents.py, with a real journald on each machine, and a sendmail
that stores its input.
"""

import email
import json
import os
import shutil
import signal
import socket
import subprocess
import time
import uuid

from lib import agents, pair

WAIT = 60  # seconds
SOCKET = 'run/systemd/journal/socket'
# It runs a program with the machine's directories in place of the host's.
INSIDE = '''#!/bin/sh
exec unshare --mount sh -ec '
  for path in run var/log etc/machine-id; do
    mount -n --bind "$TWINLOG_SYSROOT/$path" "/$path"
  done
  [ ! -e /dev/kmsg ] || mount -n --bind /dev/null /dev/kmsg
  exec "$@"' sh {} "$@"
'''
SENDMAIL = '''#!/bin/sh
cd "$TWINLOG_SYSROOT"
: >mailing
[ "$*" = '-i -t' ] || exit 64
while [ -e hang-mail ]; do sleep 0.1; done
[ ! -e fail-mail ] || { echo 'the queue is full'; exit 75; }
cat >"mail.$$" && mv "mail.$$" "mail/$(date +%s%N)"
'''


class Machine(agents.Machine):
    def __init__(self, site, node):
        super().__init__(site, node)
        pair.requires_program('journalctl')
        for path in ('var/log/journal', 'mail'):
            (self.root / path).mkdir(parents=True)
        self.write('etc/machine-id', f'{uuid.uuid4().hex}\n')
        self.write('run/systemd/journald.conf.d/test.conf',
                   '[Journal]\nReadKMsg=no\nAudit=\nForwardToWall=no\n')
        self.write('run/systemd/journal/flushed', '')
        self.write('bin/inside', INSIDE.format(''))
        self.write('bin/journalctl', INSIDE.format(shutil.which('journalctl')))
        self.write('usr/sbin/sendmail', SENDMAIL)
        self.start_journal()

    def start_journal(self):
        self.write('proc/sys/kernel/random/boot_id', f'{uuid.uuid4()}\n')
        self.journald = subprocess.Popen(
            ['inside', '/lib/systemd/systemd-journald'], env=self.environment(),
            stderr=subprocess.DEVNULL, preexec_fn=pair.die_with_parent)
        pair.wait_for(self.sync, 'journald answers', WAIT, 0.1)

    def sync(self):
        return pair.run(['journalctl', '--sync'],
                        env=self.environment()).returncode == 0

    def stop_journal(self):
        self.journald.kill()
        self.journald.wait()

    def power_cut(self):
        super().power_cut()
        self.stop_journal()

    def boot(self):
        self.start_journal()
        super().boot()

    def log(self, user=0, **fields):
        """An entry of the journal, from a process of USER."""
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as journal:
            journal.connect(str(self.root / SOCKET))
            os.setresuid(user, user, 0)
            try:
                journal.send(''.join(f'{key}={value}\n' for key, value
                                     in fields.items()).encode())
            finally:
                os.setresuid(0, 0, 0)
        self.sync()

    def log_event(self, text, user=0, alert=False):
        self.log(user, MESSAGE_ID='7b1c5e0a94d34f6e8a2d61c3f05b9e47',
                 MESSAGE=text, TWINLOG_VOLUME='slog0', TWINLOG_DATA=json.dumps({
                     'id': uuid.uuid4().hex, 'event': 'test', 'text': text,
                     'node': self.name, 'volume': 'slog0', 'alert': alert,
                     'time-ms': int(time.time() * 1000)}))

    def history(self):
        return json.loads(self.program(
            'twinlog', 'history', 'slog0', '--json', '--all'))['events']

    def event(self, kind, machine=None, number=1):
        """Wait until the history here has that event of MACHINE."""
        name = (machine or self).name
        return pair.wait_for(
            lambda: [event for event in self.history()
                     if (event['event'], event['node']) == (kind, name)
                     ][number - 1:],
            f'{self.name} has the event {kind} of {name}', WAIT, 0.3)[0]

    def mails(self, kind=None):
        every = (email.message_from_bytes(path.read_bytes())
                 for path in sorted((self.root / 'mail').iterdir()))
        return [mail for mail in every
                if kind in (None, mail['X-Twinlog-Event'])]

    def mail(self, kind):
        """Wait for it; its subject and body as one line."""
        mail = pair.wait_for(lambda: self.mails(kind),
                             f'{self.name} mails {kind}', WAIT, 0.1)[0]
        body = mail.get_payload(decode=True).decode(mail.get_content_charset())
        return ' '.join(f'{mail["Subject"]} {body}'.split())

    def configure(self, lines):
        self.write(self.config, self.read(self.config) + lines)


class Site(agents.Site):
    machine = Machine

    def start(self):
        super().start()
        self.await_look(self.b)
        return self

    def await_look(self, machine):
        """Until its historian has seen the present status: it then copies an
        event that the other agent has yet to record."""
        other = self.other(machine)
        other.event('started')
        text = uuid.uuid4().hex
        pid = historian(other)
        os.kill(pid, signal.SIGSTOP)  # or the copy of a later event hides this
        other.log_event(text)
        os.kill(pid, signal.SIGKILL)  # the next reads the journal
        pair.wait_for(lambda: text in str(machine.history()), 'the copy', WAIT,
                      0.5)

    def stop(self):
        super().stop()
        for machine in self.nodes:
            machine.stop_journal()


def historian(machine):
    """The process below its supervisor."""
    pid = machine.agent.pid
    for _ in range(2):
        pid = int(pair.run(['pgrep', '-x', '-P', pid, 'historian']).stdout)
    return pid
