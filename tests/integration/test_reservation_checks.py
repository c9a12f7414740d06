"""The stand-in disks answer as the real targets of vm-targets do."""

import os

from lib import file_disks, pair, reservation_checks
from lib.pair import check, contains, equal
from lib.reservation_checks import SENDERS, differences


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


def test_library():
    equal(list(differences(Library(), 'stand-in')), [], 'steps')


def test_difference_is_found():
    contains(next(differences(Library(enforces=False), 'stand-in')),
             'b write: good, expected conflict', 'a disk that refuses no write')


if __name__ == '__main__':
    pair.main(test_library, test_difference_is_found)
