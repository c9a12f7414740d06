"""The builds that tests need.  A run makes only those of its own tests."""

import subprocess
import sys
from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import Path

from runner.jobs import ALONE, Job

ROOT = Path(__file__).resolve().parents[2]
BUILD = ROOT / 'build'
MAIN = 'build-main'
TIMEOUT = 2 * 3600  # seconds; the first build of a guest compiles OpenZFS
# A missing library must not silently remove tests.
FEATURES = '-Dauto_features=enabled'
SANITIZERS = {'asan': 'address,undefined', 'tsan': 'thread'}

# The programs that fill a cache, by the second word of their job's name.
PROGRAMS = {
    'vm': [str(ROOT / 'tests/vm/build'), '--built', str(BUILD)],
    'disk': [str(ROOT / 'tests/vm/debian')],
    'package': [sys.executable, '-m', 'lib.packaged'],
    'previous': [sys.executable, '-m', 'lib.releases'],
}
# Tests would soon wait for these, so they do not get idle priority.
URGENT = ('build-vm', 'build-vm-ublk', 'build-disk', 'build-package')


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


def configure(werror: bool) -> None:
    """Meson keeps the option, so that later runs do not compile again."""
    output(shell('configure', BUILD, FEATURES, *['-Dwerror=true'] * werror))


def build(name: str, users: Sequence[Job]) -> Job:
    """The job NAME, for the tests USERS."""
    job = Job(name, 'build', [], TIMEOUT)
    kind = name.split('-')[1]
    targets = sorted({target for user in users for target in user.targets})
    if name == MAIN:
        return replace(job, command=['ninja', '-C', str(BUILD), *targets],
                       slots=ALONE)  # for the estimate: it runs before all else
    if kind in SANITIZERS:
        return replace(job, computes=True, command=shell(
            'build', BUILD / kind, ' '.join(targets), FEATURES, '-Dwerror=true',
            f'-Db_sanitize={SANITIZERS[kind]}', '-Db_lundef=false',
            '-Doptimization=1'))
    return replace(job, command=PROGRAMS[kind],
                   computes=name not in URGENT, slots=1 + (name in URGENT),
                   environment=users[0].environment,
                   packages=['lab' if kind in ('vm', 'disk') else 'package'])


def needed_by(tests: Sequence[Job]) -> Iterator[Job]:
    """A guest's build gets its system from the environment of its first test.
    """
    for name in {name for test in tests for name in test.needs}:
        yield build(name, [test for test in tests if name in test.needs])
