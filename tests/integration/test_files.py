"""Links, owners and modes of the files of a node that root runs, and of those
that the commands open; and the group that may look.
"""

import os
import shutil
import socket
import stat

from lib import confine, pair
from lib.files import (GROUP, PRECIOUS, STRANGER, directory, fails, link, read,
                       write)
from lib.refusals import refused


def mode_of(path):
    return stat.S_IMODE(os.stat(path).st_mode)


def node_of_root():
    pair.requires_root()
    node = pair.Pair(size='1M', arbiter=False).a
    node.confined = False
    return node


def test_links_of_others():
    """As the file, as one beside it, and on the way to it."""
    node = node_of_root()
    roots = pair.make_directory()
    victim = write(f'{roots}/victim', PRECIOUS)
    # A stranger's in the likes of /tmp; root's, which a stranger could move.
    for mode, owner, maker in ((0o1777, 0, STRANGER), (0o755, STRANGER, 0),
                               (0o777, 0, 0)):
        for key, end in (('state', ''), ('state', '.lock'), ('store', ''),
                         ('store', '.header'), ('spool', ''), ('config', '')):
            for target in (victim, f'{roots}/new'):
                path = f'{directory(mode, owner)}/file'
                link(target, path + end, maker)
                refused(node, [path, 'link', 'another user'], **{key: path})
        way = link(roots, f'{directory(mode, owner)}/way', maker)
        for key in ('state', 'store', 'spool', 'control', 'nbd'):
            for path in (f'{way}/file', f'{way}/below/file'):
                refused(node, ['"way" is a link'], **{key: path})
                words = node.arguments(**{key: path})
                fails([pair.TWINLOG, 'check',
                       *words[words.index(pair.PLUGIN) + 1:]], pair.FAILED,
                      ['"way" is a link'])
    pair.equal(os.listdir(roots), ['victim'], 'files of root')
    pair.equal(read(victim), PRECIOUS, 'the file of root')


def test_links_of_root():
    """They work, also in the likes of /tmp; and so does a pipe."""
    node = node_of_root()
    public, real = directory(0o1777), pair.make_directory()
    way = link(f'../{os.path.basename(real)}', f'{public}/way', 0)
    node.control = f'{way}/ctl'
    node.spawn(['bash', '-c', 'exec "$@" config=<(echo deadline=7)', 'bash',
                *node.arguments(control=node.control, state=f'{way}/a//state',
                                spool=link('way/spool', f'{public}/s', 0))])
    node.wait_up()
    node.twinlog('create', '--alone', expect=pair.DONE)
    pair.equal(node.get('deadline-seconds'), 7, 'what came through the pipe')
    pair.equal(sorted(os.listdir(real)), ['a', 'ctl', 'spool'], 'files')
    node.terminate()
    refused(node, ['Too many levels'], state=link('x', f'{public}/x', 0))


def test_planted():
    node = node_of_root()
    public = directory(0o1777)
    os.link(write(f'{pair.make_directory()}/victim'), f'{public}/hard')
    write(f'{public}/theirs', owner=STRANGER)
    for key in ('state', 'store', 'spool', 'config'):
        refused(node, ['hard link'], **{key: f'{public}/hard'})
        refused(node, ['another user', f'owner {STRANGER}'],
                **{key: f'{public}/theirs'})
    refused(node, ['everybody may write', 'chmod'],
            config=write(f'{public}/conf', mode=0o666))
    node.spawn(['env', f'SUDO_UID={STRANGER}',
                *node.arguments(config=f'{public}/theirs')]).wait_up()


def test_tightened():
    """What is only careless works: it is closed, or the log tells of it."""
    node = node_of_root()
    place, loose = directory(0o755), directory(0o777)
    other = write(f'{place}/other', PRECIOUS, 0o644)
    refused(node, ['cannot be the store'], store=other)
    pair.equal(mode_of(other), 0o644, 'mode of what was named by mistake')
    for key in ('store', 'spool'):
        path = write(f'{place}/{key}', mode=0o666)
        node.start(**{key: path}, state=f'{loose}/{key}', nbd=f'{loose}/nbd',
                   config=write(f'{place}/conf', owner=STRANGER))
        node.says('warning', path, 'was corrected')
        node.says('warning', f'{loose}/{key}', 'replace')
        pair.equal(mode_of(path), 0o660, 'mode')
        node.terminate()
    node.says('warning', f'{loose}/nbd', 'replace')
    node.says('warning', f'{place}/conf', 'another user')


def test_commands():
    """Root beside a directory of the node's user."""
    node = node_of_root().start()
    theirs, roots = directory(0o755, STRANGER), pair.make_directory()
    fails([pair.TWINLOG, 'create', '--alone', '--control',
           link(node.control, f'{theirs}/ctl')], pair.UNREACHABLE, ['link'])
    fails([pair.TWINLOG, 'bench', '--overwrite', '--socket',
           link(node.nbd, f'{theirs}/nbd')], pair.UNREACHABLE, ['link'])
    metrics = [pair.TWINLOG, 'metrics', '--control', node.control, '--output']
    fails([*metrics, link(roots, f'{theirs}/way') + '/new'], pair.FAILED,
          ['link'])
    fails([*metrics, f'{theirs}/metrics'], pair.DONE, [])
    link(f'{roots}/new', f'{theirs}/slog0.lock')
    fails([pair.ARBITER, theirs, 'read', 'slog0'], 2, ['link'])

    # With a /run of its own.
    node.twinlog('create', '--alone', expect=pair.DONE)
    beside = ['unshare', '-m', '--propagation', 'private', 'sh', '-c',
              'mount -t tmpfs -o mode=755 none /run && mkdir /run/twinlog && '
              'mount --bind "$0" /run/twinlog && exec "$@"', theirs]
    attach = [*beside, pair.TWINLOG, 'attach', '--control', node.control]
    lock = link(f'{roots}/new', f'{theirs}/slog0.attach')
    fails(attach, pair.FAILED, ['link'])
    os.unlink(lock)
    write(lock, owner=STRANGER)
    fails(attach, pair.FAILED, ['another user'])
    failover = ['env', f'TMPDIR={theirs}', f'TWINLOG_COMMAND={pair.TWINLOG}',
                f'{pair.SOURCE}/scripts/twinlog-failover', 'slog0', '--fenced',
                '--dry-run', '--control', node.control]
    link(f'{roots}/new', f'{theirs}/twinlog-slog0.lock')
    fails([*beside, *failover], pair.DONE, ['dry run: '])
    fails([*beside, 'sh', '-c', 'cp -P "$0" /run && exec "$@"',
           f'{theirs}/twinlog-slog0.lock', *failover], pair.FAILED,
          ['cannot lock /run/twinlog-slog0.lock'])
    pair.equal(os.listdir(roots), [], 'files of root')


def test_arbiter_of_users():
    """Root locks no node out, nor does one node the other."""
    pair.requires_root()
    arbiter = shutil.copy(pair.ARBITER, directory(0o755))
    own, shared = directory(0o700, STRANGER), directory(0o2770, GROUP)
    for place, users in ((own, [0, STRANGER, 0, STRANGER]),
                         (shared, [confine.USER, STRANGER, 0, confine.USER])):
        for i, user in enumerate(users):
            fails([*confine.as_user(user, [GROUP]), arbiter, place, 'cas',
                   'slog0', i or 'none', i + 1], 0, [],
                  cwd=pair.make_directory())


def test_group_looks():
    pair.requires_root()
    node = pair.Pair().a
    refused(node, ['status-group', 'no such group'], status_group='no-such')
    command = shutil.copy(pair.TWINLOG, directory(0o755))
    os.chmod(command, 0o755)
    run = f'{directory(0o755, confine.USER)}/run'
    node.control = f'{run}/ctl'
    node.start(status_group=GROUP, control=node.control, nbd=f'{run}/nbd')
    twinlog = [command, '--control', node.control]
    member, other = (confine.as_user(STRANGER, g) for g in ([7, GROUP], [7]))
    for who in (member, confine.as_user(GROUP)):
        for words in ('status', 'metrics', 'wait --for Secondary --timeout 60'):
            fails([*who, *twinlog, *words.split()], pair.DONE, [])
    for words in ('create --alone', 'promote --force slog0', 'demote', 'verify',
                  'degrade --fenced', 'switchover', 'discard', 'forget-peer',
                  'reload'):
        fails([*member, *twinlog, *words.split()], pair.REFUSED, ['read-only'])
    fails([*member, command, 'bench', '--overwrite', '--socket', f'{run}/nbd'],
          pair.UNREACHABLE, ['Permission denied'])
    fails([*other, *twinlog, 'status'], pair.UNREACHABLE, ['Permission denied'])
    os.chmod(run, 0o755)
    os.chmod(node.control, 0o666)
    fails([*other, *twinlog, 'status'], pair.REFUSED, ['only root'])
    os.unlink(node.control)
    node.says('recreated')
    fails([*member, *twinlog, 'status'], pair.DONE, [])

    # The agents' lasting connections leave room for who looks.
    lasting = [socket.socket(socket.AF_UNIX) for _ in range(16)]
    for control in lasting:
        control.connect(node.control)
    fails([*member, *twinlog, 'status'], pair.DONE, [])

    # However many look, there is room for who acts.
    idle = [socket.socket(socket.AF_UNIX) for _ in range(40)]
    os.setegid(GROUP)
    os.seteuid(STRANGER)
    try:
        for control in idle:
            control.connect(node.control)
    finally:
        os.seteuid(0)
        os.setegid(0)
    node.twinlog('create', '--alone', expect=pair.DONE)


if __name__ == '__main__':
    pair.main(test_links_of_others, test_links_of_root, test_planted,
              test_tightened, test_commands, test_arbiter_of_users,
              test_group_looks)
