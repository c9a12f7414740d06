"""Runs jobs side by side, in two lanes.

Tests with real nodes mostly wait, so their lane has two slots for each CPU.
Jobs that only compute have one slot for each CPU, at idle priority: they use
the time that the tests leave, and do not delay a node.
"""

import contextlib
import math
import os
import signal
import subprocess
import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path

SKIP_STATUS = 77
LIMIT = 25 * 60  # seconds, for each test
SAMPLE = 5.0  # seconds between two looks at a job with idle priority
GRACE = 60.0  # seconds for a job to clean up after SIGTERM
POLL = 0.02  # seconds
ALONE = 1000  # slots: the whole lane
PASSED, FAILED, SKIPPED = 'OK', 'FAIL', 'SKIP'


@dataclass
class Job:
    name: str
    group: str  # its row in the table of times
    command: Sequence[str]
    timeout: float = LIMIT  # seconds; see Process.spent
    computes: bool = False  # it reads no clock, and can wait for a CPU
    slots: int = 1
    needs: Sequence[str] = ()  # the jobs that must pass first
    environment: dict[str, str] = field(default_factory=dict)
    directory: str | None = None
    packages: Sequence[str] = ()  # groups of scripts/packages
    targets: Sequence[str] = ()  # for ninja, in the first job of `needs`

    def log(self, folder: Path) -> Path:
        return folder / f'{self.name}.log'


@dataclass
class Result:
    job: Job
    outcome: str
    why: str = ''  # of a failure
    seconds: float = 0.0
    cpu_seconds: float = 0.0


def activity(session: int) -> tuple[float, bool]:
    """The CPU seconds of its processes and of the children that they have
    reaped, and whether any of them is runnable.
    """
    ticks, runnable = 0, False
    for path in Path('/proc').glob('[0-9]*'):
        with contextlib.suppress(OSError, IndexError):  # it has exited
            fields = (path / 'stat').read_bytes().rpartition(b')')[2].split()
            if int(fields[3]) == session:
                ticks += sum(map(int, fields[11:15]))
                runnable |= fields[0] == b'R'
    return ticks / os.sysconf('SC_CLK_TCK'), runnable


class Process:
    """A running job, in a session of its own."""

    def __init__(self, job: Job, logs: Path) -> None:
        self.job = job
        self.began = self.sampled = time.monotonic()
        self.computed = self.slept = 0.0
        self.terminated: float | None = None
        idle = ['chrt', '--idle', '0'] if job.computes else []
        with open(job.log(logs), 'wb') as log:
            # Through env, a missing program is a failed job with a log.
            self.child = subprocess.Popen(
                [*idle, 'env', '--default-signal', *job.command],
                cwd=job.directory, env={**os.environ, **job.environment},
                stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                start_new_session=True)
        self.must_yield = job.computes

    def yield_cpu(self) -> None:
        """With autogroups, Linux divides the CPUs among sessions first, and
        the idle policy counts only within one; see sched(7).
        """
        try:
            Path(f'/proc/{self.child.pid}/autogroup').write_text('19')
            self.must_yield = False
        except OSError as error:  # it limits the rate of unprivileged writes
            self.must_yield = isinstance(error, BlockingIOError)

    def send(self, number: int) -> None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.child.pid, number)

    def terminate(self) -> None:
        if self.terminated is None:
            self.terminated = time.monotonic()
            self.send(signal.SIGTERM)

    def spent(self, now: float) -> float:
        """Seconds of its timeout.  At idle priority these are its CPU time and
        its sleep, but not its wait for a CPU.
        """
        if not self.job.computes:
            return now - self.began
        if now - self.sampled >= min(SAMPLE, self.job.timeout / 5):
            self.computed, runnable = activity(self.child.pid)
            if not runnable:
                self.slept += now - self.sampled
            self.sampled = now
        return self.computed + self.slept

    def poll(self) -> Result | None:
        """The result, if the job has exited.  Enforces the timeout."""
        now = time.monotonic()
        pid, status, usage = os.wait4(self.child.pid, os.WNOHANG)
        if not pid:
            if self.must_yield:
                self.yield_cpu()
            if self.terminated is not None and now > self.terminated + GRACE:
                self.send(signal.SIGKILL)
            elif self.spent(now) > self.job.timeout:
                self.terminate()
            return None
        status = self.child.returncode = os.waitstatus_to_exitcode(status)
        if self.terminated is not None:
            outcome, why = FAILED, 'timed out'
        elif status == 0:
            outcome, why = PASSED, ''
        elif status == SKIP_STATUS:
            outcome, why = SKIPPED, ''
        else:
            outcome = FAILED
            why = f'status {status}' if status > 0 else f'signal {-status}'
        return Result(self.job, outcome, why, now - self.began,
                      usage.ru_utime + usage.ru_stime)


class Lanes:
    """Starts jobs in the order given, as their needs and the slots allow, but
    none after the monotonic time UNTIL.
    """

    def __init__(self, jobs: Sequence[Job], cpus: int, logs: Path,
                 until: float = math.inf) -> None:
        self.until = until
        self.waiting = list(jobs)
        self.running: list[Process] = []
        self.failed: set[str] = set()
        self.slots = {True: cpus, False: 2 * cpus}
        self.logs = logs

    def is_ready(self, job: Job) -> bool:
        jobs = self.waiting + [process.job for process in self.running]
        return not any(other.name in job.needs for other in jobs)

    def fits(self, job: Job) -> bool:
        taken = sum(process.job.slots for process in self.running
                    if process.job.computes == job.computes)
        return not taken or taken + job.slots <= self.slots[job.computes]

    def start_some(self) -> Iterator[Result]:
        """Yields the jobs that fail without a start."""
        if time.monotonic() > self.until:
            self.waiting.clear()
        full = set()  # no job overtakes one that waits for several slots
        for job in list(self.waiting):
            if broken := self.failed.intersection(job.needs):
                self.waiting.remove(job)
                job.log(self.logs).write_text('')
                yield Result(job, FAILED, f'it needs {min(broken)}')
            elif job.computes not in full and self.is_ready(job):
                if self.fits(job):
                    self.waiting.remove(job)
                    self.running.append(Process(job, self.logs))
                else:
                    full.add(job.computes)

    def reap(self) -> Iterator[Result]:
        for process in list(self.running):
            if result := process.poll():
                self.running.remove(process)
                yield result

    def run(self, report: Callable[[Result], object],
            tick: Callable[[list[Job]], None]) -> None:
        """Until all jobs are done, or an exception has ended those that ran.

        TICK is called often, with the running jobs.
        """
        changed = True
        try:
            while self.waiting or self.running:
                results = list(self.start_some()) if changed else []
                results += self.reap()
                for result in results:
                    if result.outcome == FAILED:
                        self.failed.add(result.job.name)
                    report(result)
                changed = bool(results)
                if not changed:
                    tick([process.job for process in self.running])
                    time.sleep(POLL)
        finally:
            for process in self.running:
                process.terminate()
            while self.running:
                list(self.reap())
                time.sleep(POLL)
