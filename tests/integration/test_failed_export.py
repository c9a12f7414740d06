"""An export that fails has unshared all datasets and unmounted some, as
zpool_disable_datasets of OpenZFS does.  twinlog pools and twinlog move serve
them again.
"""

from lib import pair
from lib.pair import DONE, FAILED
from lib.pools import Machine

# canmount, mountpoint, and whether it is mounted at first.
DATASETS = {
    'tank': ('on', '/tank', True),
    'tank/by hand': ('noauto', '/tank/by hand', True),
    'tank/fstab': ('on', 'legacy', True),
    'tank/spare': ('noauto', '/tank/spare', False),
}
MOUNTED = {name for name, (_, _, mounted) in DATASETS.items() if mounted}
# A dataset is mounted while mounted/DATASET/yes exists.
ZFS = '''#!/bin/sh
cd {directory} || exit
for last; do :; done
case $1 in
  mount | --source)
    [ "$last" != -a ] || last=tank
    touch "mounted/$last/yes" ;;
  share) [ ! -e mounted/tank/yes ] || touch shared ;;
  list)
    [ "$last" = tank ] || exit 0
    while IFS=: read -r name canmount mountpoint; do
      [ -e "mounted/$name/yes" ] && mounted=yes || mounted=no
      case $* in
        *mounted,name*) echo "$mounted:$name" ;;
        *) echo "$mounted:$canmount:-:off:0:$mountpoint:$name:on:off:1:-:-" ;;
      esac
    done <datasets | tr : '\\t' ;;
esac
'''
BUSY = '''rm -f shared; find mounted -name yes -delete
echo "cannot unmount '/tank': pool or dataset is busy"; exit 1'''
STATUS = 'for pool in home tank; do echo "pool: $pool\n{}"; done; exit'


class Server(Machine):
    """It has the pools home and tank, and tank is busy."""

    def __init__(self, node, system='running'):
        super().__init__(node)
        self.imported('home', 'tank')
        for program in ('zfs', 'mount'):
            self.write(f'bin/{program}', ZFS.format(directory=self.directory))
        self.write('bin/systemctl', f'#!/bin/sh\necho {system}\n')
        self.write('datasets', ''.join(
            f'{name}:{canmount}:{mountpoint}\n'
            for name, (canmount, mountpoint, _) in DATASETS.items()))
        for name in DATASETS:
            self.write(f'mounted/{name}/{"yes" if name in MOUNTED else "no"}',
                       '')
        self.write('shared', '')
        self.write('status--LP', STATUS.format(self.device))
        self.write('export-tank', BUSY)

    def serves_again(self, home):
        """HOME: is the pool that could be exported to be imported again?"""
        pair.equal({name for name in DATASETS
                    if self.has(f'mounted/{name}/yes')}, MOUNTED, 'mounted')
        pair.check(self.has('shared'), 'the datasets are shared')
        pair.equal(self.told('share \n'), 1, 'runs of --share')
        pair.equal(self.has('home'), home, 'whether home is imported')


def test_leave():
    both = pair.Pair().create()
    for system, home in (('running', True), ('stopping', False)):
        a = Server(both.a, system)
        a.run('twinlog pools leave', expect=FAILED,
              says=['pool tank stays', 'is busy'])
        a.serves_again(home)
    pair.equal(both.a.get('role'), 'Primary', 'role')


def test_not_detached():
    """Both pools were exported, but another program uses the device."""
    a = Server(pair.Pair().create().a)
    a.write('export-tank', '')
    a.write('twinlog-detach', f'exit {pair.REFUSED}')
    a.run('twinlog pools leave', expect=FAILED, says=['volume stays'])
    a.serves_again(home=True)
    pair.check(a.has('tank'), 'tank is imported')


def test_hangs():
    """An export that may still end is neither repeated nor undone."""
    a = Server(pair.Pair().create().a)
    a.write('export-tank', 'rm mounted/tank/yes; hang')
    a.run('twinlog pools leave', '--timeout', '2', expect=FAILED,
          says=['may be exported later'])
    pair.equal(a.told('export tank'), 1, 'exports')
    pair.check(a.has('home') and not a.has('mounted/tank/yes'),
               'only home is served again')


def test_move():
    both = pair.Pair().create()
    a = Server(both.a)
    a.run('twinlog move', '--pool', 'home,tank', expect=FAILED,
          says=['nothing has moved'])
    a.serves_again(home=True)
    # A secondary imports nothing: it does not have the log.
    both.a.twinlog('switchover', expect=DONE)
    for script, *options in (('twinlog move', '--pool', 'home,tank'),
                             ('twinlog pools leave',)):
        a = Server(both.a)
        a.run(script, *options, expect=FAILED)
        a.serves_again(home=False)


if __name__ == '__main__':
    pair.main(test_leave, test_not_detached, test_hangs, test_move)
