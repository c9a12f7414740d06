"""The agent's fence requests (M1, M6) with real nodes.  Scripts stand in for
Pacemaker's tools, and files in a mount namespace for the device.
"""

import os
import socket
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from lib import pair
from lib.pair import equal

PROMOTED, FAILED_PROMOTED = 8, 9
CLUSTER = '''<r><cluster_options stonith-enabled="true"/>
<node name="nas2" online="true" standby="false" shutdown="false"/>
<resource managed="true"/></r>'''
NAMESPACE = '''mount --bind run /run
[ ! -d /etc/twinlog ] || mount -t tmpfs none /etc/twinlog
[ ! -d /var/lib/twinlog ] || mount -t tmpfs none /var/lib/twinlog
mount -t tmpfs none /sys/block
mkdir /sys/block/nbd900
echo twinlog uuid slog0 >/sys/block/nbd900/backend
mount -t tmpfs none /dev
touch /dev/null
exec "$@" 3>/dev/nbd900'''
SECOND_FENCE_WORKS = '''cut -d' ' -f1 /proc/uptime >>asked
[ "$(wc -l <asked)" -gt 1 ] || exit 1
sleep 4
echo "<r><status code='0'/><fence_event target='nas2' action='reboot'
status='success' completed='$(date -u '+%F %TZ')'/></r>" >history'''


class Server:
    """The machine of node a, where the resource is promoted."""

    def __init__(self):
        pair.requires_root()
        self.both = pair.Pair(size='1M', arbiter=False,
                              on_partner_loss='freeze',
                              notify=': twinlog-failover').create()
        self.node = self.both.a
        self.node.wait(log_waits=True)
        self.root = Path(pair.make_directory())
        (self.root / 'run/twinlog').mkdir(parents=True)
        for name, text in {
                'crm_mon': 'cat cluster', 'crm_attribute':
                '[ "$2" != --query ] || cat "${3#*=}" 2>&- || echo "${4#*=}"',
                'systemctl': 'exit 1', 'stonith_admin':
                '[ "$1" = --history ] && exit\n'
                'echo "$2" >>fenced; echo "$1" >action'}.items():
            (self.root / name).write_text(f'#!/bin/sh\n{text}\n')
            (self.root / name).chmod(0o755)
        self.act('start', 0)
        self.act('promote', 0)
        equal(self.fences(status=PROMOTED), [], 'fences of a healthy machine')

    def act(self, action, status, timeout=60000, delay=0):
        parameters = {'volume': 'slog0', 'control': self.node.control,
                      'host_map': 'a:nas1;b:nas2', 'CRM_meta_interval': 2000,
                      'CRM_meta_timeout': timeout, 'fence_delay': delay}
        result = pair.run([
            'env', '-C', self.root, f'PATH={self.root}:{os.environ["PATH"]}',
            *(f'OCF_RESKEY_{key}={value}' for key, value in parameters.items()),
            'unshare', '--mount', 'sh', '-ec', NAMESPACE, 'sh',
            Path(pair.BUILD, 'server/ocf/twinlog').resolve(), action],
            timeout=120)
        equal(result.returncode, status, f'{action} after {result.stderr!r}')
        return result.stderr

    def set_fence(self, script):
        """Empties the history.  A fence request then runs SCRIPT."""
        (self.root / 'history').write_text('<r><status code="0"/></r>')
        (self.root / 'stonith_admin').write_text(
            f'#!/bin/sh\n[ "$1" != --history ] || exec cat history\n{script}\n')

    def fences(self, cluster=CLUSTER, status=FAILED_PROMOTED, **more):
        """The machines that one monitor action asks to fence."""
        (self.root / 'cluster').write_text(cluster)
        (self.root / 'fenced').write_text('')
        self.act('monitor', status, **more)
        return (self.root / 'fenced').read_text().split()

    def crash(self):
        self.node.kill()
        self.node.start()
        self.node.wait(peer_disk_state='UpToDate')


def test_cluster():
    server = Server()
    server.crash()
    for old, new in (('enabled="true"', 'enabled="false"'),
                     ('standby="false"', 'standby="true"'),
                     ('shutdown="false"', 'shutdown="true"'),
                     ('online="true"', 'online="false"'),
                     ('managed="true"', 'managed="false"'), ('nas2', 'nas1')):
        equal(server.fences(CLUSTER.replace(old, new)), [], f'fences at {new}')
    equal(server.fences(), ['nas1'], 'fences')


def test_action():
    server = Server()
    server.crash()
    for option, value, action in (('other', 'off', '--reboot'),
                                  ('stonith-action', 'off', '--fence'),
                                  ('fencing-action', 'reboot', '--reboot'),
                                  ('stonith-action', 'reboot', '--reboot'),
                                  ('fencing-action', 'off', '--fence')):
        (server.root / option).write_text(f'{value}\n')
        equal(server.fences(), ['nas1'], 'fences')
        equal((server.root / 'action').read_text().strip(), action, option)


def test_other_volume():
    server = Server()
    other = pair.Pair(size='1M', volume='slog1', arbiter=False).create()
    os.link(other.a.control, server.root / 'run/twinlog/slog1.ctl')
    server.crash()
    equal(server.fences(), ['nas1'], 'fences')
    other.b.kill()
    other.a.wait(copies=1)
    equal(server.fences(), [], 'fences of an only copy')


def test_silent_node():
    """Two requests of five seconds would exceed the timeout."""
    server = Server()
    server.node.kill()
    os.unlink(server.node.control)
    with socket.socket(socket.AF_UNIX) as silent:
        silent.bind(server.node.control)
        silent.listen()
        equal(server.fences(timeout=10000), [], 'fences')
        silent.setblocking(False)
        requests = 0
        try:
            while True:
                with silent.accept()[0] as connection:
                    requests += bool(connection.recv(1))
        except BlockingIOError:
            equal(requests, 1, 'requests')


def test_fence_hangs():
    """A demotion succeeds if its client leaves meanwhile."""
    server = Server()
    server.set_fence('touch asked; exec sleep 60')
    asked = server.root / 'asked'
    client = server.node.connect()
    server.both.b.kill()
    server.node.wait(suspended=True)
    with ThreadPoolExecutor() as pool:
        demotion = pool.submit(server.act, 'demote', 0, 30000)
        pair.wait_for(lambda: asked.exists() or demotion.done(),
                      'a fence request', 60)
        client.shutdown()
        demotion.result()
    equal(asked.exists(), True, 'a fence request')
    equal(server.node.get('view')['members'], ['a', 'b'], 'members')


def test_fence_in_promotion():
    """A failed fence is repeated after fence_delay, and a slow one counts."""
    server = Server()
    server.act('demote', 0)
    server.both.b.kill()
    server.node.wait(peer_disk_state='DUnknown')
    # Without a history the agent waits, and must still name the failure.
    server.set_fence('rm history; echo no BMC; exit 1')
    reason = server.act('promote', 1, 20000)
    assert 'nas2 is not fenced: no BMC' in reason, reason

    server.set_fence(SECOND_FENCE_WORKS)
    server.act('promote', 0, 150000, delay=2)
    first, second = map(float, (server.root / 'asked').read_text().split())
    assert second - first > 1.9, (first, second)
    equal(server.node.get('role'), 'Primary', 'role')


if __name__ == '__main__':
    pair.main(test_cluster, test_action, test_other_volume, test_silent_node,
              test_fence_hangs, test_fence_in_promotion)
