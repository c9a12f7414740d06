"""The control socket: who may use it, and what it makes of bad requests."""

import functools
import json
import os
import socket
import stat

from lib import pair


def as_nobody(function):
    """What FUNCTION returns (a str) in a process of another user."""
    reading, writing = os.pipe()
    child = os.fork()
    if child == 0:
        code = 1
        try:
            os.setgroups([])
            os.setresgid(65534, 65534, 65534)
            os.setresuid(65534, 65534, 65534)
            os.write(writing, function().encode())
            code = 0
        except Exception as error:
            os.write(writing, repr(error).encode())
        finally:
            os._exit(code)
    os.close(writing)
    with os.fdopen(reading) as pipe:
        said = pipe.read()
    os.waitpid(child, 0)
    return said


def test_another_user():
    pair.requires_root()
    both = pair.Pair()
    node = both.a.start()
    os.chmod(both.directory, 0o711)
    os.chmod(node.directory, 0o711)
    mode = stat.S_IMODE(os.stat(node.control).st_mode)
    pair.equal(mode, 0o600, 'mode of the control socket')
    pair.equal(as_nobody(lambda: str(node.ask({'command': 'status'}, 5)))[:15],
               'PermissionError', 'connecting as another user')
    # Somebody opened it wide: the node still looks who asks.
    os.chmod(node.control, 0o666)
    for request in ('status', 'create', 'promote'):
        answer = json.loads(as_nobody(
            lambda: json.dumps(node.ask({'command': request}, 5))))
        pair.equal(answer['status'], pair.REFUSED, f'status of {request}')
        pair.contains(answer['text'], ['user'], 'text')
        pair.check('node' not in answer, 'status told to another user')
    pair.equal(node.get('view')['number'], 0, 'view')


def test_bad_requests():
    node = pair.Pair().a.start()
    before = node.status()
    deep = b'[' * 3000 + b']' * 3000
    for request in (b'\n', b'rubbish\n', b'{}\n', b'[]\n', b'"status"\n',
                    b'{"command":7}\n', b'{"command":null}\n',
                    b'{"command":"dance"}\n',
                    b'{"command":"status","loud":true}\n',
                    b'{"command":"promote","fenced":"yes"}\n',
                    b'{"command":"promote","alone":true}\n',
                    b'{"command":"create","alone":1}\n',
                    b'{"command":"status"} {"command":"status"}\n',
                    b'\xff\xfe\n', deep + b'\n'):
        answer = node.ask(request, 5)
        pair.check(answer is not None, f'no answer to {request[:60]}')
        pair.equal(answer['status'], pair.USAGE, f'answer to {request[:60]}')
        pair.check(answer['text'] and '\n' not in answer['text'],
                   f'text for {request[:60]}: {answer["text"]!r}')
    after = node.status()
    for key in ('role', 'disk-state', 'view'):
        pair.equal(after[key], before[key], key)


def test_endless_line():
    """A line without an end is cut off, and costs no memory."""
    node = pair.Pair().a.start()
    with socket.socket(socket.AF_UNIX) as control:
        control.settimeout(10)
        control.connect(node.control)
        sent = 0
        try:
            while sent < 64 * pair.MIB:
                sent += control.send(b'x' * 65536)
        except (BrokenPipeError, ConnectionResetError):
            pass
        pair.check(sent < 8 * pair.MIB, f'{sent} bytes of a line were taken')
    pair.check(node.status() is not None, 'the node answers')


def test_idle_and_many():
    """Idle connections keep nobody out, and no descriptor leaks."""
    node = pair.Pair().a.start()

    def descriptors():
        return len(os.listdir(f'/proc/{node.pid()}/fd'))
    before = descriptors()
    idle = []
    for _ in range(10):
        control = socket.socket(socket.AF_UNIX)
        control.connect(node.control)
        control.sendall(b'{"command":')
        idle.append(control)
    pair.check(node.status() is not None, 'the node answers')
    for control in idle:
        control.close()
    for _ in range(200):
        pair.check(node.status() is not None, 'the node answers')
    pair.wait_for(lambda: descriptors() <= before, 'descriptors are closed')


def test_client_leaves_early():
    """A client that does not wait for its answer harms nobody."""
    node = pair.Pair().a.start()
    for _ in range(50):
        with socket.socket(socket.AF_UNIX) as control:
            control.connect(node.control)
            control.sendall(b'{"command":"status"}\n')
    for _ in range(5):
        with socket.socket(socket.AF_UNIX) as control:
            control.connect(node.control)
            control.sendall(b'{"command":"create"}\n')
    pair.check(node.status() is not None, 'the node answers')


def test_client_leaves_in_the_middle():
    """One that goes without having read its answer, and with half a request
    sent: what came and its end are seen at once.
    """
    node = pair.Pair().a.start()
    clients = []
    for _ in range(32):  # as many as there may be
        control = socket.socket(socket.AF_UNIX)
        control.settimeout(10)
        node.connect_control(control, 10)
        control.sendall(b'{"command":"status"}\n')
        control.recv(1, socket.MSG_PEEK)
        clients.append(control)
    node.pause()
    for control in clients:
        control.sendall(b'{"command":')
        control.close()
    node.resume()

    def served():
        answer = node.ask({'command': 'status'})
        return answer and answer['status'] == pair.DONE
    pair.wait_for(served, 'another client is served')


def test_subscribe():
    """A subscriber that asks only after a line misses no change."""
    both = pair.Pair(size='1M').create()
    with socket.socket(socket.AF_UNIX) as client:
        client.settimeout(60)
        client.connect(both.b.control)
        client.sendall(b'{"command":"subscribe"}\n')
        lines = client.makefile()
        pair.equal(json.loads(lines.readline()),
                   {'status': 0, 'text': 'subscribed', 'reports': True,
                    'others': 0}, 'the reply')
        both.a.twinlog('switchover', expect=pair.DONE)
        role = None
        while role != 'Primary':
            pair.equal(json.loads(lines.readline()),
                       {'status': 0, 'text': 'changed'}, 'the event')
            role = both.b.get('role')
        both.a.ask({'command': 'report', 'report': {'next': 'wait'}})
        while not both.b.get('peer-machine'):
            lines.readline()
        writer = both.b.connect()
        for age in range(100):
            both.b.ask({'command': 'report', 'report': {'seconds': age}})
            writer.pwrite(bytes(pair.BLOCK), 0)
            both.b.status()
        both.b.kill()
        pair.check(len(lines.readlines()) < 50, 'requests count as changes')


def test_changes():
    """A lasting connection carries only changes, and loses none."""
    both = pair.Pair(size='1M').create()
    node = both.b
    with socket.socket(socket.AF_UNIX) as client:
        client.settimeout(60)
        client.connect(node.control)
        lines = client.makefile()

        def ask(command, changes, status=pair.DONE):
            request = {'command': command, 'changes': changes}
            client.sendall(json.dumps(request).encode() + b'\n')
            answer = json.loads(lines.readline())
            pair.equal(answer['status'], status, answer.get('text'))
            return answer

        ask('report', [[{'next': 'wait', 'in': {'a': 1, 'b': 2}}]])
        shown = ask('status', True)['node']
        ask('report', [['in', 'b', None]])
        both.a.twinlog('switchover', expect=pair.DONE)
        node.wait(role='Primary')
        for *keys, last, value in ask('status', True)['changes']:
            pair.check(last != 'uuid', 'an unchanged key was sent')
            functools.reduce(dict.get, keys, shown)[last] = value
        pair.equal([shown['role'], shown['machine']['in']],
                   ['Primary', {'a': 1, 'b': None}], 'the changed status')

        # A report must not outgrow its limit step by step.
        ask('report', [['in', 'a', '\n' * 4500]])
        ask('report', [['in', 'b', '"' * 4500]], pair.USAGE)
        ask('report', [['next', 'fence']], pair.USAGE)
        pair.equal(node.get('machine')['next'], 'wait', 'the report')


if __name__ == '__main__':
    pair.main(test_another_user, test_bad_requests, test_endless_line,
              test_idle_and_many, test_client_leaves_early,
              test_client_leaves_in_the_middle, test_subscribe, test_changes)
