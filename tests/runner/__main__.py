"""scripts/run-tests, after it has checked its options and installed the
first packages.  Its --help describes the arguments.
"""

import fcntl
import fnmatch
import hashlib
import math
import os
import signal
import subprocess
import sys
import time
from collections.abc import Iterator, Sequence

from runner import builds, plan, tiers
from runner.builds import BUILD, ROOT, CannotPlan, output, shell
from runner.jobs import FAILED, PASSED, Job, Lanes, Result
from runner.report import Journal, Report
from runner.times import Times

LOGS = BUILD / 'run-tests'
TIMES = ROOT / 'tests/times'
IS_CI = os.environ.get('CI') == 'true'
# The variables that may change what a test does.
VARIABLES = {name: value for name, value in sorted(os.environ.items())
             if name.startswith('TWINLOG_')
             and name not in ('TWINLOG_KVM', 'TWINLOG_VM_CACHE')}
USAGE = 2
ENDING = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)


class Interrupted(Exception):
    pass


def interrupt(number: int, frame: object) -> None:
    for ending in ENDING:  # the jobs get the time to clean up
        signal.signal(ending, signal.SIG_IGN)
    raise Interrupted(number)


def refuse(message: str) -> None:
    print(f'run-tests: {message}', file=sys.stderr)
    sys.exit(USAGE)


def matches(job: Job, pattern: str) -> bool:
    return job.group == pattern or fnmatch.fnmatchcase(job.name, pattern)


def sources() -> str:
    """A digest of all that decides what a test does."""
    files = output(shell('digest_of_sources', 'tests/times'))
    return hashlib.sha256(repr((files, VARIABLES)).encode()).hexdigest()[:16]


class Run:
    def __init__(self, words: Sequence[str]) -> None:
        self.options = dict(word[2:].partition('=')[::2] for word in words
                            if word.startswith('-'))
        self.patterns = [word for word in words if not word.startswith('-')]
        self.tier = next(
            (name for name in ('quick', 'ci', 'release', 'soak', 'all')
             if name in self.options), 'all' if self.patterns else 'default')
        self.until = time.monotonic() + 60 * float(
            self.options.get('soak', math.inf))
        self.records = 'record' in self.options or self.tier == 'soak'
        self.times = Times(TIMES)
        self.commit = output(shell('current_commit', 'tests/times')).strip()

    def choose(self) -> list[Job]:
        builds.configure(werror='list' not in self.options
                         and bool(self.options.keys() & {'ci', 'all'}))
        tests = tiers.tests_of(self.tier, plan.tests(), self.times)
        for pattern in self.patterns:
            if not any(matches(job, pattern) for job in tests):
                refuse(f'this run has no test or suite {pattern};'
                       ' --all --list shows every name')
        if minutes := os.environ.get('TWINLOG_TIME_LIMIT'):
            for job in tests:
                job.timeout = 60 * int(minutes)
        return [job for job in tests
                if (job.computes or 'computed' not in self.options)
                and any(matches(job, word) for word in self.patterns or '*')]

    def batches(self) -> Iterator[list[Job]]:
        """Only a soak has several, if its tests are faster than recorded."""
        tests = self.choose()
        if self.tier != 'soak':
            yield tests
            return
        tests = tiers.oldest_first(tests, self.times)
        built = {builds.MAIN}
        while batch := tiers.fitting(tests, self.times,
                                     self.until - time.monotonic(), built):
            yield batch
            tests = [job for job in tests if job not in batch]
            built.update(name for job in batch for name in job.needs)

    def record(self, result: Result) -> None:
        if VARIABLES or not self.records:
            return
        self.times = Times(TIMES)  # somebody may have edited it
        entry, passed = self.times[result.job.name], result.outcome == PASSED
        if passed and 'record' in self.options:
            self.times.record(result, float(self.options['record'] or 1))
        if entry.tier == 'soak':
            entry.ran = time.strftime(f'%FT%R {self.commit}', time.gmtime())
            entry.trouble = '' if passed else result.outcome
        self.times.save()

    def notes(self, report: Report) -> Iterator[str]:
        if not self.patterns:
            yield from tiers.left_out(self.tier, self.times)
        if self.records and VARIABLES:
            yield f'Nothing was recorded, because {min(VARIABLES)} is set.'
        for name in {result.job.name for result in report.results}.difference(
                self.times, ['configure', 'nothing-left-behind']):
            yield f'tests/times has no line for {name}; add one.'

    def execute(self, report: Report) -> None:
        def run_jobs(jobs: Sequence[Job], until: float = math.inf) -> bool:
            lanes = Lanes(jobs, len(os.sched_getaffinity(0)), LOGS, until)
            lanes.run(lambda result: self.record(report.add(result)),
                      report.tick)
            return not lanes.failed

        (LOGS / 'before').write_text(output(shell('left_overs')))
        report.total += IS_CI
        for batch in self.batches():
            tests = report.remaining(batch, 'resume' in self.options)
            jobs = tiers.in_order(tests, self.times)
            report.total += len(jobs) - len(tests)
            groups = tiers.packages(jobs, self.times)
            if groups and subprocess.call(
                    ['scripts/install-packages', *groups], stdout=sys.stderr):
                raise CannotPlan(f'cannot install the packages of {groups}')
            if not run_jobs([job for job in jobs if job.name == builds.MAIN]):
                return
            run_jobs([job for job in jobs if job.name != builds.MAIN],
                     self.until)
        if not report.earlier and all(result.job.group == 'build'
                                      for result in report.results):
            refuse('no test fits into that time; tests/times has the seconds'
                   if self.tier == 'soak' else 'these options select no test')
        # On a machine that others use too, this would blame their processes.
        if IS_CI:
            run_jobs([Job('nothing-left-behind', 'lint',
                          shell('nothing_left_behind', LOGS / 'before'))])


def main(words: Sequence[str]) -> int:
    os.chdir(ROOT)
    run = Run(words)
    if 'list' in run.options:
        signal.signal(signal.SIGPIPE, signal.SIG_DFL)
        for job in sorted(next(run.batches(), []),
                          key=lambda job: (job.group, job.name)):
            print(f'{job.group:12} {job.name:34} {run.times[job.name].tier}')
        if run.tier == 'release':
            print(tiers.verdict_of_soak(run.times), file=sys.stderr)
        return 0
    LOGS.mkdir(parents=True, exist_ok=True)
    lock = os.open(LOGS, os.O_RDONLY)
    try:
        fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        refuse(f'another run is using {LOGS}; wait for it, or stop it')
    # Each tier has its own journal: a quick run between two parts of a long
    # one loses nothing.
    report = Report(LOGS, Journal(LOGS / f'journal-{run.tier}.json', sources()),
                    strict=IS_CI or run.tier in ('ci', 'release'))
    for number in ENDING:
        signal.signal(number, interrupt)
    try:
        run.execute(report)
    except CannotPlan as error:
        job = Job('configure', 'build', [], 0)
        job.log(LOGS).write_text(str(error))
        report.add(Result(job, FAILED, 'the run cannot continue'))
    except Interrupted as interruption:
        report.finish()
        print('Interrupted.  To continue, add --resume to the same command.')
        return 128 + int(interruption.args[0])
    return 0 if report.finish(list(run.notes(report))) else 1


if __name__ == '__main__':
    try:
        sys.exit(main(sys.argv[1:]))
    except CannotPlan as error:
        sys.exit(f'run-tests: {error}')
