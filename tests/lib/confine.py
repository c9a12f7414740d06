"""Nodes run as twinlog@.service runs them: as a user without privileges, with
the capabilities and system calls that the unit names, and no way to get more.

The user is a number that has no entry.  It may be unable to enter the checkout,
so that it runs copies.  All this is for the programs of tests/integration
and tests/fault, where root runs them; TWINLOG_CONFINED=no turns it off.
"""

import contextlib
import functools
import os
import re
import resource
import shutil
import struct
import subprocess
import sys
import tempfile

HERE = os.path.dirname(os.path.abspath(__file__))
UNIT = os.path.join(HERE, '../../scripts/systemd/twinlog@.service')
USER = 60810  # Debian and systemd give this one to nobody
ON = (os.geteuid() == 0 and os.environ.get('TWINLOG_CONFINED') != 'no'
      and os.path.basename(os.path.dirname(os.path.abspath(sys.argv[0])))
      in ('integration', 'fault'))
CAPABILITIES = {'CAP_IPC_LOCK': 14, 'CAP_SYS_RESOURCE': 24}
# As `setfacl -d -m u::rwx,u:USER:rwx,g::-,m::rwx,o::-` stores it.
INHERITED = struct.pack('<I' + 5 * 'HHi', 2, 1, 7, -1, 2, 7, USER, 4, 0, -1,
                        16, 7, -1, 32, 0, -1)


def is_open(directory):
    """May everybody get there?"""
    path = os.path.realpath(directory)
    return path == '/' or os.path.isdir(path) and os.stat(path).st_mode & 1 \
        and is_open(os.path.dirname(path))


if ON and not is_open(tempfile.gettempdir()):
    tempfile.tempdir = '/tmp'
COPIES = os.path.join(tempfile.gettempdir(),
                      f'twinlog-test-{os.urandom(6).hex()}')
_originals = {}


def public(path):
    """Where the user finds the program or library PATH during a test."""
    if not ON:
        return path
    copy = os.path.join(COPIES, os.path.basename(path))
    _originals[copy] = path
    return copy


FILTER = public(os.path.join(os.environ.get('TWINLOG_BUILD', ''),
                             'tests/integration/twinlog-filter'))


def setting(key):
    with open(UNIT) as unit:
        return re.findall(f'^{key}=(.*)', unit.read(), re.M)


@functools.cache
def system_calls():
    """Those of the unit; none where no systemd tells what its groups are."""
    if not shutil.which('systemd-analyze'):
        print('  no systemd-analyze: system calls are not filtered', flush=True)
        return set()
    text = subprocess.run(['systemd-analyze', 'syscall-filter'], text=True,
                          capture_output=True, check=True,
                          env={'PATH': os.environ['PATH']}).stdout
    groups = {name: re.findall(r'^ +([@\w-]+)$', members, re.M)
              for name, members in re.findall(r'^(@.*)\n((?: .*\n)*)', text,
                                              re.M)}

    def expand(names):
        return set().union(*(expand(groups[name]) if name[0] == '@' else {name}
                             for name in names))
    calls = expand(['@default'])
    for line in setting('SystemCallFilter'):
        named = expand(line.lstrip('~').split())
        calls = calls - named if line[0] == '~' else calls | named
    return calls


@functools.cache
def capabilities():
    """Those of the unit that this machine lets us give.  CAP_IPC_LOCK stands
    in for LimitMEMLOCK=infinity where the limit cannot be raised.
    """
    names = ' '.join(setting('AmbientCapabilities')).split()
    try:
        resource.setrlimit(resource.RLIMIT_MEMLOCK, (-1, -1))
    except ValueError:
        names.append('CAP_IPC_LOCK')
    with open('/proc/self/status') as status:
        ours = int(re.search(r'CapEff:\s*(\w+)', status.read()).group(1), 16)
    return [name for name in names if ours >> CAPABILITIES[name] & 1]


def make_copies():
    """The directories that were made for it."""
    if not ON or os.path.exists(COPIES):
        return []
    os.mkdir(COPIES)
    for copy, original in _originals.items():
        shutil.copyfile(original, copy)
    with open(f'{COPIES}/calls', 'w') as file:
        file.write('\n'.join(sorted(system_calls())))
    for name in ('.', *os.listdir(COPIES)):
        os.chmod(os.path.join(COPIES, name), 0o755)
    return [COPIES]


def give(path):
    """What root has at PATH and below is the user's from now on; and what the
    test makes there later is open to it, unless its mode says otherwise.
    """
    if not ON:
        return
    with contextlib.suppress(OSError):  # it has just gone, or is read-only
        is_directory = os.path.isdir(path) and not os.path.islink(path)
        for name in os.listdir(path) if is_directory else ():
            give(os.path.join(path, name))
        if os.lstat(path).st_uid == 0:
            os.lchown(path, USER, USER)
            if is_directory:
                os.setxattr(path, 'system.posix_acl_default', INHERITED)


def as_user(user=USER, groups=()):
    """Words before a command that runs as USER."""
    return ['setpriv', f'--reuid={user}', f'--regid={user}',
            f'--groups={",".join(map(str, groups))}' if groups
            else '--clear-groups', '--pdeathsig=keep']


def words():
    """... and before one that runs as a node does."""
    kept = ','.join(['-all', *(f'+{name[4:].lower()}'
                               for name in capabilities())])
    path = ':'.join(filter(is_open, os.get_exec_path()))
    return [*as_user(), '--no-new-privs', f'--bounding-set={kept}',
            f'--inh-caps={kept}', f'--ambient-caps={kept}',
            'env', f'PATH={path}',
            *([FILTER, f'{COPIES}/calls'] if system_calls() else [])]
