"""What the other tests rely on: a node that crashes fails its test, a test that
cannot run keeps no other from running, a wait ends only with what was waited
for, and nothing stays in any case.
"""

import contextlib
import io
import os
import signal
import subprocess
import sys
import time

from lib import pair
from lib.duration import Duration
from lib.history import Client, History
from lib.network import NetworkPair, requires_network
from lib.rounds import work_until

CRASH = signal.SIGUSR2  # as good as SIGSEGV, and leaves no core


def crash(node):
    """Without Node.signal: as if by itself."""
    node.process.send_signal(CRASH)
    node.process.wait(10)


# ---- What the tests below run, as a file of tests ----

def inner_passes():
    pair.Pair().a.start().terminate()


def inner_skips():
    pair.Pair().a.start()
    pair.skip('there is no reason')


def inner_fails():
    raise pair.Failure('it does\nin two lines')


def inner_crashes():
    crash(pair.Pair().a.start())


def inner_crashes_at_sigterm():
    node = pair.Pair().a.start()
    crash(node)
    node.terminate()


def inner_crashes_and_is_started():
    node = pair.Pair().a.start()
    crash(node)
    node.start()


def inner_ends():
    """With status 0, which nobody asked for."""
    node = pair.Pair().a.start()
    node.process.terminate()
    node.process.wait(10)
    node.kill()


def inner_sleeps():
    sleep = Duration()
    print('begun', flush=True)
    time.sleep(0.5)
    print(sleep.end().own(), flush=True)


INNER = (inner_passes, inner_skips, inner_fails, inner_crashes,
         inner_crashes_at_sigterm, inner_crashes_and_is_started, inner_ends,
         inner_sleeps)


def run_inner(*names, status, says):
    """Run these; the exit status, and whole lines or their beginnings."""
    directory = pair.make_directory()
    os.chmod(directory, 0o755)  # or confined nodes go elsewhere
    result = pair.run([sys.executable, __file__,
                       *(f'inner_{name}' for name in names)],
                      env={**os.environ, 'TMPDIR': directory})
    pair.equal(result.returncode, status,
               f'exit status of {names}: {result.stdout + result.stderr}')
    lines = result.stdout.splitlines()
    pair.check(len(lines) == len(says)
               and all(map(str.startswith, lines, says)),
               f'{names} say {lines}')
    pair.equal(os.listdir(directory), [], f'left behind by {names}')


def test_crash():
    for name in ('crashes', 'crashes_at_sigterm', 'crashes_and_is_started'):
        run_inner(name, status=1,
                  says=[f'FAILED inner_{name}: node a ended with status'
                        f' -{CRASH:d}'])
    run_inner('ends', status=1,
              says=['FAILED inner_ends: node a ended with status 0'])


def test_skip():
    """It is told, and counts for the whole file only where no test passed."""
    skipped = 'skipped: there is no reason'
    run_inner('passes', 'skips', status=0, says=['ok inner_passes', skipped])
    run_inner('skips', status=77, says=[skipped])
    run_inner('skips', 'fails', status=1,
              says=[skipped, 'FAILED inner_fails: it does | in two lines'])


def test_server_gone():
    """Its client is not busy any more: what it should see does not hold."""
    node = pair.Pair().create().a
    client = Client(node, History(1024))
    node.signal(signal.SIGKILL)
    try:
        work_until(client, lambda: False, 'what never holds')
    except pair.Failure as failure:
        pair.contains(str(failure), ['gone', 'never holds'], 'the failure')
    else:
        raise pair.Failure('it held')


def test_no_namespace():
    """The test is skipped where there can be none, and cleans up."""
    requires_network()
    programs = pair.make_directory()
    failing = os.path.join(programs, 'unshare')
    with open(failing, 'w') as file:
        file.write('#!/bin/sh\nexit 1\n')
    os.chmod(failing, 0o755)
    directory = pair.make_directory()
    path = os.environ['PATH']
    os.environ['PATH'] = f'{programs}:{path}'
    try:
        with contextlib.redirect_stdout(io.StringIO()):
            NetworkPair(directory=directory)
    except pair.Skipped:
        pass
    else:
        raise pair.Failure('there is one')
    finally:
        os.environ['PATH'] = path
    pair.clean_up()
    pair.check(not os.path.exists(directory), 'its directory is still there')


def test_duration():
    """A test hears that something took long, and not of a standstill."""
    def slept():
        sleep = Duration()
        time.sleep(0.3)
        pair.check(sleep.end().seconds >= 0.3, f'{sleep.seconds} s of sleep')
        return sleep.own() > 0.25
    pair.wait_for(slept, 'a sleep without a standstill')
    with subprocess.Popen([sys.executable, __file__, 'inner_sleeps'],
                          stdout=subprocess.PIPE, text=True,
                          start_new_session=True) as process:
        try:
            pair.equal(process.stdout.readline(), 'begun\n', 'its first line')
            os.killpg(process.pid, signal.SIGSTOP)
            time.sleep(3)
            os.killpg(process.pid, signal.SIGCONT)
            own = float(process.stdout.readline())
            process.wait(60)  # it cleans up
        finally:
            if process.returncode is None:
                os.killpg(process.pid, signal.SIGKILL)
    pair.check(own < 1.5, f'{own} s, with a standstill of 3 s')


def spin(seconds):
    """The command of a process that uses so much CPU time."""
    return [sys.executable, '-c',
            f'import time\nwhile time.process_time() < {seconds}: pass']


def test_spinning():
    """A node that spins is late, even while another one waits for its CPU."""
    pinned = ['taskset', '-c', str(min(os.sched_getaffinity(0)))]
    work = Duration()
    with subprocess.Popen(pinned + spin(1)), subprocess.Popen(pinned + spin(1)):
        pass
    try:
        work.end().at_most(0.5)
    except pair.Failure:
        return
    raise pair.Failure(f'a second of work counts as {work.own()} s')


def test_starved():
    """The wait for a CPU does not count.  The rivals are orphans, so they do
    not belong to the test."""
    work = Duration()
    pair.run(['taskset', '-c', min(os.sched_getaffinity(0)), 'sh', '-c',
              '(for n in $(seq 7); do while kill -0 $$; do :; done & done)'
              ' >/dev/null 2>&1; exec "$@"', 'sh', *spin(0.3)])
    work.end().at_most(work.seconds / 2)


def test_outcome():
    """A command that is not done in time has an outcome all the same."""
    directory = pair.make_directory()
    arbiter = os.path.join(directory, 'slow-arbiter')
    slow = os.path.join(directory, 'slow')
    # ARBITER cas VOLUME OLD NEW
    with open(arbiter, 'w') as file:
        file.write(f'#!/bin/sh\n[ "$3" = "$4" ] || [ ! -e {slow} ] || exit 2\n'
                   f'exec {pair.ARBITER} {directory} "$@"\n')
    os.chmod(arbiter, 0o755)
    both = pair.Pair(arbiter=arbiter, deadline=1).start()

    def is_done(node, command):
        answers, answer = [], node.answer

        def first_slow(*words):
            answers.append(answer(*words))
            if os.path.exists(slow):
                os.unlink(slow)
            return answers[-1]
        node.answer = first_slow
        open(slow, 'w').close()
        node.twinlog(command, expect=pair.DONE)
        pair.check(answers[0].returncode in (pair.TIMED_OUT, pair.FAILED),
                   f'{command} ended with {answers[0].returncode} at first')
        node.answer = answer
    is_done(both.a, 'create')
    both.wait_complete(both.a)
    is_done(both.a, 'switchover')
    both.wait_complete(both.b)
    both.b.kill()
    both.a.wait(connection_state='Connecting')
    is_done(both.a, 'promote')


def test_left_overs():
    """scripts/run-tests looks where the tests keep something, RAM too."""
    checks = os.path.join(pair.SOURCE, 'scripts/lib/checks.sh')
    directories = [pair.make_directory(), pair.make_directory('/dev/shm')]
    found = pair.run(['bash', '-c', f'. {checks}; left_overs'])
    pair.contains(found.stdout, directories, 'left_overs')


if __name__ == '__main__':
    if sys.argv[1:] and sys.argv[1].startswith('inner_'):
        pair.main(*INNER)
    pair.main(test_crash, test_skip, test_server_gone,
              test_no_namespace, test_duration, test_spinning, test_starved,
              test_outcome, test_left_overs)
