"""Which tests a run has, their order, and how long they are expected to take.
"""

import zlib
from collections import Counter, defaultdict
from collections.abc import Container, Iterator, Sequence

from runner import builds
from runner.jobs import FAILED, Job
from runner.times import Entry, Times

BUDGETS = {'default': 15, 'ci': 50, 'release': 150, 'soak': 720}  # minutes
INCLUDED = {'default': ('quick',), 'ci': ('quick', 'default')}

# When the release before the last was committed, in UTC.
STALE_BEFORE = '2027-01-04T11:50'

# The machine that the budgets are for.
CPUS = 1.8  # of its two cores; the rest is CPU time that no job accounts for
SLOTS = 4


def tests_of(run: str, tests: Sequence[Job], times: Times) -> list[Job]:
    return [job for job in tests if run == 'all'
            or times[job.name].tier in (run, *INCLUDED.get(run, ()))
            or (run, job.group) == ('quick', 'lint')]


def in_order(tests: Sequence[Job], times: Times) -> list[Job]:
    """With their builds.  New seeds and the builds come first; then the longest
    tests, so that none is the last to run; and last those that need two CPUs or
    a whole lane.
    """
    return sorted([*builds.needed_by(tests), *tests], key=lambda job: (
        job.group != 'seeds', job.group != 'build', max(job.slots, 2),
        -times[job.name].seconds, job.name))


def packages(jobs: Sequence[Job], times: Times) -> list[str]:
    """The groups that they need beyond those of the default run."""
    groups = {group for job in jobs for group in job.packages}
    if any(job.group in ('integration', 'fault')
           and times[job.name].tier not in INCLUDED['ci'] for job in jobs):
        groups.add('tools')
    return sorted(groups)


def seconds(jobs: Sequence[Job], times: Times) -> float:
    """The CPUs limit a run, or the slots of the tests that wait, or one job."""
    return max(sum(times[job.name].cpu_seconds for job in jobs) / CPUS,
               sum(times[job.name].seconds * min(job.slots / SLOTS, 1)
                   for job in jobs if not job.computes),
               *(times[job.name].seconds for job in jobs))


def oldest_first(tests: Sequence[Job], times: Times) -> list[Job]:
    """New seeds and failed tests come first.  A family takes one turn, by its
    latest run, and sends the member that has waited longest.
    """
    def age(job: Job) -> tuple[bool, bool, str, int]:
        entry = times[job.name]
        return (job.group != 'seeds', entry.trouble != FAILED, entry.ran,
                zlib.crc32(job.name.encode()))  # it mixes the suites
    families = defaultdict(list)
    for job in sorted(tests, key=age):
        entry = times[job.name]
        in_family = entry.family and entry.trouble != FAILED
        families[f':{entry.family}' if in_family else job.name].append(job)
    return [family[0] for family
            in sorted(families.values(), key=lambda some: age(some[-1]))]


def fitting(tests: Sequence[Job], times: Times, limit: float,
            built: Container[str] = ()) -> list[Job]:
    """The first of TESTS that fit into LIMIT seconds together, with any builds
    that are not among BUILT.
    """
    chosen: list[Job] = []
    for test in tests:
        if seconds([job for job in in_order([*chosen, test], times)
                    if job.name not in built], times) <= limit:
            chosen.append(test)
    return chosen


def longest_of_each_family(tests: Sequence[Job], times: Times) -> list[Job]:
    """And all tests without a family.  A family takes one turn in a soak."""
    by_length = sorted(tests, key=lambda job: times[job.name].seconds)
    longest = {times[job.name].family: job for job in by_length}
    return [job for job in tests if not times[job.name].family
            or job is longest[times[job.name].family]]


def awaited(times: Times,
            since: str = STALE_BEFORE) -> Iterator[tuple[str, str]]:
    """The soak tests that have failed or lack a pass SINCE then, and why."""
    def is_fresh(entry: Entry) -> bool:
        return not entry.trouble and entry.ran > since
    passed = {entry.family for entry in times.values()
              if entry.family and is_fresh(entry)}
    for name, entry in sorted(times.items()):
        if entry.trouble == FAILED:
            yield name, f'it failed on {entry.ran}'
        elif entry.tier != 'soak' or is_fresh(entry) or entry.family in passed:
            continue
        elif entry.trouble or not entry.ran:
            yield name, 'it has no recorded pass'
        else:
            yield name, f'its last pass, on {entry.ran}, is too old'


def verdict_of_soak(times: Times) -> str:
    lines = [f'{name}: {why}' for name, why in awaited(times)]
    if not lines:
        return 'The release waits for no soak test.'
    return '\n  '.join([f'The release waits for {len(lines)} soak tests; run'
                        ' each with --record NAME:', *lines])


def left_out(run: str, times: Times) -> Iterator[str]:
    """The lines that say what such a run has not tested."""
    count = Counter(entry.tier for entry in times.values())
    if run == 'soak':
        never = len(list(awaited(times, since='')))
        yield (f'{never} of the {count[run]} soak tests have failed, or have no'
               ' recorded pass.  Commit tests/times to keep the passes.')
    if run == 'quick':
        yield f'Left to the default run: {count["default"]} tests.'
    if run in ('quick', 'default'):
        yield ('This run used no real ZFS, NFS or virtual machine.\n'
               f'Left to --ci: {count["ci"]} tests, with a power cut under ZFS,'
               ' the package, ASan and the linters.')
    if run in ('quick', 'default', 'ci'):
        yield (f'Left to --release: {count["release"]} tests, with fencing,'
               ' the upgrade and Debian 13.')
    if run not in ('soak', 'all'):
        yield (f'Left to --soak: {count["soak"]} tests, with new seeds,'
               ' mutants and fuzzers.')
    if run == 'release':
        yield verdict_of_soak(times)
