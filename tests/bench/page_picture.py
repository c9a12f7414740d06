"""Take the README's picture of the Cockpit page, as root on an idle machine.

usage: PYTHONPATH=tests TWINLOG_SOURCE=$PWD TWINLOG_BUILD=$PWD/build \\
       /usr/bin/python3 -B tests/bench/page_picture.py FILE

Two virtual machines are set up as in the README.  The picture ends above the
charts, whose latency would be that of the emulator.  First run
`scripts/run-tests page vm-plug`, which installs and builds what this needs.
"""

import os
import sys

from lib import cockpit, pair
from lib.vm import iscsi, takeover
from lib.vm.site import Site


class ReadmeSite(Site):
    host_names = ('alpha', 'beta')
    floating = '192.0.2.10'


def serve():
    site = takeover.install(ReadmeSite())
    for machine, name in zip(site.nodes, site.host_names):
        machine.run(f'hostname {name} && hostname >/etc/hostname &&'
                    f' echo 127.0.1.1 {name} >>/etc/hosts')
    iscsi.unpack([site.a], 'cockpit-system')
    takeover.set_up_as_printed(site)
    return site


def test_picture():
    site = serve()
    with cockpit.cockpit_files() as files:
        page = cockpit.Browser()
        page.open(cockpit.GuestSession(files, site.a))
        page.shows('#takeover', 'machine would take over')
        page.resize(1400, 1200 + page.script(
            'return Math.ceil(document.querySelector("#writes")'
            '.getBoundingClientRect().top) - 2 - innerHeight'))
        pair.check(page.driver.save_screenshot(FILE), f'cannot write {FILE}')


if __name__ == '__main__':
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    FILE = os.path.abspath(sys.argv.pop())
    pair.main(test_picture)
