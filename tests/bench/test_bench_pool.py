"""`twinlog bench --pool`, with a stand-in for ZFS; pool-guest has real ZFS."""

import json
import os
import signal
import subprocess
from pathlib import Path

from lib import pair, printed
from lib.pair import DONE, FAILED, REFUSED, UNREACHABLE, USAGE, contains, equal

QUICK = '--pool tank --link 50,10 --depth 1'


class Pool:
    def __init__(self, facts=f'filesystem {200 << 20} standard latency'):
        pair.requires_root()
        self.root = Path(pair.make_directory())
        for name in ('tank/home', 'tmp', 'dev', 'etc/twinlog',
                     'var/lib/twinlog'):
            (self.root / name).mkdir(parents=True)
        for name in ('zfs', 'zpool'):
            (self.root / name).symlink_to(
                Path(pair.SOURCE, 'tests/bench/scratch-zfs'))
        (self.root / 'facts').write_text(facts.replace(' ', '\n'))
        (self.root / 'health').write_text('ONLINE\n')
        (self.root / 'dev/zfs').touch()
        self.env = {
            **os.environ, 'SCRATCH': str(self.root),
            'TWINLOG_SYSROOT': str(self.root),
            'TMPDIR': f'{self.root}/tmp',
            'PATH': f'{self.root}:{os.environ["PATH"]}',
            'LD_PRELOAD': os.environ.get('TWINLOG_PRELOAD', '') + ' '
            + pair.built('tests/bench/scratch-fs.so')}
        self.before = self.contents()

    def contents(self):
        return sorted(self.root.glob('t[am]*/**/*'))

    def unchanged(self):
        equal(self.contents(), self.before, 'the datasets and TMPDIR')

    def start(self, line=QUICK, hold=None):
        if hold:
            (self.root / f'hold.{hold}').touch()
        process = subprocess.Popen(
            [pair.TWINLOG, 'bench', *line.split(), '--seconds', '0.05'],
            env=self.env, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
            text=True, start_new_session=True, preexec_fn=pair.die_with_parent)
        if hold:
            pair.wait_for((self.root / 'held').exists, hold, 120)
        return process

    def finish(self, process, expect):
        """The output ends when the keeper has exited too."""
        for hold in self.root.glob('hold.*'):
            hold.unlink()
        said, _ = process.communicate(timeout=120)
        equal(process.returncode, expect, f'the status after {said!r}')
        return said

    def bench(self, line=QUICK, expect=DONE):
        return self.finish(self.start(line), expect)

    def refuses(self, text, expect, line=QUICK):
        said = self.bench(line, expect)
        contains(said, [text], line)
        equal(said.count('\n'), 1, f'the lines of {said!r}')
        self.unchanged()

    def scratch(self):
        only, = self.root.glob('tank/twinlog-bench-*')
        return only


def keeper_of(process):
    children = Path(f'/proc/{process.pid}/task/{process.pid}/children')
    return int(children.read_text().split()[0])


def test_as_printed():
    pool, place = Pool(), f'127.0.0.1:{pair.free_port()}'
    answer, ping, link = (
        text.replace('10.0.0.2:10900', place).removeprefix('twinlog bench ')
        for text in printed.examples('twinlog-guide', 'Estimating the gain'))
    pool.refuses('--answer', UNREACHABLE, ping)
    with subprocess.Popen([pair.TWINLOG, 'bench', *answer.split()],
                          stdout=subprocess.PIPE) as peer:
        try:
            peer.stdout.readline()
            result = json.loads(pool.bench(ping + '--json'))
        finally:
            peer.kill()
    equal([(load['size'], load['writers']) for load in result['loads']],
          [(8192, 1), (8192, 32), (1 << 20, 4)], 'the loads')
    for load in result['loads']:
        pair.check(min(load['inputs'].values()) > 0, str(load))
    equal([line.split()[1] for line in
           (pool.root / 'calls').read_text().splitlines() if line[:3] == 'set'],
          ['sync=standard', 'sync=disabled'], 'the settings')
    contains(pool.bench(link), ['1175 MB/s', 'for 4 writers of 1 MiB.'], link)
    pool.unchanged()


def test_worth_it():
    pool = Pool()
    pool.env['SCRATCH_SLOW'] = f'{pool.root}/slow'
    (pool.root / 'logs').write_text('logs -\n\tssd 9 1 8\n')
    result = json.loads(pool.bench(QUICK + ' --json'))
    pair.check(result['worthwhile'] and result['loads'][0]['now'] <= 1 / 3,
               str(result))
    contains(result['sentence'], ['With twinlog,', 'times faster for 1 writer',
                                  'present log'], 'the answer')


def test_not_worth_it():
    pool = Pool(f'filesystem {200 << 20} disabled throughput')
    contains(pool.bench('--pool tank/home --link 10s,1 --depth 1'),
             ['not worth it', 'times slower', 'tank/home has sync=disabled',
              'logbias=latency'], 'the answer')
    pool.unchanged()


def test_signals():
    for number, step in ((signal.SIGKILL, 'create'), (signal.SIGKILL, 'sync'),
                         (signal.SIGKILL, 'destroy'), (signal.SIGTERM, 'set')):
        pool = Pool()
        process = pool.start(hold=step)
        os.kill(keeper_of(process), signal.SIGTERM)
        os.killpg(process.pid, number)
        equal(pool.finish(process, -number), '', 'the output')
        pool.unchanged()


def test_keeper_killed():
    for both in (False, True):
        pool = Pool()
        process = pool.start(hold='sync')
        contains(pair.run(process.args, env=pool.env).stderr, ['another'],
                 'a second run')
        (pool.scratch() / '@hourly').touch()
        os.kill(keeper_of(process), signal.SIGKILL)
        if both:
            process.kill()
            pool.finish(process, -signal.SIGKILL)
            pool.scratch()
            process = pool.start()
        pool.finish(process, DONE)
        pool.unchanged()


def test_users_datasets():
    pool = Pool()
    for word, change in {'unmarked': {'twinlog:scratch': None},
                         'renamed': {'twinlog:scratch': 'tank/twinlog-bench-0'},
                         'used': {'mountpoint': 'legacy'}}.items():
        name = f'tank/twinlog-bench-{word}'
        (pool.root / name).mkdir()
        for key, value in {'twinlog:scratch': name, 'canmount': 'off',
                           'mountpoint': 'none', '@x': 'x', **change}.items():
            if value:
                (pool.root / name / key).write_text(value + '\n')
    pool.before = pool.contents()
    equal(pool.bench().count('keeping'), 3, 'the notes')
    pool.unchanged()

    pool = Pool()
    process = pool.start(hold='sync')
    child = pool.scratch() / 'child'
    child.mkdir()
    contains(pool.finish(process, FAILED),
             [f'{child.parent.name} may be left', 'would be about'], 'the end')
    contains(pool.bench(), ['an earlier run'], 'the next run')
    pair.check(child.exists(), 'the child was destroyed')


def test_failures():
    for verb in ('list', 'create', 'set', 'sync'):
        pool = Pool()
        (pool.root / f'fail.{verb}').touch()
        pool.refuses(f'cannot {verb}', FAILED)
    for key, value, text in (('SCRATCH_SIZE', '4k', 'No space'),
                             ('SCRATCH_TYPE', 'none', 'cannot mount'),
                             ('PATH', '/nonexistent', 'is ZFS installed')):
        pool = Pool()
        pool.env[key] = value
        pool.refuses(text, FAILED)


def test_refused():
    Pool('volume 1 standard latency').refuses('not a file system', FAILED)
    Pool('filesystem 1 standard latency').refuses('0 MiB available', REFUSED)
    pool = Pool()
    pool.refuses('lower --size', REFUSED, QUICK + ' --size 16M')
    pool.refuses("'none'", FAILED, '--pool none --link 1,1')
    for line, text in (
            ('--pool tank', 'either'), (f'{QUICK} --ping [::1]:1', 'either'),
            (f'{QUICK} slog0', 'one target'), ('--pool tank@a', 'expected'),
            ('--pool=-r', 'expected'), ('--pool /tank', 'expected'),
            (f'{QUICK} --overwrite', 'exclude each other'),
            (f'{QUICK},2,3,4,5,6 --size 1K,2K,4K', 'at most 16')):
        pool.refuses(text, USAGE, line)
    (pool.root / 'health').write_text('DEGRADED\n')
    pool.refuses('tank is DEGRADED', REFUSED)
    (pool.root / 'etc/twinlog/slog0.conf').touch()
    (pool.root / 'var/lib/twinlog/slog0.pools').write_text(
        '{"version": 1, "pools": [{"guid": "1", "name": "tank"}]}')
    pool.refuses('the volume slog0', REFUSED)
    (pool.root / 'var/lib/twinlog/slog0.pools').write_text('{"version": 2}')
    pool.refuses('may log to that volume', REFUSED)


if __name__ == '__main__':
    pair.main(test_as_printed, test_worth_it, test_not_worth_it, test_signals,
              test_keeper_killed, test_users_datasets, test_failures,
              test_refused)
