"""`twinlog metrics`."""

import contextlib
import json
import os
import socket
import stat
from pathlib import Path

from lib import pair
from lib.prometheus import parse


def test_values():
    both = pair.Pair(spool=True).create()
    client = both.a.connect()
    for block in range(3):
        client.pwrite(bytes(pair.BLOCK), block * pair.BLOCK)
    client.pread(pair.BLOCK, 0)
    status = both.a.status()
    got = parse(both.a.twinlog('metrics', expect=pair.DONE).stdout)
    node = 'volume="slog0",node="a"'
    for name, labels, value in (
            ('up', None, 1), ('copies', '', 2), ('view_number', '', 1),
            ('role', 'state="Primary"', 1), ('role', 'state="Secondary"', 0),
            ('peer_disk_state', 'state="UpToDate"', 1), ('suspended', '', 0),
            ('connection_state', 'state="Connected"', 1), ('clients', '', 1),
            ('spool_state', 'state="follows"', 1), ('trouble', '', 0),
            ('requests_total', 'kind="write"', 3),
            ('request_bytes_total', 'kind="write"', 3 * pair.BLOCK),
            ('request_duration_seconds_count', 'kind="write"', 3),
            ('request_duration_seconds_bucket', 'kind="read",le="+Inf"', 1),
            ('request_duration_seconds_sum', 'kind="write"',
             status['latency-us']['write']['sum'] / 1e6),
            ('write_wait_seconds_total', 'for="partner"',
             status['write-waits-us']['partner'] / 1e6),
            ('rdma_active', '', 0), ('rdma_unavailable', '', 0),
            ('rdma_fallbacks_total', '', 0),
            ('connections_total', '', 1)):
        labels = 'volume="slog0"' if labels is None \
            else ','.join(filter(None, (node, labels)))
        pair.equal(got.get((f'twinlog_{name}', labels)), value,
                   f'{name} {labels}')
    buckets = [value for (name, labels), value in got.items()
               if name.endswith('_bucket') and 'kind="write"' in labels]
    pair.equal(buckets, sorted(buckets), 'buckets, which add up')


class Machine:
    """A directory that stands for the root of a machine."""

    def __init__(self):
        self.root = Path(pair.make_directory('/tmp'))
        for path in ('run/twinlog', 'etc/twinlog',
                     'etc/systemd/system/multi-user.target.wants'):
            (self.root / path).mkdir(parents=True)

    def start(self, volume):
        node = pair.Pair(volume=volume).a
        node.control = str(self.root / f'run/twinlog/{volume}.ctl')
        return node.start(control=node.control)

    def twinlog(self, *words):
        return pair.run([pair.TWINLOG, *words],
                        env={**os.environ, 'TWINLOG_SYSROOT': self.root})

    def expect(self, status, **up):
        """Both the metrics and the status have these volumes, in this order."""
        answer = self.twinlog('metrics')
        pair.equal((answer.returncode, up_of(answer)),
                   (status, list(up.items())), f'metrics: {answer.stderr}')
        answer = self.twinlog('status', '--all', '--json')
        pair.equal((answer.returncode, [(node['name'], 'error' not in node)
                                        for node in json.loads(answer.stdout)]),
                   (status, list(up.items())), 'status')
        return answer


def up_of(answer):
    return [(labels.split('"')[1], value) for (name, labels), value in
            parse(answer.stdout).items() if name == 'twinlog_up']


def test_several():
    """Two volumes, of which one node has died, and one that never ran."""
    machine = Machine()
    pair.contains(machine.expect(pair.UNREACHABLE).stderr,
                  ['no node runs here'], 'no node')
    nodes = [machine.start(volume) for volume in ('slog0', 'slog1')]
    machine.expect(pair.DONE, slog0=1, slog1=1)
    nodes[0].kill()
    machine.expect(pair.UNREACHABLE, slog0=0, slog1=1)
    answer = nodes[1].twinlog('metrics', 'slog0', 'slog1', 'slog0', 'other')
    pair.equal(up_of(answer), [('slog0', 0), ('slog1', 1), ('other', 0)],
               'named volumes')
    pair.equal(len(answer.stderr.splitlines()), 2, 'lines: one for each')


def test_stopped():
    """A node that was stopped, or cannot start, is down instead of absent."""
    machine = Machine()
    files = machine.root / 'etc/twinlog'
    (files / 'example.conf').write_text(
        Path(pair.SOURCE, 'scripts/example.conf').read_text())
    machine.expect(pair.UNREACHABLE)
    node = machine.start('slog0')
    for name in ('slog0.conf', 'slog0-backup.conf'):
        (files / name).write_text('name = slog0\n')
    (files / 'old.conf.bak').write_text('name = old\n')
    machine.expect(pair.DONE, slog0=1)
    node.terminate()
    machine.expect(pair.UNREACHABLE, slog0=0)

    moved = pair.Pair(volume='moved').a
    moved.control = moved.path('node #2.ctl')
    moved.parameters['control'] = f'"{moved.control}"'
    moved.start()
    (files / 'moved.conf').write_text(
        f'\ufeffname = "moved"\r\ncontrol = "{moved.control}"\r\n')
    (files / 'broken.conf').write_text('nmae = broken\n')
    (files / 'no name.conf').write_text('')
    (files / '../systemd/system/multi-user.target.wants'
     / 'twinlog@enabled.service').symlink_to('../twinlog@.service')
    machine.expect(pair.UNREACHABLE, broken=0, enabled=0, moved=1, slog0=0)


def test_hung():
    """All nodes are asked at once, so the timer's unit does not time out."""
    machine = Machine()
    machine.start('well')
    hung = [f'hung{number:02}' for number in range(30)]  # 5 seconds each
    with contextlib.ExitStack() as sockets:
        for volume in hung:
            mute = sockets.enter_context(socket.socket(socket.AF_UNIX))
            mute.bind(f'{machine.root}/run/twinlog/{volume}.ctl')
            mute.listen()
        answer = machine.twinlog('metrics')
    pair.equal((answer.returncode, dict(up_of(answer))),
               (pair.TIMED_OUT, {**dict.fromkeys(hung, 0), 'well': 1}), 'up')


def test_output():
    node = pair.Pair().a.start()
    directory = pair.make_directory()
    path = os.path.join(directory, 'twinlog.prom')
    for _ in range(2):
        answer = node.twinlog('metrics', '--output', path, expect=pair.DONE)
        pair.equal(answer.stdout + answer.stderr, '', 'what it says')
        with open(path) as file:
            pair.equal(parse(file.read())['twinlog_up', 'volume="slog0"'], 1,
                       'up')
        pair.equal(stat.S_IMODE(os.stat(path).st_mode), 0o644, 'mode')
        before = os.stat(path).st_ino
    node.kill()
    node.twinlog('metrics', 'slog0', '--output', path, expect=pair.UNREACHABLE)
    with open(path) as file:
        pair.equal(parse(file.read()), {('twinlog_up', 'volume="slog0"'): 0},
                   'of a node that has died')
    pair.check(os.stat(path).st_ino != before, 'the old file was written to')
    link = os.path.join(directory, 'link')
    os.symlink(path, link)
    for bad, status in ((directory, pair.USAGE), (link, pair.USAGE),
                        (os.path.join(directory, 'no/file'), pair.FAILED)):
        answer = node.twinlog('metrics', 'slog0', '--output', bad,
                              expect=status)
        pair.contains(answer.stderr, [bad], 'the reason')
    pair.equal(sorted(os.listdir(directory)), ['link', 'twinlog.prom'], 'files')


if __name__ == '__main__':
    pair.main(test_values, test_several, test_stopped, test_hung, test_output)
