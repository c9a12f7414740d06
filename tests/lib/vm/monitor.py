"""qemu's machine protocol (QMP), on a socket that the qemu process inherits."""

import contextlib
import json
import queue
import socket

from lib.pair import Failure, check, wait_for
from lib.vm.machines import SLOW


class Monitor:
    """For one qemu process.  One thread calls `read_until_shutdown`, and
    another one gives commands."""

    def __init__(self):
        self.ours, self.theirs = socket.socketpair()
        self.replies = queue.SimpleQueue()
        self.send('qmp_capabilities')

    def arguments(self):
        return ['-chardev', f'socket,id=monitor,fd={self.theirs.fileno()}',
                '-mon', 'chardev=monitor,mode=control']

    def send(self, name, arguments=None, **more):
        """Without waiting for the reply."""
        self.ours.sendall(json.dumps(
            {'execute': name, 'arguments': arguments or {}, **more}).encode())

    def command(self, name, arguments=None):
        self.send(name, arguments, id=name)
        try:
            reply = self.replies.get(timeout=SLOW)
        except queue.Empty:
            raise Failure(f'qemu does not answer {name}') from None
        check('return' in reply, f'qemu, {name} {arguments}: {reply}')
        return reply['return']

    def save(self, path):
        """Stop the guest, and write its RAM and devices to a file."""
        self.command('stop')
        with open(path, 'wb') as file:
            socket.send_fds(self.ours, [b' '], [file.fileno()])
        self.command('getfd', {'fdname': 'state'})
        self.command('migrate-set-parameters', {'max-bandwidth': 1 << 40})
        self.command('migrate', {'uri': 'fd:state'})

        def is_saved():
            said = self.command('query-migrate')
            check(said['status'] != 'failed', f'qemu cannot save: {said}')
            return self.command('query-status')['status'] == 'postmigrate' \
                and said['status'] == 'completed'
        wait_for(is_saved, 'qemu saves the machine', SLOW, 0.1)

    def read_until_shutdown(self):
        """qemu's reason, such as guest-reset; None if the process was killed.
        """
        with self.ours, self.ours.makefile('rb') as lines, \
                contextlib.suppress(ConnectionResetError):
            for line in lines:
                if not line.endswith(b'\n'):
                    break
                message = json.loads(line)
                if message.get('event') == 'SHUTDOWN':
                    return message['data']['reason']
                if 'id' in message:
                    self.replies.put(message)
        self.replies.put({'error': 'the process has exited'})
        return None
