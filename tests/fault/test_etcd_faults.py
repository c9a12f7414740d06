"""twinlog-arbiter-etcd while etcd fails, refuses, or has lost its data.

TWINLOG_ROUNDS: power cuts in test_power_cuts (10).  TWINLOG_VOLUMES: volumes in
test_many (100).
"""

import os
import re
import shutil
import signal
import subprocess
import time
from pathlib import Path

from lib import etcd, etcd_takeover, history, keys, pair
from lib.duration import Duration
from lib.etcd import answers, fails
from lib.pair import DONE, check, equal, wait_for

ROUNDS = int(os.environ.get('TWINLOG_ROUNDS', '10'))
VOLUMES = int(os.environ.get('TWINLOG_VOLUMES', '100'))
CONFORMANCE = f'{pair.BUILD}/client/twinlog-arbiter-test'
SEED = f'{pair.BUILD}/client/twinlog-arbiter-seed'
NO_RECORD = 'it has no record of this volume'
DATA = b'd' * pair.BLOCK
# A node repeats a call for ever, but the conformance test only for two seconds.
# So an unknown outcome is passed on only when all members are back.
WRAPPER = '''#!/bin/sh
{command} "$@"
status=$?
echo $status >>{calls}
while [ $status = 2 ] && [ -e {outage} ]; do sleep 0.1; done
exit $status
'''


def conforms(name, fault):
    """FAULT (cluster, progress, outage) recurs until the test has passed."""
    cluster = etcd.Cluster()
    script, calls, outage = (cluster.directory / name
                             for name in ('arbiter', 'calls', 'outage'))
    script.write_text(WRAPPER.format(command=cluster.command, calls=calls,
                                     outage=outage))
    script.chmod(0o755)
    calls.touch()
    test = subprocess.Popen(
        [CONFORMANCE, '--rounds', '100', '--timeout', '300', script],
        text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
        preexec_fn=pair.die_with_parent)

    def progress(count=100):
        """Wait for so many more calls; false if the test has ended."""
        enough = len(calls.read_text().split()) + count
        wait_for(lambda: len(calls.read_text().split()) >= enough
                 or test.poll() is not None, 'the test continues', 120)
        return test.poll() is None
    faults = 0
    try:
        while progress():
            fault(cluster, progress, outage)
            faults += 1
    finally:
        test.kill()
    equal(test.wait(), 0, f'the conformance test: {test.stdout.read()}')
    check(faults > 0, 'the test ended before the first fault')
    statuses = calls.read_text().split()
    print(f'  {name}: passed; {faults} faults, {len(statuses)} calls,'
          f' {statuses.count("2")} unknown', flush=True)
    return statuses.count('2')


def test_follower_killed():
    def fault(cluster, progress, _):
        cluster.follower().kill()
        progress()
        cluster.start()
    conforms('a follower is killed', fault)


def test_leader_killed():
    def fault(cluster, progress, _):
        cluster.leader().kill()
        progress()
        cluster.start()
    conforms('the leader is killed', fault)


def test_leader_frozen():
    def fault(cluster, progress, _):
        leader = cluster.leader()
        leader.pause()
        progress()
        leader.resume()
    conforms('the leader is frozen', fault)


def test_all_killed():
    def fault(cluster, progress, outage):
        outage.touch()
        cluster.stop()
        fails(cluster.config, 'read arbiter-test', 'Connection refused')
        cluster.start()
        outage.unlink()
    check(conforms('all members are killed', fault) > 0, 'no call met a fault')


def test_minority():
    """A frozen member is passed over; a lone member gives no answer."""
    cluster = etcd.Cluster()
    answers(cluster.config, 'cas slog0 none one')
    frozen = cluster.follower()
    frozen.pause()
    for _ in range(12):
        duration = Duration()
        answers(cluster.config, 'cas slog0 one one')
        duration.end().at_most(10, 'a swap beside a frozen member')
    answers(cluster.config, 'cas slog0 one two')
    for member in cluster.nodes:
        if member is not frozen:
            member.kill()
    fails(cluster.config, '--timeout 1 read slog0', 'no answer in time')
    frozen.resume()
    fails(cluster.config, '--timeout 2 read slog0')
    fails(cluster.config, '--timeout 2 cas slog0 one three')
    wait_for(lambda: 'no leader' in fails(cluster.config, 'read slog0'),
             'the reason is the missing leader')
    cluster.start()
    answers(cluster.config, 'read slog0', record='two')


def test_refusals():
    cluster = etcd.Cluster(size=1)
    answers(cluster.config, 'cas slog0 none one')
    password = cluster.client / 'password'
    url, stranger = cluster.nodes[0].url, keys.Authority()

    def refused(*reasons, **changes):
        print('  ' + fails(cluster.configure(**changes),
                           '--timeout 60 read slog0', *reasons), end='')

    def certificate(authority):
        directory = authority.issue('pair1')
        os.chown(f'{directory}/server-key.pem', os.getuid(), -1)
        return {'cert': f'{directory}/server-cert.pem',
                'key': f'{directory}/server-key.pem'}
    refused('check cacert', cacert=stranger.certificate)
    refused('check cacert', cacert=None)
    refused('check cacert', endpoints=url.replace('127.0.0.1', 'localhost'))
    refused('cert and key', cert=None, key=None)
    refused('cert and key', **certificate(stranger))
    refused('key', key=certificate(stranger)['key'])
    refused('CommonName', **certificate(cluster.authority))
    refused('check user', user=None, password_file=None)
    refused('check user', user='nobody')
    refused('readwrite', prefix='/twinlog/pair2')
    refused('no JSON gateway', endpoints=cluster.nodes[0].peer, cacert=None,
            cert=None, key=None)

    password.write_text(f'\ufeff {password.read_text().strip()} \r\n\r\n')
    answers(cluster.configure(prefix='/twinlog/pair1', endpoints=url[8:]),
            'read slog0', record='one')

    def revision():
        return re.search(r'"revision":(\d+)',
                         cluster.shell('etcdctl get nothing -w json'))[1]
    before = revision()
    answers(cluster.config, 'read slog0', record='one')
    equal(revision(), before, 'the revision after a read')

    # A read shows that a swap would fail.
    grant = 'etcdctl role grant-permission --prefix pair1 {} /twinlog/pair1/'
    cluster.shell(grant.format('read'))
    refused('readwrite')
    cluster.shell(grant.format('readwrite'))
    cluster.stop()
    cluster.options += ['--quota-backend-bytes', '1']
    cluster.start()
    refused('space exceeded')


def test_system_authorities():
    """They are trusted without cacert, and only then."""
    pair.requires_root()
    cluster = etcd.Cluster(size=1)
    system = Path(pair.make_directory())
    shutil.copy(cluster.client / 'ca.pem', system / 'ca-certificates.crt')
    for cacert, status in ((None, DONE),
                           (keys.Authority().certificate, etcd.UNKNOWN)):
        done = pair.run([
            'unshare', '-m', 'sh', '-c',
            'mount --bind "$0" /etc/ssl/certs && exec "$@"', system,
            etcd.PROGRAM, '--config', cluster.configure(cacert=cacert),
            *etcd.PATIENT, 'read', 'slog0'], timeout=300)
        equal((done.returncode, 'check cacert' in done.stderr),
              (status, bool(cacert)), f'with cacert={cacert}: {done.stderr}')


def test_two_clusters():
    one, two = (etcd.Cluster(size=1, secure=False) for _ in range(2))
    done = etcd.ask(
        one.configure(endpoints=f'{one.nodes[0].url} {two.nodes[0].url}'),
        *etcd.PATIENT, 'status', 'slog0')
    equal(done.returncode, etcd.UNKNOWN, done.stdout)
    pair.contains(done.stderr, ['different clusters'], 'status')


def seeds(node):
    """As the manual says, with the node's parameters in a file."""
    config = Path(node.path('conf'))
    config.write_text(''.join(f'{key.replace("_", "-")} = {value}\n'
                              for key, value in node.parameters.items()))
    os.utime(config, (0, 0))
    done = pair.run([SEED, '--config', config, node.volume])
    equal(done.returncode, DONE, f'twinlog-arbiter-seed: {done.stderr}')


def stale_copy(token, delete):
    """b misses a write, and then etcd is restored to a view that has b."""
    cluster = etcd.Cluster()
    both = pair.Pair(size='1M', arbiter=cluster.command, deadline=3,
                     arbiter_timeout=10).create()
    cluster.shell('etcdctl snapshot save old.db', cluster.nodes[:1])
    both.b.pause()
    both.a.wait(copies=1, suspended=False)
    both.a.connect().pwrite(DATA, 0)
    both.a.pause()
    cluster.restore('old.db', token)
    cluster.start()
    if delete:
        cluster.shell(etcd.example('etcd has lost its data'))
    both.b.resume()
    both.b.wait(connection_state='Connecting')
    check(both.b.twinlog('promote').returncode != DONE, 'b was promoted')
    both.b.wait(role='Secondary', arbiter_reason=NO_RECORD)
    both.a.resume()
    both.a.wait(connection_state=('Connected', 'SyncSource'))
    seeds(both.a)
    both.wait_complete(both.a)
    both.a.kill()
    equal(bytes(both.fail_over(both.a).connect().pread(len(DATA), 0)), DATA,
          'the write that b had missed')


def test_restored():
    stale_copy('second', delete=False)


def test_restored_with_its_id():
    stale_copy('first', delete=True)


def test_wiped():
    cluster = etcd.Cluster()
    both = pair.Pair(size='1M', arbiter=cluster.command,
                     arbiter_timeout=3).create()
    client = both.a.connect()
    cluster.wipe()
    client.pwrite(DATA, 0)
    cluster.start()
    cluster.make_users()
    for node in both.nodes:
        node.wait(arbiter_answers=False, arbiter_reason=NO_RECORD)
    seeds(both.a)
    both.b.wait(arbiter_answers=True)
    both.a.kill()
    equal(bytes(both.fail_over(both.a).connect().pread(len(DATA), 0)), DATA,
          'the content')


def test_power_cuts():
    """With takeover=on and the defaults of twinlog and etcd."""
    cluster = etcd.Cluster(cost=10)
    site = etcd_takeover.Site(cluster, deadline=5)
    times = []
    for number in range(ROUNDS):
        times.append(site.cut(number, cluster.leader() if number % 2 else None))
        print(f'  cut {number + 1}{", with the leader" * (number % 2)}: first'
              f' write after {times[-1]:.2f} s', flush=True)
        cluster.start()
        site.rejoin()
    print(f'  {ROUNDS} power cuts with deadline='
          f'{site.a.node.parameters["deadline"]}: {min(times):.2f} to'
          f' {max(times):.2f} s; {site.record.acknowledged} writes'
          ' acknowledged, 0 lost', flush=True)


def test_many():
    """All primaries die at once, and all secondaries ask at once.  The
    members share the CPUs with all nodes, so the password is cheap to check and
    the time limits are long, as the manual advises.
    """
    deadline = 5
    cluster = etcd.Cluster()
    pairs = [pair.Pair(size='1M', volume=f'slog{number}', deadline=deadline,
                       arbiter=f'{cluster.command} --timeout 19', busy_poll=0,
                       arbiter_timeout=20, auto_promote='on',
                       directory=pair.make_directory()).create()
             for number in range(VOLUMES)]
    for number, both in enumerate(pairs):
        both.wait_complete(both.a)
        client = both.a.connect()
        client.pwrite(history.pattern(number + 1, 0), 0)
        client.shutdown()
    began = time.monotonic()
    for both in pairs:
        both.a.signal(signal.SIGKILL)
    times = {}

    def all_serve():
        for both in set(pairs) - set(times):
            if both.b.get('role') == 'Primary':
                client = both.b.connect()
                client.pwrite(DATA, pair.BLOCK)
                times[both] = time.monotonic() - began
                client.shutdown()
        return len(times) == VOLUMES
    wait_for(all_serve, 'all volumes fail over', 120, 0.1)
    for number, both in enumerate(pairs):
        equal(bytes(both.b.connect().pread(pair.BLOCK, 0)),
              history.pattern(number + 1, 0), f'the content of {both.volume}')
        record = etcd.ask(cluster.config, *etcd.PATIENT, 'read', both.volume)
        check(both.b.get('view')['id'] in record.stdout,
              f'the record of {both.volume}: {record}')
    print(f'  {VOLUMES} volumes with deadline={deadline}: first write after'
          f' {min(times.values()):.1f} to {max(times.values()):.1f} s, 0 lost;'
          f' {sum("arbiter:" in both.b.log() for both in pairs)} nodes had to'
          ' ask again', flush=True)


if __name__ == '__main__':
    pair.main(test_follower_killed, test_leader_killed, test_leader_frozen,
              test_all_killed, test_minority, test_refusals,
              test_system_authorities, test_two_clusters, test_restored,
              test_restored_with_its_id, test_wiped,
              test_power_cuts, test_many)
