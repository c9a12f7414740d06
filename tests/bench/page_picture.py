"""Take the README's picture of the Cockpit page, as root on an idle machine.

usage: PYTHONPATH=tests TWINLOG_SOURCE=$PWD TWINLOG_BUILD=$PWD/build \\
       /usr/bin/python3 -B tests/bench/page_picture.py FILE [SECONDS]

The nodes and their figures are real; ZFS and the disks are stand-ins.  One
client writes for SECONDS, by default as long as the charts reach back.
"""

import os
import sys
import threading
import time

from lib import agents, cockpit, nodes, pair, verdicts


def write(node, done):
    client, block = node.connect(), os.urandom(pair.BLOCK)
    while not done.wait(0.005):
        for index in range(32):
            client.pwrite(block, index * pair.BLOCK)
    client.shutdown()


def test_picture():
    with cockpit.cockpit_files() as files:
        site = verdicts.prepared(
            size='64M', spool=True, names=('alpha', 'beta')).start()
        session = cockpit.Session(files, site.a.environment(),
                                  nbdkit=site.a.node.log_path)
        page, done = cockpit.Browser(), threading.Event()
        page.open(session)
        page.shows('#takeover', 'it would serve')
        writer = threading.Thread(target=write, args=(site.a.node, done),
                                  daemon=True)
        writer.start()
        time.sleep(SECONDS)
        page.resize(1400, 1200 + page.script(
            'return Math.ceil(document.querySelector("#writes")'
            '.getBoundingClientRect().bottom) + 12 - innerHeight'))
        pair.check(page.driver.save_screenshot(FILE), f'cannot write {FILE}')
        done.set()
        writer.join()


if __name__ == '__main__':
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    SECONDS = float(sys.argv.pop()) if len(sys.argv) == 3 else 305
    FILE = os.path.abspath(sys.argv.pop())
    agents.Site.pair_type = pair.Pair  # no relay adds to the latency
    nodes.own_socket = True
    pair.main(test_picture)
