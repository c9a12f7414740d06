"""What twinlog check says about a site of agents.py."""

import json

from lib import agents, pair
from lib.pair import DONE, FAILED, equal

WAIT = 60  # seconds
SYSTEMCTL = agents.TELLS + '''[ "$1" = is-enabled ] || exit 0
[ -e "$TWINLOG_SYSROOT/enabled/$2" ] && echo enabled
'''


def prepared(kind=agents.Site, **parameters):
    """A site about which there is nothing to say."""
    site = kind(deadline=5, **parameters)
    for machine in site.nodes:
        machine.write('bin/systemctl', SYSTEMCTL)
        machine.write('etc/hostid', machine.name * 4)
        for unit in ('twinlog', 'twinlog-pools'):
            machine.write(f'enabled/{unit}@slog0.service', '')
    return site


def run_check(machine, *options):
    return pair.run([pair.TWINLOG, 'check', machine.config, *options],
                    env=machine.environment(), timeout=2 * WAIT)


def names(findings):
    return [f'{finding["reason"]}@{finding["node"] or "pair"}'
            for finding in findings]


def verdict(machine, word, problems=(), warnings=()):
    """What one twinlog check says, at once."""
    result = run_check(machine, '--json')
    answer = json.loads(result.stdout)['takeover']
    equal((answer['verdict'], names(answer['problems']),
           names(answer['warnings'])), (word, list(problems), list(warnings)),
          f'the verdict of {answer}')
    equal(result.returncode, DONE if word == 'ready' else FAILED,
          f'exit status with {result.stdout}')
    return answer
