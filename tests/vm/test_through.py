"""Write-through under NFS load, without a spool: a second failure loses
nothing, and the site returns without a command.
"""

import json
import time

from lib import pair
from lib.pair import check, equal, wait_for
from lib.vm import debian, storage, takeover, unmounted, write_through
from lib.vm.machines import SLOW
from lib.vm.site import Site
from lib.vm.storage import VOLUME
from lib.vm.takeover import PROMOTED
from lib.vm.write_through import DRAINED, ENDED, UNDRAINED, state, switch

COMMIT = 'dd if=/dev/urandom count=1 conv=fsync status=none of='


# ---- A second failure ----

def same_machine_returns(service):
    """The disks still have the reservations of its previous boot."""
    service.await_write_through()
    service.blackout('the only machine loses power, and starts alone')
    service.start(service.active)
    service.returns()


def standby_is_reinstalled(service):
    """It is off.  Its new system never meets the machine that served."""
    machine = service.standby
    service.await_write_through()
    service.blackout('only a reinstalled machine starts')
    machine.make_disk()
    service.start(machine)
    debian.by_dpkg(machine)
    write_through.hold_txgs(machine)
    takeover.configure(machine)
    machine.run(f'systemctl enable --now {machine.units("", "-pools")} &&'
                ' sync -f /')
    service.returns()


def test_second():
    service = write_through.new_service()
    standby_first(service)
    service.standby.power_cut()
    same_machine_returns(service)
    standby_is_reinstalled(service)
    service.standby.start()  # it has pinned the key of the old system
    service.standby.wait(f'twinlog forget-peer {VOLUME}')
    service.rejoins()


# ---- Other faults in write-through ----

def pool_moves(service):
    service.begin('a move in write-through')
    switch(service.standby, 'on')
    service.active.run(f'twinlog move {VOLUME}')
    service.moves()
    service.await_write_through()


def stands_still(service):
    """Without the link, and without a log that could hold its writes."""
    service.site.cable('down')
    wait_for(lambda: takeover.status(service.standby)['disk-state'] ==
             'Outdated', 'the standby learns that it has lost', SLOW / 4, 3)
    service.await_write_through()
    service.fill_intent_log()
    service.begin('the only member stands still, and wakes')
    service.active.pause()
    service.returns()
    service.standby.resume()
    service.await_reset(service.standby)
    service.site.cable('up')
    service.rejoins(resets=1)
    service.report()


def nbdkit_dies(service):
    """The pool stays imported, and its volume returns blank."""
    service.standby.power_cut()
    service.await_write_through()
    service.begin('the only nbdkit is killed')
    service.active.run('systemctl kill --kill-whom=main -s KILL'
                       f' twinlog@{VOLUME}')
    service.await_logged(service.active, PROMOTED)
    service.await_write_through()
    service.stays()
    service.restart_standby()


def test_member():
    service = write_through.new_service()
    pool_moves(service)
    stands_still(service)
    nbdkit_dies(service)


# ---- Someone else runs zpool ----

def by_hand(machine, *commands):
    """Each may fail.  LOG is the log's name."""
    for command in commands:
        said = machine.text(f'zpool {command.replace("LOG", storage.NAME)} 2>&1'
                            '; true')
        print(f'zpool {command}: {said}; {storage.logs_of_pool(machine)}',
              flush=True)


def verdict_becomes(machine, reason):
    def said():
        return json.loads(machine.text(f'twinlog check {VOLUME} --json'
                                       ' 2>/dev/null; true'))['takeover']
    wait_for(lambda: said()['reason'] == reason, reason, SLOW / 4, 3)


def log_is_renewed(service):
    machine = service.active
    service.begin('the log is faulted by hand')
    by_hand(machine, 'offline -f tank LOG')
    service.await_logged(machine, ENDED)
    takeover.await_ready(machine)
    service.begin('the log is offline, blank, and then unavailable')
    by_hand(machine, 'offline tank LOG')
    verdict_becomes(machine, 'log-unused')
    machine.run(f'dd if=/dev/zero of={storage.NAME} bs=1M count={storage.SIZE}'
                ' oflag=direct status=none')
    by_hand(machine, 'offline -t tank LOG', 'online tank LOG')
    service.await_logged(machine, ENDED)
    takeover.await_ready(machine)
    service.rejoins()


def online_in_write_through(service):
    """The agent is stopped, so it cannot undo the commands in time."""
    machine = service.active
    service.begin('zpool commands in write-through')
    service.standby.power_cut()
    service.await_write_through()
    by_hand(machine, 'online tank LOG')
    wait_for(lambda: storage.log_of_pool(machine)[0] == 'OFFLINE',
             'the agent undoes the online', SLOW / 4, 3)
    machine.run(f'systemctl kill -s STOP twinlog-pools@{VOLUME}')
    by_hand(machine, 'offline -t tank LOG', 'online tank LOG', 'clear tank',
            'reopen tank', 'replace -f tank LOG', 'add -f tank log LOG')
    check(not service.logged(machine, UNDRAINED), 'the volume takes writes')
    service.blackout('a power cut after those commands')
    service.start(service.standby)
    service.await_server()
    service.report()
    service.await_logged(service.active, 'of pool tank offline')
    service.restart_standby()


def test_by_hand():
    # With on-hang=move, systemd would replace the stopped agent.
    service = write_through.new_service(on_hang=None)
    online_in_write_through(service)
    log_is_renewed(service)


def test_stock_import():
    """A clone with a pool of its own boots, and no reservation stops it."""
    site = takeover.install(Site())
    a, b = site.nodes
    takeover.set_up(site, takeover='/bin/false')
    b.run('cat >/etc/hostid', data=a.run('cat /etc/hostid').output)
    verdict_becomes(a, 'same-host-id')
    b.run('truncate -s 64M /root/own && zpool create -o cachefile=none own'
          ' /root/own && mkdir /etc/systemd/system/zfs-import-scan.service.d &&'
          ' systemctl enable zfs-import-scan && rm -f /etc/zfs/zpool.cache')
    b.write('/etc/systemd/system/zfs-import-scan.service.d/paths.conf',
            '[Service]\nEnvironment=ZPOOL_IMPORT_PATH=/root:/dev/disk/by-id\n')
    b.turn_off('poweroff')
    takeover.await_state(a, 'WriteThrough')
    switch(a, 'on')
    b.start()
    b.wait('systemctl is-active zfs-import.target')
    print(b.text('journalctl -b -o cat -u zfs-import-scan'), flush=True)
    equal((list(takeover.pools(b)), b.resets), (['own'], 0), 'pools and resets')
    b.run('zgenhostid -f')
    takeover.await_pair(a)
    verdict_becomes(a, '')


# ---- Both machines shut down ----

def power_off(service, name, groups, first):
    """The machines of each group shut down at once.  FIRST starts alone."""
    service.fill_intent_log()
    service.begin(f'poweroff, {name}')
    for group in groups:
        takeover.each(group, lambda machine: machine.turn_off('poweroff'))
    service.say(f'both are off after {time.monotonic() - service.began:.0f} s')
    service.start(first)
    service.returns()
    service.standby.start()
    service.rejoins()
    for machine in service.site.nodes:
        machine.no_unit_failed()


def standby_first(service):
    power_off(service, 'the standby first',
              [[service.standby], [service.active]], service.standby)


def at_once(service):
    power_off(service, 'at once', [service.site.nodes], service.active)


# ---- ZFS refuses ----

def is_refused(service, word):
    """Each machine that runs says so, with a reason that has this WORD."""
    for machine in service.site.nodes:
        if machine.is_on():
            wait_for(lambda: state(machine)['state'] == 'refused',
                     f'{machine.name} reports the refusal', SLOW / 4, 3)
            text = state(machine)['text']
            check(word in text, f'the reason: {text}')
            storage.twinlog(machine, f'wait {VOLUME} --for WriteThrough'
                            ' --timeout 1', pair.TIMED_OUT)
    service.say(text)
    storage.log_is_whole(service.active)
    check(not service.logged(service.active, DRAINED), 'the view is drained')


def check_warns(machine, word):
    said = takeover.warnings(machine, 'no-write-through')
    check(any(word in text for text in said), f'no warning: {said}')
    machine.run(f'twinlog check /etc/twinlog/{VOLUME}.conf')


def locked_dataset(service):
    service.begin('a locked dataset')
    service.active.run(
        'printf %064d 7 >/run/key && zfs create -o encryption=on'
        ' -o keyformat=hex -o keylocation=file:///run/key tank/secret &&'
        f' {COMMIT}/tank/secret/file && zfs unmount -u tank/secret')
    check_warns(service.standby, 'tank/secret')
    result = service.standby.run(f'twinlog write-through {VOLUME} on',
                                 may_fail=True)
    check(result.status != 0 and b'key' in result.output, f'{result}')
    is_refused(service, 'key')
    service.active.run('zfs load-key tank/secret')
    switch(service.standby, 'on')
    service.active.run('zfs destroy tank/secret')
    switch(service.standby, 'off')
    service.rejoins()


def checkpoint(service):
    service.begin('a checkpoint, and the standby loses power')
    service.active.run('zpool checkpoint tank')
    check_warns(service.active, 'checkpoint')
    service.standby.power_cut()
    is_refused(service, 'checkpoint')
    equal(takeover.status(service.active)['survival-verdict'], 'no',
          'whether the writes would survive')
    service.active.run('zpool checkpoint -d -w tank')
    service.second_failure('the checkpoint is discarded; a power cut')


def idle_datasets(service):
    """Nothing else ends their transaction groups for an hour."""
    service.begin('20 idle datasets with intent logs')
    service.active.run('for n in $(seq 20); do zfs create tank/idle$n &&'
                       f' {COMMIT}/tank/idle$n/file || exit; done')
    began = time.monotonic()
    switch(service.active, f'on --timeout {SLOW // 2}')
    service.say(f'the change took {time.monotonic() - began:.1f} s')
    switch(service.active, 'off')
    service.rejoins()


def test_refusals():
    service = write_through.new_service()
    locked_dataset(service)
    idle_datasets(service)
    checkpoint(service)


# ---- Other versions of OpenZFS ----

def changes_under_load(service):
    """Beside the client, a program on the server commits every 10 ms."""
    machine = service.active
    version = '.'.join(map(str, storage.zfs_version(machine)))
    service.begin(f'write-through on and off on OpenZFS {version}')
    machine.run('systemd-run --quiet --unit=load -p StandardOutput=null'
                ' nfs-writer write append /tank/data/load 10')
    for word in ('on', 'off'):
        switch(machine, f'{word} --timeout {SLOW // 4}')
        before = storage.log_writes(machine)
        machine.run(f'for n in 1 2 3; do {COMMIT}/tank/data/file; done')
        equal(storage.log_writes(machine) > before, word == 'off',
              f'whether ZFS uses the log after "{word}"')
    machine.run('systemctl is-active load && systemctl stop load')
    service.stays()
    service.rejoins()


def calls_from_a_privileged_port(machine):
    """Or a client's request that has waited for rpc.mountd gets EPERM."""
    address = wait_for(lambda: machine.text(
        'ss -Htn state established dst 127.0.0.1:2049').split()[2:3],
        'the agent calls its NFS server', SLOW / 8)[0]
    check(int(address.split(':')[1]) < 1024, f'the agent calls from {address}')


def commits_during_a_sync(machine):
    """As on a busy server, some dataset's log then begins with a block that is
    newer than the last transaction group (Z5 of twinlog-agent(7))."""
    machine.run('for d in /tank/busy?; do for n in 1 2; do nfs-writer write'
                ' append $d/$n 0 >/dev/null & writers="$writers $!"; done;'
                ' done; sleep 2; zpool sync; kill $writers')


def spoil_first_claim(machine):
    """As when udev removes the name of the blank log.  Z5 of twinlog-agent(7)
    then forbids -m."""
    machine.write('/usr/local/sbin/zpool', f'''#!/bin/sh
        case " $* " in
        *" version=5000 "*)
            echo load >>/run/imports
            mkdir /run/spoiled 2>/dev/null && rm {storage.NAME} ;;
        *" import "*" -m "*) echo import >>/run/imports ;;
        esac
        exec /usr/sbin/zpool "$@"
        ''')
    machine.run('chmod +x /usr/local/sbin/zpool && sync -f /usr')


def faults(shutdown):
    """One of each kind, for another version of Linux and OpenZFS."""
    service = write_through.new_service()
    changes_under_load(service)
    calls_from_a_privileged_port(service.active)
    service.active.run('zfs create -o canmount=noauto tank/noauto &&'
                       ' for n in 1 2 3 4; do zfs create tank/busy$n; done')
    takeover.await_ready(service.active)
    unmounted.write(service.active, ['noauto'], 'kept')
    service.pull_the_plug('a power cut')
    service.second_failure('the survivor loses power too')
    service.restart_standby()
    if shutdown:
        at_once(service)
    unmounted.has_files(service.active, ['noauto'], 'kept')
    takeover.each(service.site.nodes, spoil_first_claim)
    commits_during_a_sync(service.active)
    check(service.accepts_by_command('both machines lose power', tries=2),
          'the cut has lost no record')
    equal(service.active.text('cat /run/imports').split(),
          ['load', 'load', 'import'], 'the imports after the loss')


def test_faults():
    faults(shutdown=True)


def test_crashes():
    """For a kernel whose boots take an emulator too long."""
    faults(shutdown=False)


if __name__ == '__main__':
    pair.main(test_second, test_member, test_by_hand, test_stock_import,
              test_refusals, test_faults, test_crashes)
