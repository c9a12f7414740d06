"""`twinlog metrics`, and what Prometheus makes of it and of the alert rules."""

import json
import os
import re
import shutil
import stat

from lib import pair

ALERTS = os.path.join(pair.SOURCE, 'scripts/prometheus/alerts.yml')
SAMPLE = re.compile(r'(\w+)\{(.*)\} (\S+)')


def parse(text):
    """The value of each sample; those of a family follow each other, behind
    its HELP and TYPE.
    """
    samples, families = {}, []
    for line in text.splitlines():
        if line.startswith('# HELP '):
            families.append(line.split()[2])
        elif line.startswith('# TYPE '):
            pair.equal(line.split()[2], families[-1], 'family of a TYPE')
        else:
            name, labels, value = SAMPLE.fullmatch(line).groups()
            pair.equal(re.sub('_(bucket|sum|count)$', '', name), families[-1],
                       'family of a sample')
            samples[name, labels] = float(value)
    pair.equal(len(set(families)), len(families), 'families')
    return samples


def test_values():
    both = pair.Pair(spool=True).create()
    client = both.a.connect()
    for block in range(3):
        client.pwrite(bytes(pair.BLOCK), block * pair.BLOCK)
    client.pread(pair.BLOCK, 0)
    status = both.a.status()
    got = parse(both.a.twinlog('metrics', expect=pair.DONE).stdout)
    node = 'volume="slog0",node="a"'
    for name, labels, value in (
            ('up', None, 1), ('copies', '', 2), ('view_number', '', 1),
            ('role', 'state="Primary"', 1), ('role', 'state="Secondary"', 0),
            ('peer_disk_state', 'state="UpToDate"', 1), ('suspended', '', 0),
            ('connection_state', 'state="Connected"', 1), ('clients', '', 1),
            ('spool_state', 'state="follows"', 1), ('trouble', '', 0),
            ('requests_total', 'kind="write"', 3),
            ('request_bytes_total', 'kind="write"', 3 * pair.BLOCK),
            ('request_duration_seconds_count', 'kind="write"', 3),
            ('request_duration_seconds_bucket', 'kind="read",le="+Inf"', 1),
            ('request_duration_seconds_sum', 'kind="write"',
             status['latency-us']['write']['sum'] / 1e6),
            ('write_wait_seconds_total', 'for="partner"',
             status['write-waits-us']['partner'] / 1e6),
            ('connections_total', '', 1)):
        labels = 'volume="slog0"' if labels is None \
            else ','.join(filter(None, (node, labels)))
        pair.equal(got.get((f'twinlog_{name}', labels)), value,
                   f'{name} {labels}')
    buckets = [value for (name, labels), value in got.items()
               if name.endswith('_bucket') and 'kind="write"' in labels]
    pair.equal(buckets, sorted(buckets), 'buckets, which add up')


def test_several():
    """Two volumes, of which one node has died, and one that never ran."""
    pair.requires_root()
    run = pair.make_directory('/tmp')
    in_run = 'mount -t tmpfs none /run && mkdir /run/twinlog && ' \
             'mount --bind "$0" /run/twinlog && exec "$@"'

    def metrics(*words):
        return pair.run(['unshare', '-m', '--propagation', 'private', 'sh',
                         '-c', in_run, run, pair.TWINLOG, 'metrics', *words])

    def up(answer):
        return {labels: value for (name, labels), value in
                parse(answer.stdout).items() if name == 'twinlog_up'}
    answer = metrics()
    pair.equal((answer.returncode, answer.stdout), (pair.UNREACHABLE, ''),
               'no node')
    pair.contains(answer.stderr, ['no node runs here'], 'no node')
    nodes = [pair.Pair(volume=volume).a for volume in ('slog0', 'slog1')]
    for node in nodes:
        node.control = os.path.join(run, f'{node.parameters["name"]}.ctl')
        node.start(control=node.control)
    answer = metrics()
    pair.equal((answer.returncode, up(answer)),
               (pair.DONE, {'volume="slog0"': 1, 'volume="slog1"': 1}), 'two')
    nodes[0].kill()
    answer = metrics('slog0', 'slog1', 'slog0', 'other')
    pair.equal((answer.returncode, up(answer)), (pair.UNREACHABLE, {
        'volume="slog0"': 0, 'volume="slog1"': 1, 'volume="other"': 0}),
               'one of three')
    pair.equal(len(answer.stderr.splitlines()), 2, 'lines: one for each')


def test_output():
    node = pair.Pair().a.start()
    directory = pair.make_directory()
    path = os.path.join(directory, 'twinlog.prom')
    for _ in range(2):
        answer = node.twinlog('metrics', '--output', path, expect=pair.DONE)
        pair.equal(answer.stdout + answer.stderr, '', 'what it says')
        with open(path) as file:
            pair.equal(parse(file.read())['twinlog_up', 'volume="slog0"'], 1,
                       'up')
        pair.equal(stat.S_IMODE(os.stat(path).st_mode), 0o644, 'mode')
        before = os.stat(path).st_ino
    node.kill()
    node.twinlog('metrics', 'slog0', '--output', path, expect=pair.UNREACHABLE)
    with open(path) as file:
        pair.equal(parse(file.read()), {('twinlog_up', 'volume="slog0"'): 0},
                   'of a node that has died')
    pair.check(os.stat(path).st_ino != before, 'the old file was written to')
    link = os.path.join(directory, 'link')
    os.symlink(path, link)
    for bad, status in ((directory, pair.USAGE), (link, pair.USAGE),
                        (os.path.join(directory, 'no/file'), pair.FAILED)):
        answer = node.twinlog('metrics', 'slog0', '--output', bad,
                              expect=status)
        pair.contains(answer.stderr, [bad], 'the reason')
    pair.equal(sorted(os.listdir(directory)), ['link', 'twinlog.prom'], 'files')


# ---- Prometheus ----

def promtool():
    """The program; its package would start a daemon, so that it is unpacked."""
    if shutil.which('promtool'):
        return 'promtool'
    directory = pair.make_directory()
    os.chmod(directory, 0o755)
    result = pair.run(['sh', '-c', 'apt-get download -q prometheus && '
                       'dpkg -x prometheus_*.deb .'], cwd=directory)
    if result.returncode != 0:
        pair.skip('no promtool: Debian\'s package prometheus cannot be had')
    return os.path.join(directory, 'usr/bin/promtool')


# One node that is well, and for each alert what is wrong where it fires.
WELL = {
    'up{}': '1x80', 'view_number{}': '3x80', 'copies{}': '2x80',
    'suspended{}': '0x80', 'trouble{}': '0x80', 'stalls_total{}': '2x80',
    'connections_total{}': '1x80', 'role{state="Primary"}': '1x80',
    'role{state="Secondary"}': '0x80', 'peer_role{state="Primary"}': '0x80',
    'connection_state{state="StandAlone"}': '0x80',
    'spool_state{state="failed"}': '0x80', 'spool_lag_unsafe{}': '0x80',
    'takeover_ready{}': '1x80', 'arbiter_answers{}': '1x80',
    'arbiter_disks{}': '3x80', 'arbiter_disks_answering{}': '3x80',
    'request_duration_seconds_bucket{kind="write",le="0.001024"}': '0+100x80',
    'request_duration_seconds_bucket{kind="write",le="0.131072"}': '0+100x80',
    'request_duration_seconds_bucket{kind="write",le="+Inf"}': '0+100x80',
}
FILE = 'node_textfile_mtime_seconds{file="/x/twinlog.prom",instance="m"}'
SECONDARY = {'role{state="Primary"}': '0x80', 'role{state="Secondary"}': '1x80'}
WRONG = (
    (None, {}),
    (None, {**SECONDARY, 'peer_role{state="Primary"}': '1x80'}),
    (None, {**SECONDARY, 'view_number{}': '0x80', 'copies{}': '0x80'}),
    ('TwinlogSuspended', {'suspended{}': '1x80'}),
    ('TwinlogSplitBrain', {'connection_state{state="StandAlone"}': '1x80'}),
    ('TwinlogNoPrimary', SECONDARY),
    ('TwinlogOneCopy', {'copies{}': '1x80'}),
    ('TwinlogTakeoverNotReady', {'takeover_ready{}': '0x80'}),
    (None, {'takeover_ready{}': '1x70 0x9'}),
    ('TwinlogArbiterLost', {'arbiter_answers{}': '0x80'}),
    ('TwinlogArbiterDiskLost', {'arbiter_disks_answering{}': '2x80'}),
    ('TwinlogDown', {'up{}': '0x80'}),
    ('TwinlogTrouble', {'trouble{}': '1x80'}),
    ('TwinlogTrouble', {'spool_state{state="failed"}': '1x80'}),
    ('TwinlogUnsafeSpoolLag', {'spool_lag_unsafe{}': '1x80'}),
    ('TwinlogStalls', {'stalls_total{}': '0+1x80'}),
    ('TwinlogReconnects', {'connections_total{}': '0+1x80'}),
    ('TwinlogSlowWrites', {'request_duration_seconds_bucket{kind="write",'
                           'le="0.001024"}': '0+90x80'}),
    ('TwinlogMetricsOld', {FILE: '0x80'}),
)


def series(name):
    return name if name == FILE else 'twinlog_' + name.replace(
        '{', '{instance="m",volume="slog0",').replace(',}', '}')


def test_prometheus():
    tool = promtool()
    both = pair.Pair(spool=True).create()
    both.a.connect().pwrite(bytes(pair.BLOCK), 0)
    for node in both.nodes:
        text = node.twinlog('metrics', expect=pair.DONE).stdout
        result = pair.run([tool, 'check', 'metrics'], stdin=None, input=text)
        pair.equal((result.returncode, result.stdout + result.stderr), (0, ''),
                   f'metrics of {node.name}')
    firing = 'count by (alertname) (ALERTS{alertstate="firing"})'
    tests = [{
        'interval': '15s',
        'input_series': [
            {'series': series(name), 'values': values} for name, values in
            {**WELL, FILE: '0+15x80', **wrong}.items()],
        'promql_expr_test': [{
            'expr': firing, 'eval_time': '20m',
            'exp_samples': [{'labels': f'{{alertname="{alert}"}}', 'value': 1}]
            if alert else []}],
    } for alert, wrong in WRONG]
    path = os.path.join(pair.make_directory(), 'tests.yml')
    with open(path, 'w') as file:  # JSON is YAML
        json.dump({'rule_files': [ALERTS], 'evaluation_interval': '15s',
                   'tests': tests}, file)
    result = pair.run([tool, 'test', 'rules', path])
    pair.equal(result.returncode, 0, result.stdout + result.stderr)
    with open(ALERTS) as file:
        pair.equal(set(re.findall(r'alert: (\w+)', file.read())),
                   {alert for alert, _ in WRONG if alert}, 'alerts')


if __name__ == '__main__':
    pair.main(test_values, test_several, test_output, test_prometheus)
