"""Both machines shut down while the log cannot be drained: rule S14, with the
stand-ins of lib/agents.py."""

import os
import shutil
import signal
import socket
from pathlib import Path

from lib import agents, confine, disks, pair, spooled
from lib.pair import check, contains, equal
from lib.verdicts import prepared, verdict

WAIT = 60  # seconds
SIZE = 8 << 20
STOPPING = agents.TELLS + '[ "$1" != is-system-running ] || echo stopping\n'


def saved(node):
    return Path(node.parameters['state'] + '.saved')


def content(text):
    """Runs of several lengths, with holes between them."""
    return {offset: (text + offset.to_bytes(7, 'big')) * (length // 8)
            for offset, length in ((0, 4096), (3 * 4096, 3 << 20),
                                   (SIZE - 8192, 8192))}


def write(node, text):
    handle = node.connect()
    for offset, data in content(text).items():
        handle.pwrite(data, offset)
    handle.shutdown()


def holds(node, text):
    expected = bytearray(SIZE)
    for offset, data in content(text).items():
        expected[offset:offset + len(data)] = data
    check(node.connect().pread(SIZE, 0) == expected, f'{text} on {node.name}')


def shut_down(machine):
    systemctl = machine.read('bin/systemctl')
    machine.write('bin/systemctl', STOPPING)
    machine.run('pools leave')
    machine.stop_agent()
    machine.node.terminate()
    machine.power_cut()
    machine.write('bin/systemctl', systemctl)


def refusing_site(**parameters):
    site = prepared(size=SIZE, **parameters).start()
    for machine in site.nodes:
        machine.write('fail-offline', '')
    write(site.a.node, b'1')
    return site


def is_served(site, text):
    active = pair.wait_for(lambda: next(filter(agents.Machine.has, site.nodes),
                                        None), 'an import', WAIT)
    site.settle(active)
    holds(active.node, text)
    for machine in site.nodes:
        equal((machine.told(' -m '), machine.node.get('log-loss'),
               machine.node.get('spool')), (0, '', None), 'loss and spool')
        pair.wait_for(lambda: not saved(machine.node).exists(), 'no copy', WAIT)
    return active


def test_every_order():
    site = refusing_site()
    active = site.a
    for text, standby_first, last_starts in ((b'1', True, True),
                                             (b'2', True, False),
                                             (b'3', False, True),
                                             (b'4', False, False)):
        write(active.node, text)
        last = active if standby_first else site.other(active)
        first = site.other(last)
        shut_down(first)
        last.serves()
        shut_down(last)
        equal([saved(one.node).exists() for one in (first, last)],
              [False, True], 'the copies')
        check(saved(last.node).stat().st_blocks * 512 < SIZE, 'no sparse file')
        if last_starts:
            last.boot()
            last.serves()
            first.boot()
        else:
            first.boot()
            pair.wait_for(lambda: 'start the peer' in first.node.get(
                'may-promote-reason'), 'the advice', WAIT)
            last.boot()
        active = is_served(site, text)


def test_write_through_off():
    site = refusing_site(write_through='off', on_log_loss='accept')
    for machine in (site.b, site.a):
        shut_down(machine)
    for machine in (site.b, site.a):
        machine.boot()
    is_served(site, b'1')


def test_drained():
    site = prepared().start()
    for machine in (site.b, site.a):
        shut_down(machine)
        check(not saved(machine.node).exists(), f'a copy on {machine.name}')


def test_no_room():
    site = prepared(size=SIZE, write_through='off')
    a, b = site.nodes
    with disks.mounted(pair.make_directory(), '-t', 'tmpfs', '-o', 'size=16M',
                       'none') as place:
        confine.give(place)
        state = a.node.parameters['state']
        a.node.parameters['state'] = f'{place}/state'
        a.write('etc/twinlog/slog0.conf', a.read('etc/twinlog/slog0.conf')
                .replace(state, f'{place}/state'))
        site.start()
        verdict(b, 'ready')
        Path(place, 'filler').write_bytes(bytes(12 << 20))
        warning, = verdict(b, 'ready', warnings=['no-room@a'])['warnings']
        contains(warning['text'], [f'{place}/state.saved needs'], 'the warning')
        contains(a.program('twinlog', 'status', 'slog0'),
                 ['could not save the volume'], 'the status')
        write(a.node, b'1')
        a.node.signal(signal.SIGTERM)
        equal(a.node.wait_end(WAIT), 1, 'the exit status')
        contains(a.node.log(), ['not saved', 'MiB are free'], 'the log')
        check(not saved(a.node).exists(), 'a part of a copy')


# ---- Only the nodes ----

def only_member(**parameters):
    both = pair.Pair(size=SIZE, takeover='on', deadline=pair.patient(2),
                     **parameters).create()
    both.b.terminate()
    both.a.wait(copies=1, suspended=False)
    write(both.a, b'1')
    return both


def test_put_back():
    both = only_member()
    a = both.a
    a.terminate()
    shutil.copy(saved(a), a.path('old'))
    a.start().wait(role='Primary')
    write(a, b'2')
    a.kill()
    shutil.copy(a.path('old'), saved(a))
    a.start().wait(disk_state='Empty')
    equal((saved(a).exists(), a.get('spool')), (False, None), 'the copy')
    spooled.refuses(a)


def test_state_file_is_away():
    """The node meanwhile writes another one, to pin its peer's key."""
    both = pair.Pair(size=SIZE, arbiter=False).create()
    a, b = both.nodes
    b.terminate()
    a.wait(copies=1, suspended=False)
    write(a, b'1')
    a.terminate()
    shutil.move(a.state, a.path('away'))
    os.unlink(b.state)
    both.start()
    a.wait(may_promote_advice='state-file', connection_state='Connected')
    for node, status in ((a, pair.REFUSED), (b, pair.FAILED)):
        contains(node.twinlog('create', expect=status).stderr,
                 ['its saved copy holds data', 'remove that copy'], 'create')
    a.terminate()
    check(os.path.exists(a.state), 'no pin is stored')
    a.start().terminate()
    shutil.move(a.path('away'), a.state)
    a.start().wait(role='Primary')
    holds(a, b'1')


def test_damaged():
    """It stays, and is valid again after a repair."""
    for offset in (0, 1 << 20):
        both = only_member()
        a = both.a
        a.terminate()
        whole = saved(a).read_bytes()
        with saved(a).open('r+b') as file:
            file.seek(offset)
            file.write(b'?' * (2 << 20))
        both.start()
        pair.wait_for(lambda: 'could not be read' in a.get(
            'may-promote-reason'), 'the advice', WAIT)
        contains(a.get('trouble'), ['saved copy', str(saved(a))], 'trouble')
        a.terminate()
        saved(a).write_bytes(whole)
        a.start()
        both.wait_complete(a)
        holds(a, b'1')
        both.stop()


def test_spool_is_added():
    both = only_member()
    a = both.a
    a.terminate()
    a.parameters['spool'] = a.path('spool')
    a.start().wait(role='Primary')
    pair.wait_for(lambda: spooled.has_all(a) and not saved(a).exists(),
                  'the spool has taken over', WAIT)
    a.kill()
    a.start().wait(role='Primary')
    holds(a, b'1')


def test_spool_has_failed():
    both = only_member(spool=True)
    a = both.a
    os.unlink(a.parameters['spool'])
    os.mkdir(a.parameters['spool'])
    a.signal(signal.SIGTERM)
    equal(a.wait_end(WAIT), 1, 'the exit status')
    os.rmdir(a.parameters['spool'])
    a.start().wait(role='Primary')
    holds(a, b'1')


def test_store():
    """The backing file outlives a process, but not a reboot."""
    both = only_member(store=pair.make_directory())
    a = both.a
    a.terminate()
    a.start().wait(role='Primary')
    check(not saved(a).exists(), 'the copy outlives the kept RAM')
    write(a, b'2')
    a.terminate()
    for suffix in ('', '.header'):
        os.unlink(a.parameters['store'] + suffix)
    a.start().wait(role='Primary')
    holds(a, b'2')


def test_extends_the_stop():
    both = only_member()
    a = both.a
    a.terminate()
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
        manager.bind(a.path('manager'))
        os.chmod(a.path('manager'), 0o777)
        manager.settimeout(WAIT)
        a.spawn(['env', f'NOTIFY_SOCKET={a.path("manager")}',
                 *a.arguments()]).wait_up()
        a.wait(role='Primary')
        a.terminate()
        while b'saving' not in (message := manager.recv(999)):
            pass
    contains(message.decode(), ['EXTEND_TIMEOUT_USEC=60000000'], 'the message')


if __name__ == '__main__':
    disks.own_mounts()
    pair.main(test_every_order, test_write_through_off, test_drained,
              test_no_room,
              test_put_back, test_state_file_is_away,
              test_damaged, test_spool_is_added,
              test_spool_has_failed, test_store, test_extends_the_stop)
