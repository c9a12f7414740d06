"""Files of a running node that somebody removes: made again where that can be,
else the node says so, at once.
"""

import fcntl
import os
import shutil
import socket

from lib import pair

AGAIN = 'has been recreated'


def apart(node, *names):
    """Give NODE a directory for each of these files, which may be removed."""
    for name in names:
        directory = node.path(name)
        path = os.path.join(directory, 'file')
        node.parameters[name] = path
        setattr(node, name, path)


def answers(path):
    with socket.socket(socket.AF_UNIX) as client:
        return client.connect_ex(path) == 0


def test_own_sockets():
    node = pair.Pair().a
    apart(node, 'control', 'nbd')
    node.start()
    for key, name in (('control', 'control socket'), ('nbd', 'NBD socket')):
        path = node.parameters[key]
        for remove, what in ((os.unlink, path),
                             (shutil.rmtree, os.path.dirname(path))):
            since = len(node.log())
            remove(what)
            pair.wait_for(lambda at=path: answers(at), f'{key} answers again')
            pair.equal(os.stat(path).st_mode & 0o777, 0o600, 'its mode')
            node.says(f'{key}=', AGAIN, since=since)
        # One that something else has taken the place of is told of.
        os.unlink(path)
        os.mkdir(path)
        node.says(f'{name} is gone', 'not a socket')
        os.rmdir(path)
        pair.wait_for(lambda at=path: answers(at), f'{key} answers again')
    node.wait(trouble='')
    node.terminate()
    for path in (node.control, node.nbd):
        pair.check(not os.path.exists(path), f'{path} was left')


def test_state():
    """What stood is there again, and is what a restart needs."""
    both = pair.Pair()
    node = both.b
    apart(node, 'state')
    both.create()
    with open(node.state, 'rb') as file:
        good = file.read()
    for remove in (lambda: os.unlink(node.state),
                   lambda: os.unlink(node.state + '.lock'),
                   lambda: shutil.rmtree(os.path.dirname(node.state))):
        since = len(node.log())
        remove()
        node.says('state=', AGAIN, since=since)
        with open(node.state, 'rb') as file:
            pair.equal(file.read(), good, 'the state file')
        pair.check(os.path.exists(node.state + '.lock'), 'no lock')
        pair.equal(node.get('trouble'), '', 'trouble')
    node.says(node.state + '.key', 'has been restored')
    view = node.get('view')
    node.kill()
    node.start()
    pair.check(node.get('view')['number'] >= view['number'], 'view was lost')
    both.wait_complete(both.a)


def test_taken_state():
    """The node writes nothing into the state of another one."""
    both = pair.Pair(arbiter=False)
    node = both.a
    both.create()
    lock = node.state + '.lock'
    with open(lock + '.new', 'w') as other:
        fcntl.flock(other, fcntl.LOCK_EX)
        os.rename(lock + '.new', lock)
        pair.wait_for(lambda: 'another node' in node.get('trouble'),
                      'it is told')
        with open(node.state, 'rb') as file:
            good = file.read()
        both.b.kill()
        node.wait(connection_state='Connecting')
        answer = node.twinlog('degrade', '--fenced')
        pair.contains(answer.stderr, ['another node'], 'degrade')
        with open(node.state, 'rb') as file:
            pair.equal(file.read(), good, 'the state file')
    node.wait(trouble='')
    pair.wait_for(lambda: node.twinlog('degrade', '--fenced').returncode
                  in (pair.DONE, pair.REFUSED), 'the node goes on alone')
    node.wait(copies=1, suspended=False)


def test_nbd_socket():
    """Clients go on, and others find the way again."""
    both = pair.Pair(arbiter=False).create()
    node = both.a
    client = node.connect()
    os.unlink(node.socket)
    pair.wait_for(lambda: os.path.exists(node.socket), 'it is there again')
    node.says(node.socket, 'has been restored')
    other = node.connect()
    other.pwrite(b'x' * 4096, 0)
    pair.equal(client.pread(4096, 0), b'x' * 4096, 'content')
    pair.stays(lambda: node.get('trouble') == ''
               and node.log().count('been restored') == 1, 2.2, 'it is told')
    for one in (client, other):
        one.shutdown()
    node.terminate()
    pair.check(not os.path.lexists(node.socket), 'the link was left')


def test_what_cannot_be_made_again():
    both = pair.Pair(store=pair.make_directory())
    node = both.a.start()
    pair.equal(node.get('trouble'), '', 'trouble')
    with open(node.socket + '.new', 'w'):
        os.rename(node.socket + '.new', node.socket)
    for path in (node.socket, node.parameters['store'] + '.header',
                 node.parameters['store']):
        if path != node.socket:
            os.unlink(path)
        pair.wait_for(lambda: f'{path} was removed' in node.get('trouble'),
                      f'the node tells of {path}')
        node.says(path, 'was removed')


if __name__ == '__main__':
    pair.main(test_own_sockets, test_state, test_taken_state, test_nbd_socket,
              test_what_cannot_be_made_again)
