"""Fsynced files in datasets of the pool tank that no takeover mounts."""

from lib.pair import equal, wait_for
from lib.vm import write_through
from lib.vm.machines import SLOW

FILES = 20


def mount(machine, names):
    machine.run(f'for d in {" ".join(names)}; do mkdir -p /run/m/$d &&'
                ' mount -i -t zfs tank/$d /run/m/$d || exit; done')


def unmount(machine):
    machine.run('umount /run/m/* && rmdir /run/m/*')


def write(machine, names, text):
    """The first fsync of a dataset commits a transaction group.  So does each
    offline that ZFS refuses to the agent."""
    each = f'set -e; for d in {" ".join(names)}; do cd /run/m/$d;'

    def written():
        machine.run(f'{each} rm -f {text}*; echo >start; sync start; done;'
                    ' zpool sync')
        txg = write_through.txg(machine)
        machine.run(f'{each} for n in $(seq {FILES}); do echo {text} >{text}$n;'
                    f' done; sync {text}* .; done')
        return write_through.txg(machine) == txg
    mount(machine, names)
    wait_for(written, 'the files stay in the intent log', SLOW / 4)


def has_files(machine, names, text):
    mount(machine, names)
    equal({name: int(machine.text(
        f'grep -lsx {text} /run/m/{name}/* | wc -l')) for name in names},
        dict.fromkeys(names, FILES), 'the files')
    unmount(machine)
