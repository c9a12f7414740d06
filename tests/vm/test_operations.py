"""Every NFS operation that changes something, right before a power cut: what
the other machine has of it after the takeover must be what twinlog-internals(7)
says, neither less nor more.

A later commit would hide an operation that nfsd has not committed.  So an
operation either is the last in a dataset of its own, or a commit right after it
must find nothing to write.  No transaction group is synced in the meantime.

The client is on the server, and so resends nothing.
"""

import collections
import re
import struct
from pathlib import Path
from typing import NamedTuple

from lib import pair
from lib.pair import check, equal
from lib.vm import machines, storage
from lib.vm.operations import (NEW, OPERATIONS, SET_TIME, USER, VERSIONS,
                               files_for, on_open)

PROGRAM = Path(pair.BUILD, 'tests/vm/file-calls')
MANUAL = Path(pair.SOURCE, 'man/twinlog-internals.pod')
RESERVE = f'{storage.PARAMETERS}/zfs_fallocate_reserve_percent'
SAFE = 'sync=always xattr=dir'
# A dataset's properties while it gets its files, and the changes after that.
COLUMNS = {
    'default': ('', ''),
    'setup': ('', SAFE),
    'acl': ('acltype=posix', ''),
    'acl-setup': ('acltype=posix', SAFE),
    'acl-sa': ('acltype=posix xattr=dir', 'sync=always xattr=sa'),
}

# There is no rpc.mountd, so `serve` fills the kernel's export caches.
NFSD = '''set -e
modprobe -a nfsd nfsv3 nfsv4
chmod 755 /
echo '_rpc:x:100:100::/run/rpcbind:/bin/false' >>/etc/passwd
mkdir -p /run/rpcbind /mnt/3 /mnt/4.1 /mnt/4.2
ln -s ../run /var/run
rpcbind >/dev/null 2>&1
mount -t nfsd nfsd /proc/fs/nfsd
echo 10 >/proc/fs/nfsd/nfsv4gracetime
echo 4 >/proc/fs/nfsd/threads
cd /proc/net/rpc
'''
FOREVER = 2**31 - 1
EXPORT = 0x6400  # rw,sync,no_root_squash,no_subtree_check,crossmnt,fsid=


class Machine(machines.Machine):

    cpu = machines.CHEAP_CPU
    kernel_options = machines.CHEAP_OPTIONS


class Lab(machines.Lab):

    machine = Machine


class Case(NamedTuple):
    column: str
    version: str
    name: str

    @property
    def operation(self):
        return OPERATIONS[self.name]

    @property
    def path(self):
        name = re.sub(r'\W+', '-', self.name)
        return f'/tank/{self.column}/{self.version}-{name}'

    @property
    def is_alone(self):
        """Whether it has a dataset of its own, which costs seconds."""
        if 'sync=always' in COLUMNS[self.column][1]:
            return self.operation.empties or (
                self.operation.stops_replay and self.column == 'acl-sa')
        return bool(self.operation.kind)


CASES = [Case(column, version, name) for column in COLUMNS
         for name, operation in OPERATIONS.items()
         for version in operation.versions
         if ('acl' in column or operation.kind != 'acl')
         and (column != 'acl-sa' or operation.kind)]
DATASETS = [f'/tank/{column}' for column in COLUMNS] + \
    [case.path for case in CASES if case.is_alone]


def call(machine, groups, may_fail=False):
    """The words of each line that file-calls prints."""
    lines = [line.strip() for group in groups for line in group.split(';')]
    data = ''.join(f'{line}\n' for line in lines if line).encode()
    said = machine.run('cat >/tmp/calls && file-calls </tmp/calls', data=data)
    said = [line.split() for line in said.output.decode().splitlines()]
    failed = [words for words in said if words[0] == 'failed']
    check(may_fail or not failed, f'calls have failed: {failed}')
    return said


def create_datasets(server):
    for column, (properties, _) in COLUMNS.items():
        options = ''.join(f' -o {each}' for each in properties.split())
        server.run(f'zfs create{options} tank/{column}')
    for path in DATASETS[len(COLUMNS):]:
        server.run(f'zfs create {path[1:]}')


def create_files(server):
    call(server, [f'mkdir {case.path}' for case in CASES if not case.is_alone])
    call(server, [f'cd {case.path}; chown . {USER} {USER}; user {USER};'
                  f' {files_for(case.operation)}; root; {case.operation.needs}'
                  for case in CASES])
    for column, (_, changes) in COLUMNS.items():
        if changes:
            server.run(f'zfs set {changes} tank/{column}')
    # The first commit of a dataset syncs a transaction group.
    call(server, [f'cd {path}; utimes . 0; commit .' for path in DATASETS])


def serve(server):
    script = NFSD + \
        f'echo nfsd 127.0.0.1 {FOREVER} client >auth.unix.ip/channel\n'
    for number, path in enumerate(['/tank', *DATASETS]):
        fsid = struct.pack('<I', number).hex()
        script += (
            f'echo client {path} {FOREVER} {EXPORT} 0 0 {number}'
            ' >nfsd.export/channel\n'
            f"printf '%s\\n' 'client 1 \\x{fsid} {FOREVER} {path}'"
            ' >nfsd.fh/channel\n')
    server.run('cat >/tmp/serve && sh /tmp/serve', data=script.encode())
    root = '0100010000000000'  # the file handle of fsid=0
    call(server, [f'mount3 /mnt/3 {root}'])
    for version in VERSIONS[1:]:
        server.run(f'mount.nfs 127.0.0.1:/ /mnt/{version} -n'
                   f' -o vers={version},retry=0')


def on_client(case):
    return case.path.replace('/tank', f'/mnt/{case.version}', 1)


def print_cost(server):
    """What sync=always sends to the log."""
    def new_file(name, writes, size):
        return on_open(name, NEW, ';'.join(
            f'write {n * size} {size}' for n in range(writes)))

    loads = {'16 MiB and fsync': [new_file('bulk', 16, pair.MIB)],
             '50 files of 4 KiB': [new_file(n, 1, 4096) for n in range(50)]}

    def counters():
        sectors = server.text(
            f'cat /sys/block/$(basename $(readlink {storage.NAME}))/stat')
        return (int(sectors.split()[6]) // 2, int(sectors.split()[4]),
                storage.zfs_counters(server)['zil_commit_count'])

    for name, calls in loads.items():
        for column in ('default', 'setup'):
            before = counters()
            call(server, [f'cd /mnt/4.2/{column}', *calls])
            kib, writes, commits = (b - a for a, b in zip(before, counters()))
            print(f'{name}, {column}: {commits} commits, {writes} writes of'
                  f' {kib} KiB to the log', flush=True)


def open_group(server):
    return server.text('tail -n 1 /proc/spl/kstat/zfs/tank/txgs').split()[0]


def logs_fallocate(zfs):
    return zfs >= (2, 4, 4) or (2, 3, 9) <= zfs < (2, 4)


def operate(server, zfs):
    """For each path that has one, the outcome that needs no comparison."""
    outcomes = {}
    for column in COLUMNS:
        refuse = 'setup' in column and not logs_fallocate(zfs)
        server.run(f'echo {0 if refuse else 110} >{RESERVE}')
        cases = [case for case in CASES if case.column == column]
        paths = {on_client(case): case.path for case in cases}
        groups = []
        for case in cases:
            calls = case.operation.on(case.version)
            groups.append(f'cd {on_client(case)}; user {USER}; {calls}; cd /')
            if not case.is_alone:
                groups.append(f'commit {case.path}')
        for what, path, *why in call(server, groups, may_fail=True):
            if what == 'failed':
                print(what, path, *why)
                outcomes[paths[path]] = 'refused'
            else:
                outcomes[path] = what
    return outcomes


def describe(machine):
    """For each case, the fields of each of its files."""
    trees = collections.defaultdict(lambda: collections.defaultdict(dict))
    for _, path, field, value in call(
            machine, [f'describe {case.path}' for case in CASES]):
        trees['/'.join(path.split('/')[:4])][path][field] = value
    return trees


def is_kept(field, old, new, began):
    """The log has no time that an operation took from the clock: a replay
    reads the clock again.  Reads change atime, and are not logged."""
    if field == 'atime' and int(old) // 10**9 != SET_TIME:
        return True
    if field.endswith('time') and int(old) >= began:
        return int(new) >= began
    return old == new


def losses(before, after, began):
    """The kinds of difference between two trees."""
    if before.keys() != after.keys():
        return {'name'}
    kinds = set()
    for path, old in before.items():
        for field in old.keys() | after[path].keys():
            values = old.get(field), after[path].get(field)
            if not is_kept(field, *values, began):
                print(f'{path}: {field} was {values[0]}, is {values[1]}')
                kinds.add('EIO' if values[1] == 'EIO' else
                          'ACL' if field.startswith('system.') else
                          'xattr' if field.startswith('user.') else field)
    # Only the worst is named, and a lost change takes its times with it.
    for kind in ('EIO', 'size', 'data'):
        if kind in kinds:
            return {kind}
    return kinds - {'mtime', 'ctime'} or kinds


def print_table(results):
    """The operations that were not kept everywhere."""
    for name, operation in OPERATIONS.items():
        for version in operation.versions:
            cells = [results.get(Case(column, version, name), '-')
                     for column in COLUMNS]
            if set(cells) - {'kept', '-'}:
                print(f'{name:24}{version:5}', *(f'{c:9}' for c in cells))


def table_of_manual(zfs):
    """The result of each case.  NFS `4` is 4.1 and 4.2, and OpenZFS `2.3` is
    that release and the later ones; the last row that fits is valid."""
    section = MANUAL.read_text().partition('=head1 EVERY NFS OPERATION')[2]
    rows = re.search(r'^ Operation .*\n((?: .*\n)+)', section, re.M)[1]
    expected = dict.fromkeys(CASES, 'kept')
    if logs_fallocate(zfs):  # the only row of 2.4, whose fix 2.3 got later
        zfs = max(zfs, (2, 4))
    for row in rows.splitlines():
        name, versions, since, *cells = re.split(r'  +', row.strip())
        if zfs < tuple(map(int, since.split('.'))):
            continue
        for version in OPERATIONS[name].versions:
            if versions == 'all' or version.startswith(versions):
                expected |= {Case(column, version, name): cell for column, cell
                             in zip(COLUMNS, cells, strict=True) if cell != '-'}
    return expected


def test_operations():
    lab = Lab().start()
    server = lab.a
    zfs = storage.zfs_version(server)
    print(server.text('uname -r; cat /sys/module/zfs/version'), flush=True)
    for machine in lab.nodes:
        machine.run('cat >/bin/file-calls && chmod +x /bin/file-calls',
                    data=PROGRAM.read_bytes())
    storage.create_pair(lab, **storage.PATIENT)
    storage.attach(server)
    storage.create_pool(server)
    create_datasets(server)
    create_files(server)
    serve(server)
    print_cost(server)

    server.run(f'cd {storage.PARAMETERS} && echo 3600 >zfs_txg_timeout &&'
               ' echo 100 >zfs_dirty_data_sync_percent &&'
               ' zpool sync tank && sleep 1')
    group = open_group(server)
    began = int(server.text('date +%s')) * 10**9
    outcomes = operate(server, zfs)
    before = describe(server)
    equal(open_group(server), group, 'the open transaction group')
    server.power_cut()

    print(storage.fail_over(lab.b))
    after = describe(lab.b)
    print(lab.b.text('dmesg | grep "ZFS replay" || true'))
    results = {case: outcomes.get(case.path) or '+'.join(sorted(
        losses(before[case.path], after[case.path], began))) or 'kept'
        for case in CASES}
    print_table(results)
    expected = table_of_manual(zfs)
    wrong = [f'{case.path}: {results.get(case)}, not {expected[case]}'
             for case in expected if results.get(case) != expected[case]]
    check(not wrong, '\n'.join([f'{MANUAL.name} differs:', *wrong]))


if __name__ == '__main__':
    pair.main(test_operations)
