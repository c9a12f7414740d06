"""The program behind scripts/run-tests: it counts every failure, keeps to its
slots, ends what hangs, and resumes an interrupted run.
"""

import contextlib
import io
import math
import os
import pathlib
import signal
import subprocess
import time

from lib import pair
from lib.shutdown import gone
from runner.jobs import ALONE, Job, Lanes
from runner.report import Journal, Report


def job(name, script, timeout=60, **more):
    return Job(name, 'some', ['sh', '-c', script], timeout, **more)


def run(logs, *jobs, resume=False, sources='first', tick=None, strict=False,
        until=math.inf):
    """As on one CPU.  The lines that it prints, and whether all went well."""
    report = Report(logs, Journal(logs / 'journal', sources), strict)
    for one in jobs:
        one.directory = str(logs)
    with contextlib.redirect_stdout(io.StringIO()) as text:
        Lanes(report.remaining(jobs, resume), 1, logs, until).run(
            report.add, tick or report.tick)
        good = report.finish()
    return text.getvalue().splitlines(), good


def new_logs():
    return pathlib.Path(pair.make_directory())


def test_outcomes():
    lines, good = run(
        new_logs(),
        job('passes', 'echo skipped: one function; echo chatter'),
        job('skips', 'echo no loop device; exit 77'),
        job('fails', 'echo FAILED early; seq 100; exit 3'),
        job('crashes', 'echo last words; kill -KILL $$', computes=True),
        job('hangs', 'trap "exit 0" TERM; sleep 600 & wait', timeout=0.5),
        Job('missing', 'some', ['/no/such/program'], 60),
        job('depends', 'true', needs=['fails']))
    pair.check(not good, 'the run counts as passed')
    pair.equal(lines[-1], '1 passed, 5 failed, 1 skipped', 'the last line')
    pair.equal(sorted(line for line in lines if line.startswith('failed: ')), [
        'failed: crashes (signal 9)', 'failed: depends (it needs fails)',
        'failed: fails (status 3)', 'failed: hangs (timed out)',
        'failed: missing (status 127)'], 'the failures')
    text = '\n'.join(lines)
    pair.contains(text, ['| skipped: one function', '| FAILED early', '| 100',
                         'SKIP skips (no loop device)'], 'the report')
    pair.contains(text, ['failed: fails (status 3)\n      | FAILED early\n',
                         'failed: crashes (signal 9)\n      | last words\n'],
                  'the summary')
    pair.check('chatter' not in text, 'the output of a passed test is shown')


def test_slots():
    """Two jobs that wait for each other run together; a third waits for a
    slot, and one that wants the lane runs alone.
    """
    def meets(name, other):
        return job(name, f'touch {name}; until [ -e {other} ]; do sleep 0.02;'
                         f' done; sleep 0.2; touch {name}.done')
    lines, good = run(
        new_logs(), meets('a', 'b'), meets('b', 'a'),
        job('third', '[ -e a.done ] || [ -e b.done ] && touch third.done'),
        job('alone', 'ls a.done b.done third.done && sleep 0.2 && ! ls last',
            slots=ALONE),
        job('last', 'touch last'),
        job('idle', 'chrt -p $$ | grep SCHED_IDLE && ls last', computes=True,
            needs=['last']))
    pair.check(good, '\n'.join(lines))


def test_resume():
    logs = new_logs()
    jobs = [job('passes', 'echo >>passes'),
            job('slow', '[ -e pid ] || { echo $$ >new; mv new pid; sleep 600;'
                        ' }', needs=['passes'])]

    def interrupt(running):
        if (logs / 'pid').exists():
            raise KeyboardInterrupt
    with contextlib.suppress(KeyboardInterrupt):
        run(logs, *jobs, tick=interrupt)
    pair.check(gone(int((logs / 'pid').read_text())), 'the job still runs')
    lines, _ = run(logs, *jobs, resume=True)
    pair.equal(lines[-2:], [
        '1 passed before this run was resumed.',
        '2 passed, 0 failed, 0 skipped'], 'the summary')
    pair.equal((logs / 'passes').read_text(), '\n', 'runs of the first job')
    run(logs, *jobs)
    pair.equal((logs / 'passes').read_text(), '\n\n', 'runs without --resume')
    run(logs, *jobs, resume=True, sources='second')
    pair.equal((logs / 'passes').read_text(), '\n' * 3, 'runs after an edit')


def test_strict():
    logs = new_logs()
    for resume in (False, True):
        lines, good = run(
            logs, job('skips', 'exit 77'), job('part', 'echo skipped: no tun'),
            job('other', 'echo not applicable: old kernel'), strict=True,
            resume=resume)
        pair.equal((lines[-1], good), ('1 passed, 2 failed, 0 skipped', False),
                   'the outcome')


def test_limits():
    lines, _ = run(
        new_logs(), job('sleeps', 'sleep 600', 0.1, computes=True),
        job('spins', 'chrt --other -p 0 $$; (while :; do :; done); true', 0.05,
            computes=True))
    pair.contains('\n'.join(lines), ['failed: sleeps (timed out)',
                                     'failed: spins (timed out)'], 'the report')
    lines, _ = run(new_logs(), job('late', 'false'), until=0)
    pair.equal(lines[-1], '0 passed, 0 failed, 0 skipped', 'after the soak')


def test_starved_explorer():
    """At idle priority it waits for a CPU, which must not end its search."""
    with subprocess.Popen(
            [os.path.join(pair.BUILD, 'tests/explore/twinlog-explore'),
             '--scenario', 'split', '--states', '2000', '--seconds', '3',
             '--trace'], stdout=subprocess.PIPE, text=True) as explorer:
        explorer.stdout.readline()
        explorer.send_signal(signal.SIGSTOP)
        try:
            time.sleep(3)
        finally:
            explorer.send_signal(signal.SIGCONT)
        total = explorer.stdout.readlines()[-1]
    pair.check(int(total.split()[1].rstrip(',')) >= 2000,
               f'the search ended early: {total}')


def test_usage():
    for words in (['--quick', '--all'], ['--fast'], ['--soak'],
                  ['--soak', '1h'], ['--ci', '--soak=5']):
        done = subprocess.run(
            [os.path.join(pair.SOURCE, 'scripts/run-tests'), *words], text=True,
            capture_output=True, timeout=60, check=False)
        pair.equal((done.returncode, done.stderr.count('\n')), (pair.USAGE, 1),
                   f'status and lines for {words}')


if __name__ == '__main__':
    pair.main(test_outcomes, test_slots, test_resume, test_strict, test_limits,
              test_starved_explorer, test_usage)
