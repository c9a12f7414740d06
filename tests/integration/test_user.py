"""A node as a user of its own, and what twinlog-unit does for it.  The program
has a /run and a /var/lib of its own, and devices only under names of its own.
"""

import contextlib
import os
import pwd
import shutil
import struct
import sys

from lib import confine, pair
from lib.files import PRECIOUS, directory, fails, link, read, write

UNIT = os.path.join(pair.BUILD, 'client/twinlog-unit')
USER = pwd.getpwnam('nobody').pw_uid
RULE = '/run/udev/rules.d/99-twinlog-slog0.conf.rules'
DATA = b'x' * pair.BLOCK


def configure(node, **changes):
    """A file that only root can read; the sockets are where they usually are.
    """
    node.confined = False
    node.socket, node.control, node.nbd = (
        f'/run/twinlog/slog0.{kind}' for kind in ('sock', 'ctl', 'nbd'))
    given = {**node.parameters, 'control': node.control, 'nbd': node.nbd,
             'state': f'{directory(0o700)}/state', **changes}
    path = write('/run/slog0.conf',
                 ''.join(f'{key} = {value}\n' for key, value in given.items()))
    node.parameters = {'config': path}
    return path


def new_node():
    return pair.Pair(size='1M', arbiter=False, lock='off').a


def prepare(path, status=0, says=()):
    fails([UNIT, 'prepare', path, 'nobody'], status, says)


def start(node):
    prepare(node.parameters['config'])
    node.spawn([*confine.as_user(USER), *node.arguments()]).wait_up()


def may(*words):
    """Through the shell, whose own test(1) asks the kernel and so sees ACLs."""
    return pair.run([*confine.as_user(USER), 'sh', '-c', '"$@"', 'sh',
                     *words]).returncode == 0


@contextlib.contextmanager
def own_disk(*options):
    """A blank loop device."""
    image = write(f'{pair.make_directory()}/image')
    os.truncate(image, 16 * pair.MIB)
    loop = pair.run(['losetup', '--find', '--show', *options,
                     image]).stdout.strip()
    if not loop:
        pair.skip('no loop device')
    with open(loop, 'rb'):
        pair.run(['losetup', '--detach', loop])  # once it is closed
        yield loop


def test_confined():
    """The nodes of the suites are what confine.py says."""
    node = pair.Pair().a.start()
    status = dict(line.split(':', 1)
                  for line in read(f'/proc/{node.pid()}/status').splitlines())
    pair.equal(status['Uid'].split(), [str(confine.USER)] * 4, 'users')
    pair.equal(int(status['NoNewPrivs']), 1, 'NoNewPrivs')
    for key in ('CapEff', 'CapBnd'):
        pair.equal(int(status[key], 16),
                   sum(1 << confine.CAPABILITIES[name]
                       for name in confine.capabilities()), key)
    if confine.system_calls():
        pair.equal(int(status['Seccomp']), 2, 'Seccomp')
        fails([*confine.words(), 'chrt', '--idle', '0', 'true'], 1,
              ['not permitted'])


def test_after_root():
    """What a node of root has left is served by that of the user."""
    for key, mode in (('store', 0o1777), ('spool', 0o700)):
        node = new_node()
        configure(node, **{key: f'{directory(mode)}/file'})
        node.start().twinlog('create', '--alone', expect=pair.DONE)
        node.connect().pwrite(DATA, 0)
        (node.kill if key == 'store' else node.terminate)()
        agent = write('/run/twinlog/slog0.attach')
        start(node)
        node.wait(role='Primary')
        pair.equal(node.connect(own=True).pread(len(DATA), 0), DATA, 'content')
        pair.check(not may('rm', '-f', agent), 'it removed a file of root')
        pair.check(not may('test', '-w', '/run/slog0.conf'), 'it configures')
        node.terminate()


def test_first_start():
    """In directories that are root's, and stay so."""
    for key in ('store', 'spool'):
        node, place = new_node(), directory(0o755)
        configure(node, **{key: f'{place}/file'}, state=f'{place}/new/state')
        start(node)
        node.twinlog('create', '--alone', expect=pair.DONE)
        pair.check(not may('test', '-w', place), 'the directory was given')
        node.terminate()


def test_not_mounted():
    """The unit makes no blank spool in what may be a mount point."""
    node, place = new_node(), directory(0o755)
    path = configure(node, spool=f'{place}/spool')
    start(node)
    node.twinlog('create', '--alone', expect=pair.DONE)
    node.terminate()
    os.unlink(f'{place}/spool')
    prepare(path, 1, ['mount its file system', 'empty file'])
    pair.equal(os.listdir(place), [], 'files')
    write(f'{place}/spool')
    prepare(path)


def test_beside_root():
    """A node of root keeps its state in the usual place while another starts.
    """
    old = new_node()
    old.confined = False
    old.spawn(['setpriv', '--bounding-set=-all',
               *old.arguments(state='/var/lib/twinlog/old.state')]).wait_up()
    node = new_node()
    configure(node, state='/var/lib/twinlog/slog0.state')
    start(node)
    for each in (old, node):
        each.twinlog('create', '--alone', expect=pair.DONE)
    pair.check(not may('rm', '-f', '/var/lib/twinlog/old.state'), 'removed')


def test_not_given():
    place = directory(0o755)
    other, empty = write(f'{place}/other', PRECIOUS), write(f'{place}/empty')
    for key in ('state', 'store', 'spool'):
        prepare(configure(new_node(), **{key: other}), 1, [other, 'not given'])
        led = link(empty, f'{directory(0o700, USER)}/file', USER)
        prepare(configure(new_node(), **{key: led}), 1, ['link'])
    prepare(configure(new_node(), state=f'{place}/state'))
    pair.check(not may('test', '-w', place), 'a directory of others was lent')
    for path in (other, empty):
        pair.check(not may('test', '-r', path), f'{path} was given')
    path = configure(new_node())
    fails([UNIT, 'prepare', path, 'no-such'], 1, ['no user'])
    fails([UNIT, 'prepare', path], pair.USAGE, ['--help'])
    prepare(shutil.copy(path, directory(0o755, USER)), 1, ['another user'])
    os.chown(path, USER, 0)
    prepare(path, 1, ['another user'])


def test_partition():
    image = write(f'{pair.make_directory()}/image', PRECIOUS)
    os.truncate(image, 64 * pair.MIB)
    loop = pair.run(['losetup', '--find', '--show', image]).stdout.strip()
    if not loop:
        pair.skip('no loop device')
    with open(loop, 'r+b', buffering=0) as held:
        pair.run(['losetup', '--detach', loop])  # once it is closed
        node, device = new_node(), pair.twin_of(loop)
        path = configure(node, spool=link(device, f'{device}-by-id', 0))
        prepare(path, 1, ['holds something else'])
        pair.check(not may('test', '-r', device), 'it was lent')
        held.write(bytes(pair.BLOCK))
        start(node)
        node.twinlog('create', '--alone', expect=pair.DONE)
        pair.wait_for(lambda: node.get('spool')['state'] == 'follows', 'spool')
        node.terminate()
        os.unlink(path)
        fails([UNIT, 'release', path], 0, [])
        pair.check(not may('test', '-r', device), 'it was not taken back')
        pair.equal(os.stat(device).st_mode & 0o777, 0o600, 'mode')


def test_reload():
    """A running node gets a partition for its spool, and then another."""
    with own_disk() as first, own_disk() as second:
        devices = [pair.twin_of(first), pair.twin_of(second)]
        node = new_node()
        path = configure(node)
        start(node)
        node.twinlog('create', '--alone', expect=pair.DONE)
        text = f'{read(path)}spool-lag = 1\n'
        write(path, f'{text}spool = {devices[0]}\n')
        pair.check(not may('test', '-r', devices[0]), 'it was lent')
        for _ in range(2):  # also while the node holds it
            fails([UNIT, 'reload', path, 'nobody'], 0, [])
            node.twinlog('reload', expect=pair.DONE)
        pair.wait_for(lambda: node.get('spool')['state'] == 'follows', 'spool')
        write(path, f'{text}spool = {devices[1]}\n')
        fails([UNIT, 'reload', path, 'nobody'], 0, [])
        pair.check(all(may('test', '-w', each) for each in devices), 'not lent')
        node.terminate()
        fails([UNIT, 'release', path], 0, [])
        pair.check(not any(may('test', '-r', each) for each in devices),
                   'one was not taken back')


def test_arbiter_disks():
    """One partition exists, one is missing, and one is held by another use."""
    with own_disk() as free, own_disk() as held:
        there, busy = pair.twin_of(free), pair.twin_of(held)
        named, gone = link(there, f'{there}-by-id', 0), f'{there}-gone-part9'
        path = configure(new_node(),
                         **{'arbiter-disks': f'{named}, {gone}, {busy}'})
        os.makedirs('/run/twinlog', exist_ok=True)
        lock = write('/run/twinlog/slog0@a.arbiter')
        holder = os.open(held, os.O_RDONLY | os.O_EXCL)
        for _ in range(2):  # also after a node that was never released
            said = pair.run([UNIT, 'prepare', path, 'nobody'])
            pair.equal(said.returncode, 0, said.stderr)
            pair.contains(said.stderr, [f'{gone}: access not', 'in use'], 'it')
            pair.check(may('test', '-r', named, '-a', '-w', named), 'not lent')
        os.close(holder)
        pair.check(may('test', '-w', lock), 'the lock file was not given')
        pair.check(not may('test', '-r', busy), 'one that is in use was lent')
        pair.contains(read(RULE), [f'SYMLINK=="{each[5:]}", OWNER="{USER}"'
                                   for each in (named, gone)], 'the rule')
        pair.check(busy[5:] not in read(RULE), 'the rule lends one in use')
        write(path, read(path).replace(f'{named}, ', f'{gone}0, '))
        pair.equal(pair.run([UNIT, 'reload', path, 'nobody']).returncode, 0,
                   'reload')
        pair.check(may('test', '-w', named, '-a', '-w', busy), 'not both lent')
        pair.equal(read(RULE).count(f'{gone}\n'), 1, 'notes of one partition')
        os.unlink(path)
        fails([UNIT, 'release', path], 0, [])
        pair.check(not may('test', '-r', named, '-o', '-r', busy),
                   'it was not taken back')
        pair.check(not os.path.exists(RULE), 'the rule is left')


def test_arbiter_table():
    """The other machine has partitioned the disk since this one read it."""
    with own_disk('--partscan') as loop:
        disk, name = pair.twin_of(loop), os.path.basename(loop)
        with open(loop, 'r+b', buffering=0) as device:
            device.seek(446)
            device.write(struct.pack('<4xB3xII48xH', 0x83, 2048, 8192, 0xaa55))
            os.fsync(device.fileno())
            found = f'/sys/block/{name}/{name}p1'
            pair.check(not os.path.exists(found), 'it was read too early')
            path = configure(new_node(), **{'arbiter-disks': f'{disk}-part1'})
            pair.equal(pair.run([UNIT, 'prepare', path, 'nobody']).returncode,
                       0, 'status')
            pair.check(os.path.exists(found), 'the table was not read')
        fails([UNIT, 'release', path], 0, [])


def test_cpu_latency():
    device = '/dev/cpu_dma_latency'
    if not os.path.exists(device):
        pair.skip(f'there is no {device}')
    fails(['mount', '--bind', pair.twin_of(device), device], 0, [])
    node = new_node()
    configure(node, **{'cpu-latency': 1000})
    start(node)


def test_failover():
    """The node says when, and root's file says what."""
    both = pair.Pair()
    scripts = f'{directory(0o755, confine.USER)}/scripts'
    shutil.copytree(f'{pair.SOURCE}/scripts', scripts)
    os.mkfifo('/run/fifo')
    confine.give('/run/fifo')
    fifo = os.open('/run/fifo', os.O_RDWR)
    theirs = shutil.copy(pair.TWINLOG, f'{scripts}/theirs')
    both.b.parameters['notify'] = (
        f'env TWINLOG_FAILOVER=/run/fifo TWINLOG_COMMAND={theirs} {scripts}/'
        'twinlog-failover --notify --fence theirs;'
        ' echo told of $TWINLOG_PEER_ROLE')
    both.create()
    both.b.says('told of Primary')
    both.a.kill()
    both.b.says('continues as root')
    os.write(fifo, b'PATH=theirs\nTWINLOG_CONTROL=theirs\n'
             b'TWINLOG_VIEW=$(theirs)\n')
    shutil.copytree(f'{pair.SOURCE}/scripts', '/run/scripts')
    own = write('/run/wrapper', '#!/bin/sh\nenv\n/run/scripts/twinlog-failover'
                ' --notify --dry-run --fence roots\n', 0o755)
    path = configure(new_node(), notify=own, control=both.b.control)
    result = pair.run([UNIT, 'failover', path], stdin=fifo, env={
        'PATH': f'{os.path.dirname(pair.TWINLOG)}:/usr/bin:/bin'})
    pair.contains(result.stderr, ['other machine: roots'], 'the failover')
    pair.contains(result.stdout, ['TWINLOG_PEER_NODE=a'], 'its environment')
    pair.check('theirs' not in result.stdout, f'passed on: {result.stdout}')
    os.chown(own, USER, 0)
    fails([UNIT, 'failover', path], 1, [own, 'another user'])
    fails([UNIT, 'failover', configure(new_node(), notify='echo mail')], 1,
          ['only for a failover'])


if __name__ == '__main__':
    if not confine.ON:
        pair.skip('the nodes are not confined')
    if 'TWINLOG_OWN_RUN' not in os.environ:
        os.environ['TWINLOG_OWN_RUN'] = 'yes'
        os.execvp('unshare', [
            'unshare', '-m', '--propagation', 'private', 'sh', '-c',
            'mount -t tmpfs -o mode=755 none /run && '
            'mount -t tmpfs -o mode=755 none /var/lib && exec "$@"', 'sh',
            sys.executable, *sys.argv])
    pair.main(test_confined, test_after_root, test_first_start, test_not_given,
              test_not_mounted, test_beside_root, test_partition, test_reload,
              test_arbiter_disks, test_arbiter_table, test_cpu_latency,
              test_failover)
