"""tests/lib/reservation_checks.txt on tgt, LIO and nvmet."""

import json

from lib import pair, reservation_checks
from lib.reservation_checks import SENDERS
from lib.vm import one_guest, scsi


class Guest(one_guest.Guest):
    """It has a session with tgtd for each sender."""

    def devices(self):
        words = [*super().devices(), '-device', 'virtio-scsi-pci']
        for number, _ in enumerate(SENDERS, 1):
            session = {**scsi.session('a', 1, number),
                       'node-name': f'lun{number}'}
            words += ['-blockdev', json.dumps(session),
                      '-device', json.dumps(scsi.device(number))]
        return words


class Lab(one_guest.Lab):
    machine = Guest
    target = None

    def start(self):
        self.target = scsi.Target(self, 1)
        self.target.export()
        return super().start()

    def stop(self):
        super().stop()
        if self.target is not None:
            self.target.stop()


def tgt(guest):
    guest.run('modprobe virtio_scsi')
    guest.wait(f'[ $(ls /dev/sd? | wc -l) = {len(SENDERS)} ]')
    return guest.text('ls /dev/sd?').split()


def paths(disk):
    return [disk.path(sender[0]) for sender in SENDERS]


def test_targets():
    guest = Lab().start()
    guest.put(reservation_checks.PROGRAM, '/bin/raw-command')
    found = []
    for name, protocol, devices in (
            ('tgt', reservation_checks.Scsi, tgt(guest)),
            ('lio', reservation_checks.Scsi, paths(one_guest.Lio(guest))),
            ('nvmet', reservation_checks.Nvme, paths(one_guest.Nvmet(guest)))):
        disk = protocol(devices, lambda text: guest.run(
            'raw-command', data=text.encode()).output.decode())
        lines = list(reservation_checks.differences(disk, name))
        print(f'  {name}: {len(lines)} differences', *lines, sep='\n',
              flush=True)
        found += lines
    pair.equal(found, [], 'steps that differ from the list')


if __name__ == '__main__':
    pair.main(test_targets)
