"""A pair that takes over by itself, set up on a site with the commands of the
manual, and what must hold after each failure.

TWINLOG_DEADLINE: deadline= of the nodes (15, which a busy machine can keep).
"""

import json
import os
import re
import time
from concurrent.futures import ThreadPoolExecutor

from lib import printed
from lib.harness import address
from lib.pair import check, equal, stays, wait_for
from lib.vm import debian, nfs, scsi, storage
from lib.vm.machines import SLOW
from lib.vm.site import Site
from lib.vm.storage import VOLUME

DEADLINE = float(os.environ.get('TWINLOG_DEADLINE', '15'))
LOST_FOR = 30  # seconds of the rules T4 and T13
LUNS = (1, 2, 3)
FALLOCATE = 'zfs_fallocate_reserve_percent'
SERVICES = {'serve-address': f'{nfs.ADDRESS}/24 eth2',
            'serve-nfs': '/tank/nfs-state'}
SHARE = Site.share

# Lines of the journal.
ASKS = r'asking to be promoted'
PROMOTED = r': Primary in view'
TOOK_OVER = r'took over in \d+ ms: (.*)'


def each(machines, function):
    """On all of them at once; the results."""
    with ThreadPoolExecutor() as threads:
        return list(threads.map(function, machines))


def disks(luns=LUNS, suffix='', site=None):
    """Without the SITE, the names are those of SCSI disks."""
    by_id = site.target.by_id if site else scsi.by_id
    return ' '.join(by_id(lun) + suffix for lun in luns)


def configure(machine, volume=VOLUME, port=10810, luns=LUNS, **changes):
    """Write the volume's file.  A parameter that is None is left out."""
    addresses = {name: address(host, port)
                 for name, host in machine.lab.replication.items()}
    parameters = {
        'name': volume, 'size': f'{storage.SIZE}M', 'node': machine.name,
        'listen': addresses[machine.name],
        'peer': addresses[machine.lab.other(machine).name],
        'arbiter-disks': disks(luns, '-part9', machine.lab), 'takeover': 'on',
        'on-hang': 'move', 'deadline': f'{DEADLINE:g}', 'busy-poll': 0,
        **(SERVICES | machine.lab.parameters if volume == VOLUME else {}),
        **{key.replace('_', '-'): value for key, value in changes.items()}}
    machine.write(f'/etc/twinlog/{volume}.conf', ''.join(
        f'{key} = {value}\n' for key, value in parameters.items()
        if value is not None))
    machine.run('mkdir -p /etc/modprobe.d && echo options zfs'
                f' {FALLOCATE}=0 >/etc/modprobe.d/by-hand.conf &&'
                f' echo 0 >{storage.PARAMETERS}/{FALLOCATE}')


def without_zed(machine, command):
    """Run a zpool COMMAND that partitions disks.  A slow zed would open the new
    partitions meanwhile, or see them disappear and remove a disk.  It also
    reopens a missing disk, and would block the pool for as long as ZFS waits.
    """
    machine.run('systemctl stop zfs-zed')
    storage.on_whole_disks(machine, command)
    machine.run('zpool events -c && systemctl start zfs-zed')


def create_pool(machine, name='tank', luns=LUNS):
    """Of whole disks, without a log."""
    kind = 'raidz1' if len(luns) > 2 else ''
    without_zed(machine, 'zpool create -o ashift=12 -o cachefile=none'
                f' "{name}" {kind} {disks(luns, site=machine.lab)}')


def create_volume(machine, volume=VOLUME):
    """With MACHINE as its primary, until it is a block device there."""
    machine.run(f'! grep -q ^arbiter-disks /etc/twinlog/{volume}.conf ||'
                f' twinlog-arbiter-disk init {volume}')
    each(machine.lab.nodes, lambda node: node.run(
        f'systemctl enable --now twinlog@{volume} twinlog-pools@{volume}'))
    machine.run(f'twinlog wait {volume} --for Connected --timeout {SLOW // 2}'
                f' && twinlog create {volume}')
    machine.wait(f'test -b /dev/disk/by-id/twinlog-{volume}')


def install(site, fresh=False):
    return site.start(debian.package(), fresh)


def set_up(site, **changes):
    """The pool tank on `a`, with its log on the volume and shared by NFS."""
    for machine in site.nodes:
        configure(machine, **changes)
    create_pool(site.a)
    # Without attributes, the export needs no sync=always.
    site.a.run(f'zfs create -o {site.share} -o xattr=off tank/data')
    create_volume(site.a)
    site.a.run(f'zpool add tank log {storage.NAME}')
    await_service(site.a)
    await_pair(site.a)
    check(storage.pool_is_healthy(site.a), 'the pool is healthy')
    if changes.get('takeover') != 'off':
        await_ready(site.a)


def readme_blocks(site):
    first, second = site.host_names
    return [block.strip().replace('alpha', first).replace('beta', second)
            for block in printed.readme('Two machines')]


def setup_command(site):
    """From "Two machines" of README.md, with the lab's host names and floating
    address, and an emulator's times."""
    more = {'deadline': f'{DEADLINE:g}', 'busy-poll': 0, **site.parameters}
    command = readme_blocks(site)[0].replace('192.0.2.10/', f'{site.floating}/')
    return command + ''.join(f' {key}={value}' for key, value in more.items()
                             if value is not None)


def set_up_as_printed(site):
    """As set_up, but by twinlog setup."""
    create_pool(site.a)
    site.a.run(f'zfs create -o {site.share} tank/data')
    adopt(site, setup_command(site))


def adopt(site, first):
    """Run the FIRST command on a, and the command that it prints on b."""
    a, b = site.nodes
    verdict = readme_blocks(site)[1]
    a.spawn(f'echo y | {first}; echo $? >/run/status', '/run/said')

    def second():
        said = a.text('cat /run/said; [ ! -e /run/status ]')
        return printed.setup_command(said)
    on_b = b.text(f'echo y | {wait_for(second, "a command for b", SLOW, 2)}')
    a.wait('test -s /run/status')
    for said in (a.text('cat /run/said; exit $(cat /run/status)'), on_b):
        print(said, flush=True)
        equal(said.splitlines()[-1], verdict, 'the last line of twinlog setup')
    equal(*(node.text(f'cat /etc/twinlog/{VOLUME}.conf') for node in (a, b)),
          'the two files')
    check(has_address(a) and storage.pool_is_healthy(a), 'a serves')


def status(machine, volume=VOLUME):
    return json.loads(machine.text(f'twinlog status {volume} --json'))


def warnings(machine, *reasons):
    """Their texts in a fresh twinlog check, whatever they weigh."""
    def fresh():
        answer = json.loads(machine.run(f'twinlog check {VOLUME} --json',
                                        may_fail=True).output)['takeover']
        return all(warning['reason'] != 'not-fresh'
                   for warning in answer['warnings']) and answer
    answer = wait_for(fresh, 'the inspections end in time', SLOW, 2)
    return [found['text'] for found in answer['problems'] + answer['warnings']
            if found['reason'] in reasons]


def pools(machine):
    """The names and states of its shared pools, without a command that a pool
    could block."""
    said = machine.text('cd /proc/spl/kstat/zfs && grep -Hs . */state; true')
    found = (line.split('/state:') for line in said.splitlines())
    return {name: state for name, state in found
            if name not in machine.own_pools}


def has_address(machine):
    return machine.lab.floating in machine.text('ip -o address')


def await_service(machine):
    machine.wait(f'ip -o address | grep -F {machine.lab.floating}')


def await_pair(primary, volume=VOLUME):
    """Until both copies are complete."""
    primary.run(' && '.join(
        f'twinlog wait {volume} --for {state} --timeout {SLOW // 2}'
        for state in ('Primary', 'Connected', 'peer:UpToDate')))


def await_state(machine, state, volume=VOLUME):
    machine.run(f'twinlog wait {volume} --for {state}'
                f' --timeout {SLOW // 2} || {{ twinlog status; exit 1; }}')


def await_ready(machine, volume=VOLUME):
    """Until twinlog says that a crash would be taken over."""
    await_state(machine, 'TakeoverReady', volume)


def await_log(machine):
    """Until any write-through has ended."""
    if status(machine).get('write-through'):
        await_state(machine, 'WriteBack')
        storage.log_is_whole(machine)


def log_has_not_failed(machine):
    """It has no errors, and only write-through has it offline."""
    logs = storage.logs_of_pool(machine)
    check(logs and all(state in ('ONLINE', 'OFFLINE') and errors == ['0'] * 3
                       for state, *errors in logs), f'the log devices: {logs}')
    if [log[0] for log in logs] != ['ONLINE'] and not machine.text(
            f'zfs get -H -s local twinlog:offline.{VOLUME} tank'):
        storage.log_is_whole(machine)


def is_reserved(machine, luns=LUNS):
    """For each disk: has it a reservation?"""
    return [bool(holder)
            for holder, _ in machine.lab.target.reservations(machine, luns)]


def await_free_disks(machine, luns=LUNS):
    """Until the pair has settled: with takeover=on each disk is reserved and
    has only its holder's key, and otherwise no disk is reserved."""
    reserves = status(machine)['takeover'] == 'reservation'

    def settled():
        return all(set(keys) == {holder} if reserves else not holder
                   for holder, keys
                   in machine.lab.target.reservations(machine, luns))
    wait_for(settled, 'only the serving machine has a key' if reserves
             else 'no disk has a reservation', SLOW / 4, 3)


def start_bulk(machine):
    """An unthrottled synchronous writer on the server itself."""
    machine.run('head -c 16M /dev/urandom >/run/random && systemd-run --quiet'
                ' --unit=load sh -ec "while :; do dd if=/run/random'
                ' of=/tank/bulk bs=128k oflag=dsync status=none; done"')


def stop_bulk(machine):
    machine.run('systemctl is-active load && systemctl stop load')


class Service:
    """The pair of a site under the client's load; `active` has the pool."""

    def __init__(self, site, pause=2.0):
        self.site = site
        self.active = site.a
        self.load = nfs.Load(site.client, address=site.floating,
                             pause=pause).start()
        self.begin('the client writes')

    @property
    def standby(self):
        return self.site.other(self.active)

    def begin(self, name):
        """A scenario, to which the following checks refer."""
        self.name = name
        self.counts = self.load.counts()
        self.resets = {node: node.resets for node in self.site.nodes}
        self.began = self.site.note(f'---- {name}')

    def logged(self, machine, pattern):
        return self.site.journal.find(machine.name, pattern, self.began)

    def await_logged(self, machine, pattern):
        return wait_for(lambda: self.logged(machine, pattern),
                        f'{machine.name} logs {pattern!r}', SLOW / 2, 0.5)

    def new_resets(self, machine):
        return machine.resets - self.resets[machine]

    def await_reset(self, machine):
        """Until it has reset itself and is up again."""
        machine.await_reset(self.resets[machine] + 1)
        machine.wait_up()

    def report(self):
        """The client is unharmed by the scenario; print its pause."""
        count = self.load.is_unharmed(self.active)
        pauses = self.load.pauses(self.counts)
        print(f'{self.name}: {self.active.name} serves; {count} records'
              ' acknowledged so far, 0 lost, no errors, locks kept; pause of '
              + ', '.join(f'NFSv{version} {seconds:.1f} s'
                          for version, seconds in pauses.items()), flush=True)

    def moves(self):
        """The standby takes over; the line that it logs."""
        line = self.await_logged(self.standby, TOOK_OVER)
        self.active = self.standby
        self.report()
        log_has_not_failed(self.active)
        return line

    def stays(self):
        """The active machine serves on, and nobody has been fenced."""
        self.report()
        log_has_not_failed(self.active)
        check(not self.logged(self.standby, PROMOTED), 'the standby promoted')
        equal(self.new_resets(self.active), 0, 'resets of the active machine')

    def rejoins(self, resets=0, luns=LUNS):
        """The pair is whole again; the standby has reset itself so often."""
        await_pair(self.active)
        self.standby.wait(f'ls {disks(luns, site=self.site)}')
        await_free_disks(self.standby, luns)
        await_log(self.active)
        equal(pools(self.standby), {}, 'pools of the standby')
        check(not has_address(self.standby), 'the standby has the address')
        equal([self.new_resets(self.active), self.new_resets(self.standby)],
              [0, resets], 'resets of the active machine and the standby')
        self.load.await_progress()

    def nobody_serves(self, machine, seconds=4 * DEADLINE):
        """MACHINE, which is the only one that runs, does not take over."""
        stays(lambda: not self.logged(machine, PROMOTED), seconds,
              f'{machine.name} has become Primary', 1)
        said = status(machine)
        equal(said['role'], 'Secondary', f'role of {machine.name}')
        equal(pools(machine), {}, f'pools of {machine.name}')
        check(not has_address(machine), f'{machine.name} has the address')
        equal(self.new_resets(machine), 0, f'resets of {machine.name}')
        print(f'{self.name}: no takeover; next: {said["next"]},'
              f' {said["next-text"]}', flush=True)
        return said

    def pull_the_plug(self, name):
        """Of the active machine; print and return the parts of the pause."""
        self.begin(name)
        self.active.power_cut()
        done = self.moves()
        asked = self.logged(self.active, ASKS)
        promoted = self.logged(self.active, PROMOTED)
        check(asked and promoted, 'the journal lacks the promotion')
        # journald dates a line when it reads it, and may read both at once.
        parts = {'detection and arbiter': promoted.time - self.began}
        for part, ms in re.findall(r'([\w-]+) (\d+)',
                                   re.search(TOOK_OVER, done.text)[1]):
            parts[part] = int(ms) / 1000
        total = done.time - self.began
        parts['other'] = total - sum(parts.values())
        deadline = status(self.active)['parameters']['deadline']
        print(f'{name}: served after {total:.1f} s with deadline={deadline:g}: '
              + ', '.join(f'{part} {seconds:.1f}'
                          for part, seconds in parts.items()), flush=True)
        return parts

    def restart_standby(self, **keywords):
        began = time.monotonic()
        self.standby.start()
        self.rejoins(**keywords)
        print(f'{self.name}: {self.standby.name} has rejoined after'
              f' {time.monotonic() - began:.1f} s', flush=True)


def new_service(**changes):
    """From nothing to a pair under load; CHANGES are parameters."""
    site = install(Site())
    set_up(site, **changes)
    return Service(site)
