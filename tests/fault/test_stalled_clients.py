"""No client of the built-in NBD server or of the control socket keeps another
one out, and the node waits for none of them for ever.
"""

import json
import socket
import subprocess

from lib import pair, raw

MIB = pair.MIB
SHORT = 0.2  # the deadline, in seconds; a client has ten of them


def alone(**parameters):
    node = pair.Pair(arbiter=False, **parameters).a.start()
    node.twinlog('create', '--alone', expect=pair.DONE)
    return node


def read(client, length, offset=0):
    client.send(raw.request(raw.READ, offset, length, 1))
    return client.answer(length)[2]


def test_half_closed():
    """It reads no replies.  Its writes are carried out, also those that were
    still in its socket, and then the next client is admitted.
    """
    node = alone(deadline=60)
    for letter, last in ((b'a', b''), (b'b', raw.request(raw.DISC))):
        old = raw.Raw(node)
        old.send(raw.request(raw.READ, 0, MIB) * 100
                 + raw.request(raw.WRITE, 0, 1) + letter + last)
        old.socket.shutdown(socket.SHUT_WR)
        pair.equal(read(raw.Raw(node), 1), letter, 'the last write')
        old.gone()
    node.says('disconnected an NBD client', 'a new client is waiting')


def test_half_closed_and_reading():
    """While nobody waits for it, it gets every reply."""
    client = raw.Raw(alone(deadline=60))
    client.send(raw.request(raw.READ, 0, MIB) * 100)
    client.socket.shutdown(socket.SHUT_WR)
    for _ in range(100):
        pair.equal(client.answer(MIB)[1], 0, 'a read')


def test_stalled():
    """In each phase.  A client that is merely idle stays."""
    node = alone(deadline=SHORT)
    idle, stalled = raw.Raw(node), []
    write = raw.request(raw.WRITE, 0, 4096) + b'x' * 4096
    reads = raw.request(raw.READ, 0, MIB) * 100
    for greeted, sent in (
            (True, b''), (True, raw.go()[:-1]), (False, write[:5]),
            (True, raw.option(raw.OPT_LIST) * 5000), (False, write[:-1]),
            (False, raw.request(raw.WRITE, 1 << 40, 2) + b'x'), (False, reads),
            (False, raw.request(raw.READ, 0, 8 * MIB) + raw.request(raw.DISC))):
        stalled.append(raw.Raw(node, greeted))
        stalled[-1].send(sent)
    pair.wait_for(lambda: node.get('clients') == 1, 'only the idle one is left')
    for client in stalled:
        client.gone()
    for why in ('finish its handshake', 'middle of a request', 'its replies'):
        node.says('disconnected an NBD client', why)
    pair.equal(read(idle, 4096), bytes(4096), 'content')


def test_idle_handshakes():
    """They make room for a client, the oldest first."""
    node = alone(deadline=60)
    first = raw.Raw(node)
    idle = [raw.Raw(node, greeted=True) for _ in range(300)]
    for client in (raw.Raw(node), first):
        pair.equal(read(client, 1), b'\0', 'content')
    idle[0].gone()
    pair.equal(idle[-1].ask(raw.go())[0], raw.REP_ACK, 'the youngest')
    node.says('256 connections')
    pair.equal(node.log().count('256 connections'), 1, 'lines in the log')


def test_many_options():
    """Sent at once, and read late: each has its reply."""
    client = raw.Raw(alone(deadline=60), greeted=True)
    client.send(raw.option(99) * 5000 + raw.go())
    for _ in range(5000):
        pair.equal(client.ask(b'')[0], raw.ERR_UNSUP, 'a reply')
    pair.equal(client.ask(b'')[0], raw.REP_ACK, 'reply to GO')


def test_beside_a_zero():
    """A zero of a client that is still connected keeps no new client out; one
    of a client that has left does.
    """
    both = pair.Pair(arbiter=False, on_partner_loss='freeze',
                     deadline=1).create()
    client = raw.Raw(both.a)
    both.b.kill()
    client.send(raw.request(raw.TRIM, 0, MIB))
    both.a.wait(ap_in_flight=1)
    raw.Raw(both.a)
    client.close()
    for option in (raw.info(), raw.go()):
        kind, text = raw.Raw(both.a, greeted=True).ask(option)
        pair.equal(kind, raw.ERR_UNKNOWN, 'reply')
        pair.contains(text.decode(), ['earlier client'], 'refusal')


def control(node):
    connection = socket.socket(socket.AF_UNIX)
    connection.settimeout(10 * pair.PATIENCE)
    node.connect_control(connection, 10)
    return connection.makefile('rwb', 0)


def test_idle_on_the_control_socket():
    node = alone(deadline=60)
    idle = [control(node) for _ in range(40)]
    pair.equal(node.ask({'command': 'status'})['status'], pair.DONE, 'status')
    answer = json.loads(idle[0].read())
    pair.contains(answer['text'], ['too many'], 'reason')
    pair.equal((answer['status'], answer['again']), (pair.FAILED, True), 'keys')


def test_crowd_on_the_control_socket():
    """Commands that evict each other all get their answers."""
    node = alone(deadline=60)
    commands = [subprocess.Popen(
        [pair.TWINLOG, *words, '--control', node.control, '--timeout', '60'],
        stdout=subprocess.DEVNULL, preexec_fn=pair.die_with_parent)
        for words in [['wait', '--for', 'Secondary']] * 48 + [['status']] * 16]
    pair.equal({one.wait() for one in commands[48:]}, {pair.DONE}, 'status')
    pair.stays(lambda: all(one.poll() is None for one in commands[:48]), 1,
               'a wait has given up')
    node.twinlog('demote', expect=pair.DONE)
    pair.equal({one.wait() for one in commands}, {pair.DONE}, 'the waits')


def test_stalled_on_the_control_socket():
    """A connection may be idle between requests, not before or within one."""
    node = alone(deadline=SHORT)
    idle = control(node)
    idle.write(b'{}\n')
    idle.readline()
    silent, halfway = control(node), control(node)
    halfway.write(b'{"command":')
    for connection in (silent, halfway):
        pair.equal(json.loads(connection.read())['status'], pair.TIMED_OUT,
                   'status')
    idle.write(b'{}\n')
    pair.equal(json.loads(idle.readline())['status'], pair.USAGE, 'status')


def test_many_control_requests():
    """They take turns with another client's, and each has its answer."""
    node = alone(deadline=60)
    many, other = control(node), control(node)
    for connection in (many, other):
        connection.write(b'{}\n')
        connection.readline()
    node.pause()
    many.write(b'{}\n' * 100 + b'{"command":"demote"}\n')
    other.write(b'{"command":"status"}\n')
    node.resume()
    pair.equal(json.loads(other.readline())['node']['role'], 'Primary', 'role')
    pair.equal([json.loads(many.readline())['status'] for _ in range(101)],
               [pair.USAGE] * 100 + [pair.DONE], 'answers')


if __name__ == '__main__':
    pair.main(test_half_closed, test_half_closed_and_reading, test_stalled,
              test_idle_handshakes, test_many_options, test_beside_a_zero,
              test_idle_on_the_control_socket, test_crowd_on_the_control_socket,
              test_stalled_on_the_control_socket, test_many_control_requests)
