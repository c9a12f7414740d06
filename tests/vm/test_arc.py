"""The ARC has taken the memory of a node that was away: the node can be started
all the same."""

from lib import pair
from lib.pair import check, equal
from lib.vm import storage
from lib.vm.machines import Lab

NODE = 400  # MiB


def test_arc():
    lab = Lab(memory=1024).start()
    a = lab.a
    a.run(f'echo {800 << 20} >{storage.PARAMETERS}/zfs_arc_max')
    a.run('zpool create -o cachefile=none -O compression=off tank /dev/vda1')
    a.run('dd if=/dev/urandom of=/tmp/piece bs=1M count=16')
    a.run('for i in $(seq 50); do cat /tmp/piece; done >/tank/large')
    a.run('cat /tank/large >/dev/null')
    _, available = storage.memory(a)
    print(f'{available // 1024} MiB are available without the ARC')
    check(available < NODE << 10, 'the ARC did not fill')
    storage.start_node(a, size=f'{NODE}M')
    equal(a.text("awk '/^oom_kill / { print $2 }' /proc/vmstat"), '0',
          'processes that were killed for their memory')


if __name__ == '__main__':
    pair.main(test_arc)
