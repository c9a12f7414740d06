"""`twinlog VERB VOLUME` needs only the name of the volume."""

import contextlib
import json
import os
import signal
import subprocess
from pathlib import Path

from lib import pair, terminal
from lib.agents import LOG, WAIT, Site
from lib.arbiter_disks import UNKNOWN, Disks, blank
from lib.pair import DONE, FAILED, USAGE, contains, equal
from lib.verdicts import prepared

# Like ssh, it joins its words and gives them to a shell.
REMOTE = '#!/bin/sh\necho "$*" >>"$TWINLOG_SYSROOT/told"\nexec sh -c "$*"\n'


def says(machine, line, *texts, expect=DONE, more=()):
    said = machine.program('twinlog', *line.split(), *more, expect=expect)
    contains(said, texts, line)
    return said


def test_check():
    a = Site(takeover='off').a
    a.node.start()
    piped = says(a, f'check {a.config}', 'size            = ')
    equal(says(a, 'check slog0'), piped, 'by the name')
    equal(terminal.output(a, 'check', 'slog0', '--parameters'), piped,
          'on request')
    equal(terminal.output(a, 'check', 'slog0'), piped[piped.index('\n#') + 1:],
          'on a terminal')
    says(a, 'check slog0 deadline=17', '= 17')
    says(a, 'check slog9', '/etc/twinlog/slog9.conf', expect=FAILED)
    text = Path(a.config).read_text()
    for name in ('plain', 'slog0.conf'):
        a.write(name, text)
        equal(pair.run([pair.TWINLOG, 'check', name], cwd=a.root,
                       env=a.environment()).stdout, piped, 'a relative path')
    says(a, 'check slog0 --services', 'No problem')
    Path(a.config).write_text(text + 'serve-address = 127.0.0.9/8 missing0\n')
    says(a, 'check slog0 --services', 'no interface missing0', expect=FAILED)
    for verb in ('status', 'reload'):
        says(a, f'{verb} slog1', 'no volume slog1, only slog0',
             expect=pair.UNREACHABLE)
    pair.check('--control' not in says(a, 'help bug-report'), 'the help')


def test_check_without_a_file():
    a = Site(takeover='off', arbiter=None).a
    a.node.control = str(a.root / 'run/twinlog/slog0.ctl')
    a.node.parameters['control'] = a.node.control
    a.start_node(a.node, from_file=False)
    os.unlink(a.config)
    says(a, 'check', 'no parameter was checked', 'The node runs')
    a.write('etc/systemd/system/a.target.wants/twinlog@slog0.service', '')
    says(a, 'check slog0', 'cannot read the file', expect=FAILED)


def test_check_means_the_volume():
    a = Site(takeover='off').a
    a.write('etc/twinlog/copy.conf', Path(a.config).read_text())
    says(a, 'check copy', 'for the volume slog0, not for copy', expect=FAILED)
    a.write('slog0', Path(a.config).read_text())
    Path(a.config).write_text('size = wrong\n')
    for options in ([], ['--services']):
        done = pair.run([pair.TWINLOG, 'check', 'slog0', *options], cwd=a.root,
                        env=a.environment())
        equal(done.returncode, DONE, 'a file with the name of a volume')
        contains(done.stderr, ['./slog0', a.config], 'the choice')


def test_check_of_a_pipe():
    a = Site(takeover='off').a
    fifo = a.root / 'fifo'
    os.mkfifo(fifo)
    said = says(a, f'check {fifo}', 'nothing writes to', expect=FAILED)
    equal(len(said.splitlines()), 1, said)
    for line in ('"$0" check <(cat "$1")', '"$0" check <(sleep 2.5; cat "$1")',
                 '(sleep 0.2; cat "$1" >"$2") & "$0" check "$2"'):
        done = pair.run(['bash', '-c', line, pair.TWINLOG, a.config, str(fifo)],
                        env=a.environment())
        contains(done.stdout + done.stderr, ['The node would start'], line)


def test_pools():
    site = Site(deadline=3).start()
    search = ('--search', site.shelf)
    says(site.a, 'move slog0 --force', more=search)
    site.settle(site.b)
    site.b.stop_agent()
    says(site.b, 'pools leave slog0', more=search)
    site.a.serves()
    site.pair.wait_complete(site.a.node, WAIT)
    site.a.power_cut()
    site.b.node.wait(WAIT, peer_role='Unknown')
    says(site.b, 'failover slog0 --fenced', more=search)
    pair.check(site.b.has(), 'the pool is not imported')


def test_short_forms():
    site = prepared().start()
    a, b = site.a, site.b
    search = ('--search', site.shelf)
    says(a, 'wait --for ready --timeout 1m')
    says(a, 'wait --for peer:spooled --timeout 1m')
    says(a, 'check', 'would be taken over')
    says(a, 'arbiter status')
    says(a, 'write-through slog0', 'write-through is off', expect=USAGE)
    says(a, 'size slog0 --seconds 0', '\ntank: ')
    for machine in (a, b):
        says(machine, 'status tank', 'slog0')
        says(machine, 'check tank', 'would be taken over')
        says(machine, 'arbiter status tank')
    says(a, 'write-through tank off')
    says(a, 'failover tank --fenced --dry-run', 'dry run', more=search)
    says(a, f'--search {site.shelf} --dry-run move -- slog0',
         'twinlog-move: this was a dry run')
    says(a, 'move --dry-run', 'this was a dry run', more=search)
    (b.root / LOG).rename(b.root / 'device')  # the stand-in keeps it
    said = says(b, 'move slog0', 'nothing moved; a serves',
                'run twinlog move slog0 there\n', more=search)
    pair.check('detaching' not in said, said)
    (b.root / 'device').rename(b.root / LOG)
    for line in ('failover --fenced', 'acknowledge-loss',
                 'arbiter seed', 'check --prove-fence'):
        says(a, line, 'name a volume: slog0', expect=USAGE)
    a.write('etc/twinlog/slog1.conf', '')
    for line in ('move', 'check', 'arbiter status'):
        says(a, line, 'name a volume: slog0, slog1', expect=USAGE)
    pair.check(a.has(), 'the pool has moved')
    os.unlink(a.root / 'etc/twinlog/slog1.conf')
    says(a, 'move', 'done, in', more=search)
    site.settle(b)
    b.write('var/lib/twinlog/slog0.pools', 'unreadable')
    says(b, 'status tank', 'slog0')


def test_pool_names():
    """Neither a node nor an agent runs."""
    a = Site().a

    def remember(volume, *pools):
        a.write(f'var/lib/twinlog/{volume}.pools', json.dumps({
            'version': 1, 'key': '1', 'reset': 0,
            'pools': [{'guid': '7', 'claim': '0', 'name': name}
                      for name in pools]}))

    def run(*words):
        done = pair.run([pair.TWINLOG, *words], cwd=a.root, env=a.environment())
        return done.returncode, done.stdout, done.stderr

    a.write(a.config, '# For the pool with GUID 7 (new).\n' + a.read(a.config))
    equal(run('status', 'new'), run('status', 'slog0'), 'a new machine')
    a.write('etc/twinlog/slog1.conf', '')
    a.write('etc/systemd/system/a.wants/twinlog@unit.service', '')
    a.write('dev/disk/by-id/twinlog-device', '')
    remember('slog0', 'Tank 2.0', 'twin', 'slog1', 'unit', 'device', 'etc')
    remember('slog1', 'twin')
    for line in ('status @', 'check @ --services', 'history @', 'metrics @ @',
                 'maintenance @', 'write-through @',
                 'write-through @ on', 'wait @ --for Primary --timeout 0',
                 'move @', 'failover @ --fenced', 'pools drain @',
                 'forget-pool @ x', 'arbiter status @'):
        volume, pool, twin = (
            run(*(word.replace('@', name) for word in line.split()))
            for name in ('slog0', 'Tank 2.0', 'twin'))
        equal(pool, volume, line)
        equal((twin[0], twin[2].count('\n')), (USAGE, 1), line)
        contains(twin[2], ['pool twin; name one: slog0, slog1'], line)
    for name in ('slog1', 'unit', 'device', 'new'):
        contains(run('metrics', name)[1], [f'volume="{name}"'], 'no pool')
    equal(run('check', 'etc', '--services')[0], DONE, 'a directory')
    contains(run('metrics', 'etc', '--control', 'x')[1], ['volume="etc"'],
             'with --control')
    says(a, 'bench etc --overwrite', 'would overwrite its log', expect=USAGE)
    says(a, 'bug-report etc --output /dev/null', 'not only slog0',
         expect=FAILED)


def test_quiet():
    a = Site().a
    said = says(a, 'check --quiet', 'warning: [no-host-id] on a',
                '\nA crash now would NOT')
    pair.check(all(line.startswith('warning: ')
                   for line in said.splitlines()[:-1]), said)


def test_move_by_hand():
    site = Site(takeover='off').start()
    pair.wait_for(lambda: site.a.node.get('peer-version'), 'the peer reports')
    says(site.a, f'move slog0 --pool tank --search {site.shelf} --dry-run',
         "/twinlog' move --take 'slog0'", "--pool='tank'")
    says(site.a, 'move slog0 --pool tank --other echo',
         " move --take --dry-run 'slog0' --pool='tank'\n")
    # The other machine may not know which volume is meant.
    site.a.write(site.a.config, '# For the pool with GUID 7 (tank).\n'
                 + site.a.read(site.a.config))
    for name in ('tank', ''):
        says(site.a, f'move --pool tank --dry-run {name}', "--take 'slog0'")


def test_notify():
    """Root runs a failover for the node, but no message about one."""
    for command, status in (
            ('echo twinlog failover --notify', DONE),
            ('echo "/a b/twinlog"  failover x --notify', DONE),
            ('echo twinlog --control /x failover --notify', DONE),
            ('o=--notify; echo twinlog failover $o', DONE),
            ('echo twinlog failover has happened', FAILED)):
        a = Site(takeover='off', notify=command).a
        a.program('twinlog-unit', 'failover', a.config, expect=status)


def with_disks(disks):
    return Site(takeover='off', arbiter=False, arbiter_disks=disks.list())


def test_disk_arbiter():
    disks = Disks()
    site = with_disks(disks)
    a, (first, second, _) = site.a, disks.paths
    says(a, 'arbiter status slog0', 'arbiter init slog0', expect=UNKNOWN)
    says(a, 'arbiter init slog0 --dry-run', 'nothing was written')
    says(a, 'arbiter init slog0', 'ready on 3 disks')
    site.pair.create()
    says(a, 'status slog0', '  arbiter-answers:yes\n')
    says(a, f'arbiter erase slog0 {first}', 'erased')
    says(a, f'arbiter erase slog0 {second}', 'both other', expect=UNKNOWN)
    says(a, 'arbiter status slog0', '2 of 3', expect=FAILED)
    says(a, f'arbiter add slog0 {first}', 'is now an arbiter disk')
    for disk in disks.paths:
        says(a, f'arbiter erase slog0 {disk} --force')
    says(a, 'arbiter init slog0')
    says(a, 'arbiter seed slog0', 'now has view')
    status = json.loads(says(site.b, 'arbiter status slog0 --json'))
    pair.check(status['record'], 'the arbiter has no record')


def test_erase_refused():
    own, foreign, namesake = (Disks(1, name).init()
                              for name in ('slog0', 'slog1', 'slog0'))
    a = with_disks(own).a
    data = a.write('data', 'x' * 8192)
    for disk, options, text in (
            (own.list(), '', 'only arbiter disk'),
            (namesake.list(), '--force', 'not one of the arbiter disks'),
            (foreign.list(), f'--force --disks {foreign.list()}', 'slog1'),
            (data, f'--force --disks {data}', 'no arbiter header')):
        before = Path(disk).read_bytes()
        says(a, f'arbiter erase slog0 {disk} {options}', text, expect=UNKNOWN)
        pair.check(Path(disk).read_bytes() == before, f'{disk} has changed')


def test_erase_another_pairs_disk():
    own, other = Disks().init(), Disks().init()
    own.paths[2] = other.paths[2]  # a mistake in arbiter-disks=
    before = other.contents()
    says(with_disks(own).a, f'arbiter erase slog0 {own.paths[2]}',
         'another arbiter', expect=UNKNOWN)
    equal(other.contents(), before, 'its disks')


def test_erase_before_reload():
    """The file has three good disks, but the node only two."""
    disks = Disks().init()
    a, (first, _, failed) = with_disks(disks).a, disks.paths
    a.node.start()
    os.unlink(failed)
    new, file = blank(disks.path('new')), Path(a.config)
    file.write_text(file.read_text().replace(failed, new))
    says(a, f'arbiter add slog0 {new}')
    says(a, f'arbiter erase slog0 {first}', 'reload', expect=UNKNOWN)
    says(a, 'arbiter status slog0')
    says(a, f'arbiter erase slog0 {first} --force', 'erased')


def test_earlier_helper_in_path():
    a = with_disks(Disks(1)).a
    a.write('bin/twinlog-arbiter-disk', '#!/bin/sh\nexit 2\n')
    says(a, 'arbiter init slog0', 'is ready')


def test_trial_interrupted():
    a = with_disks(Disks(1)).a
    for number in signal.SIGINT, signal.SIGHUP, signal.SIGTERM:
        with subprocess.Popen(
                ['env', '--default-signal', pair.TWINLOG, 'arbiter', 'test',
                 'slog0', '--rounds=1000000', '--timeout=60'],
                stdout=subprocess.PIPE, env=a.environment(),
                start_new_session=True) as trial:
            next(line for line in trial.stdout if line.startswith(b'ok'))
            trial.send_signal(number)
            try:
                equal(trial.wait(WAIT), UNKNOWN, number.name)
            finally:
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(trial.pid, signal.SIGKILL)
        says(a, 'arbiter init slog0 --dry-run')


def test_trial_on_disks():
    disks = Disks()
    a = with_disks(disks).a
    test = 'arbiter test slog0 --rounds 1 --timeout 60'
    says(a, test, 'has passed')
    says(a, 'arbiter init slog0')
    before = disks.contents()
    said = says(a, test, 'of slog0', 'spare', expect=UNKNOWN)
    pair.check('erase' not in said and len(said.splitlines()) == 1, said)
    spare = blank(disks.path("it's$spare"))
    says(a, f'{test} --disks {spare} --other {a.write("bin/remote", REMOTE)}',
         'has passed', f'{spare} is erased')
    pair.check(a.told('TWINLOG_NODE=test-b'), 'the peer took no part')
    says(a, f'{test} --disks {spare} --other false', 'FAILED',
         f'{spare} is erased', expect=FAILED)
    left = Disks(1, 'arbiter-test').init().list()
    said = says(a, f'{test} --disks {left}', expect=UNKNOWN)
    says(a, said.split('run twinlog ')[1].replace('VOLUME', 'slog0'), 'erased')
    equal(disks.contents(), before, 'the disks of the volume')


def test_other_arbiters():
    site = Site(takeover='off')
    a = site.a
    site.pair.start()
    says(a, 'arbiter status slog0', 'record: none')
    says(a, 'create slog0 --alone')
    says(a, 'arbiter status slog0', a.node.get('uuid'))
    says(a, 'arbiter init slog0', 'only for arbiter-disks=', expect=USAGE)
    says(a, 'arbiter status slog9', 'slog9.conf', expect=UNKNOWN)
    os.chmod(a.config, 0o666)
    says(a, 'arbiter status slog0', 'slog0.conf', expect=UNKNOWN)

    for arbiter, seconds, text in (
            (False, 60, 'has no arbiter'),
            ('sh -c "echo $TWINLOG_NODE lost >&2; exit 1"', 60, ': a lost'),
            ('sh -c "sleep 600"', 0.1, 'timed out')):
        file = Site(takeover='off', arbiter=arbiter).a.config
        says(a, f'arbiter status slog0 --config {file} --timeout {seconds}',
             text, expect=UNKNOWN)
    helper = a.write('twinlog-arbiter-etcd', '#!/bin/sh\necho "$*"; exit 1\n')
    file = Site(takeover='off', arbiter=f'{helper} --config its').a.config
    says(a, f'arbiter status slog0 --config {file} --timeout 3',
         '--config its --timeout=3 status slog0', expect=FAILED)


if __name__ == '__main__':
    pair.main(test_short_forms, test_quiet, test_check_without_a_file,
              test_check, test_pools, test_move_by_hand, test_notify,
              test_disk_arbiter, test_erase_refused, test_trial_on_disks,
              test_other_arbiters, test_check_means_the_volume,
              test_erase_another_pairs_disk, test_erase_before_reload,
              test_earlier_helper_in_path, test_trial_interrupted,
              test_check_of_a_pipe, test_pool_names)
