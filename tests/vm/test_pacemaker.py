"""The whole chain of twinlog-pacemaker(7), with the page's commands for crm or
pcs: the kernel's device, ZFS, NFS and the address.  With pcs there is a power
cut, and with crm a planned move, a reboot and a killed node.  The NFS client
loses no acknowledged write and no lock.  The pool is made after the standby has
booted, so the standby's kernel does not know the pool's partitions.
"""

import os
import re
import time

from lib import pair
from lib.pacemaker import page
from lib.pacemaker.switch import Switch
from lib.pair import contains, equal
from lib.vm import storage, takeover
from lib.vm.machines import SLOW, UBLK
from lib.vm.site import Site

ADDRESSES = {'a': '192.0.2.1', 'b': '192.0.2.2'}
SWITCH = '192.0.2.9'
# An emulated machine would spend all its time on monitor actions.
FEWER_MONITORS = r'''cibadmin --query --scope resources |
  sed -E 's/ interval="(2|3|10)s"/ interval="\10s"/' |
  cibadmin --replace --scope resources --xml-pipe'''


class ClusterSite(Site):
    """Its servers have Pacemaker, and reach a power switch."""

    switch = None

    def build(self):
        super().build()
        built = pair.run([os.path.join(pair.SOURCE, 'tests/pacemaker/disk'),
                          self.directory], timeout=3600)
        equal(built.returncode, 0, f'tests/pacemaker/disk: {built.stderr}')

    def add_switch(self):
        self.space.run('ip', 'address', 'add', f'{SWITCH}/24', 'dev', 'clients')
        listener = self.socket_inside()
        listener.bind((SWITCH, 1))
        self.switch = Switch(listener, self.nodes)

    def stop(self):
        if self.switch:
            self.switch.stop()
        super().stop()


def prepare(machine):
    """The node, and the files of the cluster that the page takes for granted.
    """
    own, other = ('10.0.0.1', '10.0.0.2')[::1 if machine.name == 'a' else -1]
    machine.write('/etc/twinlog/slog0.conf', page.configuration(
        size=f'{storage.SIZE}M', node=machine.name, listen=f'{own}:10810',
        peer=f'{other}:10810', deadline=f'{takeover.DEADLINE:g}', busy_poll=0,
        serve_address=takeover.SERVICES['serve-address']))
    machine.write('/etc/corosync/corosync.conf',
                  page.corosync(ADDRESSES, token=20000))
    machine.write('/usr/sbin/fence_lab', page.FENCE_AGENT.read_text())
    machine.run('chmod +x /usr/sbin/fence_lab')
    machine.run(page.blocks('The volume')[1])


def start_cluster(machine):
    """When nothing else keeps the CPU busy: pacemakerd kills each of its
    daemons that is slow to start.
    """
    machine.run('touch /etc/corosync/lab && sync && systemctl start pacemaker')


def settle(active):
    """Until there are two copies and the standby can be promoted."""
    standby = active.lab.other(active)
    takeover.await_service(active)
    active.run(page.blocks('PLANNED WORK')[0])
    standby.wait('sleep 10; attrd_updater --query --name master-slog0 |'
                 ' grep 5000')
    active.run('crm_resource --wait')
    equal(takeover.pools(active), {'tank': 'ONLINE'}, 'pools of the server')
    equal(takeover.pools(standby), {}, 'pools of the standby')
    state = active.text('crm_mon --output-as=xml')
    equal(re.findall('.*fail-count=.*', state), [], 'failed resources')


def has_moved(service):
    takeover.await_service(service.standby)
    service.active = service.standby
    print(f'{service.name}: the address has moved after'
          f' {time.monotonic() - service.began:.1f} s', flush=True)
    service.report()
    storage.log_is_whole(service.active)


def new_service(tool):
    site = takeover.install(ClusterSite())
    a = site.a
    site.add_switch()
    takeover.each(site.nodes, prepare)
    takeover.create_pool(a)
    a.run(f'zfs create -o {takeover.SHARE} tank/data')
    a.run('set -e\n' + page.blocks('The volume')[2])
    a.run(page.blocks('PLANNED WORK')[0])
    takeover.each(site.nodes, start_cluster)
    a.wait('sleep 10; crm_mon -1 | grep "Online:.* a b "')
    a.run(page.fence_device(f'{SWITCH}/1', ADDRESSES))
    # The trace keeps the connection alive: pcs is slow, and prints little.
    print(a.text('set -ex; cd /tmp\n' + page.blocks(f'With {tool}')[0]
                 + FEWER_MONITORS, 3 * SLOW), flush=True)
    settle(a)
    print(a.text('crm_mon -1'), flush=True)
    for machine in site.nodes:
        contains(machine.text('twinlog check /etc/twinlog/slog0.conf'),
                 ['# Pacemaker manages this volume.'], 'twinlog check')
    device = 'ublkb0' if UBLK else f'nbd{storage.INDEX}'
    equal(a.text(f'readlink -f {storage.NAME}'), f'/dev/{device}', 'device')
    return takeover.Service(site)


def power_cut(service):
    site, a = service.site, service.active
    service.begin("the device's agent is killed")
    agent = 'head -n 1 /run/twinlog/slog0.attach'
    old = a.text(agent)
    a.run(f'kill -KILL {old}')
    a.wait(f'new=$({agent}) && [ $new != {old} ] && kill -0 $new')
    service.report()

    service.begin('power cut')
    a.power_cut()
    has_moved(service)
    equal(site.switch.fenced, ['a'], 'fenced machines')


def planned_move(service, tool):
    old = service.active
    service.begin('planned move')
    away, back = page.standby(tool, old.name)
    old.run(away)
    has_moved(service)
    old.run(back)
    settle(service.active)


def test_pcs():
    power_cut(new_service('pcs'))


def test_crm():
    service = new_service('crm')
    planned_move(service, 'crm')
    a, b, switch = service.active, service.standby, service.site.switch
    service.begin('reboot')
    a.spawn('systemctl reboot', '/dev/null')
    has_moved(service)
    service.await_reset(a)
    settle(b)
    equal(switch.fenced, [], 'fenced machines')

    service.begin("the primary's process is killed")
    b.run('systemctl kill --signal=KILL twinlog@slog0')
    service.await_logged(b, 'only the peer has the log')
    has_moved(service)
    equal(set(switch.fenced), {b.name}, 'fenced machines')


if __name__ == '__main__':
    pair.main(test_pcs, test_crm)
