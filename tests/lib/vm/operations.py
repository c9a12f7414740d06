"""Every NFS operation that changes something, as input for tests/vm/file-calls.

Each has a directory of its own, in which the files `f` and `g` and the
directory `d` exist.  Linux sends no GUARDED create; for a new name, it is the
same as an UNCHECKED one.
"""

import os
import re
import stat
import struct
from typing import NamedTuple

VERSIONS = ('3', '4.1', '4.2')
USER, OTHER = 1000, 2000
SET_TIME = 1_200_000_000
SIZE = 8192  # of f
RECORD = 128 * 1024
NEW = os.O_WRONLY | os.O_CREAT
PUNCH_HOLE = 3  # with KEEP_SIZE
ACCESS, DEFAULT = 'system.posix_acl_access', 'system.posix_acl_default'


class Operation(NamedTuple):
    calls: str  # of the client; {NAME} is a key of `acl_calls`
    needs: str = ''  # calls of root on the server, long before
    versions: tuple = VERSIONS
    kind: str = ''  # 'acl' or 'xattr'
    stops_replay: bool = False  # with xattr=sa
    empties: bool = False  # an attribute; sync=always does not commit that

    def on(self, version):
        return self.calls.format(**acl_calls(version))


def posix_acl(mode, other_user=None):
    """The permissions MODE, and those of the user OTHER."""
    owner, group, others = mode >> 6, mode >> 3 & 7, mode & 7
    entries = [(1, owner, -1), (4, group, -1), (32, others, -1)]
    if other_user is not None:
        entries += [(2, other_user, OTHER), (16, group | other_user, -1)]
    return (struct.pack('<I', 2) + b''.join(
        struct.pack('<HHi', *entry) for entry in sorted(entries))).hex()


def nfs4_acl(access, default=None):
    """Each is a tuple of arguments for `posix_acl`."""
    def entries(flags, mode, other_user=None):
        for who, bits in (('OWNER@', mode >> 6), (str(OTHER), other_user),
                          ('GROUP@', mode >> 3 & 7), ('EVERYONE@', mode & 7)):
            if bits is not None:
                mask = (bits & 4 and 0x1) | (bits & 2 and 0x46) | \
                    (bits & 1 and 0x20)
                yield struct.pack('>4I', 0, flags, mask, len(who)) + \
                    who.encode() + bytes(-len(who) % 4)
    inherit_only = 0xb
    aces = [*entries(0, *access),
            *(entries(inherit_only, *default) if default else ())]
    return (struct.pack('>I', len(aces)) + b''.join(aces)).hex()


def acl_calls(version):
    """What setfacl or nfs4_setfacl does.  f has the mode 644, and d 755."""
    def access(*acl):
        if version == '3':
            return f'setxattr f {ACCESS} {posix_acl(*acl)}'
        return f'setxattr f system.nfs4_acl {nfs4_acl(acl)}'

    def default(*acl):
        if version != '3':
            return f'setxattr d system.nfs4_acl {nfs4_acl((0o755,), acl)}'
        if acl:
            return f'setxattr d {DEFAULT} {posix_acl(*acl)}'
        return f'removexattr d {DEFAULT}'

    return {'grant': access(0o644, 4), 'reduce': access(0o664, 4),
            'private': access(0o600, 4), 'plain': access(0o644),
            'default': default(0o750, 7), 'no_default': default()}


def on_open(name, flags, calls):
    """With a delegation, close alone would not wait for the server."""
    return f'open {name} {flags}; {calls}; fsync; close'


def write(offset, size, flags=0):
    return on_open('f', os.O_WRONLY | flags, f'write {offset} {size}')


def create(name='new', flags=0):
    return f'open {name} {NEW | flags}; close'


def of_blocks(name, flags, calls):
    """An operation of NFSv4.2, for which f has two records."""
    return Operation(on_open(name, os.O_WRONLY | flags, calls),
                     f'open f {NEW}; write 0 {2 * RECORD}; close', ('4.2',))


def of_acl(calls, needs='', **more):
    return Operation(calls, needs, kind='acl', **more)


def of_xattr(calls, needs='', **more):
    return Operation(calls, needs, ('4.2',), 'xattr', **more)


def set_xattr(size, byte='61'):
    return f'setxattr f user.a {byte * size}'


def files_for(operation):
    """The calls that create the files which it names."""
    calls = {'f': f'open f {NEW}; write 0 {SIZE}; close',
             'g': f'open g {NEW}; write 0 100; close', 'd': 'mkdir d'}
    words = re.split('[ ;/]', f'{operation.needs} {operation.on("3")}')
    return ';'.join(calls[name] for name in calls if name in words)


HAS_ACL = f'setxattr f {ACCESS} {posix_acl(0o644, 4)}'
HAS_DEFAULT = f'setxattr d {DEFAULT} {posix_acl(0o750, 7)}'
SETGID = f'chown d {USER} {OTHER}; chmod d 02775'
LARGE = 40000  # more than xattr=sa keeps in the inode
REMOVE_XATTR = 'removexattr f user.a'
THEN_WRITE = '; ' + write(0, 100)

OPERATIONS = {
    'create': Operation(create()),
    'create, exclusive': Operation(create(flags=os.O_EXCL)),
    'create, umask 077': Operation('umask 077; ' + create()),
    'create, setgid parent': Operation(create('d/new'), SETGID),
    'mkdir': Operation('mkdir new'),
    'mkdir, umask 077': Operation('umask 077; mkdir new'),
    'mkdir, setgid parent': Operation('mkdir d/new', SETGID),
    'mknod, FIFO': Operation(f'mknod new {stat.S_IFIFO | 0o666} 0'),
    'mknod, socket': Operation(f'mknod new {stat.S_IFSOCK | 0o644} 0'),
    'mknod, device': Operation(
        f'root; mknod new {stat.S_IFCHR | 0o600} {os.makedev(300, 70000)}'),
    'symlink': Operation('symlink some/where new'),
    'link': Operation('link f d/new'),
    'remove': Operation('unlink f'),
    'remove, one of two links': Operation('unlink f', 'link f d/f'),
    'rmdir': Operation('rmdir d'),
    'rename': Operation('rename f new'),
    'rename, over a file': Operation('rename f g'),
    'rename, across directories': Operation('rename f d/new'),
    'rename, a directory': Operation('rename e d/new',
                                     f'mkdir e; chown e {USER} {USER}'),
    'write, stable': Operation(write(1000, 5000, os.O_SYNC)),
    'write and COMMIT': Operation(on_open(
        'f', os.O_WRONLY, f'write 0 4096; write {RECORD} {RECORD}')),
    'write, append': Operation(write(0, 5000, os.O_APPEND)),
    'write, clears setuid': Operation(write(0, 100), 'chmod f 06755'),
    'write, then set times': Operation(
        f'{write(0, 100)}; utimes f {SET_TIME}'),
    'truncate, down': Operation('truncate f 1000'),
    'truncate, up': Operation(f'truncate f {2 * SIZE}'),
    'open with O_TRUNC': Operation(create('f', os.O_TRUNC)),
    'chmod': Operation('chmod f 0600; chmod d 01700'),
    'chown': Operation(f'root; chown f {OTHER} {OTHER}', 'chmod f 06755'),
    'set times': Operation(f'utimes f {SET_TIME}; utimes d {SET_TIME}'),
    'set times to now': Operation('utimes f 0'),
    'ALLOCATE': of_blocks('f', 0, f'fallocate 0 {2 * RECORD} 5000'),
    'DEALLOCATE': of_blocks('f', 0, f'fallocate {PUNCH_HOLE} 1000 200000'),
    'COPY': of_blocks('g', 0, 'copy f 1000 200000'),
    'CLONE': of_blocks('g', os.O_TRUNC, 'clone f'),
    'xattr, set': of_xattr(set_xattr(10)),
    'large xattr, set': of_xattr(set_xattr(LARGE)),
    'xattr, replace': of_xattr(set_xattr(20, '62'), set_xattr(10)),
    'xattr, remove': of_xattr(REMOVE_XATTR, set_xattr(10), stops_replay=True),
    'xattr, empty; write': of_xattr(set_xattr(0) + THEN_WRITE,
                                    stops_replay=True, empties=True),
    'xattr, make empty': of_xattr(set_xattr(0), set_xattr(10),
                                  empties=True),
    'large xattr, rm; write': of_xattr(
        REMOVE_XATTR + THEN_WRITE, set_xattr(LARGE), stops_replay=True),
    'ACL, set': of_acl('{grant}'),
    'ACL, with a new mode': of_acl('{private}'),
    'ACL, replace': of_acl(
        '{reduce}', f'setxattr f {ACCESS} {posix_acl(0o664, 6)}'),
    'ACL, remove; write': of_acl('{plain}' + THEN_WRITE, HAS_ACL,
                                 stops_replay=True),
    'ACL, chmod': of_acl('chmod f 0600', HAS_ACL),
    'default ACL, set': of_acl('{default}'),
    'default ACL, remove': of_acl('{no_default}', HAS_DEFAULT,
                                  stops_replay=True),
    'default ACL, create': of_acl(create('d/new'), HAS_DEFAULT),
    'default ACL, mkdir': of_acl('mkdir d/new', HAS_DEFAULT),
}
