"""The datasets that a machine of lib/agents.py lists."""

from lib import agents

ZFS = agents.TELLS + '''cd "$TWINLOG_SYSROOT"
case $* in
  *encryptionroot*) cat datasets ;;
  load-key*) ! grep -q wrong etc/key ;;
esac
'''


def dataset(name, share='off', root='-', location='none', canmount='on',
            mounted='yes', key='available', point=None, overlay='on'):
    keys = (key, 'hex') if root != '-' else ('-', 'none')
    return '\t'.join((name, mounted, canmount, share, root, *keys, location,
                      point or f'/{name}', overlay, '100000\toff\t-\n'))


def has_datasets(machine, *rows):
    machine.write('datasets', ''.join(rows))
    machine.write('bin/zfs', ZFS)
    machine.write('proc/self/mounts', ''.join(
        f'{name} /{name} zfs rw 0 0\n'
        for name in ('tank', *(row.split()[0] for row in rows))))
