"""A machine for the scripts that move pools: a real node, and stand-ins for
the ZFS commands and for `twinlog attach`, which needs a kernel with NBD.
"""

import os

from lib import file_disks, pair

SCRIPTS = os.path.join(pair.SOURCE, 'scripts')
# Of a pool POOL the file POOL has its health while it is imported.  A file
# COMMAND-POOL is run first, as what goes wrong.
PROGRAM = '''#!/bin/sh
cd {directory} || exit
for pool; do :; done
[ "$pool" != 1111 ] || pool=tank # its GUID
echo "${{0##*/}} $*" >>told
hang () {{ while [ -e told ]; do sleep 0.2; done; exit 1; }}
[ ! -e "$1-$pool" ] || . "./$1-$pool"
case ${{0##*/}}\\ $1 in
  zpool\\ import)
    if [ -e "$pool" ]; then
      echo "cannot import '$pool': a pool with that name already exists" >&2
      exit 1
    fi
    echo ONLINE >"$pool" ;;
  zpool\\ export) rm "$pool" ;;
  zpool\\ list) cat "$pool" ;;
  share\\ *) ;;
esac
'''
# The command, called as `twinlog COMMAND`.  A file twinlog-COMMAND is run
# first.
TWINLOG = '''#!/bin/sh
[ ! -e "{directory}/twinlog-$1" ] || . "{directory}/twinlog-$1"
case $1 in
  attach) mkdir -p "$(dirname {device})" && : >>{device}; exit ;;
  detach) rm -f {device}; exit ;;
esac
exec {twinlog} "$@"
'''


class Machine:
    """A node, and the stand-ins beside it."""

    def __init__(self, node):
        self.node = node
        self.directory = pair.make_directory()
        self.device = f'{self.directory}/dev/disk/by-id/twinlog-slog0'
        for name in ('zpool', 'zfs', 'share'):
            self.write(f'bin/{name}', PROGRAM.format(directory=self.directory))
        self.write('bin/twinlog', TWINLOG.format(
            directory=self.directory, device=self.device, twinlog=pair.TWINLOG))

    def write(self, name, text):
        path = os.path.join(self.directory, name)
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(path, 'w', encoding='utf-8') as file:
            file.write(text)
            os.fchmod(file.fileno(), 0o755)

    def imported(self, *pools):
        for pool in pools:
            self.write(pool, 'ONLINE\n')
        return self

    def has(self, name):
        return os.path.exists(os.path.join(self.directory, name))

    def told(self, what):
        """How often the programs were told so."""
        with open(os.path.join(self.directory, 'told'),
                  encoding='utf-8') as file:
            return file.read().count(what)

    def environment(self):
        programs = os.path.join(self.directory, 'bin')
        return dict(pair.environment(), TWINLOG_SYSROOT=self.directory,
                    LD_PRELOAD=file_disks.preload(),
                    TWINLOG_COMMAND=os.path.join(programs, 'twinlog'),
                    PATH=f'{programs}:{SCRIPTS}:{os.environ["PATH"]}')

    def run(self, script, *options, expect, says=()):
        """... and the last line that it says."""
        result = pair.run(
            [*script.split(), self.node.volume, '--control', self.node.control,
             '--share', 'share', *options],
            env=self.environment())
        pair.equal(result.returncode, expect,
                   f'exit status of {script} {options}, {result.stderr}')
        last = result.stderr.splitlines()[-1]
        pair.contains(last, says, f'the last line of {result.stderr}')
        return last

    def fail_over(self, *options, **expected):
        return self.run('twinlog-failover', '--fenced', *options, **expected)
