"""HANGS in twinlog-takeover(7), with the stand-ins of lib/agents.py."""

import os
import signal
import socket
from pathlib import Path

from lib import pair
from lib.agents import KSTAT, Site
from lib.listed import dataset, has_datasets
from lib.pair import check, contains, equal, wait_for

WAIT = 240  # seconds
DEVICE = 'sys/class/watchdog/watchdog0'


def ready_site(**parameters):
    site = Site(deadline=20, hang_timeout=20, **parameters).start()
    site.a.write('proc/uptime', '1000.0 1000.0\n')
    return site


def stall(machine):
    machine.write(f'{KSTAT}/tank/txgs',
                  'txg birth state\n100 1 C\n101 2 S\n102 3 O\n')


def watchdog_is(machine, state):
    wait_for(lambda: machine.node.get('machine')['watchdog'] == state,
             f'the watchdog is {state}', WAIT)


def test_pool():
    """The reset waits for a disk of the standby, but not for its own record."""
    warned, site = ready_site(on_hang='warn'), ready_site()
    site.disks[0].change(faults={'b': 2})
    (site.a.root / 'var/lib/twinlog/slog0.pools.new/full').mkdir(parents=True)
    for machine in (warned.a, site.a):
        stall(machine)
    warned.a.node.wait(WAIT, next_reason='hang-warns')
    for machine in warned.nodes:
        contains(machine.program('twinlog', 'check', machine.config,
                                 expect=None),
                 ['machine hangs', 'pool tank makes no progress'], 'the check')
    site.a.node.wait(WAIT, next_reason='same-disks')
    check(not (site.a.was_reset() or warned.a.was_reset()), 'a reset')

    warned.a.count_reads(2)
    warned.a.says('the hang has ended')
    site.disks[0].change(faults={})
    wait_for(site.a.was_reset, 'the reset', WAIT)
    site.a.says('resetting this machine: a pool hangs')


def test_verdict():
    """A typed passphrase prevents the resets of a new agent and a sentinel."""
    machines = hung, lost, silent = [ready_site().a for _ in range(3)]
    for a in machines:
        has_datasets(a, dataset('tank/data', 'on', 'tank/data', 'prompt'))
        contains(a.verdict(), ['NOT be taken over'], 'the verdict')
    stall(hung)
    lost.write(f'{KSTAT}/tank/state', 'SUSPENDED\n')
    lost.stop_agent()
    lost.follow()
    os.kill(silent.agent.pid, signal.SIGSTOP)
    hung.node.wait(WAIT, next_reason='hang-stays')
    lost.node.wait(WAIT, next_reason='no-standby')
    contains(lost.verdict(), ['tank/data'], 'the verdict without disks')
    pair.stays(lambda: not any(a.was_reset() for a in machines), 45, 'no reset')


def test_rival():
    """The reports of a second volume, which the other machine serves."""
    a = ready_site().a
    other = pair.Pair(name='logs', size='1M', takeover='on', deadline=60)
    a.start_node(other.b)
    other.a.start()
    other.a.wait(connection_state='Connected')
    other.a.twinlog('create', expect=pair.DONE)

    def until(holds, what, node=other.a, **report):
        def reports():
            node.ask({'command': 'report',
                      'report': {'pools': [{'place': 'here'}], **report}})
            return holds()
        wait_for(reports, what, WAIT, 0.5)

    def says(reason, **report):
        until(lambda: a.node.get('next-reason') == reason, reason, **report)
        check(not a.was_reset(), f'a reset before {reason}')
    a.verdict()
    stall(a)
    says('same-hang', hang={'pool-seconds': 10})
    says('peer-may-reset', reset={'announced': '7'})
    other.a.twinlog('switchover', expect=pair.DONE)
    says('other-not-ready', node=other.b)
    other.b.twinlog('switchover', expect=pair.DONE)
    until(a.was_reset, 'the reset', reset={'announced': '0'})


def test_agent():
    """The sentinel outlives the agent, and spares a volume that is new to it.
    """
    shared, site = ready_site(), ready_site()
    for machine in (shared.a, site.a):
        machine.verdict()
        os.kill(machine.agent.pid, signal.SIGSTOP)
    other = pair.Pair(name='slog1', size='1M').a
    shared.a.start_node(other)
    other.pause()
    wait_for(lambda: site.a.node.get('machine')['seconds-old'] > 40,
             'the agent is silent', WAIT)
    site.a.agent.kill()
    wait_for(site.a.was_reset, 'the reset', WAIT)
    site.a.says('twinlog-pools hangs')
    check(not shared.a.was_reset(), 'a reset beside a silent node')
    other.resume()
    wait_for(shared.a.was_reset, 'the second reset', WAIT)


def test_crash():
    """Under systemd, only an agent that was told to stop needs no successor."""
    sites = stopped, crashed = ready_site(), ready_site()
    for site, number in zip(sites, (signal.SIGTERM, signal.SIGKILL)):
        site.a.stop_agent()
        site.a.follow(NOTIFY_SOCKET=f'{site.a.root}/run/notify')
        site.a.says('this machine serves', 2)
        site.a.verdict()
        site.a.agent.send_signal(number)
    wait_for(crashed.a.was_reset, 'the reset', WAIT)
    pair.stays(lambda: not stopped.a.was_reset(), 10, 'a reset after a stop')


def test_unreported():
    """A node that has restarted has no report, which is not a new agent's."""
    site = Site(deadline=3, hang_timeout=20).start()
    a, b = site.nodes
    a.write('proc/uptime', '1000.0 1000.0\n')
    a.stop_agent()
    a.follow(NOTIFY_SOCKET=f'{a.root}/run/notify')
    a.says('this machine serves', 2)
    a.verdict()
    a.agent.send_signal(signal.SIGKILL)
    a.node.kill()
    b.serves()
    a.node.start()
    wait_for(a.was_reset, 'the machine that still has the pool resets', WAIT)


def test_watchdog():
    site = ready_site(write_through='off')
    a = site.a
    watchdog_is(a, 'none')
    device = Path(a.write('dev/watchdog0', ''))
    a.write(f'{DEVICE}/nowayout', '1\n')
    a.write(f'{DEVICE}/state', 'active\n')
    watchdog_is(a, 'foreign')
    a.write(f'{DEVICE}/state', 'inactive\n')
    watchdog_is(a, 'unusable')
    equal(device.read_bytes(), b'', 'what such a device has received')
    a.write(f'{DEVICE}/nowayout', '0\n')
    watchdog_is(a, 'armed')
    a.write(f'{DEVICE}/state', 'active\n')

    # Its successor takes the device of a sentinel that was killed.
    a.stop_agent()
    device.write_bytes(b'')
    a.follow()
    wait_for(device.read_bytes, 'the device is fed or disarmed', WAIT)
    a.write(f'{DEVICE}/state', 'inactive\n')
    watchdog_is(a, 'armed')
    a.write('usr/sbin/sbd', '')
    a.agent.terminate()
    wait_for(lambda: device.read_bytes().endswith(b'V'), 'the disarming', WAIT)
    a.follow()
    watchdog_is(a, 'foreign')

    with socket.socket(socket.AF_UNIX) as mux:
        mux.settimeout(WAIT)
        mux.bind(str(a.root / 'run/watchdog-mux.sock'))
        mux.listen()
        with mux.accept()[0] as client:
            client.settimeout(WAIT)
            equal(client.recv(1), b'\0', 'the first byte')
            site.b.power_cut()
            watchdog_is(a, 'disarmed')
            equal(client.makefile('rb').read().strip(b'\0'), b'V',
                  'the last byte, with the only copy')


if __name__ == '__main__':
    pair.main(test_pool, test_verdict, test_rival, test_agent, test_crash,
              test_unreported, test_watchdog)
