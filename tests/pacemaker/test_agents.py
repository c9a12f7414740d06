"""What the resource agents and `twinlog check` refuse.  No cluster runs:
scripts stand in for cibadmin and systemctl.
"""

import json
import os
from pathlib import Path
from xml.etree import ElementTree

from lib import pair
from lib.pair import check, contains, equal

ERR_ARGS, UNIMPLEMENTED, ERR_CONFIGURED, NOT_RUNNING = 2, 3, 6, 7


def environment(managed=True, unit='none'):
    """Is the volume in the CIB, and which unit is enabled?"""
    directory = pair.make_directory()
    for name, text in {'cibadmin': f'exit {0 if managed else 105}',
                       'systemctl': f'[ "$*" = "is-enabled {unit}" ]'}.items():
        Path(directory, name).write_text(f'#!/bin/sh\n{text}\n')
        Path(directory, name).chmod(0o755)
    return {**os.environ, 'PATH': f'{directory}:{os.environ["PATH"]}'}


def agent(name, action, unit='none', **parameters):
    return pair.run([Path(pair.BUILD, 'server/ocf', name), action], env={
        **environment(unit=unit),
        **{f'OCF_RESKEY_{key}': value for key, value in parameters.items()}})


def refuses(result, status, *words):
    equal(result.returncode, status, f'exit status after {result.stderr!r}')
    equal(result.stderr.count('\n'), 1, f'lines in {result.stderr!r}')
    contains(result.stderr, ['ocf-exit-reason:', *words], 'the reason')


def test_meta_data():
    """The manual has each parameter."""
    page = Path(pair.SOURCE, 'man/twinlog-pacemaker.pod').read_text()
    for name in ('twinlog', 'device'):
        root = ElementTree.fromstring(agent(name, 'meta-data').stdout)
        equal(root.get('name'), name, 'name of the agent')
        for parameter in root.iter('parameter'):
            check(f'B<{parameter.get("name")}>' in page,
                  f'the manual lacks {parameter.get("name")}')
        equal(agent(name, 'migrate_to').returncode, UNIMPLEMENTED, 'migrate_to')


def test_parameters():
    for name, key, value in (
            ('twinlog', 'volume', ''), ('device', 'volume', '/dev/nbd0'),
            ('twinlog', 'host_map', 'alpha'), ('twinlog', 'fence_delay', 'x'),
            ('device', 'driver', 'iscsi'), ('device', 'reconnect', '0')):
        parameters = {'volume': 'absent0', key: value}
        for action in ('validate-all', 'start'):
            refuses(agent(name, action, **parameters), ERR_CONFIGURED, key,
                    'expected')
    for name in ('twinlog', 'device'):
        # A stop that fails would get the machine fenced.
        equal(agent(name, 'stop').returncode, 0, 'stop without a volume')
        equal(agent(name, 'monitor', volume='absent0').returncode, NOT_RUNNING,
              'a probe')
        equal(agent(name, 'validate-all', volume=' absent0\r', driver='UBLK',
                    fence_delay='2.5s ').returncode, 0, 'values as typed')


def test_settings_of_the_node():
    def validate(node, **more):
        return agent('twinlog', 'validate-all', volume='slog0',
                     control=node.control, **more)
    node = pair.Pair(arbiter=False, on_partner_loss='freeze').a
    node.start()
    equal(validate(node, CRM_meta_on_node='a').returncode, 0, 'a good node')
    refuses(validate(node, CRM_meta_on_node='nas1'), ERR_ARGS, 'add a:nas1')
    equal(validate(node, CRM_meta_on_node='nas1',
                   host_map='a:nas1;b:nas2').returncode, 0, 'with host_map')
    refuses(validate(node, unit='twinlog-pools@slog0'), ERR_ARGS,
            'systemctl disable --now twinlog-pools@slog0')
    node.terminate()
    node.start(on_partner_loss='continue')
    refuses(validate(node), ERR_ARGS, 'set on-partner-loss=freeze')
    node = pair.Pair(auto_promote='on').a
    node.start()
    refuses(validate(node), ERR_ARGS, 'auto-promote= is on')


def test_check():
    node = pair.Pair().a
    path = Path(node.path('node.conf'))
    path.write_text(''.join(f'{key.replace("_", "-")} = {value}\n'
                            for key, value in node.parameters.items()))

    def problems(*words, managed=True, unit='none'):
        result = pair.run([pair.TWINLOG, 'check', path, '--json', *words],
                          env=environment(managed, unit))
        answer = json.loads(result.stdout)
        equal(answer.get('pacemaker', False), managed, 'the key pacemaker')
        equal(result.returncode, int(bool(answer['problems'])), 'exit status')
        return '\n'.join(answer['problems'])
    freeze = 'on-partner-loss=freeze'
    equal(problems(freeze), '', 'problems')
    equal(problems('takeover=true', managed=False, unit='twinlog-pools@slog0'),
          '', 'problems without Pacemaker')
    contains(problems('takeover=true'), ['takeover= is on, and Pacemaker'],
             'problems')
    contains(problems(), [f'set {freeze}, and reload'], 'problems')
    for unit in ('twinlog-pools@slog0', 'twinlog-attach@slog0'):
        contains(problems(freeze, unit=unit), [f'{unit} is on, and Pacemaker'],
                 'problems')


if __name__ == '__main__':
    pair.main(test_meta_data, test_parameters, test_settings_of_the_node,
              test_check)
