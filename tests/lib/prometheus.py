"""The metrics of real nodes, and Debian's promtool."""

import json
import os
import re
import shutil

from lib import pair, unpacked

FILES = os.path.join(pair.SOURCE, 'scripts/prometheus')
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


class Promtool:
    def __init__(self):
        self.path = shutil.which('promtool') or os.path.join(
            unpacked.unpack(unpacked.known('promtool', 'prometheus')),
            'usr/bin/promtool')

    def scrape(self, node):
        """The samples of NODE by their series, as Prometheus would label it."""
        text = node.twinlog('metrics', expect=pair.DONE).stdout
        result = pair.run([self.path, 'check', 'metrics'], stdin=None,
                          input=text)
        pair.equal((result.returncode, result.stdout + result.stderr), (0, ''),
                   f'metrics of {node.name}')
        return {f'{name}{{instance="{node.name}",{labels}}}': value
                for (name, labels), value in parse(text).items()}

    def test(self, tests, rules=()):
        """Run TESTS, each a pair of input series and checks."""
        path = os.path.join(pair.make_directory(), 'tests.yml')
        with open(path, 'w') as file:  # JSON is YAML
            json.dump({
                'rule_files': rules, 'evaluation_interval': '1m',
                'tests': [{
                    'interval': '1m',
                    'input_series': [{'series': name, 'values': values}
                                     for name, values in series.items()],
                    **checks} for series, checks in tests]}, file)
        result = pair.run([self.path, 'test', 'rules', path], timeout=240)
        pair.check(result.returncode == 0, result.stdout + result.stderr)


def with_all_metrics():
    """A pair whose nodes have every optional metric, and are ready for a
    takeover.  Machine a has one warning.
    """
    both = pair.Pair(spool=True, takeover='/bin/true').create()
    for node in both.nodes:
        node.wait(arbiter_answers=True)
        pair.wait_for(lambda: node.get('spool')['state'] == 'follows',
                      'the spool is in sync')

    def ready():
        for number, node in enumerate(both.nodes):
            node.ask({'command': 'report', 'report': {
                'clients': {'state': 'served'},
                'address': 'up', 'nfs': 'up', 'pools': [
                    {'name': 'tank', 'place': 'here', 'health': 'ONLINE'}],
                'view': node.get('view')['number'], 'inspection': {
                    'seconds-old': 0, 'valid': True, 'host-id': number + 1,
                    'findings': {'failmode': 'tank'} if node is both.a else {},
                    'arbiter-disks': {'total': 3, 'answering': 3}}}})
        return all(node.get('takeover-ready') for node in both.nodes)
    pair.wait_for(ready, 'the pair is ready for a takeover', pause=0.2)
    return both
