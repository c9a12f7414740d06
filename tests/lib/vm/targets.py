"""Linux's own targets in a guest: LIO over iSCSI, and nvmet over TCP.

The guest boots the kernel of tests/vm/array-kernel.  Each target exports
STORES, a dictionary from the number of a LUN or namespace to a block device.
"""

import os

from lib import pair
from lib.vm import machines, scsi

BUILDER = os.path.join(pair.SOURCE, 'tests/vm/array-kernel')
LIO, NVMET = '/sys/kernel/config/target', '/sys/kernel/config/nvmet'
PR_DIRECTORY = '/etc/target/pr'  # LIO stores APTPL reservations there
ALUA = {'active': 0, 'non-optimized': 1, 'standby': 2, 'unavailable': 3,
        'transitioning': 15}
NVME_PORT = 4420


def build(lab):
    """array.vmlinuz and array.initrd, in the lab's directory."""
    built = pair.run([BUILDER, lab.directory], timeout=3600)
    pair.check(built.returncode == 0, f'{BUILDER}: {built.stderr.strip()}')


class Machine(machines.Machine):

    kernel = 'array.vmlinuz'
    initrd = 'array.initrd'
    cpu = machines.CHEAP_CPU
    # With high resolution, this kernel programs the emulated timer at each
    # context switch.
    kernel_options = machines.CHEAP_OPTIONS + ' highres=off'


def iqn(name):
    return f'iqn.2000-01.test:{name}'


def nqn(name):
    return f'nqn.2000-01.test:{name}'


class Lio:
    """Each path is a target port in its own ALUA group.  The disks have the
    names of `scsi.by_id`."""

    def __init__(self, guest, address, name, stores):
        self.guest, self.address, self.name = guest, address, name
        self.units = {lun: f'{LIO}/core/iblock_0/d{lun}' for lun in stores}
        self.paths = 0
        lines = [f'''set -e; mkdir -p {PR_DIRECTORY}
            modprobe -a configfs target_core_iblock iscsi_target_mod
            [ -d {LIO} ] || mount -t configfs none /sys/kernel/config
            mkdir -p {LIO}/iscsi''']
        for lun, unit in self.units.items():
            lines.append(f'''mkdir -p {unit}; cd {unit}
                echo udev_path={stores[lun]} >control; echo 1 >enable
                echo 0 >wwn/company_id
                echo {scsi.by_id(lun)[-25:]} >wwn/vpd_unit_serial''')
        guest.run('\n'.join(lines))

    def target(self, path):
        return iqn(f'{self.name}-{path}')

    def add_path(self, *hosts):
        """Its number, from 0.  A host may stand still and keep its session."""
        path, self.paths = self.paths, self.paths + 1
        port = f'{LIO}/iscsi/{self.target(path)}/tpgt_1'
        lines = ['set -e', f'mkdir -p {port}/np/{self.address}:3260']
        for lun, unit in self.units.items():
            lines.append(f'''mkdir {unit}/alua/g{path}; cd {unit}/alua/g{path}
                echo {path + 1} >tg_pt_gp_id
                echo 1 >alua_access_type; echo 0 >alua_access_state
                echo 0 >nonop_delay_msecs
                cd {port}; mkdir lun/lun_{lun}; ln -s {unit} lun/lun_{lun}/disk
                echo g{path} >lun/lun_{lun}/alua_tg_pt_gp
                for host in {" ".join(map(iqn, hosts))}; do
                  mkdir -p acls/$host/lun_{lun}
                  ln -s {port}/lun/lun_{lun} acls/$host/lun_{lun}/disk
                  echo 0 >acls/$host/attrib/nopin_timeout
                done''')
        lines.append('echo 0 >attrib/authentication; echo 1 >enable')
        self.guest.run('\n'.join(lines))
        return path

    def alua(self, path, state):
        """STATE is a key of ALUA."""
        self.guest.run(' && '.join(
            f'echo {ALUA[state]} >{unit}/alua/g{path}/alua_access_state'
            for unit in self.units.values()))


class Nvmet:
    """One subsystem.  A registration belongs to a host, not to a path."""

    def __init__(self, guest, address, name, stores):
        self.address, self.name = address, nqn(name)
        system = f'{NVMET}/subsystems/{self.name}'
        lines = [f'''set -e; modprobe -a configfs nvmet_tcp
            [ -d {NVMET} ] || mount -t configfs none /sys/kernel/config
            if mkdir {NVMET}/ports/1 2>/dev/null; then
              cd {NVMET}/ports/1; echo tcp >addr_trtype; echo ipv4 >addr_adrfam
              echo {address} >addr_traddr; echo {NVME_PORT} >addr_trsvcid
            fi
            mkdir {system}; echo 1 >{system}/attr_allow_any_host''']
        for number, store in stores.items():
            lines.append(f'''mkdir {system}/namespaces/{number}
                cd {system}/namespaces/{number}; echo -n {store} >device_path
                echo {self.uuid(number)} >device_uuid
                echo 1 >resv_enable; echo 1 >enable''')
        lines.append(f'ln -s {system} {NVMET}/ports/1/subsystems/')
        guest.run('\n'.join(lines))

    @staticmethod
    def uuid(number):
        return f'00000000-0000-4000-9000-{number:012x}'

    def connect(self, host):
        """The command that gives HOST, a hexadecimal digit, a controller.  The
        host may stand still and keep it."""
        return (f'echo transport=tcp,traddr={self.address},trsvcid={NVME_PORT},'
                f'nqn={self.name},hostnqn={nqn(host)},keep_alive_tmo=900,'
                f'hostid=00000000-0000-4000-8000-{host * 12},duplicate_connect'
                ' >/dev/nvme-fabrics')
