"""The recipes of twinlog-services(7) for Samba and a short lease, with the
ordering of earlier releases.  Writes that were acknowledged but never flushed
survive a power cut.  Then twinlog check must name the servers' unsafe settings.

test_later: the recipes that add NFS and a key file to a pair that has a pool.
test_pools: the recipe for a second pool on the volume, and those that apply
from the next boot.
"""

from lib import pair, printed
from lib.pair import check, contains, equal
from lib.vm import iscsi, nfs, storage, takeover, write_through
from lib.vm.site import Site

SIZE = 65536  # bytes that the client writes
KEY, SECRET = '/root/tank.key', '/tank/secret/file'
POOLS = ('tank', 'vault')
CONFIGFS = '/sys/kernel/config'
UNSAFE = f'''set -e
zfs create -o sync=disabled 'tank/my vms'; zfs create 'tank/my vms/one'
zfs create -V 8M 'tank/lio disk'; zfs create -V 8M tank/nvme
zfs create -o sharenfs=rw,async tank/nfs; zfs create tank/other
zfs inherit sync tank/data; zvol_wait
exportfs -o rw,async 192.0.2.3:/tank/other
echo 1 >{storage.PARAMETERS}/zil_replay_disable
modprobe -a target_core_iblock target_core_file nvmet
mountpoint -q {CONFIGFS} || mount -t configfs none {CONFIGFS}
backstore() {{
  mkdir -p {CONFIGFS}/target/core/$1/one; cd {CONFIGFS}/target/core/$1/one
  echo "$2" >control; echo 1 >enable
}}
backstore iblock_0 udev_path=/dev/zvol/tank/lio+disk
backstore fileio_1 fd_dev_name=/tank/other/f,fd_dev_size=65536,fd_buffered_io=1
cd {CONFIGFS}/nvmet/subsystems; mkdir one one/namespaces/1; cd one/namespaces/1
echo /dev/zvol/tank/nvme >device_path; echo 1 >enable'''
NAMED = ('zil_replay_disable=1', "tank/my vms/one; run zfs set sync=standard '",
         'run zfs set sharenfs=rw,sync tank/nfs', '/tank/other to 192.0.2.3')
CLOSED = ('tank/data', 'tank/lio disk', 'tank/nvme', 'tank/other')


def recipe(heading, number=0):
    return printed.examples('twinlog-services', heading)[number]


def install(site):
    iscsi.unpack(site.nodes, 'samba', 'smbclient')

    def prepare(machine):
        machine.run('mkdir -p /run/samba /etc/nfs.conf.d')
        machine.write('/etc/nfs.conf.d/times.conf',
                      recipe('Lease and grace times'))
        write_through.hold_txgs(machine)
    takeover.each(site.nodes, prepare)


def add_samba(machine):
    machine.write('/etc/samba/smb.conf', recipe('SAMBA'))
    directory = '/etc/systemd/system/smbd.service.d'
    machine.run(f'mkdir -p {directory}')
    machine.write(f'{directory}/override.conf',
                  f'[Unit]\nBefore=twinlog-address@{storage.VOLUME}.service\n')
    machine.run('set -e\n' + recipe('ADDING A SERVICE')
                .replace('SERVICE', 'smbd') + 'sync -f /etc')


def set_up_pool(machine):
    machine.run('set -e\n' + recipe('SAMBA', 1).replace(
        'smbpasswd -a USER', r'printf "lab\nlab\n" | smbpasswd -s -a root'))


def test_recipes():
    site = takeover.install(Site())
    a, b = site.nodes
    install(site)
    bystanders = nfs.Bystanders(site.client, locks=False)
    takeover.set_up(site)
    takeover.each(site.nodes, add_samba)
    set_up_pool(a)
    equal(a.text('cd /proc/fs/nfsd; cat nfsv4leasetime nfsv4gracetime')
          .split(), ['10', '60'], 'the lease and the grace period')
    equal(takeover.warnings(a, 'early-ack', 'loses-writes', 'unit-down'), [],
          'warnings about the recipes')
    bystanders.await_expiry(a, takeover.SERVICES['serve-nfs'])
    takeover.await_ready(a)
    takeover.await_log(a)

    # The file exists on the disks, but its data has no flush.
    a.run(f'touch {storage.DATA}/smb && zpool sync')
    b.run(f'head -c {SIZE} /dev/zero | tr "\\0" Z | smbclient -U root%lab'
          f' -s /dev/null //{site.floating}/data -c "put - smb"')
    a.power_cut()
    takeover.await_service(b)
    equal(b.run(f'cat {storage.DATA}/smb').output.count(b'Z'), SIZE,
          'the acknowledged bytes')
    b.wait('grep Y /proc/fs/nfsd/v4_end_grace')
    bystanders.held_nobody(b)

    b.run(UNSAFE)
    named = takeover.warnings(b, 'early-ack')
    print(*named, sep='\n', flush=True)
    contains('\n'.join(named), NAMED, 'the warnings')
    check(len(named) == len(NAMED), 'a safe setting is named')
    check(takeover.warnings(b, 'loses-writes'), 'the defaults are named')
    b.run('twinlog setup tank --yes --timeout 1', may_fail=True)  # a is off
    equal(b.text('zfs get -Hro name -s local twinlog:setup.sync tank')
          .splitlines(), list(CLOSED), 'the changes of setup')
    equal(takeover.warnings(b, 'loses-writes'), [], 'losses after setup')


def test_later():
    site = takeover.install(Site())
    a, b = site.nodes
    for machine in site.nodes:
        takeover.configure(machine, serve_address=None, serve_nfs=None)
        machine.write(KEY, 'a long passphrase\n')
    takeover.create_pool(a)
    a.run(f'zfs create -o {site.share} tank/data && zfs create -o encryption=on'
          f' -o keyformat=passphrase tank/secret <{KEY}')
    takeover.create_volume(a)
    a.run(f'zpool add tank log {storage.NAME}')
    takeover.await_ready(a)
    contains(''.join(takeover.warnings(a, 'dataset-unmounted')),
             ['tank/secret'], 'the warning about the passphrase')

    lines, commands = printed.examples('twinlog-services',
                                       'Adding NFS to an existing pair')
    lines = lines.replace('192.0.2.10/24 eth0', f'{site.floating}/24 eth2')
    for machine in site.nodes:
        file = f'/etc/twinlog/{storage.VOLUME}'
        machine.run(f'cat >>{file}.conf', data=lines.encode())
        machine.write(f'{file}.paths', f'{KEY}\n')
    a.run('set -e\n' + commands
          + printed.examples('twinlog-guide', 'Encrypted datasets')[0])
    takeover.await_service(a)
    service = takeover.Service(site)
    equal(takeover.warnings(a, 'dataset-unmounted', 'path-unchecked'), [],
          'warnings about the key')
    takeover.await_ready(a)
    a.run(f'echo acknowledged | dd of={SECRET} conv=fsync status=none')
    service.pull_the_plug('a power cut')
    equal(b.text(f'cat {SECRET}'), 'acknowledged', 'the encrypted file')


def logs_are_partitions(machine):
    for number, pool in enumerate(POOLS, 1):
        machine.run(f'zpool status {pool} |'
                    f' grep -E "{storage.VOLUME}-part{number} +ONLINE"')


def tune(machine):
    machine.run(printed.examples('twinlog-guide',
                                 'Many writers of large blocks')[0])
    for unit in (f'twinlog@{storage.VOLUME}', 'twinlog-tables-'):
        folder = f'/etc/systemd/system/{unit}.service.d'
        machine.run(f'mkdir -p {folder}')
        machine.write(f'{folder}/override.conf',
                      printed.examples('twinlog-guide', 'THE UNITS')[-1])
    machine.run('sync -f /etc')


def is_tuned(machine):
    equal(machine.text(f'cat {storage.PARAMETERS}/'
                       'zfs_vdev_sync_write_max_active'), '100', 'the queue')
    node = machine.text(f'systemctl show -P MainPID twinlog@{storage.VOLUME}')
    contains(machine.text(f'cat /proc/{node}/cgroup'), '/system.slice/',
             "the node's cgroup")
    equal(machine.text(f'cut -d " " -f 19 /proc/{node}/stat'), '0',
          "the node's nice value")


def test_pools():
    """The partitions survive a takeover, and return on a blank volume."""
    site = takeover.install(Site(disks=4))
    a, b = site.nodes
    iscsi.unpack(site.nodes, 'fdisk')
    takeover.set_up(site, size='256M')
    service = takeover.Service(site)
    takeover.create_pool(a, 'vault', (4,))
    a.run('set -e\n' + printed.examples(
        'twinlog-guide', 'Several pools on one volume')[0])
    a.wait(f'twinlog check {storage.VOLUME}')
    logs_are_partitions(a)
    tune(a)

    write_through.hold_txgs(a)
    a.run('echo acknowledged | dd of=/vault/file conv=fsync status=none')
    service.begin('a power cut')
    a.power_cut()
    service.await_logged(b, takeover.TOOK_OVER)
    service.load.is_unharmed(b)
    equal(b.text('cat /vault/file'), 'acknowledged', "vault's file")

    takeover.await_state(b, 'WriteThrough')
    b.power_cut()
    b.start()
    takeover.await_service(b)
    a.start()
    takeover.await_pair(b)
    is_tuned(a)
    takeover.await_state(b, 'WriteBack')
    logs_are_partitions(b)
    equal(takeover.pools(b), dict.fromkeys(POOLS, 'ONLINE'), 'the pools')
    service.load.is_unharmed(b)


if __name__ == '__main__':
    pair.main(test_recipes, test_later, test_pools)
