"""What a run prints, and the journal from which an interrupted run resumes."""

import json
import time
from collections import Counter
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

from runner.jobs import FAILED, PASSED, SKIPPED, Job, Result

TAIL = 40  # lines of a failed job
RECAP = 10  # the same in the summary
QUIET = 120.0  # seconds without a result, until the running jobs are named
FINDINGS = ('FAILED ', 'violation: ')  # they may precede long logs of nodes
SKIP_LINE = 'skipped: '  # of a function, in a test that may pass otherwise


def clock(seconds: float) -> str:
    return f'{int(seconds) // 60}:{int(seconds) % 60:02}'


class Journal:
    """The jobs that have passed, each with a digest of the sources of then."""

    def __init__(self, path: Path, sources: str) -> None:
        self.path, self.sources = path, sources
        self.passed: dict[str, str] = {}
        if path.exists():
            self.passed = json.loads(path.read_text())

    def save(self) -> None:
        new = self.path.with_suffix('.new')
        new.write_text(json.dumps(self.passed, indent=0))
        new.replace(self.path)

    def forget(self, jobs: Sequence[Job]) -> None:
        for job in jobs:
            self.passed.pop(job.name, None)
        self.save()

    def note(self, result: Result) -> None:
        if result.outcome == PASSED:
            self.passed[result.job.name] = self.sources
            self.save()


class Report:
    """If STRICT, a test fails when it skips any of its functions."""

    def __init__(self, logs: Path, journal: Journal,
                 strict: bool = False) -> None:
        self.logs, self.journal, self.strict = logs, journal, strict
        self.results: list[Result] = []
        self.earlier: list[str] = []  # passed before the run was resumed
        self.total = 0  # of jobs; 0 while unknown
        self.began = self.spoke = time.monotonic()

    def remaining(self, jobs: Sequence[Job], resume: bool) -> list[Job]:
        """Those of JOBS that have to run."""
        passed = self.journal.passed if resume else {}
        tests = [job.name for job in jobs if job.name in passed]
        same = [name for name in tests if passed[name] == self.journal.sources]
        if len(same) < len(tests):
            print('The sources or TWINLOG_ variables have changed, so'
                  ' the earlier passes do not count.')
        self.earlier += same
        self.total += len(jobs)
        rest = [job for job in jobs if job.name not in same]
        self.journal.forget(rest)
        return rest

    def say(self, text: str) -> None:
        self.spoke = time.monotonic()
        done = len(self.results) + len(self.earlier)
        print(f'[{done}/{self.total or "?"} {clock(self.spoke - self.began)}]',
              text, flush=True)

    def tick(self, running: list[Job]) -> None:
        if time.monotonic() - self.spoke > QUIET:
            self.say('running: ' + ', '.join(job.name for job in running))

    def output(self, job: Job) -> list[str]:
        text = job.log(self.logs).read_text(errors='replace')
        return text.strip().splitlines()

    def add(self, result: Result) -> Result:
        """Prints the result.  Returns it as skipped if any function was."""
        lines = self.output(result.job)
        skips = [line for line in lines if line.startswith(SKIP_LINE)]
        is_partial = result.outcome == PASSED and bool(skips)
        if self.strict and (result.outcome == SKIPPED or is_partial):
            result = replace(result, outcome=FAILED, why='; '.join(
                ['this run allows no skip', *skips[:1]]))
        self.results.append(result)
        self.journal.note(result)
        note = f'{result.seconds:.1f} s, CPU {result.cpu_seconds:.1f} s'
        shown = []
        if result.outcome == FAILED:
            note = f'{result.why}; {note}; {result.job.log(self.logs)}'
            shown = [line for line in lines[:-TAIL]
                     if line.startswith(FINDINGS)][:TAIL] + lines[-TAIL:]
        elif result.outcome == SKIPPED:
            note = lines[-1] if lines else 'it gives no reason'
        else:
            shown = skips + [line for line in lines
                             if line.startswith('not applicable: ')]
        self.say(f'{result.outcome:4} {result.job.name} ({note})' +
                 ''.join(f'\n      | {line}' for line in shown))
        return replace(result, outcome=SKIPPED) if is_partial else result

    def print_times(self) -> None:
        print(f'{"":12} {"jobs":>5} {"elapsed":>8} {"CPU":>8}')
        for group in sorted({result.job.group for result in self.results}):
            some = [one for one in self.results if one.job.group == group]
            print(f'{group:12} {len(some):5}'
                  f' {clock(sum(one.seconds for one in some)):>8}'
                  f' {clock(sum(one.cpu_seconds for one in some)):>8}')
        cpu = sum(result.cpu_seconds for result in self.results)
        print(f'The run took {clock(time.monotonic() - self.began)},'
              f' and {clock(cpu)} of CPU time.')

    def print_failure(self, result: Result) -> None:
        """With its cause, because a CI service may keep only the last lines."""
        lines = self.output(result.job)
        findings = [line for line in lines if line.startswith(FINDINGS)]
        print(f'failed: {result.job.name} ({result.why})',
              *(findings[:RECAP] or lines[-RECAP:]), sep='\n      | ')

    def finish(self, notes: Sequence[str] = ()) -> bool:
        """Prints the summary.  True if no job failed."""
        self.print_times()
        for note in notes:
            print(note)
        if self.earlier:
            print(f'{len(self.earlier)} passed before this run was resumed.')
        for result in self.results:
            if result.outcome == FAILED:
                self.print_failure(result)
        count = Counter(result.outcome for result in self.results)
        print(f'{count[PASSED] + len(self.earlier)} passed,'
              f' {count[FAILED]} failed, {count[SKIPPED]} skipped')
        return not count[FAILED]
