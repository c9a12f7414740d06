"""Debian's exim and a persistent journal on the servers of a site, and the
mails and events that a power cut must cause.
"""

import email
import json
import re

from lib import printed
from lib.pair import check, contains, equal, wait_for
from lib.vm import iscsi, takeover
from lib.vm.machines import SLOW

PARAMETER = 'alert-delay=60'
BOX = '/var/mail/mail'  # exim delivers nothing as root
# What the packages' scripts would do, which take minutes in an emulator.
EXIM = '''set -e
useradd --system --user-group --home-dir /var/spool/exim4 Debian-exim
install -d -o Debian-exim -g Debian-exim /var/spool/exim4 /var/log/exim4
chmod 4755 /usr/sbin/exim4
hostname >/etc/mailname
: >>/etc/aliases
echo "MAIN_HARDCODE_PRIMARY_HOSTNAME = $(hostname)" \\
  >/etc/exim4/exim4.conf.localmacros
cat >/etc/exim4/update-exim4.conf.conf <<END
dc_eximconfig_configtype=local
dc_other_hostnames=$(hostname)
dc_local_interfaces=127.0.0.1
dc_use_split_config=false
dc_localdelivery=mail_spool
CFILEMODE=644
END
update-exim4.conf
'''
JOURNAL = '''
sed -i s/=volatile/=persistent/ /etc/systemd/journald.conf.d/lab.conf
systemctl unmask systemd-journal-flush.service
systemctl restart systemd-journald
journalctl --flush
sync -f /etc
'''


def install(machines):
    """This changes /etc."""
    iscsi.unpack(machines, 'exim4-daemon-light')
    takeover.each(machines, lambda machine: machine.run(EXIM + JOURNAL))


def mails(machine, kind):
    """Root's mails of that kind: the subject and body of each as one line."""
    box = machine.text(f'cat {BOX} 2>/dev/null || true')
    every = map(email.message_from_string, re.split(r'(?m)^From .*\n', box))
    return [' '.join(f'{mail["Subject"]} {mail.get_payload()}'.split())
            for mail in every if mail['X-Twinlog-Event'] == kind]


def only_mail(machine, kind):
    found = wait_for(lambda: [mail for mail in mails(machine, kind)
                              if 'twinlog history' in mail],
                     f'root of {machine.name} has the mail {kind}', SLOW, 2)
    equal(len(found), 1, f'the number of {found}')
    print(f'  mail: {found[0]}', flush=True)
    return found[0]


def events(machine, *kinds):
    history = json.loads(machine.text('twinlog history --json --all'))
    return [event for event in history['events'] if event['event'] in kinds]


def check_takeover(survivor, dead):
    """After the site's first takeover.  The recorded pause, in seconds."""
    contains(only_mail(survivor, 'takeover'),
             [f'served by {survivor.name}', '; took over the pools',
              'The log lost nothing', f'the connection to {dead.name} was lost',
              'action: '],
             'the mail')
    check(any(event['node'] == dead.name
              for event in events(survivor, 'started')),
          "the survivor lacks the dead machine's events")
    survivor.run(printed.examples('twinlog-status', 'MAIL')[0])
    only_mail(survivor, 'test')
    event, = events(survivor, 'takeover')
    return event['pause-ms'] / 1000


def check_return(survivor, returned):
    """After the dead machine has booted."""
    wait_for(lambda: mails(survivor, 'protected'), 'the relief', SLOW, 2)
    wanted = [(survivor.name, 'takeover'), (returned.name, 'crash')]
    for machine in (survivor, returned):
        wait_for(lambda here=machine: wanted == [
            (event['node'], event['event'])
            for event in events(here, 'takeover', 'crash')[-2:]],
            f'the history of {machine.name} has {wanted}', SLOW, 2)
    crashes = sum(not event['peer'] for event in events(returned, 'crash'))
    wait_for(lambda: len(mails(returned, 'crash')) == crashes,
             'one mail for each power cut', SLOW, 2)
    print(returned.text('twinlog history'), flush=True)
    contains(survivor.text('twinlog bug-report --timeout 200'),
             ['took over from', 'importing pool', 'state: '], 'the bug report')
