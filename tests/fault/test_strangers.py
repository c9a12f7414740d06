"""Strangers at the mirror port get little memory, few lines of the log and no
time, and the session stays.

TWINLOG_STRANGERS: how many come to test_memory (3000).
"""

import os
import time

from lib import crowd, keys, pair
from lib.history import Client, History
from lib.pair import check, equal
from lib.rounds import check_history, work_while

STRANGERS = int(os.environ.get('TWINLOG_STRANGERS', '3000'))
GUESTS = 16


def make():
    return pair.Pair(size='4M', deadline=30)


def sockets(both):
    """Connections that node a has accepted, and not closed."""
    with open('/proc/net/tcp') as table:
        rows = [line.split() for line in table]
    return len({row[9] for row in rows if row[3] != '0A' and row[9] != '0'
                and row[1].endswith(f':{both.ports[0]:04X}')})


def memory(node):
    """KiB."""
    with open(f'/proc/{node.pid()}/status') as status:
        return next(int(line.split()[1]) for line in status
                    if line.startswith('RssAnon'))


def test_beside_the_session():
    began = time.monotonic()
    both, history = make().create(), History(1024)
    client = Client(both.a, history)
    sessions = both.a.get('counters')['connections']
    work_while(client, lambda: crowd.come(both, 2000, 1000))
    client.close()
    equal(client.failed, 0, 'requests that failed')
    equal(both.a.get('counters')['connections'], sessions, 'sessions')
    check(both.a.get('strangers')['count'] > 100, 'they were not counted')
    check_history(both.a, history)
    for host in crowd.HOSTS:
        both.a.says('closed a replication connection', f' {host}:')
        lines = [line for line in both.a.log_lines()
                 if 'closed a replication' in line and f' {host}:' in line]
        check(len(lines) <= 1 + (time.monotonic() - began) // 60, lines)


def test_half_open():
    """Few may wait, not for long, and they keep the peer from nothing."""
    both = make()
    both.a.start(peer=f'127.0.0.1:{pair.free_port()}')
    silent = [keys.knock(both) for _ in range(100)]
    both.a.says('too many connections are waiting')
    pair.wait_for(lambda: both.a.get('strangers')['count'] >= 100 - GUESTS,
                  'the oldest are closed')
    both.a.status()  # the turn of its loop is over
    check(sockets(both) <= GUESTS, 'more than 16 wait')
    both.b.start()
    both.a.wait(connection_state='Connected')
    equal({keys.to_end(one) for one in silent}, {b''}, 'what they were told')
    keys.turns_away(both.a, 'within 3 seconds')


def test_long_handshake():
    both = make()
    both.a.start()
    record = b'\x16\x03\x01\x40\x00' + b'\x01\xff\xff\xff' * 4096
    keys.turns_away(both.a, 'longer than 32 KiB',
                    lambda: keys.to_end(keys.knock(both), 3 * record))


def test_memory():
    """Every tenth has the peer's certificate, and gets as far as the core."""
    both = keys.Authority().equip(make()).create()
    right, sizes = keys.context(keys.of(both.b)), []
    for _ in range(5):
        for _ in range(STRANGERS // 5 * 9 // 10 // 60):
            keys.to_end(crowd.come(both, 60)[-4])  # one that is closed at once
        for _ in range(STRANGERS // 5 // 10):
            pair.wait_for(lambda: keys.call(both, right), 'b is in').close()
        pair.wait_for(lambda: sockets(both) <= 1, 'all are closed')
        sizes.append(memory(both.a))
    print(f'  KiB after each fifth of {STRANGERS}: {sizes}', flush=True)
    check(min(sizes[-2:]) - sizes[0] < 2048, 'memory grows')
    both.wait_complete(both.a)


if __name__ == '__main__':
    pair.main(test_beside_the_session, test_half_open, test_long_handshake,
              test_memory)
