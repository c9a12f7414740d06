"""The guide's lines for NUT and apcupsd, with Debian's daemons."""

import os
import subprocess
import sys
from pathlib import Path

from lib import agents, pair, printed, unpacked

NUT_LINES, APCUPSD_LINES = printed.examples('twinlog-guide',
                                            'Shutdown by a UPS')
NUT = '''
id nut || useradd --system --user-group nut
install -d -o nut -m 770 /run/nut
cd /etc/nut
printf '[ups]\\ndriver=dummy-ups\\npollinterval=1\\nport=%s\\n' $STATE >ups.conf
echo LISTEN 127.0.0.1 >upsd.conf
printf '[monitor]\\npassword=test\\nupsmon secondary\\n' >upsd.users
printf '%s\\n' 'MONITOR ups@127.0.0.1 1 monitor test secondary' \\
  'POLLFREQ 1' 'POLLFREQALERT 1' >>upsmon.conf
chgrp nut *
/lib/nut/dummy-ups -a ups
/lib/nut/upsd
/lib/nut/upsmon -F
'''
# It follows a mock of the apcupsd that has the UPS's cable.
APCUPSD = f'''
sed -i -e 's/^UPSCABLE .*/UPSCABLE ether/; s/^UPSTYPE .*/UPSTYPE net/' \\
  -e 's/^DEVICE.*/DEVICE 127.0.0.1:3552/; s/^#POLLTIME .*/POLLTIME 1/' \\
  -e 's/^ONBATTERYDELAY .*/ONBATTERYDELAY 0/' /etc/apcupsd/apcupsd.conf
{sys.executable} - <<'END'
import os, socket
server = socket.create_server(('127.0.0.1', 3552))
if os.fork() == 0:
    while True:
        with server.accept()[0] as client:
            while client.recv(8, socket.MSG_WAITALL):
                with open(os.environ['STATE'], 'rb') as file:
                    for line in [*file, b'']:
                        client.sendall(len(line).to_bytes(2, 'big') + line)
END
/sbin/apcupsd -b
'''
APC_STATUS = '''BCHARGE  : 100.0 Percent
TIMELEFT : 60.0 Minutes
STATFLAG : {}
'''


def outage(packages, script, on_battery, on_line):
    """The standby has the daemon."""
    site = agents.Site(deadline=5).start()
    root = Path(unpacked.unpack('libwrap0', *packages))
    command, state = root / 'usr/bin/twinlog', root / 'state.seq'
    command.parent.mkdir(exist_ok=True)
    command.write_text(f'#!/bin/sh\nTWINLOG_SYSROOT={site.b.root} '
                       f'exec {pair.TWINLOG} "$@"\n')
    command.chmod(0o755)

    def power(text):
        fresh = root / 'fresh'
        fresh.write_text(text)
        fresh.chmod(0o644)
        fresh.replace(state)

    power(on_line)
    with subprocess.Popen([f'{pair.SOURCE}/tests/lib/ups-machine', root,
                           script], env={**os.environ, 'STATE': str(state)},
                          preexec_fn=pair.die_with_parent) as daemons:
        try:
            for text, word, log in 2 * ((on_battery, 'WriteThrough', 'OFFLINE'),
                                        (on_line, 'WriteBack', 'ONLINE')):
                power(text)
                site.a.program('twinlog', 'wait', 'slog0', '--for', word,
                               '--timeout', '70')
                pair.equal(site.logs(), [log], f'the log in {word}')
        finally:
            daemons.kill()


def test_nut():
    library = unpacked.known('libupsclient6t64', 'libupsclient6')
    outage(['nut-client', 'nut-server', library, 'libnss3', 'libnspr4',
            'sudo'], NUT_LINES + NUT, 'ups.status: OB\n', 'ups.status: OL\n')


def test_apcupsd():
    outage(['apcupsd', 'libusb-0.1-4'], APCUPSD_LINES + APCUPSD,
           APC_STATUS.format('0x05000010'), APC_STATUS.format('0x05000008'))


if __name__ == '__main__':
    pair.main(test_nut, test_apcupsd)
