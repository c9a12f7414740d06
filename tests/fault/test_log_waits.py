"""Rule T11 on both sockets: unless the user has typed `error` or --disconnect,
a request gets neither an error nor a closed connection.
"""

import errno
import itertools
import json
import signal
import subprocess
import time

from lib import busy, pair, spooled
from lib.pair import DONE, check, contains, equal
from lib.spool_faults import faulty, preload

DEADLINE = 1
BEYOND = DEADLINE + 1.5  # seconds: any policy would have failed a request
LOSSLESS = {'spool': True, 'spool_lag': 0}


class Writers:
    """A client on each socket."""

    def __init__(self, node):
        self.clients = [node.connect(own=own) for own in (False, True)]
        self.results = []

    def done(self, error):
        self.results.append(getattr(error, 'value', error))
        return 1

    def begin(self):
        self.results.clear()
        for client in self.clients:
            client.aio_pwrite(pair.nbd.Buffer.from_bytearray(
                bytearray(b'w' * pair.BLOCK)), 0, self.done)
        return self

    def have_ended(self):
        for client in self.clients:
            try:
                client.poll(10)
            except pair.nbd.Error:
                pass  # the callback has the result
        return len(self.results) == len(self.clients)

    def wait(self, seconds=BEYOND):
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            self.have_ended()
            equal(self.results, [], 'results of writes that must wait')

    def end_with(self, result):
        pair.wait_for(self.have_ended, 'the writes end', 60)
        equal(self.results, [result] * 2, 'results of the writes')


def create(reason, peer=None, file='', **parameters):
    """A pair, and writers on its primary, whose verdict has this REASON."""
    both = pair.Pair(**{'size': '1M', 'arbiter': False,
                        'deadline': DEADLINE, **parameters})
    both.b.parameters.update(peer or {})
    busy.configure(both.a, file)
    both.a.parameters['config'] = both.a.path('conf')
    both.create()
    spooled.catch_up(both)
    both.a.wait(log_reason=reason)
    return both, Writers(both.a)


def reload(node, text):
    busy.configure(node, text)
    return node.twinlog('reload', expect=DONE).stdout


def test_lost_peer():
    for settings in ({}, {**LOSSLESS, 'on_spool_failure': 'error'}):
        both, writers = create('freeze', **settings)
        both.b.kill()
        writers.begin().wait()
        contains(both.a.get('suspended-reason'),
                 ['the peer is disconnected', 'requests wait',
                  'degrade --fenced'], 'the way out')
        both.a.twinlog('degrade', '--fenced', expect=DONE)
        writers.end_with(0)
        both.stop()


def test_typed_error():
    both, writers = create('explicit-error', on_partner_loss='error')
    both.b.kill()
    writers.begin().end_with(errno.EIO)


def test_reload():
    both, writers = create('explicit-error', file='on-partner-loss = error\n')
    reload(both.a, '')
    both.b.kill()
    writers.begin().wait()
    contains(reload(both.a, 'on-partner-loss = error\n'),
             ['changed on-partner-loss='], 'the reply')
    writers.end_with(errno.EIO)


def superseded(reason='freeze', **settings):
    both, writers = create(reason, arbiter=True, deadline=3, **settings)
    both.a.pause()
    writers.begin()
    both.b.wait(60, role='Primary')
    both.a.resume()
    both.a.wait(60, role='Secondary', disk_state='UpToDate')
    writers.wait(1.5)
    both.a.says('no longer primary', 'The pool is blocked')
    return both, writers


def test_superseded():
    both, writers = superseded(peer={'auto_promote': 'on'})
    both.a.twinlog('demote', '--disconnect', expect=DONE)
    writers.end_with(errno.ESHUTDOWN)


def test_paused_with_a_required_spool():
    both, writers = superseded('takeover', takeover='on',
                               on_spool_failure='error', **LOSSLESS)
    writers.clients.clear()
    both.a.wait(clients=0)


def test_client_leaves_a_full_queue():
    """The node reads no more than 1024 requests ahead."""
    both, writers = superseded(peer={'auto_promote': 'on'})
    for _ in range(1100):
        writers.clients[1].aio_pread(pair.nbd.Buffer(512), 0)
    writers.wait(1)
    writers.clients.clear()
    both.a.wait(clients=0)


def test_node_stops():
    """No reply, so that the device of `twinlog attach` keeps the requests."""
    both, writers = create('freeze')
    both.b.kill()
    writers.begin()
    both.a.wait(ap_in_flight=2)
    both.a.terminate()
    writers.end_with(errno.ENOTCONN)


def test_signal_under_load():
    """nbdkit itself would fail the next request on its socket."""
    both, writers = create('freeze')
    client = writers.clients[0]
    try:
        for number in itertools.count():
            client.pwrite(b'w' * pair.BLOCK, 0)
            if number == 10:
                both.a.signal(signal.SIGTERM)
    except pair.nbd.Error as error:
        check(client.aio_is_dead() or client.aio_is_closed(),
              f'a request has failed with a reply: {error}')
    equal(both.a.wait_end(), 0, 'exit status')


def test_failed_spool():
    both, writers = create('freeze', spool=True)
    for node in both.nodes:
        with faulty(node, word='hang'):
            writers.begin().wait()
            pair.wait_for(lambda: 'on-spool-failure=continue' in both.a.get(
                'suspended-reason'), 'the status names the way out')
        writers.end_with(0)
        spooled.catch_up(both)
    with faulty(both.a, word='hang'):
        reload(both.a, 'on-spool-failure = error\n')
        writers.begin().end_with(errno.EIO)
        reload(both.a, '')
        writers.begin().wait(0.5)
        reload(both.a, 'on-spool-failure = continue\n')
        writers.end_with(0)


def test_check():
    node = pair.Pair(size='1M', arbiter=False, spool=True).a
    for settings, expected in (
            ({}, []),
            ({'on_partner_loss': 'error'}, ['on-partner-loss=error']),
            ({'on_spool_failure': 'error'}, ['on-spool-failure=error'])):
        words = [word for word in node.arguments(**settings)
                 if '=' in word and word[0].islower()]
        answer = json.loads(subprocess.run(
            [pair.TWINLOG, 'check', '--json', *words],
            stdout=subprocess.PIPE, check=False).stdout)
        equal([line.split(' fails ')[0] for line in answer.get('warnings', [])],
              expected, f'warnings in {answer}')


if __name__ == '__main__':
    preload()
    pair.main(test_lost_peer, test_typed_error, test_reload, test_superseded,
              test_paused_with_a_required_spool,
              test_client_leaves_a_full_queue, test_node_stops,
              test_signal_under_load, test_failed_spool, test_check)
