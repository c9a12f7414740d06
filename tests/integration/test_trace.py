"""`nbdkit -D twinlog.core=1` prints what passes through the core of a node."""

import functools
import os
import re

from lib import pair


def write(*options):
    """Two nodes, started with OPTIONS of nbdkit, after one write."""
    both = pair.Pair(arbiter=False)
    for node in both.nodes:
        node.arguments = functools.partial(node.arguments, ('-f', *options))
    both.create()
    both.a.connect().pwrite(bytes(pair.BLOCK), 3 * pair.BLOCK)
    return both


def follow(node, since, *steps):
    """The trace has these steps, in this order, from the line SINCE on; the
    next line.
    """
    lines = [line for line in node.log_lines() if line.startswith('core ')]
    for step in steps:
        since = next((i for i in range(since, len(lines))
                      if re.search(rf'^core \d+\.\d{{6}} {node.name}: {step}$',
                                   lines[i])), None)
        pair.check(since is not None, f'{node.name} does not print {step!r}')
        since += 1
    return since


def test_on():
    both = write('-D', 'twinlog.core=1')
    where, rest = '12288[+]4096', r'on \d+, session [0-9a-f]{4}, view 1'
    at = follow(both.a, 0, 'start', 'command create', f'write {where}',
                f'  store: write {where}')
    sent = re.search(rf'  send write #(\d+) {where} ', both.a.log())
    pair.check(sent, 'a does not print that it sends the write')
    follow(both.b, 0, f'receive write #{sent[1]} {where} {rest}',
           f'  store: apply {where}', f'  send ack #{sent[1]} {rest}')
    follow(both.a, at, f'  send write #{sent[1]} {where} {rest}',
           f'receive ack #{sent[1]} {rest}', f'  done: write {where}')


def test_off():
    for node in write().nodes:
        pair.equal([line for line in node.log_lines()
                    if not line.startswith('twinlog: ')], [],
                   f'lines of {node.name} that are not of the log')


def test_slow_reader():
    """Nobody reads: clients do not wait, and the lines that are lost count."""
    both = pair.Pair(arbiter=False).create()
    both.b.kill()
    pipe = both.b.path('pipe')
    os.mkfifo(pipe)
    reader = os.open(pipe, os.O_RDWR | os.O_NONBLOCK)
    both.b.spawn(['sh', '-c', 'exec "$@" 2>"$0"', pipe,
                  *both.b.arguments(('-f', '-D', 'twinlog.core=1'))])
    both.wait_complete(both.a)
    client = both.a.connect()
    for _ in range(1000):
        client.pwrite(bytes(pair.BLOCK), 0)
    text = ''

    def told():
        nonlocal text
        try:
            text += os.read(reader, 1 << 20).decode()
        except BlockingIOError:
            client.pwrite(bytes(pair.BLOCK), 0)
        return re.search(r'^core: [1-9]\d* lines were lost', text, re.M)
    pair.wait_for(told, 'a line about those that were lost')
    os.close(reader)


if __name__ == '__main__':
    pair.main(test_on, test_off, test_slow_reader)
