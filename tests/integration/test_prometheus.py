"""The alert rules and the queries of the dashboard, evaluated by promtool on
the metrics of a real node.
"""

import json
import os
import re
from pathlib import Path

import yaml

from lib import pair, prometheus

ALERTS = os.path.join(prometheus.FILES, 'alerts.yml')
RULES = {rule['alert']: rule for rule in
         yaml.safe_load(Path(ALERTS).read_text())['groups'][0]['rules']}
FILE = 'node_textfile_mtime_seconds{instance="a",file="/x/twinlog.prom"}'
GONE = object()  # the series is healthy until minute 10, and then disappears
BUCKETS = r'seconds_bucket.*"write",le="'


def becomes(before, after):
    """A value for each of 40 minutes.  It changes at minute 10."""
    return f'{before}x9 {after}x30'


SECONDARY = {'_role.*Primary': '0x40', '_role.*Secondary': '1x40',
             'peer_role.*Secondary': '0x40', 'peer_role.*Primary': '1x40'}
# The alert, the minute at which it fires, and the series that differ from those
# of a healthy primary.
CASES = (
    (None, 40, {}),
    (None, 40, SECONDARY),
    (None, 40, {**SECONDARY, 'peer_role.*Primary': '0x40',
                'view_number': '0x40', 'copies': '0x40'}),
    (None, 40, {'takeover_ready': '1x9 0x3 1x30'}),
    (None, 40, {'_up{': '1x9 0 1x30'}),
    ('TwinlogSuspended', 11, {'suspended': becomes(0, 1)}),
    ('TwinlogSplitBrain', 11, {'StandAlone': becomes(0, 1)}),
    ('TwinlogNoPrimary', 11,
     {**SECONDARY, 'peer_role.*Primary': becomes(1, 0)}),
    ('TwinlogOneCopy', 15, {'copies': becomes(2, 1)}),
    ('TwinlogTakeoverNotReady', 15, {'takeover_ready': becomes(1, 0)}),
    (None, 40, {'finding.*failmode': '_x10 1x9 stale'}),
    ('TwinlogTakeoverWarning', 25, {'finding.*failmode': '_x10 1x30'}),
    (None, 40, {'through.*"on"': '0x9 1x20 0x9'}),
    ('TwinlogWriteThrough', 40, {'through.*"on"': '0x9 1x9 0x20',
                                 'through.*stopping': '0x19 1x20'}),
    ('TwinlogNoWriteThrough', 11, {'through.*refused': becomes(0, 1)}),
    ('TwinlogLogLoss', 10, {'log_loss': becomes(0, 1)}),
    (None, 40, {**SECONDARY, 'g_nfs_state.*stopped': '1x40'}),
    (None, 40, {'g_served': '1x9 0 1x30'}),
    ('TwinlogNotServed', 12, {'g_served': becomes(1, 0)}),
    ('TwinlogNotServed', 12, {**SECONDARY, 'g_served': becomes(1, 0)}),
    ('TwinlogServiceUnknown', 15, {'g_nfs_state.*unknown': becomes(0, 1)}),
    ('TwinlogNfsStateFull', 15, {'g_nfs_state.*degraded': becomes(0, 1)}),
    ('TwinlogArbiterLost', 12, {'arbiter_answers': becomes(1, 0)}),
    ('TwinlogArbiterDiskLost', 15, {'disks_answering': becomes(3, 2)}),
    ('TwinlogDown', 11, {'^twinlog': GONE, '_up{': becomes(1, 0)}),
    ('TwinlogGone', 12, {'^twinlog': GONE}),
    ('TwinlogTrouble', 15, {'trouble': becomes(0, 1)}),
    ('TwinlogTrouble', 15, {'spool_state.*failed': becomes(0, 1)}),
    ('TwinlogStalls', 11, {'stalls': '0x9 2+2x30'}),
    ('TwinlogReconnects', 11, {'connections': '1x9 3+2x30'}),
    ('TwinlogSlowWrites', 20, {BUCKETS: '0+100x40', BUCKETS + r'0\.0':
                               '0+100x9 950+50x30'}),
    ('TwinlogMetricsOld', 13, {'mtime': '0+60x9 540x30'}),
)


def changed(healthy, changes):
    series = dict(healthy)
    for pattern, values in changes.items():
        names = [name for name in series if re.search(pattern, name)]
        pair.check(names, f'the node has no metric like {pattern}')
        for name in names:
            series[name] = healthy[name].replace('x40', 'x9 stale') \
                if values is GONE else values
    return series


def firing(minute, alert):
    """Only ALERT fires, and it says where."""
    labels = f'{{alertname="{alert}",instance="a"' \
        + (',volume="slog0"}' if alert != 'TwinlogMetricsOld' else '}')
    return {'expr': 'count by (alertname, instance, volume) '
            '(last_over_time(ALERTS{alertstate="firing"}[1h]))',
            'eval_time': f'{minute}m',
            'exp_samples': [{'labels': labels, 'value': 1}] if alert else []}


def test_alerts():
    pair.equal(set(RULES), {alert for alert, _, _ in CASES if alert}, 'alerts')
    promtool = prometheus.Promtool()
    samples = promtool.scrape(prometheus.with_all_metrics().a)
    healthy = {name: f'{value:f}x40' for name, value in samples.items()}
    healthy[FILE] = '0+60x40'
    warning, = (name for name in healthy if 'takeover_finding' in name)
    healthy[warning] = '_x40'
    promtool.test([
        (changed(healthy, changes), {'promql_expr_test': [
            firing(minute - 1, None), firing(minute, alert)]})
        for alert, minute, changes in CASES], [ALERTS])


def test_recipes():
    """tests/man/check-man finds the sections that the alerts name."""
    for alert, rule in RULES.items():
        pair.check(re.search(r'See twinlog-\w+\([57]\), ".+"\.$',
                             rule['annotations']['description']),
                   f'{alert} names no recipe')


def gives(query, value, volume='slog0'):
    """A check of QUERY, with the dashboard's variables as Grafana sets them."""
    query = query.replace('$volume', volume).replace('$__rate_interval', '5m')
    samples = [] if value is None else [{'labels': '{}', 'value': value}]
    return {'expr': query, 'eval_time': '10m', 'exp_samples': samples}


def test_dashboard():
    """The node's 60 writes are repeated every minute."""
    promtool, node = prometheus.Promtool(), prometheus.with_all_metrics().a
    before, client = promtool.scrape(node), node.connect()
    for _ in range(60):
        client.pwrite(b'x' * pair.BLOCK, 0)
    series = {}
    for name, value in promtool.scrape(node).items():
        counts = re.match(r'\w+_(total|bucket|sum|count)\{', name)
        series[name] = f'{value:f}+{value - before[name] if counts else 0:f}x10'
    board = json.loads(Path(prometheus.FILES, 'dashboard.json').read_text())
    panels = {panel['title']: panel['targets'] for panel in board['panels']}

    checks = []
    for target in sum(panels.values(), []):
        query, legend = target['expr'], target['legendFormat']
        checks.append(gives(f'count({query})', None, volume='another'))
        # The result is a number, and has each label of the legend.
        checks += [gives(f'count(({query}) >= 0 unless on ({label}) vector(0)) '
                         '> bool 0', 1)
                   for label in re.findall(r'{{(\w+)}}', legend)]
    for title, value in (('Clients', 1), ('Nodes', 1), ('Copies', 2),
                         ('Role', 1),
                         ('Writes per second', 1), ('Writes wait for', 1),
                         ('Write throughput', pair.BLOCK)):
        query = panels[title][0]['expr']
        checks.append(gives(f'round(sum({query}), 1 / 1024)', value))
    p50, p99 = (target['expr'] for target in panels['Write latency'])
    checks.append(gives(f'count({p50} < {p99})', 1))
    metric, label = re.fullmatch(r'label_values\((\w+), (\w+)\)', board[
        'templating']['list'][-1]['query']).groups()
    checks.append(gives(f'count({metric}{{{label}="slog0"}})', 1))
    promtool.test([(series, {'promql_expr_test': checks})])


if __name__ == '__main__':
    pair.main(test_alerts, test_recipes, test_dashboard)
