"""Steps with the machines: their software, services and network."""

from lib.vm import debian, iscsi, takeover
from lib.vm.life import data_work
from lib.vm.machines import SLOW


def reboot(life):
    machine = life.standby
    resets = machine.resets
    machine.spawn('systemctl reboot', '/dev/null')
    machine.await_reset(resets + 1)
    machine.wait_up()
    life.resets[machine] += 1
    life.await_standby()


def upgrade(life):
    """As in twinlog-guide(7), up to the restart of the primary."""
    deb = debian.with_version(f'+{life.steps.total()}')
    takeover.each(life.site.nodes, lambda node: debian.by_dpkg(node, deb))
    life.standby.run(f'systemctl restart {life.standby.units("")} && twinlog'
                     f' wait {takeover.VOLUME} --for Spooled --timeout {SLOW}')
    life.await_standby()


def reinstall(life):
    """"A machine is replaced" of twinlog-recovery(7)."""
    machine = life.standby
    machine.power_cut()
    machine.make_disk()
    machine.start()
    machine.prepare()
    debian.by_dpkg(machine)
    life.configure(machine)
    iscsi.prepare([machine])
    life.active.run(f'twinlog forget-peer {takeover.VOLUME}')
    machine.run(f'systemctl enable --now {machine.units("", "-pools")}')
    life.await_standby()
    for path in life.files:
        data_work.standby_lacks(life, path)


# ---- A standby that is not in order ----

def reload(life):
    """Both files change, and the reload of the standby is forgotten."""
    machine = life.standby
    command = f'systemctl reload {machine.units("")}'
    life.deadline += 1
    takeover.each(life.site.nodes, life.configure)
    life.active.run(command)
    life.expect(lambda: machine.run(command), implies=['parameters-differ'],
                warning=f'file-differs@{machine.name}')


def no_zfs(life):
    """As after a new kernel for which DKMS has failed."""
    machine = life.standby
    module = machine.text('modinfo -n zfs')
    machine.run(f'systemctl stop zfs-zed && mv {module} /root/module')
    machine.wait('rmmod zfs')
    life.expect(lambda: machine.run(f'mv /root/module {module} && modprobe zfs'
                                    ' && systemctl start zfs-zed'),
                problem=f'no-zfs@{machine.name}')


def old_zfs(life):
    """The real module, with another name for an active feature."""
    machine = life.standby
    module = machine.text('modinfo -n zcommon 2>/dev/null || modinfo -n zfs')
    machine.run('systemctl stop zfs-zed && LC_ALL=C sed -i.new'
                f' s/com.delphix:hole_birth/org.example:hole_birth/g {module}')
    machine.wait(f'modprobe -r zfs $(modinfo -F name {module}) && modprobe zfs'
                 ' && ls /sys/module/zfs/features.pool/org.example:*')

    def upgrade_zfs():
        machine.run(f'mv {module}.new {module}')
        reboot(life)
    life.expect(upgrade_zfs, problem=f'feature-missing@{machine.name}',
                names='hole_birth')


def no_agent(life):
    machine = life.standby
    unit = machine.units('-pools')
    machine.run(f'systemctl disable --now {unit}')

    def enable():
        machine.run(f'systemctl enable --now {unit}')
        life.await_standby()
    life.expect(enable, problem=f'no-agent@{machine.name}',
                implies=['not-fresh', f'not-enabled@{machine.name}',
                         'unreserved', 'not-held'])


def no_nfs(life):
    machine = life.standby
    machine.run('mv /usr/sbin/rpc.mountd /root')
    life.expect(lambda: machine.run('mv /root/rpc.mountd /usr/sbin'),
                problem=f'services@{machine.name}', names='rpc.mountd')


def importer(life):
    """The unit that Proxmox VE enables for a new pool."""
    machine = life.standby
    machine.write('/etc/systemd/system/zfs-import@.service',
                  '[Service]\nType=oneshot\nExecStart=zpool import -N %I\n'
                  '[Install]\nWantedBy=zfs-import.target\n')
    machine.run('systemctl enable zfs-import@tank')
    life.expect(lambda: machine.run('systemctl disable zfs-import@tank'),
                warning=f'importer@{machine.name}', names='zfs-import@tank')


# ---- The service, which must return without help ----

def restart_network(life):
    takeover.each(life.site.nodes, lambda node: node.restart_network())
    life.load.await_progress()
    life.await_end_of('service-down')
    life.await_standby()


def stop_nfsd(life):
    life.active.run('rpc.nfsd 0')
    life.load.await_progress()
    life.await_end_of('service-down')


def lose_port(life):
    """One port of each bond."""
    def link(up):
        for machine in life.site.nodes:
            machine.link(up)
    link(False)
    life.expect(lambda: link(True), lasts=True)
