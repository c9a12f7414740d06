"""Requests to the agent: "The agent's socket" in twinlog-agent(7)."""

import stat
import subprocess
import time
import sys

from lib import agents, confine, pair
from lib.agents import SOCKET, WAIT, replies
from lib.pair import contains, equal, wait_for

LOSS = 'var/lib/twinlog/slog0.loss'
CONNECT = '''import socket, sys
socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET).connect(sys.argv[1])'''


def passes_on(machine):
    return machine.node.get('machine').get('acknowledges-loss')


def record_loss(site):
    site.b.write(LOSS, 'a loss\n')
    wait_for(lambda: site.a.node.get('peer-machine').get('log-loss'),
             "b's record of the loss", WAIT)


def test_callers():
    a = agents.Site().start().a
    path = a.root / SOCKET
    path.unlink()
    wait_for(path.exists, 'a new socket', WAIT)
    equal((path.stat().st_uid, stat.filemode(path.stat().st_mode)),
          (0, 'srw-------'), 'owner and mode')
    contains(pair.run([*confine.as_user(), sys.executable, '-c', CONNECT,
                       str(path)]).stderr, ['PermissionError'], 'another user')
    for request in (('inspect', 2), ('newer',), (b'[]',)):
        contains(replies(a.request(*request))[0]['stopped'], ['does not know'],
                 f'the reply to {request}')
    for text in (b'', b'inspect\n', b'[' * 100_000):
        equal(replies(a.request(text)), [], 'the replies to invalid JSON')
    callers = [a.request('inspect') for _ in range(40)]
    equal(len({replies(caller)[0]['number'] for caller in callers}), 40,
          'different numbers')
    with a.request('acknowledges-loss'):
        wait_for(lambda: passes_on(a), 'the request', WAIT)
    wait_for(lambda: not passes_on(a), 'the end of the request', WAIT)


def test_restart():
    """A waiting command repeats its request to the new agent."""
    site = agents.Site().start()
    a, b = site.nodes
    record_loss(site)
    b.stop_agent()
    began = time.monotonic()
    with subprocess.Popen(a.words('acknowledge-loss'),
                          env=a.environment()) as command:
        wait_for(lambda: passes_on(a), 'the request', WAIT)
        a.stop_agent()
        a.node.ask({'command': 'report', 'report': {}})
        a.follow()
        b.follow()
        in_time = time.monotonic() < began + 8  # the command waits for 20 s
    if in_time:
        equal(command.returncode, pair.DONE, 'exit status')


if __name__ == '__main__':
    pair.main(test_callers, test_restart)
