"""Compares the answer of `twinlog check` with the known causes."""

import json
import time
from dataclasses import dataclass
from typing import Callable

from lib.pair import check, equal
from lib.vm.machines import SLOW
from lib.vm.storage import VOLUME

# The remedy of these findings is to wait.
PASSING = {'busy', 'not-inspected', 'one-copy', 'arbiter-unproven'}
# The same, if both agents run.  A check gives their inspections only a minute.
UNFINISHED = {'unreserved', 'not-held', 'not-fresh'}


@dataclass(eq=False)
class Cause:
    """Something that the work has left wrong.  A finding is written as
    REASON@NODE, and as REASON if it is of the pair or may be of either machine.
    """

    remedy: Callable       # as the finding advises
    problem: str = None    # the finding that must deny "ready"
    warning: str = None    # or the finding that must come with "ready"
    names: str = ''        # a part of that finding's text
    implies: tuple = ()    # other findings that are true as well
    lasts: bool = False    # the failure comes before the remedy
    can_move: bool = False  # in spite of the problem

    def explains(self, finding):
        return any(matches(finding, known)
                   for known in (self.problem, self.warning, *self.implies))

    def is_named(self, answer):
        return any(matches(finding, self.problem or self.warning) and
                   self.names in finding['text'] for finding in
                   answer['problems' if self.problem else 'warnings'])


def matches(finding, known):
    return known in (finding['reason'], label(finding))


def label(finding):
    return '@'.join(filter(None, (finding['reason'], finding['node'])))


def must_wait(answer):
    problems, warnings = ({finding['reason'] for finding in answer[kind]}
                          for kind in ('problems', 'warnings'))
    return PASSING & problems or (
        UNFINISHED & (problems | warnings) and 'no-agent' not in problems)


def ask(machine):
    """The first answer that does not advise to wait."""
    end = time.monotonic() + SLOW / 4
    while True:
        result = machine.run(f'twinlog check /etc/twinlog/{VOLUME}.conf --json'
                             ' 2>/dev/null', may_fail=True)
        said = json.loads(result.output)
        answer = said['takeover']
        machine.note(f'checks: {answer}')
        equal(result.status, int(not answer['ready']), 'status of the check')
        if not must_wait(answer):
            equal(said['problems'] + said.get('warnings', []), [],
                  'findings about the file')
            return answer
        check(time.monotonic() < end, f'waiting does not help: {answer}')
        time.sleep(2)


def judge(answer, causes):
    """The causes that ANSWER names.  One problem may hide other findings."""
    false = [finding for finding in answer['problems'] + answer['warnings']
             if not any(cause.explains(finding) for cause in causes)]
    check(not false, f'findings without a cause: {false}')
    problems = [cause.problem for cause in causes if cause.problem]
    equal(answer['verdict'], 'not-ready' if problems else 'ready',
          f'with the problems {problems}, the verdict ({answer["text"]})')
    named = [cause for cause in causes if cause.is_named(answer)]
    if problems:
        check(any(cause.problem for cause in named),
              f'none of {problems} is named in {answer}')
    else:
        equal([cause.warning for cause in causes
               if cause.warning and cause not in named], [],
              f'warnings that are missing in {answer}')
    return named
