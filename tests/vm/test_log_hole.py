"""After a failed log write, ZFS acknowledges writes that no replay finds.  Each
test has a fault, writers that begin after it, and a power cut as soon as ZFS
acknowledges again, or after any timeout would have expired."""

import time

from lib import pair
from lib.pair import check, contains, equal
from lib.vm import storage
from lib.vm.attached import kill_node
from lib.vm.machines import Lab

DEADLINE = 6
OBSERVED = 30  # seconds
PLAIN = f'nbd-client -unix %s {storage.DEVICE} -b 4096 -timeout 10'
LOSSLESS = {'spool': '/var/lib/twinlog/slog0.spool'}


def start(**parameters):
    """The disk is slow, so that a transaction group takes seconds."""
    lab = Lab(iops='1000,throttling.bps-write=10000000').start()
    storage.create_pair(lab, deadline=DEADLINE, **parameters)
    return lab


def serve(machine, log=storage.NAME):
    storage.create_pool(machine, log)
    machine.run('zfs set compression=off tank')
    storage.start_shared_writer(machine, 'early')
    storage.more_files(machine, 'at first', 10)


def cut_power_in_the_hole(machine):
    """Did the log return an error?"""
    def failed():
        return 'error, dev nbd' in machine.text('dmesg')

    storage.keep_pool_busy(machine)
    storage.start_late_writers(machine, 'late')
    end = time.monotonic() + OBSERVED
    while not (errors := failed()) and time.monotonic() < end:
        time.sleep(0.2)
    if errors:
        storage.more_files(machine, 'after the error', 3)
    machine.power_cut()
    return errors


def fails_over(lab):
    errors = cut_power_in_the_hole(lab.a)
    storage.fail_over(lab.b)
    storage.nothing_is_lost(lab.b)
    check(not errors, 'the log returned an error')


def test_cable():
    """Plain nbd-client with a timeout, on nbdkit's socket."""
    lab = start()
    lab.a.run(PLAIN % storage.NBDKIT_SOCKET)
    serve(lab.a, storage.DEVICE)
    lab.cable('down')
    fails_over(lab)


def test_explicit_error():
    """The window that the manual names.  How much it costs depends on time."""
    lab = start(on_partner_loss='error')
    storage.attach(lab.a)
    serve(lab.a)
    lab.cable('down')
    check(cut_power_in_the_hole(lab.a), 'the log returns errors')
    storage.fail_over(lab.b)
    storage.judge(lab.b)


def test_node_dies():
    """The device was attached before it was a log."""
    lab = start()
    storage.attach(lab.a, '--reconnect 1')
    serve(lab.a)
    lab.a.run('sleep 3; kill -KILL $(pidof nbdkit)')
    fails_over(lab)


def test_lossless():
    """The standby's spool stalls, and both machines lose power."""
    lab = start(**LOSSLESS)
    storage.await_states(lab.a, 'Spooled', 'peer:Spooled')
    storage.attach(lab.a)
    serve(lab.a)
    lab.b.run('fsfreeze --freeze /var/lib/twinlog')
    check(not cut_power_in_the_hole(lab.a), 'the log returned an error')
    lab.b.power_cut()
    lab.start()
    for machine in lab.nodes:
        storage.start_node(machine, deadline=DEADLINE, **LOSSLESS)
    lab.a.wait(f'twinlog promote {storage.VOLUME} --restored')
    storage.attach(lab.a)
    storage.import_pool(lab.a)
    storage.nothing_is_lost(lab.a)


def test_ways_out():
    """With several connections, the pool continues when the cable is back, and
    without its log."""
    lab = start()
    lab.a.run(PLAIN % storage.SOCKET + ' -connections 2')
    serve(lab.a, storage.DEVICE)
    contains(storage.twinlog(lab.a, 'status --json'),
             ['"nbd-client-connections": 2'], 'status')
    lab.cable('down')
    time.sleep(65)  # the kernel's 30 seconds for each connection
    contains(storage.twinlog(lab.a, 'status'), ['requests wait'], 'status')
    lab.cable('up')
    storage.more_files(lab.a, 'with the cable')
    equal(lab.a.text('dmesg').count('error, dev nbd'), 0, 'errors of the log')
    lab.b.power_cut()
    storage.await_states(lab.a, 'Connecting')
    lab.a.run(f'nbd-client -d {storage.DEVICE} && zpool sync tank')
    storage.more_files(lab.a, 'without the log')


def test_refused():
    """A device that the node cannot make wait never works."""
    machine = Lab().a
    machine.start()
    read = f'dd if={storage.DEVICE} of=/dev/null bs=4k count=1 iflag=direct'
    for prefix, option in (('unshare -r', ''), ('', ' -nonetlink')):
        machine.run('rm -f /var/lib/twinlog/slog0*')
        storage.start_node(machine, prefix=prefix, lock='off')
        storage.twinlog(machine, f'create {storage.VOLUME} --alone')
        for socket in (storage.SOCKET, storage.NBDKIT_SOCKET):
            machine.run(f'{PLAIN % socket}{option} >/dev/null 2>&1')
            machine.wait('test $(cat /sys/block/nbd0/size) != 0')
            check(machine.run(read, may_fail=True).status, f'{socket} is read')
            contains(storage.twinlog(machine, 'status'),
                     ['nbd0 is refused', 'twinlog attach'], 'status')
            machine.run(f'nbd-client -d {storage.DEVICE}')
            machine.wait('! twinlog status | grep refused &&'
                         ' ! test -e /sys/block/nbd0/pid')
        storage.attach(machine)
        machine.run(read.replace(storage.DEVICE, storage.NAME))
        storage.detach(machine)
        kill_node(machine)


if __name__ == '__main__':
    pair.main(test_cable, test_explicit_error, test_node_dies, test_lossless,
              test_ways_out, test_refused)
