"""ocf:twinlog:device without a cluster.  test_actions needs TWINLOG_LINUX=6.12,
and no ZFS.
"""

from pathlib import Path

from lib import pair
from lib.pair import contains, equal
from lib.vm import storage
from lib.vm.attached import agent, kill_node, write_block
from lib.vm.machines import Lab
from lib.vm.storage import NAME, VOLUME

FAILED, NOT_RUNNING = 1, 7


def command(action, driver='auto', timeout=600):
    return f'OCF_RESKEY_volume={VOLUME} OCF_RESKEY_driver={driver}' \
           f' OCF_RESKEY_CRM_meta_timeout={timeout}000' \
           ' OCF_RESKEY_CRM_meta_interval=10000' \
           f' LD_LIBRARY_PATH=/tmp /tmp/device {action}'


def install(machine):
    program = Path(pair.BUILD, 'server/ocf/device')
    expat, = (word for word in pair.run(['ldd', program]).stdout.split()
              if '/libexpat' in word)
    for file in (program, Path(expat)):
        machine.run(f'cat >/tmp/{file.name} && chmod +x /tmp/{file.name}',
                    data=file.read_bytes())


def test_actions():
    """With both drivers."""
    machine = storage.lone_node(Lab())
    install(machine)

    def act(line, expect=0):
        result = machine.run(line, may_fail=True)
        equal(result.status, expect, f'{line}: {result.output}')
        return result.output.decode()

    for driver, device in (('nbd', f'nbd{storage.INDEX}'), ('auto', 'ublkb0')):
        monitor, stop = command('monitor', driver), command('stop', driver)
        act(monitor, NOT_RUNNING)
        for _ in range(2):
            act(command('start', driver))
        equal(machine.text(f'readlink -f {NAME}'), f'/dev/{device}', 'device')
        old = agent(machine)
        machine.run(f'kill -9 {old}')
        machine.wait(f'! kill -0 {old}')
        act(monitor)
        machine.run(f'kill -0 {agent(machine)}')
        write_block(machine)
        contains(act(f'{command("stop", driver, 12)} <{NAME} 2>&1', FAILED),
                 ['has it open'], 'a stop of a device in use')
        write_block(machine)

        # The node comes back without its data, and with another volume.
        kill_node(machine)
        machine.run('rm /var/lib/twinlog/*.state')
        storage.start_node(machine, **storage.PATIENT)
        storage.twinlog(machine, f'create {VOLUME} --alone')
        machine.wait(f'! {monitor}', 30)
        for _ in range(2):
            act(stop)
        act(monitor, NOT_RUNNING)


def test_partitions():
    """ZFS partitions the pool's disk after the standby has read its table."""
    lab = Lab().start()
    a, b = lab.nodes
    install(b)
    a.run('dd if=/dev/zero of=/dev/vda bs=1M count=2 conv=fsync')
    for machine in lab.nodes:
        machine.wait('blockdev --flushbufs /dev/vda &&'
                     ' blockdev --rereadpt /dev/vda && ! test -e /dev/vda1')
    b.run('udevadm trigger --settle /sys/block/vda &&'
          ' test -b /dev/disk/by-id/virtio-shared')
    storage.create_pair(lab, **storage.PATIENT)
    storage.attach(a)
    storage.on_whole_disks(a, 'zpool create -f -o cachefile=none -o ashift=12'
                           f' tank /dev/vda log {NAME}')
    a.run('zpool export tank')
    storage.detach(a)
    storage.twinlog(a, f'switchover {VOLUME}')
    storage.await_states(b, 'Primary')
    importing = 'zpool import -f -d /dev/disk/by-id -o cachefile=none tank'
    storage.attach(b)
    refused = b.run(importing, may_fail=True)
    equal(refused.status, FAILED, 'import without the agent')
    print(refused.output.decode(), flush=True)
    storage.detach(b)
    b.run(command('start'))
    b.run(importing)
    storage.log_is_whole(b)


if __name__ == '__main__':
    pair.main(test_actions, test_partitions)
