"""The stand-in disks answer as the real targets of vm-targets do."""

import os

from lib import file_disks, pair, reservation_checks
from lib.pair import check, contains, equal
from lib.reservation_checks import SENDERS, differences

OPTIONS = {1: '-R', 3: '-C', 4: '-P', 5: '-A', 6: '-I'}  # by service action
STATUSES = {0: 'good', 5: 'illegal', 6: 'attention', 24: 'conflict'}


class Library(reservation_checks.Scsi):
    """Each sender has a file of its own, and all share one state."""

    def __init__(self, **state):
        directory = pair.make_directory()
        self.disks = [file_disks.Disk(f'{directory}/{sender}')
                      for sender in SENDERS]
        for disk in self.disks[1:]:
            os.unlink(disk.scsi)
            os.link(self.disks[0].scsi, disk.scsi)
        self.disks[0].change(paths=dict(zip(SENDERS, SENDERS)), **state)
        super().__init__([disk.path for disk in self.disks], self.raw_command)

    def program(self, sender, *words, **keywords):
        return pair.run(words, **keywords,
                        env={**os.environ, **file_disks.stand_ins(sender)})

    def raw_command(self, text):
        done = self.program('a', reservation_checks.PROGRAM, input=text,
                            stdin=None)
        check(done.returncode == 0, done.stderr)
        return done.stdout

    def reset(self):
        self.disks[0].change(keys={}, holder=None, attention={})


class SgPersist(Library):
    """The stand-in of sg_persist sends the changes for which it has options."""

    def send(self, requests):
        return [self.send_one(*request) for request in requests]

    def send_one(self, sender, direction, command, data):
        if command[0] != 0x5f or command[1] not in OPTIONS:
            return super().send([(sender, direction, command, data)])[0]
        done = self.program(
            sender, 'sg_persist', '-n', '-o', OPTIONS[command[1]],
            '-K', data[:8].hex(), '-S', data[8:16].hex(),
            *['-T', '5'] * bool(command[2]), *['-Z'] * data[20],
            self.devices[sender])
        return STATUSES.get(done.returncode, done.stderr), b''


def test_library():
    equal(list(differences(Library(), 'stand-in')), [], 'steps')


def test_sg_persist():
    equal(list(differences(SgPersist(), 'stand-in')), [], 'steps')


def test_difference_is_found():
    contains(next(differences(Library(enforces=False), 'stand-in')),
             'b write: good, expected conflict', 'a disk that refuses no write')


if __name__ == '__main__':
    pair.main(test_library, test_sg_persist, test_difference_is_found)
