"""The trial boot tells a working accelerator from a broken one."""

import time

from lib import pair
from lib.pair import check
from lib.vm import qemu
from lib.vm.machines import CHEAP_CPU, SLOW, Lab


def test_trial():
    lab = Lab()

    def boots(accel, seconds=SLOW):
        return qemu.boots(lab.directory, CHEAP_CPU, accel, seconds)
    check(boots(qemu.EMULATOR), 'the emulator fails the trial')
    check(not boots('missing'), 'QEMU exits at once, and passes')
    check(not boots(qemu.EMULATOR, 0.1), 'a slow boot passes')
    open(lab.path('initrd'), 'wb').close()
    check(not boots(qemu.EMULATOR), 'a kernel that panics passes')


def test_clock():
    """With the chosen accelerator, the guest's clock keeps the host's pace."""
    machine = Lab().a
    machine.start()

    def look():
        before = time.monotonic()
        inside = float(machine.text('cut -d " " -f 1 /proc/uptime'))
        return before, inside, time.monotonic()
    first = last = look()
    while last[0] - first[2] < 3:
        last = look()
    took = last[1] - first[1]
    least, most = last[0] - first[2], last[2] - first[0]
    check(least * 0.98 - 0.1 <= took <= most * 1.02 + 0.1,
          f'{took:.2f} s in the machine, {least:.2f} s to {most:.2f} s outside')


if __name__ == '__main__':
    pair.main(test_trial, test_clock)
