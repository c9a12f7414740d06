"""File systems that mount and share, for the machines of agents.py."""

from pathlib import Path

from lib import agents, file_disks, pair

ZFS = """#!/bin/sh
case $* in *twinlog:offline*) ;; *) exec mounting_zfs "$@" ;; esac
""" + agents.ZFS
ZPOOL = f"""#!/bin/sh
[ "$1" != export ] || zfs unmount -a
{file_disks.STAND_INS}/zpool "$@" || exit
case $* in import*-N*) ;; import*) zfs mount -a ;; esac
"""


def install(site):
    pool = Path(f'{site.log}.file-systems')
    pool.write_text('{"tank": {}}')
    for machine in site.nodes:
        (machine.root / 'file-systems').symlink_to(pool)
        machine.write('bin/zfs', ZFS)
        if not (machine.root / 'bin/zpool').exists():
            machine.write('bin/zpool', ZPOOL)
        for name in ('proc/self/mounts', 'etc/exports.d/zfs.exports'):
            machine.write(name, '')
    return site


def zfs(machine, *commands):
    """The output of the last one."""
    for command in commands:
        result = pair.run([f'{machine.root}/bin/zfs', *command.split()],
                          env=machine.environment())
        pair.equal(result.returncode, 0, f'zfs {command}: {result.stderr}')
    return result.stdout


def served(machine):
    return sorted((machine.read('proc/self/mounts')
                   + machine.read('etc/exports.d/zfs.exports')).splitlines())


def notes(machine):
    return dict(map(str.split,
                    zfs(machine, 'get twinlog:mounted tank').splitlines()))
