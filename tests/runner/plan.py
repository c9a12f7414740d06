"""Every test, as a job: those of meson, the same with sanitizers, the linters
and the fuzzers.
"""

import json
import os
import subprocess
import sys
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Any

from runner import builds
from runner.builds import BUILD, MAIN, ROOT, CannotPlan, shell
from runner.jobs import ALONE, Job

COMPUTING_SUITES = {'sim', 'seeds', 'explore', 'coverage', 'mutation'}
# These run no installed program, unless they name it as a dependency.
SELF_CONTAINED = COMPUTING_SUITES | {'unit', 'threads'}
PACKAGES = {'page': ['browser'], 'arm64': ['arm'], 'tarball': ['package']}
FEW_STEPS, ALL_STEPS = 10000, 225000  # of clang's analyzer, for each function
TIDY_PARTS = 3

SANITIZED_SUITES = {'asan': ('unit', 'threads', 'sim'),
                    'tsan': ('unit', 'threads')}
SANITIZER_OPTIONS = {
    'ASAN_OPTIONS': 'abort_on_error=1',
    'UBSAN_OPTIONS': 'halt_on_error=1:print_stacktrace=1',
    'TSAN_OPTIONS': 'halt_on_error=1',
}


def introspect(subject: str) -> Any:
    return json.loads((BUILD / f'meson-info/intro-{subject}.json').read_text())


def meson_tests() -> Iterator[Job]:
    targets = introspect('targets')
    files = {target['id']: os.path.relpath(target['filename'][0], BUILD)
             for target in targets}
    product = [target['id'] for target in targets if target['installed']]
    for test in introspect('tests'):
        suite, *needs = (name.partition(':')[2] for name in test['suite'])
        if suite == 'vm':  # one CPU, or two for a site
            slots = 2 if test['is_parallel'] else 4
        else:
            slots = 1 if test['is_parallel'] else ALONE
        depends = test['depends'] + product * (suite not in SELF_CONTAINED)
        yield Job(
            test['name'], suite, test['cmd'],
            computes=suite in COMPUTING_SUITES and test['is_parallel'],
            slots=slots, needs=[MAIN] * bool(depends) + needs,
            environment={'CK_TIMEOUT_MULTIPLIER': '4', 'MALLOC_PERTURB_': '165',
                         **test['env']},
            directory=test['workdir'] or str(BUILD),
            packages=PACKAGES.get(test['name'], ()),
            targets=[files[name] for name in depends])


def sanitized(name: str, tests: Sequence[Job]) -> Iterator[Job]:
    """Those of TESTS that run again in the build with that sanitizer."""
    # The thread sanitizer needs the address space in its usual order, and does
    # without where a container does not allow setarch.
    prefix = ['setarch', '-R'] if name == 'tsan' and subprocess.call(
        ['setarch', '-R', 'true'], stderr=subprocess.DEVNULL) == 0 else []

    def moved(word: str) -> str:
        """Meson names a source file by a path through the build."""
        if word.startswith(f'{BUILD}/../'):
            return word
        return word.replace(f'{BUILD}/', f'{BUILD}/{name}/')
    for job in tests:
        if job.group in SANITIZED_SUITES[name] \
                and not job.name.startswith('scripts-'):
            yield replace(job, name=f'{name}-{job.name}', group=name,
                          command=[*prefix, *map(moved, job.command)],
                          needs=[f'build-{name}'], directory=str(BUILD / name),
                          environment=job.environment | SANITIZER_OPTIONS)


def linters() -> Iterator[Job]:
    for name, function, packages in (
            ('clang-format', 'check_format', ['lint']),
            ('shellcheck', 'check_shell', ['lint']),
            ('flake8', 'check_python', ['lint']),
            ('javascript', 'check_javascript', ['lint']),
            ('imports', 'check_imports', []),
            ('layout', 'check_layout', []),
            ('podchecker', 'check_manual', []),
            ('mutants-apply', 'check_mutants', [])):
        yield Job(name, 'lint', shell(function), computes=True,
                  packages=packages)
    yield Job('budgets', 'lint', [sys.executable, '-B', '-m', 'runner.budgets'],
              computes=True)
    for suffix, *arguments in (
            ('', FEW_STEPS, 'changed_c_files', BUILD),
            ('-all', FEW_STEPS, 'c_files', 1, 1),
            *((f'-long-{part}', ALL_STEPS, 'c_files', part, TIDY_PARTS)
              for part in range(1, TIDY_PARTS + 1))):
        yield Job(f'clang-tidy{suffix}', 'tidy',
                  shell('check_tidy', BUILD, *arguments), computes=True,
                  needs=[MAIN], targets=['all'], packages=['tidy'])


def fuzzers() -> Iterator[Job]:
    """They share a build, so they take turns."""
    for name, option in (('short', '--short'), ('mutations', '--prove')):
        yield Job(f'fuzz-{name}', 'fuzz', [str(ROOT / 'scripts/fuzz'), option],
                  computes=True, slots=ALONE, packages=['fuzz'])


def tests() -> list[Job]:
    """The build must be configured."""
    plain = list(meson_tests())
    found = [*plain, *linters(), *fuzzers()]
    for name in builds.SANITIZERS:
        found += sanitized(name, plain)
    names = Counter(job.name for job in found)
    names.update({job.group for job in found if job.group != job.name})
    name, count = names.most_common(1)[0]
    if count > 1:
        raise CannotPlan(f'two tests or suites are named {name}')
    return found
