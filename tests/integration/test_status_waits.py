"""What a write waits for, as status tells: each in turn is made slow."""

import json
import os
import signal
import threading
import time

from lib import link, pair, spooled

# Seconds.  Heartbeats follow the write during a pause that long, and hide when
# it arrived; a node notices its own pause at most a second late.
SLOW = 2
DEADLINE = 6  # a heartbeat after 1.5 s
PARTS = ('node', 'link', 'partner', 'spool')


def go_on(node, pids):
    """Once the write has waited for them for so long."""
    if pids:
        pair.wait_for(lambda: node.get('ap-in-flight'), 'the write waits')
        time.sleep(SLOW)
    for pid in pids:
        os.kill(pid, signal.SIGCONT)


def write(node, frozen=()):
    """What one write waits for, in seconds, while the processes FROZEN stand
    still for a while; and what the counters of the node say of it.
    """
    client, before = node.connect(), node.status()
    for pid in frozen:
        pair.pause(pid)
    thread = threading.Thread(target=go_on, args=[node, frozen])
    thread.start()
    client.pwrite(bytes(pair.BLOCK), 0)
    thread.join()
    after = node.status()

    def change(part, key):
        return after[part][key] - before[part][key]
    took = {part: change('write-waits-us', part) / 1e6 for part in PARTS}
    pair.equal(tuple(after['write-waits-us']), PARTS, 'parts')
    total = (after['latency-us']['write']['sum'] -
             before['latency-us']['write']['sum']) / 1e6
    pair.check(abs(sum(took.values()) - total) < 1e-5,
               f'{took} is not all of {total}')
    return took, {key: change('counters', key) for key in after['counters']}


def was_slow(part, took):
    """What else a busy machine adds is not what counts."""
    pair.check(took[part] >= 0.5 * SLOW, f'{part} was slow: {took}')


def test_partner_and_link():
    both = link.LinkedPair(deadline=DEADLINE).create()
    took, counters = write(both.a, [both.b.pid()])
    was_slow('partner', took)
    pair.equal((counters['writes'], counters['stalls']), (1, 1), 'counters')
    took, counters = write(both.a, [each.pid for each in both.links])
    was_slow('link', took)
    pair.equal((counters['stalls'], counters['connections']), (1, 0),
               'counters')


def test_history():
    """The intervals add up to the totals, and a hung node is given up."""
    both = pair.Pair().create()
    write(both.a, [both.b.pid()])
    write(both.a)

    def complete():
        node = json.loads(both.a.twinlog('status', '--json', '--history',
                                         expect=pair.DONE).stdout)
        return sum(each['writes'] for each in node['history']) == 2 and node
    node = pair.wait_for(complete, 'the history has both writes', 30, 0.5)
    history = node['history']
    pair.equal(sum(each['bytes-written'] for each in history), 2 * pair.BLOCK,
               'bytes')
    pair.equal({part: sum(each['write-waits-us'][part] for each in history)
                for part in PARTS}, node['write-waits-us'], 'waits')
    pair.equal(max(each['p99'] for each in history),
               node['latency-us']['write']['p99'], 'p99')
    both.a.pause()
    both.a.twinlog('status', '--timeout', '100ms', expect=pair.TIMED_OUT)


def test_reconnect():
    both = link.LinkedPair().create()
    before = both.a.get('counters')['connections']
    pair.check(before > 0, 'they are connected')
    both.light()  # closes them
    pair.wait_for(lambda: both.a.get('counters')['connections'] > before,
                  'they have connected again')


def test_spool():
    """Alone, a node answers once its spool has the write."""
    both = spooled.create()
    both.b.kill()
    both.a.wait(copies=1, suspended=False, connection_state='Connecting')
    took, _ = write(both.a)
    pair.check(took['spool'] > 0 and not took['link'] and not took['partner'],
               f'alone: {took}')


if __name__ == '__main__':
    pair.main(test_partner_and_link, test_history, test_reconnect, test_spool)
