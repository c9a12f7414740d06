"""ZFS on a sealed volume: rules W3 and W6.  One small machine, whose agent runs
only on command, so that nothing undoes a manual zpool command in time.
"""

from lib import pair
from lib.pair import equal
from lib.vm import storage
from lib.vm.machines import Lab
from lib.vm.storage import ADDRESSES, DATA, NAME, VOLUME

FILE = f'/etc/twinlog/{VOLUME}.conf'
SETTINGS = f'''name = {VOLUME}
size = {storage.SIZE}M
node = a
listen = {ADDRESSES['a']}
peer = {ADDRESSES['b']}
arbiter = arbiter
takeover = /bin/true
deadline = 30
busy-poll = 0
'''
OPTIONS = f'--config {FILE} --search /dev/vda1 --share ""'
FILES = 50


def start(machine):
    machine.start()
    machine.run(f'mkdir -p /etc/twinlog && cat >{FILE}', data=SETTINGS.encode())
    machine.spawn(f'nbdkit -f --unix {storage.NBDKIT_SOCKET} twinlog'
                  f' config={FILE}', storage.NODE_LOG)
    machine.wait('twinlog status')


def typed(machine, command, may_fail=False):
    """The state of the log afterwards."""
    said = machine.text(f'{command} 2>&1' + ('; true' if may_fail else ''))
    state = storage.log_of_pool(machine)[0]
    print(f'{command}: {state}\n{said}', flush=True)
    return state


def write_through(machine):
    equal(typed(machine, f'touch /run/twinlog-{VOLUME}.write-through &&'
                f' twinlog pools prepare {VOLUME} {OPTIONS}'), 'OFFLINE',
          'the log')


def test_power_cut():
    a = Lab().a
    start(a)
    storage.twinlog(a, f'create {VOLUME} --alone')
    storage.attach(a)
    storage.create_pool(a)
    write_through(a)
    equal(typed(a, f'zpool online tank {NAME}', True), 'FAULTED', 'the log')
    equal(typed(a, 'zpool clear tank', True), 'FAULTED', 'the log')
    a.run(f'echo 3600 >{storage.PARAMETERS}/zfs_txg_timeout && cd {DATA} &&'
          ' touch first && sync first && zpool sync &&'
          f' for n in $(seq {FILES}); do echo kept >file$n; done &&'
          ' sync file* .')
    a.power_cut()

    start(a)
    equal(typed(a, f'twinlog failover {VOLUME} --fenced {OPTIONS}'), 'FAULTED',
          'the log')
    kept = int(a.text(f'grep -lx kept {DATA}/file* | wc -l'))
    print(f'{kept} of {FILES} files are kept', flush=True)
    equal(kept, FILES, 'files')
    write_through(a)
    print(a.text('zpool status -P tank; ls /dev/disk/by-id'))


if __name__ == '__main__':
    pair.main(test_power_cut)
