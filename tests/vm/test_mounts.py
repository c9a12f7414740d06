"""With real ZFS and NFS, a move and a takeover mount and export exactly what
was mounted and exported before, and the check names what they cannot carry.

test_many prints the times for 256 datasets, and judges only what is served.
"""

import time

from lib import pair
from lib.pair import contains, equal
from lib.vm import takeover
from lib.vm.site import Site
from lib.vm.storage import VOLUME

REASONS = ('extra-mount', 'extra-export', 'local-export', 'own-address',
           'host-differs', 'dataset-unmounted', 'fstab')
CARRIED = f"""set -e
zfs create -o canmount=noauto -o {Site.share} tank/hand
zfs mount tank/hand; zfs share tank/hand; zfs create tank/hand/child
zfs create -o canmount=noauto tank/hand/idle
zfs create -o canmount=noauto 'tank/read only'; zfs mount -o ro 'tank/read only'
zfs create -u -o {Site.share} tank/closed; zfs create -u tank/closed/child
exec 3>/tank/hand/open; echo deleted >&3; rm /tank/hand/open
zfs snapshot tank/hand@1; exec 3>&-; zfs snapshot tank/hand@2
zfs send tank/hand@1 | zfs receive -u tank/replica
zfs create -u -o mountpoint=/var/lib tank/backup
zfs create -o mountpoint=/home -o {Site.share} tank/home
zfs create -o sharenfs=rw,anonuid=nobody tank/bad-line
zfs create tank/listed; zfs create tank/keys; printf %064d 7 >/tank/keys/key
zfs create -o encryption=on -o keyformat=hex -o {Site.share} \\
  -o keylocation=file:///tank/keys/key tank/secret
ln -s /tank/keys/key /tank/keys/link
zfs create -o encryption=on -o keyformat=hex -o {Site.share} \\
  -o keylocation=file:///tank/keys/link tank/linked
echo '/tank/listed {Site.clients}(ro,no_subtree_check)' >/tank/site.exports
"""
LINK = ('mkdir -p /etc/exports.d && ln -s /tank/site.exports /etc/exports.d &&'
        ' sync -f /etc')
LOCAL = f"""set -e; truncate -s 100M /var/tmp/local
zpool create -o cachefile=none local /var/tmp/local
zfs create -u -o {Site.share} local/backup
"""
MANY = f"""set -e; zfs create -u tank/u; zfs create -u tank/u/g0
for n in $(seq 15); do zfs create -u tank/u/g0/user$n & done; wait
zfs snapshot -r tank/u/g0@0; zfs send -R tank/u/g0@0 >/run/stream
for n in $(seq 15); do zfs receive -u tank/u/g$n </run/stream & done; wait
zfs set {Site.share} tank/u; zfs mount -a; zfs share -a
"""


def served(machine):
    return machine.text('{ grep "^tank\\|^local/" /proc/self/mounts;'
                        ' exportfs -s; } | sort')


def serves(machine, expected, what):
    changed = set(served(machine).splitlines()) ^ set(expected.splitlines())
    equal(sorted(changed), [], f'the changed mounts and exports after {what}')


def carries(site):
    a, b = site.nodes
    takeover.each(site.nodes, lambda machine: machine.run(LINK))
    b.run(LOCAL)
    a.run(CARRIED)
    a.wait('exportfs -s | grep /tank/linked')
    a.run('zfs unshare tank/hand/child')
    contains('\n'.join(takeover.warnings(a, *REASONS)),
             ['sharenfs of tank/hand/child'], 'the warnings')
    a.run('zfs share tank/hand/child')
    a.wait('exportfs -s | grep /tank/hand/child')
    equal(takeover.warnings(a, *REASONS), [], 'the warnings after the remedies')
    before = served(a)
    print(before, flush=True)
    b.run(f'mount -t nfs -o hard,vers=4.2 {site.floating}:/home /home')
    a.run(f'twinlog move {VOLUME}')
    takeover.await_ready(b)
    serves(b, before, 'a move')
    equal(takeover.warnings(b, *REASONS), [], 'the warnings after a move')

    b.run('zfs share tank/closed')
    b.wait('exportfs -s | grep /tank/closed')  # it may follow the bad line
    before = served(b)
    # The bad line costs an export, so this unmount is not noted.
    b.run("zfs unmount 'tank/read only'")
    b.wait('test -z "$(zfs get -H -s local twinlog:mounted tank/closed)" &&'
           ' zpool sync')
    a.run(f'mount -t nfs -o hard,vers=4.2 {site.floating}:/home /home')
    b.power_cut()
    takeover.await_service(a)
    serves(a, before, 'a takeover')
    a.wait(f'journalctl -u twinlog-pools@{VOLUME} | grep "replayed the"')
    a.run('zfs send -i @1 tank/hand@2 | zfs receive -u tank/replica')


def test_mounts():
    site = takeover.install(Site())
    takeover.set_up(site)
    carries(site)


def test_many():
    site = takeover.install(Site())
    takeover.set_up(site)
    active, standby = site.nodes
    active.run(MANY, 900)
    for left_out in ('none', 'tank/u/g3/user3'):
        if left_out != 'none':
            active.run(f'zfs set sharenfs=off {left_out} && exportfs -r &&'
                       f' zfs unmount {left_out}')
        takeover.warnings(active)
        active.run('zpool sync')
        before, began = served(active), time.monotonic()
        active.power_cut()
        takeover.await_service(standby)
        line = pair.wait_for(
            lambda one=standby, since=began: site.journal.find(
                one.name, takeover.TOOK_OVER, since), 'the times', 60)
        print(f'left out: {left_out}; {line.text}', flush=True)
        serves(standby, before, 'a takeover')
        active.start()
        active, standby = standby, active
        takeover.await_pair(active)
        takeover.await_log(active)


if __name__ == '__main__':
    pair.main(test_mounts, test_many)
