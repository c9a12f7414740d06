"""Failures and planned work under a real corosync and Pacemaker, with real
fencing and a client whose history is checked.

TWINLOG_POWER_CUTS: how many in test_series, alternating (10).
"""

import os
import random
import signal
import time
from pathlib import Path

from lib import pair
from lib.pacemaker import page
from lib.pacemaker.cluster import Cluster
from lib.pair import check, contains, equal, stays

QUIET = 15  # seconds, several monitor actions, in which nothing may happen


def take_over(cluster, what, fault):
    """FAULT hits the serving machine, which is fenced once; the pause."""
    active, standby = cluster.under_load()
    time.sleep(random.uniform(0, 1))
    began = time.monotonic()
    fault(active)
    seconds = cluster.await_writes(standby) - began
    cluster.judge(standby)
    cluster.fenced(active)
    cluster.report(what, seconds)
    return active, seconds


def continue_alone(cluster, what, fault):
    """After FAULT the standby is fenced, and only then do writes continue."""
    active, standby = cluster.under_load()
    began = time.monotonic()
    fault(standby)
    cluster.wait(lambda: len(active.get('view')['members']) == 1,
                 f'{active.name} continues alone')
    cluster.fenced(standby)
    seconds = cluster.await_writes(active) - began
    cluster.judge(active)
    equal(cluster.client.failed, 0, 'failed requests')
    cluster.report(what, seconds)
    standby.cut.clear()
    return standby


def power_cut(machine):
    machine.power_cut()


def is_idle(cluster, machine):
    """For a while MACHINE is not promoted, and no write is acknowledged."""
    cluster.client.release()
    count = cluster.record.acknowledged
    stays(lambda: machine.get('role') == 'Secondary' and not machine.serves()
          and cluster.record.acknowledged == count, QUIET,
          f'{machine.name} was promoted', 0.2)


def test_power_cut():
    """With timeouts that a busy machine can keep."""
    cluster = Cluster(token=10000, deadline=15).set_up()
    take_over(cluster, 'power cut', power_cut)
    equal(cluster.failures(), [], 'failed resources')


def test_series():
    cluster = Cluster().set_up()
    pauses = []
    for number in range(int(os.environ.get('TWINLOG_POWER_CUTS', 10))):
        dead, seconds = take_over(cluster, f'cut {number + 1}', power_cut)
        pauses.append(seconds)
        dead.boot()
    cluster.settle()
    equal(cluster.failures(), [], 'failed resources')
    print(f'  from the power cut to the first acknowledged write: best'
          f' {min(pauses):.1f} s, worst {max(pauses):.1f} s of {len(pauses)}')


def test_cables():
    """An earlier fence of the same machine proves nothing the next time."""
    cluster = Cluster().set_up()

    def cut(*networks):
        return lambda machine: [machine.cable(name, False) for name in networks]
    for what, fault in {'standby without power': power_cut,
                        'replication link cut': cut('mirror'),
                        'both cables cut': cut('mirror', 'cluster'),
                        'cluster cable cut': cut('cluster')}.items():
        continue_alone(cluster, what, fault).boot()
    cluster.settle()
    equal(cluster.failures(), [], 'failed resources')


def test_frozen():
    cluster = Cluster().set_up()
    continue_alone(cluster, 'frozen standby', lambda it: it.pause()).boot()
    take_over(cluster, 'frozen primary', lambda it: it.pause())[0].boot()

    active, standby = cluster.under_load()
    active.end('node', signal.SIGKILL)
    active.start_node()  # as its unit does
    cluster.judge(standby)
    cluster.settle()
    cluster.fenced()
    cluster.report('node killed')


def test_moves():
    """With the commands of both tools."""
    cluster = Cluster().set_up('pcs')
    for tool in ('pcs', 'crm'):
        active, standby = cluster.under_load()
        away, back = page.standby(tool, active.name)
        cluster.client.forget_pause()
        active.run(away)
        cluster.judge(standby)
        cluster.report(f'move with {tool}', cluster.client.forget_pause())
        equal(standby.get('copies'), 2, 'copies with a machine in standby')
        active.run(back)
        equal(cluster.settle()[0].name, standby.name, 'the serving machine')

    active, standby = cluster.under_load()
    active.shut_down()
    cluster.judge(standby)
    active.boot()
    cluster.settle()
    cluster.fenced()
    equal(cluster.failures(), [], 'failed resources')
    cluster.report('reboot')


def lose_peer_in_stop(cluster, resource):
    """Starts a move, and cuts the standby's power while RESOURCE stops."""
    active, standby = cluster.under_load()
    active.run(f'rm -f {resource}.stopping; touch {resource}.busy; crm_resource'
               f' --ban --promoted --resource slog0-clone --node {active.name}')
    cluster.wait(lambda: active.has(f'run/{resource}.stopping'),
                 'the stop begins')
    standby.power_cut()
    return active, standby


def test_lost_in_move():
    """The export of a move needs the log, and the peer dies just then."""
    cluster = Cluster().set_up()
    active, standby = lose_peer_in_stop(cluster, 'ZFS')
    cluster.wait(lambda: len(active.get('view')['members']) == 1,
                 f'{active.name} continues alone')
    cluster.judge(active)
    cluster.fenced(standby)
    active.run('crm_resource --clear --resource slog0-clone; rm ZFS.busy')
    standby.boot()
    cluster.settle()
    cluster.report('peer lost in a move')


def test_lost_in_stop():
    """The peer dies after the last monitor, and the client leaves writes that
    wait for it.  The demotion must not fail: that would fence the only copy.
    """
    cluster = Cluster().set_up()
    active, standby = lose_peer_in_stop(cluster, 'device')
    cluster.wait(lambda: active.get('suspended'), 'writes wait')
    active.run('rm device.busy')
    cluster.wait(lambda: active.get('role') != 'Primary' or cluster.failures(),
                 'the demotion ends', 1)
    equal(cluster.failures(), [], 'failed resources')
    equal(active.get('view')['members'], [active.name], 'members')
    active.run('crm_resource --clear --resource slog0-clone')
    cluster.judge(active)
    cluster.fenced(standby)
    cluster.report('peer lost in a stop')


def test_fence_fails():
    cluster = Cluster().set_up()
    switch = cluster.switch

    active, standby = cluster.under_load()
    switch.works = False
    standby.cable('mirror', False)
    cluster.wait(lambda: switch.refused, 'a fence is tried')
    is_idle(cluster, standby)
    equal(len(active.get('view')['members']), 2, 'members without a fence')
    standby.cable('mirror', True)
    cluster.judge(active)
    cluster.report('link cut, no fence')

    active, standby = cluster.under_load()
    active.power_cut()
    cluster.wait(lambda: active.name in switch.refused, 'a fence is tried')
    is_idle(cluster, standby)
    # Now Pacemaker does promote without a fence, and the agent must refuse.
    standby.run('crm_attribute --name stonith-enabled --update false')
    asked = len(switch.refused)
    cluster.wait(lambda: cluster.state().find(
        './/fence_event[@status="failed"][@client="twinlog"]') is not None
        or len(switch.refused) > asked + 2, 'the agent asks for a fence', 1)
    is_idle(cluster, standby)
    standby.run(f'stonith_admin --confirm {active.name}')
    cluster.judge(standby)
    cluster.fenced()
    cluster.report('power cut, fence confirmed by hand')


def crash_both(cluster):
    """At one instant; each machine starts again."""
    for machine in cluster.nodes:
        machine.pause()
    for machine in cluster.nodes:
        machine.power_cut()
    cluster.boot()


def test_cold_start():
    cluster = Cluster(spool_lag=1).set_up()
    for machine in reversed(cluster.under_load()):
        machine.shut_down()
    cluster.boot()
    cluster.settle()
    cluster.report('cold start after a shutdown')

    # The client rests, so that the spools have everything.
    cluster.wait(lambda: all(machine.get('spool')['seconds-behind'] == 0
                             for machine in cluster.nodes), 'spools in sync')
    crash_both(cluster)
    later, = cluster.wait(lambda: [machine for machine in cluster.nodes
                                   if machine.get('may-promote-restored')][:1],
                          'a node offers its spool')
    cluster.wait(lambda: any(
        failure.get('exitreason').endswith('may be missing; see the log')
        for failure in cluster.state().iter('failure')),
        'the status of the cluster gives the reason', 1)
    is_idle(cluster, later)
    later.run('twinlog promote slog0 --restored')
    cluster.settle()
    cluster.fenced()
    cluster.report('cold start after a crash, accepted by hand')


def test_lossless():
    cluster = Cluster().set_up()
    cluster.under_load()
    crash_both(cluster)
    cluster.settle()
    cluster.fenced()
    cluster.report('cold start after a crash under load')


def test_stale():
    """The stale machine starts alone, with an old CIB that tells it to serve.
    """
    cluster = Cluster().set_up()
    stale = continue_alone(cluster, 'standby without power', power_cut)
    newest = cluster.other(stale)
    newest.power_cut()
    stale.boot()
    stale.run('corosync-cmapctl -s quorum.cancel_wait_for_all u8 1;'
              ' until crm_attribute --lifetime forever --name master-slog0'
              f' --node {stale.name} --update INFINITY; do sleep 1; done')
    # In the cluster's status, the next monitor's result replaces the refusal.
    log = Path(stale.path('var/log/pacemaker/pacemaker.log'))
    refusal = cluster.wait(lambda: [
        line for line in log.read_text().splitlines()
        if 'Result of promote' in line and ': error' in line],
        'a promotion is refused', 1)
    contains(refusal[0], ['not promoted', 'continued degraded'], 'the reason')
    is_idle(cluster, stale)
    cluster.fenced(newest)
    stale.run(f'crm_attribute --lifetime forever --node {stale.name}'
              ' --name master-slog0 --delete')
    newest.boot()
    cluster.settle()
    cluster.report('stale cold start')


def test_survivor():
    """A fence that does not end the node, as of the disks only, leaves a stale
    copy that the node itself would allow to be promoted.
    """
    cluster = Cluster().set_up()
    active, standby = cluster.under_load()
    cluster.switch.works = False
    standby.cable('mirror', False)
    cluster.wait(lambda: active.get('suspended'), 'writes wait')
    standby.end('pacemaker')
    active.run(f'stonith_admin --confirm {standby.name}')
    cluster.judge(active)
    cluster.switch.works = True
    if standby.has('run/corosync.ended'):
        standby.daemon('corosync', 'corosync -f')
    standby.start_pacemaker()
    cluster.wait(lambda: standby.has('run/twinlog.pacemaker/slog0'), 'a start')
    active.power_cut()
    cluster.wait(lambda: cluster.switch.fenced, 'a fence')
    check(standby.get('may-promote-fenced'), 'the node alone would refuse')
    is_idle(cluster, standby)
    equal(cluster.score(standby), 0, 'score of the stale node')


def test_arbiter():
    """With an arbiter, and with node names that are not Pacemaker's."""
    cluster = Cluster()
    os.mkdir(f'{cluster.directory}/arbiter')
    for machine in cluster.nodes:
        machine.configure(
            node=f'node{machine.number}',
            arbiter='/usr/local/bin/twinlog-arbiter-file'
                    f' {cluster.directory}/arbiter')

    def add_map(cib):
        values = cib.find('.//primitive[@id="slog0"]/instance_attributes')
        values.append(values.makeelement('nvpair', {
            'id': 'map', 'name': 'host_map',
            'value': 'node1:alpha; node2:beta'}))
    cluster.set_up(edit=add_map)
    continue_alone(cluster, 'replication link cut',
                   lambda machine: machine.cable('mirror', False)).boot()
    take_over(cluster, 'power cut', power_cut)


def test_rivals():
    """Nothing else decides where the pool is served."""
    cluster = Cluster().set_up()
    active, standby = cluster.settle()
    command = 'twinlog check /etc/twinlog/slog0.conf'
    contains(active.run(command).stdout, ['# Pacemaker manages'], command)
    for program in ('twinlog-failover', 'twinlog move'):
        refused = standby.run(f'{program} slog0', may_fail=True)
        equal(refused.returncode, pair.REFUSED, f'exit status of {program}')
        contains(refused.stderr, ['Pacemaker manages slog0'], program)

    # As in a change that was forgotten until the next boot.
    standby.shut_down()
    standby.write('etc/systemd/system/multi-user.target.wants/.keep', '')
    os.symlink('/usr/local/lib/systemd/system/twinlog-pools@.service',
               standby.path('etc/systemd/system/multi-user.target.wants/'
                            'twinlog-pools@slog0.service'))
    standby.switch_on()
    standby.start_node()
    refused = standby.run(command, may_fail=True)
    equal(refused.returncode, pair.FAILED, 'check while the cluster is stopped')
    contains(refused.stderr, ['twinlog-pools@slog0 is on'], command)
    standby.start_cluster()
    cluster.wait(lambda: any(
        'twinlog-pools@slog0 is on' in failure.get('exitreason')
        for failure in cluster.state().iter('failure')), 'a refused start', 1)
    cluster.judge(active)
    cluster.fenced()


if __name__ == '__main__':
    pair.main(test_power_cut, test_series, test_cables, test_frozen, test_moves,
              test_lost_in_move, test_lost_in_stop, test_fence_fails,
              test_cold_start, test_lossless, test_stale, test_survivor,
              test_arbiter, test_rivals)
