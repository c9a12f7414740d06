"""The power switch behind tests/pacemaker/fence_lab."""

import socket
import threading


class Switch(threading.Thread):
    """It answers once the machine is off, and the test switches the machine on
    again.  `fenced` and `refused` have the names that it was asked for.
    """

    def __init__(self, listener, machines):
        super().__init__(daemon=True)
        self.listener = listener
        self.machines = {machine.name: machine for machine in machines}
        self.works = True
        self.fenced, self.refused = [], []
        listener.listen()
        self.start()

    def run(self):
        while True:
            try:
                connection, _ = self.listener.accept()
            except OSError:
                return
            with connection, connection.makefile() as lines:
                try:
                    self.answer(connection, lines.readline().strip())
                except OSError:
                    pass  # the machine that asked was fenced first

    def answer(self, connection, name):
        if not self.works:
            self.refused.append(name)
            return
        self.machines[name].power_cut()
        self.fenced.append(name)
        connection.sendall(b'off\n')

    def stop(self):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()
