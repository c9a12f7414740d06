"""scripts/run-tests, after it has checked its options and installed the
packages.  Its --help describes the arguments.
"""

import fcntl
import fnmatch
import os
import signal
import sys
from collections.abc import Sequence

from runner import plan
from runner.jobs import FAILED, Job, Lanes, Result
from runner.report import Journal, Report

LOGS = plan.BUILD / 'run-tests'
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


def size_of(words: Sequence[str]) -> int:
    """Names choose among all tests, unless --quick is given."""
    if '--quick' in words:
        return plan.QUICK
    named = any(not word.startswith('-') for word in words)
    return plan.ALL if named or '--all' in words else plan.DEFAULT


def choose(words: Sequence[str]) -> list[Job]:
    """The jobs that the arguments ask for, with the builds that they need."""
    patterns = [word for word in words if not word.startswith('-')]
    jobs = plan.jobs(size_of(words))
    for pattern in patterns:
        if not any(matches(job, pattern) for job in jobs):
            refuse(f'this run has no test or suite {pattern};'
                   ' --all --list shows every name')
    chosen = [job for job in jobs
              if (job.computes or '--computed' not in words)
              and any(matches(job, pattern) for pattern in patterns or '*')]
    names = {name for job in chosen for name in (job.name, *job.needs)}
    return [job for job in jobs if job.name in names]


def run(words: Sequence[str], report: Report) -> None:
    def run_jobs(*jobs: Job) -> None:
        Lanes(jobs, len(os.sched_getaffinity(0)), LOGS).run(report.add,
                                                            report.tick)

    jobs = choose(words)
    # On a machine that others use too, this would blame their processes.
    last = [Job('nothing-left-behind', 'lint', plan.shell(
        'nothing_left_behind', LOGS / 'before'), plan.HOUR)
    ] if os.environ.get('CI') == 'true' else []
    (LOGS / 'before').write_text(plan.output(plan.shell('left_overs')))
    report.total = 1 + len(jobs) + len(last)
    jobs = report.remaining(jobs, '--resume' in words)
    run_jobs(plan.main_build())
    if report.results[-1].outcome != FAILED:
        run_jobs(*jobs)
        run_jobs(*last)


def main(words: Sequence[str]) -> int:
    os.chdir(plan.ROOT)
    if '--list' in words:
        print(*sorted(f'{job.group:12} {job.name}' for job in choose(words)),
              sep='\n')
        return 0
    LOGS.mkdir(parents=True, exist_ok=True)
    lock = os.open(LOGS, os.O_RDONLY)
    try:
        fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        refuse(f'another run is using {LOGS}; wait for it, or stop it')
    # Each size has its own journal: a quick run between two parts of a long
    # one loses nothing.
    report = Report(LOGS, Journal(
        LOGS / f'journal-{size_of(words)}.json',
        plan.output(plan.shell('digest_of_sources'))))
    for number in ENDING:
        signal.signal(number, interrupt)
    try:
        run(words, report)
    except plan.CannotPlan as error:
        job = Job('configure', 'build', [], 0)
        job.log(LOGS).write_text(str(error))
        report.add(Result(job, FAILED, 'no test was run'))
    except Interrupted as interruption:
        report.finish()
        print('Interrupted.  To continue, add --resume to the same command.')
        return 128 + int(interruption.args[0])
    return 0 if report.finish() else 1


if __name__ == '__main__':
    try:
        sys.exit(main(sys.argv[1:]))
    except plan.CannotPlan as error:
        sys.exit(f'run-tests: {error}')
