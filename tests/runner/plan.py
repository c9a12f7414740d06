"""The jobs of each size of run: builds, linters, and the tests of meson."""

import json
import os
import subprocess
from collections.abc import Iterator
from pathlib import Path

from runner.jobs import ALONE, Job

ROOT = Path(__file__).resolve().parents[2]
BUILD = ROOT / 'build'
QUICK, DEFAULT, ALL = range(3)

# A missing library must not silently remove tests.
STRICT = ('-Dwerror=true', '-Dauto_features=enabled')

HOUR = 3600
PATIENCE = 4  # multiplies the timeouts of the tests
IDLE_PATIENCE = 20  # the same at idle priority
COMPUTING_SUITES = {'sim', 'explore', 'coverage', 'mutation'}
QUICK_SUITES = {'unit', 'sim', 'quick'}
SEEDS, FIRST_SEED = 40000, 1798163295  # of --all
ANALYZER_STEPS = 10000  # for each function; clang's own limit is 225,000

# For each sanitizer: its meson option, and the smallest run that repeats a
# suite with it.
SANITIZERS = {
    'asan': ('address,undefined',
             {'unit': DEFAULT, 'threads': DEFAULT, 'sim': ALL}),
    'tsan': ('thread', {'unit': DEFAULT, 'threads': DEFAULT}),
}
# These tests start no thread, so only --all repeats them with tsan.
SINGLE_THREADED = ('tsan-core-', 'tsan-spool-')
TARGETS = {'unit': 'unit-tests', 'threads': 'threads-tests',
           'sim': 'tests/sim/twinlog-sim'}
SANITIZER_OPTIONS = {
    'ASAN_OPTIONS': 'abort_on_error=1',
    'UBSAN_OPTIONS': 'halt_on_error=1:print_stacktrace=1',
    'TSAN_OPTIONS': 'halt_on_error=1',
}


class CannotPlan(Exception):
    pass


def shell(function: str, *arguments: object) -> list[str]:
    """The command that runs a function of scripts/lib/checks.sh."""
    return ['bash', '-c', 'ROOT=$0; . "$ROOT/scripts/lib/checks.sh"; "$@"',
            str(ROOT), function, *map(str, arguments)]


def output(command: list[str]) -> str:
    done = subprocess.run(command, stdin=subprocess.DEVNULL, text=True,
                          capture_output=True, check=False)
    if done.returncode != 0:
        raise CannotPlan(done.stdout + done.stderr)
    return done.stdout


def size_of(suites: list[str]) -> int:
    """The smallest run that has a test of these SUITES."""
    if 'long' in suites:
        return ALL
    return QUICK if QUICK_SUITES.intersection(suites) else DEFAULT


def meson_tests(build: Path, *options: str) -> Iterator[tuple[int, Job]]:
    """Configures BUILD.  Yields its tests, each with its smallest run."""
    output(shell('configure', build, *STRICT, *options))
    tests = json.loads(output(['meson', 'introspect', '--tests', str(build)]))
    for test in tests:
        suites = [suite.partition(':')[2] for suite in test['suite']]
        computes = suites[0] in COMPUTING_SUITES and test['is_parallel']
        patience = IDLE_PATIENCE if computes else PATIENCE
        if suites[0] == 'vm':  # one CPU, or two for a site
            slots = 2 if test['is_parallel'] else 4
        else:
            slots = 1 if test['is_parallel'] else ALONE
        yield size_of(suites), Job(
            test['name'], suites[0], test['cmd'], test['timeout'] * patience,
            computes=computes, slots=slots,
            needs=['build-vm'] if suites[0] == 'vm' else [],
            environment={'CK_TIMEOUT_MULTIPLIER': str(patience),
                         'MALLOC_PERTURB_': '165', **test['env']},
            directory=test['workdir'] or str(build))


def computing(name: str, group: str, command: list[str]) -> Job:
    return Job(name, group, command, 8 * HOUR, computes=True)


def sanitized(name: str, size: int) -> Iterator[Job]:
    """The build with that sanitizer, and its tests."""
    option, sizes = SANITIZERS[name]
    suites = [suite for suite, least in sizes.items() if least <= size]
    if not suites:
        return
    # The thread sanitizer needs the address space in its usual order, and does
    # without where a container does not allow setarch.
    prefix = ['setarch', '-R'] if name == 'tsan' and subprocess.call(
        ['setarch', '-R', 'true'], stderr=subprocess.DEVNULL) == 0 else []
    yield computing(f'build-{name}', 'build', [
        'ninja', '-C', str(BUILD / name), *map(TARGETS.__getitem__, suites)])
    for _, job in meson_tests(BUILD / name, f'-Db_sanitize={option}',
                              '-Db_lundef=false', '-Doptimization=1'):
        if job.group in suites:
            job.name, job.group = f'{name}-{job.name}', name
            job.command = [*prefix, *job.command]
            job.needs = [f'build-{name}']
            job.environment.update(SANITIZER_OPTIONS)
            if size == ALL or not job.name.startswith(SINGLE_THREADED):
                yield job


def seeds(size: int) -> Iterator[Job]:
    """Seeds of the simulator beyond those of its suite."""
    try:
        count = int(os.environ.get('TWINLOG_SEEDS', SEEDS * (size == ALL)))
        first = int(os.environ.get('TWINLOG_FIRST_SEED', FIRST_SEED))
    except ValueError as error:
        raise CannotPlan('TWINLOG_SEEDS and TWINLOG_FIRST_SEED must be whole'
                         f' numbers: {error}') from error
    for name, part, more in (
            ('seeds', 2, []), ('seeds-unrest', 2, ['--unrest']),
            ('seeds-machines-reloads', 8, ['--machines', '--reloads'])):
        if count > 0:
            yield computing(name, 'seeds', [
                str(BUILD / 'tests/sim/twinlog-sim'), '--first', str(first),
                '--seeds', str((count + part - 1) // part), '--jobs', '1',
                *more])


def other_jobs(size: int) -> Iterator[Job]:
    """The jobs that meson does not know."""
    if size >= DEFAULT:
        yield computing('build-vm', 'build', [str(ROOT / 'tests/vm/build'),
                                              '--built', str(BUILD)])
    for name, function in (('clang-format', 'check_format'),
                           ('shellcheck', 'check_shell'),
                           ('flake8', 'check_python'),
                           ('javascript', 'check_javascript'),
                           ('imports', 'check_imports'),
                           ('layout', 'check_layout'),
                           ('podchecker', 'check_manual'),
                           ('mutants-apply', 'check_mutants')):
        yield computing(name, 'lint', shell(function))
    for name in SANITIZERS:
        yield from sanitized(name, size)
    if size >= DEFAULT:
        yield computing('clang-tidy', 'lint',
                        shell('check_tidy', BUILD, ANALYZER_STEPS))
        yield Job('quickstart', 'integration', [
            str(ROOT / 'scripts/quickstart'), '--built', str(BUILD), '--rounds',
            os.environ.get('TWINLOG_QUICKSTART_ROUNDS', '2')], HOUR)
    if size == ALL:
        yield computing('clang-tidy-long', 'lint', shell('check_tidy', BUILD))
        fuzz = str(ROOT / 'scripts/fuzz')
        yield computing('fuzz', 'fuzz', [fuzz, '--short'])
        yield computing('fuzz-mutations', 'fuzz', [fuzz, '--prove'])
    yield from seeds(size)


def main_build() -> Job:
    """It runs before all other jobs."""
    return Job('build', 'build', shell('build', BUILD, *STRICT), HOUR)


def jobs(size: int) -> list[Job]:
    """In the order in which to start them: builds, which other jobs wait for;
    then the longest first, so that no long job is the last to run; and last the
    jobs that need two CPUs or a whole lane.
    """
    found = list(other_jobs(size))
    found += [job for least, job in meson_tests(BUILD) if least <= size]
    by_name = {job.name: job for job in found}
    for job in found:
        if by_name[job.name] is not job:
            raise CannotPlan(f'two tests are named {job.name}')
    if size == ALL:
        by_name['fuzz-mutations'].needs = ['fuzz']  # they share a build
    return sorted(found, key=lambda job: (
        job.group != 'build', max(job.slots, 2), -job.timeout))
