"""The recipes of twinlog-nfs(7) for Samba, tgt and a short lease, as printed.
Writes that were acknowledged but never flushed survive a power cut.  Then
twinlog check must name the unsafe settings of the real servers.
"""

import json
from pathlib import Path

from lib import pair, printed
from lib.packaged import outside
from lib.pair import check, contains, equal
from lib.vm import nfs, storage, takeover, write_through
from lib.vm.site import Site

TARGET = f'twinlog-serving@{storage.VOLUME}.target'
ZVOLS = ('www0', 'log0')  # as a scsi_id, both names would be read as 0
SIZE = 65536  # bytes that each client writes
CONFIGFS = '/sys/kernel/config'
UNSAFE = f'''set -e
zfs create -o sync=disabled 'tank/my vms'; zfs create 'tank/my vms/one'
zfs create -V 8M 'tank/lio disk'; zfs create -V 8M tank/nvme
zfs create -V 8M -o sync=always tank/cached
zfs create -o sharenfs=rw,async tank/nfs; zfs create tank/other
zfs inherit sync tank/data; zvol_wait
exportfs -o rw,async 192.0.2.3:/tank/other
echo 1 >{storage.PARAMETERS}/zil_replay_disable
tgtadm --op new --mode logicalunit --tid 1 --lun 9 -b /dev/zvol/tank/cached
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
         'run zfs set sharenfs=rw,sync tank/nfs', '/tank/other to 192.0.2.3',
         'Samba exports tank/data ', 'LIO exports tank/lio disk ',
         'LIO exports tank/other ', 'nvmet exports tank/nvme ',
         'tgt exports tank/cached through the page cache')


def recipe(heading, number, zvol='disk0'):
    text = printed.examples('twinlog-nfs', heading)[number]
    return text.replace('disk0', zvol).replace(':tank>', f':{zvol}>')


def install(site):
    work = Path(pair.make_directory())
    (work / 'status').write_bytes(site.a.run('cat /var/lib/dpkg/status').output)
    outside(f'{pair.SOURCE}/tests/vm/more-packages', work / 'status',
            work / 'tar', 'tgt', 'samba', 'smbclient')

    def prepare(machine):
        machine.run('tar -C / -x --skip-old-files --keep-directory-symlink &&'
                    ' mkdir -p /run/samba /etc/nfs.conf.d',
                    data=(work / 'tar').read_bytes())
        machine.write('/etc/nfs.conf.d/times.conf',
                      recipe('Lease and grace times', 0))
        write_through.hold_txgs(machine)
    takeover.each(site.nodes, prepare)


def add_services(machine):
    machine.write('/etc/samba/smb.conf',
                  recipe('Samba', 0) + recipe('Samba', 1))
    machine.write('/etc/tgt/conf.d/tank.conf', ''.join(
        recipe('An iSCSI target', 0, zvol) for zvol in ZVOLS))
    for service, more in (('smbd', ''), ('tgt', 'ExecStartPre=zvol_wait')):
        directory = f'/etc/systemd/system/{service}.service.d'
        machine.run(f'mkdir -p {directory}')
        machine.write(f'{directory}/override.conf', '[Unit]\nBefore=twinlog-'
                      f'address@{storage.VOLUME}.service\n[Service]\n{more}\n')
        machine.run('set -e\n' + recipe('ADDING A SERVICE', 0)
                    .replace('SERVICE', service))
    machine.run('sync -f /etc')


def set_up_pool(machine):
    """The services start once, after all three recipes."""
    start = f'systemctl start {TARGET}\n'
    script = [f'zfs create -V 8M tank/{zvol}\n' for zvol in ZVOLS]
    script += [recipe('An iSCSI target', 1, zvol) for zvol in ZVOLS]
    script += [recipe('Samba', 2).replace(
        'smbpasswd -a USER', r'printf "lab\nlab\n" | smbpasswd -s -a root')]
    machine.run('set -e\n' + ''.join(script).replace(start, '') + start)


def log_in(site, number):
    """The client's disk."""
    site.client.run(
        'modprobe -a crc32c_generic iscsi_tcp sd_mod; iscsistart -i'
        f' iqn.2026-01.org.example:c -t iqn.2026-01.org.example:{ZVOLS[number]}'
        f' -g 1 -a {site.floating}')
    site.client.wait(f'test -b /dev/sd{"ab"[number]}', 120)
    return f'sd{"ab"[number]}'


def identities(machine):
    return machine.text('tgtadm --mode target --op show |'
                        ' grep -E "SCSI ID: [0-9a-f]{31}$"').split()[2::3]


def warnings(machine):
    answer = json.loads(machine.run(f'twinlog check {storage.VOLUME} --json',
                                    may_fail=True).output)['takeover']
    return [warning['text'] for warning in answer['warnings']
            if warning['reason'] == 'early-ack']


def test_recipes():
    site = takeover.install(Site())
    a, b = site.nodes
    install(site)
    bystanders = nfs.Bystanders(site.client, locks=False)
    takeover.set_up(site)
    takeover.each(site.nodes, add_services)
    set_up_pool(a)
    equal(a.text('cd /proc/fs/nfsd; cat nfsv4leasetime nfsv4gracetime')
          .split(), ['10', '60'], 'the lease and the grace period')
    disks = [log_in(site, number) for number in range(len(ZVOLS))]
    wwids = {site.client.text(f'cat /sys/block/{disk}/device/wwid')
             for disk in disks}
    before = identities(a)
    equal(wwids, {f'naa.6{digits}' for digits in before}, 'the WWIDs')
    equal(len(wwids), len(ZVOLS), f'different WWIDs in {wwids}')
    equal(warnings(a), [], 'warnings about the recipes')
    bystanders.await_expiry(a, takeover.SERVICES['serve-nfs'])
    takeover.await_ready(a)
    takeover.await_log(a)

    # The file exists on the disks, but its data has no flush.
    a.run(f'touch {storage.DATA}/smb && zpool sync')
    b.run(f'head -c {SIZE} /dev/zero | tr "\\0" Z | smbclient -U root%lab'
          f' -s /dev/null //{site.floating}/data -c "put - smb"')
    site.client.run(f'fio --name=iscsi --filename=/dev/{disks[0]} --rw=write'
                    f' --direct=1 --size={SIZE} --buffer_pattern=0x5a')
    a.power_cut()
    takeover.await_service(b)
    for path in (f'{storage.DATA}/smb', f'/dev/zvol/tank/{ZVOLS[0]}'):
        equal(b.run(f'head -c {SIZE} {path}').output.count(b'Z'), SIZE,
              f'acknowledged bytes in {path}')
    equal(identities(b), before, 'the identities after the takeover')
    b.wait('grep Y /proc/fs/nfsd/v4_end_grace')
    bystanders.held_nobody(b)

    b.run(UNSAFE)
    named = warnings(b)
    print(*named, sep='\n', flush=True)
    contains('\n'.join(named), NAMED, 'the warnings')
    check(len(named) == len(NAMED), 'a safe setting is named')


if __name__ == '__main__':
    pair.main(test_recipes)
