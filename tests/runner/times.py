"""The file tests/times, whose head describes its columns."""

import re
from dataclasses import dataclass
from pathlib import Path

from runner.builds import CannotPlan
from runner.jobs import FAILED, SKIPPED, Result

TIERS = ('quick', 'default', 'ci', 'release', 'soak', 'bench', 'build')
LINE = re.compile(
    rf'(\S+)\s+({"|".join(TIERS)})(?:(?<=soak):(\S+))?\s+(~?)(\d+(?:\.\d+)?)'
    r'\s+~?(\d+(?:\.\d+)?)(?:\s+(\d{4}-\d\d-\d\dT\d\d:\d\d\s+\S+)'
    rf'(?:\s+({FAILED}|{SKIPPED}))?)?')


@dataclass
class Entry:
    tier: str = ''  # none, if the file lacks the test
    family: str = ''
    estimated: bool = True
    seconds: float = 0.0
    cpu_seconds: float = 0.0
    ran: str = ''  # the time and the commit; older ones sort first
    trouble: str = ''  # the outcome of that run, unless it passed

    def line(self, name: str) -> str:
        tier = self.tier + f':{self.family}' * bool(self.family)
        seconds, cpu = (f'{"~" * self.estimated}{value:.{int(value < 9.95)}f}'
                        for value in (self.seconds, self.cpu_seconds))
        return (f'{name:34} {tier:15} {seconds:>5} {cpu:>5}'
                f'  {self.ran} {self.trouble}').rstrip()


class Times(dict[str, Entry]):
    def __init__(self, path: Path) -> None:
        self.path = path
        self.head: list[str] = []
        lines = path.read_text('utf-8-sig', errors='replace').splitlines()
        for number, line in enumerate(map(str.strip, lines), 1):
            if line.startswith('#'):
                self.head.append(line)
            elif line:
                self.parse(line, f'{path}:{number}')

    def __missing__(self, name: str) -> Entry:
        return Entry()

    def parse(self, line: str, place: str) -> None:
        match = LINE.fullmatch(line)
        if not match:
            raise CannotPlan(f'{place}: expected NAME TIER SECONDS CPU, with'
                             f' one of the tiers {", ".join(TIERS)}')
        name, tier, family, mark, seconds, cpu, ran, trouble = match.groups('')
        if name in self:
            raise CannotPlan(f'{place}: {name} has two lines; remove one')
        self[name] = Entry(tier, family, bool(mark), float(seconds), float(cpu),
                           ran, trouble)

    def record(self, result: Result, speed: float) -> None:
        """This machine computes SPEED times as fast as that of the budgets.

        A build and clang-tidy keep their highest cost, because they leave out
        the files that have not changed.
        """
        job, entry = result.job, self[result.job.name]
        cpu = speed * result.cpu_seconds
        if job.group not in ('build', 'tidy') or cpu > entry.cpu_seconds:
            busy = min(result.seconds, result.cpu_seconds)
            entry.estimated, entry.cpu_seconds = False, cpu
            entry.seconds = (cpu if job.computes
                             else result.seconds + (speed - 1) * busy)

    def save(self) -> None:
        new = self.path.with_suffix('.new')
        new.write_text('\n'.join([*self.head, '', *(
            self[name].line(name) for name in sorted(self)), '']))
        new.replace(self.path)
