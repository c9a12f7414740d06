"""The page, in a real Cockpit and Chromium, with real nodes."""

import datetime
import json
import os
import re
import shutil
import signal
import zoneinfo
from pathlib import Path

from selenium.webdriver import Keys

from lib import alerts, cockpit, keys, pair, spool_faults, spooled
from lib.cockpit import WAIT
from lib.pair import check, equal

MARKUP = '<img src=x onerror=alert(1)> & <b>'
TWINLOG = '''#!/bin/sh
[ "$1" = move ] || exec "$TWINLOG_COMMAND" "$@"
case $* in *--dry-run)
  flock "$TWINLOG_SYSROOT/run/twinlog-slog0.lock" sh -c \\
    'while [ -e "$TWINLOG_SYSROOT/slow" ]; do sleep 0.1; done' ;;
*)
  touch "$TWINLOG_SYSROOT/held"
  while [ -e "$TWINLOG_SYSROOT/hold" ]; do sleep 0.1; done ;;
esac
exec "$TWINLOG_COMMAND" "$@" --search {shelf}
'''
JOURNALCTL = f'''#!/bin/sh
case $* in *MESSAGE_ID=*) exec "$TWINLOG_SYSROOT/bin/journalctl" "$@" ;; esac
exec {shutil.which('journalctl')} "$@"
'''


def console(files, machine):
    """Its Cockpit has the machine's stand-ins, but a real journal."""
    environment = machine.environment()
    environment['PATH'] = f'{machine.root}/console:{environment["PATH"]}'
    machine.write('console/twinlog', TWINLOG.format(shelf=machine.site.shelf))
    machine.write('console/journalctl', JOURNALCTL)
    return cockpit.Session(files, environment, nbdkit=machine.node.log_path,
                           twinlog_pools=machine.root / 'said')


def shows_writes(page, node):
    """The figures are those of the node."""
    client = node.connect()

    def agree():
        for _ in range(20):
            client.pwrite(bytes(pair.BLOCK), 0)
        shown = re.search(r'p50 ([\d.]+) (µs|ms|s)', page.text('#writes'))
        history = node.ask({'command': 'status', 'history': True})
        unit = shown and {'µs': 1, 'ms': 1e3, 's': 1e6}[shown[2]]
        return shown and any(
            abs(float(shown[1]) * unit / interval['p50'] - 1) <= 0.05
            for interval in history['node']['history'] if interval['writes'])
    pair.wait_for(agree, 'the page shows the p50 of the node', WAIT, 0.2)
    client.shutdown()
    shares = re.findall(r'(\d+)%', page.text('#waits'))
    check(len(shares) == 4 and 98 <= sum(map(int, shares)) <= 102, shares)
    page.find('#rate .curve')


def shows_one_zone(page):
    """The headline and the events have the browser's."""
    now = datetime.datetime.now(zoneinfo.ZoneInfo(cockpit.ZONE))
    recent = [f'{now - datetime.timedelta(minutes=ago):%H:%M}'
              for ago in range(10)]
    for selector in ('#headline', '#events time', '#history time'):
        page.shows(selector, ':')
        shown = re.search(r'\d\d:\d\d', page.text(selector))[0]
        check(shown in recent, f'{selector} has {shown} at {now}')
    page.shows('#zone', f'UTC{now.isoformat()[-6:]}')


def agrees(page, machine):
    """The only banner is the headline of twinlog status."""
    def same():
        status = pair.run(['twinlog', 'status', '--all', '--json'],
                          env=machine.environment() | {'TZ': cockpit.ZONE})
        top = json.loads(status.stdout)[0]['headline']
        action = top['action-text']
        return page.text('#headline') == (
            f'{top["text"]} Status: {top["status-text"]}'
            + (action and f' Action: {action}')) and page.text(
                '#headline code') == (action.partition('run: ')[2] or None)
    pair.wait_for(same, 'the page has the headline', WAIT, 0.5)
    equal(page.text('main .notice:not(#headline, #stale)'), None, 'a banner')


def ask_to_move(page):
    """With the keyboard.  A slow status disables the button for a while."""
    def is_open():
        page.press(Keys.ENTER if page.focus() == 'ask-to-move' else Keys.TAB)
        return page.text('dialog[open]')
    pair.wait_for(is_open, 'the dialog is open', WAIT, 0.1)


def moves(page, site):
    """From b to a.  The move outlives the page."""
    slow = site.b.write('slow', '')
    ask_to_move(page)
    page.shows('#takeover', 'is in progress')  # no reason for another dry run
    os.unlink(slow)
    page.shows('body', 'checks have passed', 'machine would take over b serves')
    page.shows('dialog', 'Move slog0 to a?', 'checks have passed', 'tank',
               'nothing was changed')
    page.screenshot('move')
    equal(page.focus(), 'close', 'the focus of the dialog')
    page.press(Keys.ESCAPE)
    page.find('dialog:not([open])')
    equal((site.b.told('zpool export'), site.b.node.get('role')),
          (0, 'Primary'), 'without a confirmation')

    hold = site.b.write('hold', '')
    ask_to_move(page)
    page.find('#confirm:enabled').send_keys(Keys.ENTER)
    page.shows('dialog', 'Moving')
    pair.wait_for((site.b.root / 'held').exists, 'the move has begun', WAIT)
    page.check_console()
    page.close()
    pair.wait_for(lambda: pair.run(['pgrep', '-f', 'wait twinlog move slog0',
                                    '--ns', os.getpid(), '--nslist', 'net'])
                  .returncode == 1, 'Cockpit has ended its child', WAIT, 0.2)
    os.unlink(hold)
    site.settle(site.a)


def test_failover():
    with cockpit.cockpit_files() as files:
        # The takeover is to leave the only copy in RAM.
        site = alerts.Site(deadline=5, spool=True, write_through='off').start()
        a, b = site.nodes
        said = (b.root / 'said').stat()  # the session copies it to its journal
        b.stop_agent()
        b.follow(JOURNAL_STREAM=f'{said.st_dev}:{said.st_ino}')
        session, page = console(files, b), cockpit.Browser()
        page.open(session)
        page.shows('#own', 'b Secondary UpToDate')
        page.shows('#peer', 'a Primary UpToDate')
        page.shows('#headline', 'tank: served by a')
        page.shows('#survival', 'The data would survive',
                   b.node.get('survival-text'))
        page.shows('#takeover', 'machine would take over a serves')
        version = b.node.get('version')
        page.shows('#pair', f'Versions b {version}, a {version}')
        page.find('#ask-to-move:disabled')
        page.shows('#service', 'On b On a Pool tank Not imported Online')
        with a.service('nfs', 'down', 'nfsd has no threads'), \
                a.service('address', 'up'):
            page.shows('#service', 'Up NFS', 'Down: nfsd has no threads')
            page.shows('#headline.danger', 'tank: NOT SERVED by a since',
                       'nfsd has no threads')
            agrees(page, b)
            page.screenshot('standby')

        a.write('fail-offline', '')
        b.program('twinlog', 'write-through', 'slog0', 'on', expect=pair.FAILED)
        page.shows('#pair', 'Write-through refused')
        agrees(page, b)
        (a.root / 'fail-offline').unlink()
        b.program('twinlog', 'write-through', 'slog0', 'on')
        page.shows('#pair', 'Write-through on')
        page.shows('#survival', 'would survive', "on the pool's disks")
        agrees(page, b)
        page.screenshot('write-through')
        b.program('twinlog', 'write-through', 'slog0', 'off')

        b.write('hang-import', '')
        a.power_cut()
        page.shows('#events', 'importing pool')
        page.shows('#events .state', "removing the peer's key")
        (b.root / 'hang-import').unlink()
        b.serves()
        page.shows('#own', 'b Primary UpToDate')
        page.shows('#link', 'Disconnected')
        page.shows('#service', 'Pool tank Online Unknown')
        page.shows('#survival', 'not redundant', 'b has the only copy')
        page.shows('#takeover', 'would not take over', 'are not connected')
        check('check the' not in page.text('#takeover'), 'a second action')
        page.shows('#pair', f'Versions b {version}, a unknown')
        page.shows('#events', 'import')
        b.log_event(MARKUP)
        page.shows('#history', b.event('takeover')['text'], MARKUP,
                   'the agent has started a', 'its latest are missing')
        shows_writes(page, b.node)
        page.screenshot('taken-over')
        page.shows('#headline', 'served by b, WITHOUT A STANDBY')
        agrees(page, b)
        shows_one_zone(page)
        page.shows('#obstacle', 'The peer is not connected')
        page.find('#ask-to-move:disabled')

        a.node.start()
        site.pair.wait_complete(b.node, WAIT)
        ask_to_move(page)
        page.shows('dialog', 'not possible now', 'twinlog-pools')
        page.find('#confirm:disabled')
        a.follow()
        site.settle(b)
        page.shows('dialog', 'checks have passed')
        a.power_cut()
        page.shows('dialog', 'not possible now', 'The peer is not connected')
        page.find('#confirm:disabled')
        page.find('#close').click()

        a.boot()
        site.settle(b)
        page.shows('#takeover', 'machine would take over b serves')
        page.shows('#spool', 'b In sync', 'a In sync')
        moves(page, site)
        page.open(session)
        page.shows('#own', 'b Secondary UpToDate')
        page.shows('#events', 'done, in')
        page.find('#events a').click()
        page.enter('system/logs')
        page.shows('#journal-box', 'done, in', 'nbdkit', 'twinlog-pools')

        page.open(session)
        b.node.kill()
        page.shows('#headline', 'tank: UNKNOWN', 'Action: restart nothing')
        check(b.node.control not in page.text('#headline'), 'the socket')
        page.screenshot('dead')


def fits(page, name):
    """In a narrow window nothing needs a horizontal scroll bar."""
    page.resize(375, 1900)
    pair.wait_for(lambda: page.script(
        'const all = document.documentElement;'
        'return all.clientWidth < 400 && all.scrollWidth <= all.clientWidth'),
        f'the {name} fits', pause=0.2)
    page.screenshot(f'narrow-{name}')
    page.resize(1400, 1200)


def shows_edited(page, machine, node):
    """A status that these nodes cannot produce."""
    status = node.status()
    status['history'] = [{
        'seconds-ago': 5, 'seconds': 5, 'writes': 1, 'bytes-written': 512,
        'p50': 59, 'p99': 150000, 'write-waits-us': {}}]
    (machine.root / 'status').write_text(json.dumps([status]))
    machine.twinlog(f'cat {machine.root}/status')
    page.shows('#latency', '150 ms')
    equal(page.text('#latency .scale'), '1 s 100 ms 10 ms 1 ms 100 µs 10 µs',
          'the latency axis')
    page.screenshot('edited')


def goes_stale(page, machine):
    """The command hangs, and then fails: no verdict is shown as current."""
    machine.twinlog('exec sleep 600')
    page.shows('#stale', 'out of date')
    page.shows('#headline', 'unknown whether the clients are served')
    page.shows('#survival', 'unknown')
    page.find('#ask-to-move:disabled')
    page.screenshot('stale')
    machine.twinlog(f'echo "{MARKUP}" >&2; exit 1')
    page.shows('#stale', MARKUP)
    machine.twinlog(f'exec {pair.TWINLOG} "$@"')
    page.shows('#survival', 'The data would survive')
    page.find('.cards:not(.stale):not(:has(#stale))')


def shows_spool(page, machine):
    """The disk of the spool hangs while the spool fills."""
    both = machine.add(spooled.make(['b'], volume='filling', deadline=300))
    both.b.start().twinlog('create', '--alone', expect=pair.DONE)
    client = both.b.connect()
    both.b.pause()
    both.a.start()
    page.find('nav a').click()
    page.find('#volume-filling a').click()
    with spool_faults.faulty(both.a, word='hang'):
        both.b.resume()
        page.shows('#spool', 'a Filling')

        def lacks_a_quarter():
            client.pwrite(b'x' * pair.MIB, 0)
            return 'Copying to the spool 75% 1 MiB left' in page.text('#spool')
        pair.wait_for(lacks_a_quarter, 'the progress of the spool', WAIT, 0.5)
        page.screenshot('filling')


def test_volumes():
    with cockpit.cockpit_files() as files:
        machine, page = cockpit.Machine(files), cockpit.Browser()
        page.open(machine.session)
        page.shows('#empty', 'No volume', 'no node runs here')

        well = pair.Pair(volume='well', deadline=60, rdma='auto')
        well.a.parameters['spool'] = well.a.path('<i>&amp;.spool')
        machine.add(keys.Authority(keys.valid(-1, 9)).equip(well)).create()
        slow = machine.add(pair.Pair('64M', 'slow', resync_rate='64K'))
        slow.a.start().twinlog('create', '--alone', expect=pair.DONE)
        client = slow.a.connect()
        for offset in range(48):
            client.pwrite(b'x' * pair.MIB, offset * pair.MIB)
        slow.b.start()
        machine.add(pair.Pair(volume='stopped')).a.start().terminate()
        machine.add(pair.Pair(volume='hung')).a.start().signal(signal.SIGSTOP)
        machine.log.write_bytes(
            f'twinlog: well: {MARKUP}\ntwinlog: slow: odd \x1b'.encode()
            + b'\xff bytes\nof another nbdkit\ntwinlog: slow: the last\n')

        page.shows('#volume-well', 'well: primary a')
        page.shows('#volume-well', 'Primary b: Connected Yes Off')
        page.shows('#volume-slow', 'b: Resyncing', 'No Off')
        page.shows('#volume-stopped', 'stopped: UNKNOWN')
        page.shows('#volume-hung', 'hung: UNKNOWN')
        page.shows('#events', MARKUP, 'bytes', 'the last')
        check('another nbdkit' not in page.text('#events'), 'a foreign event')
        page.screenshot('list')
        fits(page, 'list')

        page.find('#volume-slow a').send_keys(Keys.ENTER)
        page.shows('#pair', 'Resync to b', 'MiB left')
        done = page.script('return document.querySelector("progress").value')
        check(25 <= done <= slow.a.get('percent-in-sync'), f'progress: {done}')
        check(MARKUP not in page.text('#events'), 'an event of another volume')
        page.set_style('dark')
        page.screenshot('resync-dark')
        page.set_style('light')
        shows_spool(page, machine)

        page.find('nav a').click()
        page.find('#volume-well a').click()
        page.shows('#headline code', 'twinlog failover well')
        page.shows('#pair', 'TLS, no RDMA', 'Valid until')
        page.shows('#spool', well.a.parameters['spool'])
        fits(page, 'volume')
        shows_edited(page, machine, well.a)
        goes_stale(page, machine)
        equal(page.text('img, b, i'), None, 'elements from text')

        ask_to_move(page)
        page.find('#confirm:enabled').click()
        page.shows('dialog', 'has finished', 'on the other machine')
        equal(well.b.get('role'), 'Primary', 'the role of the peer')
        page.check_console()


def switch_access(page, password=None):
    """On with a PASSWORD, and otherwise off."""
    page.enter()
    page.find('#super-user-indicator button').click()
    if password:
        page.find('#switch-to-admin-access-password').send_keys(password)
    page.find('[role=dialog] footer button').click()
    page.shows('#super-user-indicator',
               'Administrative access' if password else 'Limited access')
    page.enter('twinlog')


def is_limited(page):
    page.shows('#limited', 'needs administrative access', 'status-group=')
    equal(page.text('main button:enabled'), None, 'a control')


def test_login():
    """By cockpit-session, PAM and sudo, with users of a namespace."""
    with cockpit.cockpit_files('sudo') as files:
        machine, page = cockpit.Machine(files), cockpit.Browser()
        both = machine.add(pair.Pair(status_group=4242, deadline=60)).create()
        os.chmod(machine.root, 0o755)
        for directory in Path(both.a.control).parents[:2]:
            directory.chmod(directory.stat().st_mode | 0o011)
        machine.log.write_text('twinlog: slog0: a line of the node\n')

        page.open(machine.session, 'admin')
        is_limited(page)
        page.shows('#headline', 'unknown', 'Permission denied')
        equal(page.text('#events, #history, main a'), None, 'a part in vain')
        page.screenshot('limited')
        switch_access(page, 'admin')
        page.shows('#headline', 'slog0: primary a')
        page.shows('#events', 'a line of the node')
        page.shows('#history', 'the journal has no events')
        equal(page.text('#limited'), None, 'the notice')
        page.screenshot('administrator')
        ask_to_move(page)
        page.find('#confirm:enabled').click()
        page.shows('dialog', 'has finished')
        equal(both.b.get('role'), 'Primary', 'the role of the peer')
        page.find('#close').click()
        both.b.twinlog('switchover', expect=pair.DONE)
        page.find('#ask-to-move:enabled')
        switch_access(page)
        page.shows('#headline', 'Permission denied')
        is_limited(page)

        page.driver.delete_all_cookies()
        page.open(machine.session, 'reader')
        page.shows('#headline', 'slog0: primary a')
        page.shows('#events', 'a line of the node')
        page.shows('#obstacle', 'needs administrative access')
        is_limited(page)
        page.screenshot('reader')
        page.check_console()


if __name__ == '__main__':
    spool_faults.preload()
    pair.main(test_failover, test_volumes, test_login)
