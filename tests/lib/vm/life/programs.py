"""qemu, SQLite and PostgreSQL on the NFS client, and their judge.

Each program starts once, and stores numbered records.  No cache may hide a
loss, so the judge copies the files from the server's own file system, and opens
the copy on the host.  A record fills a page, so that a later commit does not
write it again.
"""

import contextlib
import re
import shlex
import shutil
from pathlib import Path

from lib import pair
from lib.harness import address
from lib.packaged import outside
from lib.pair import equal, wait_for
from lib.vm import nfs, storage
from lib.vm.machines import SLOW

FOLDER = f'{storage.DATA}/programs'  # on the server
ROOT = '/programs'  # on the client
NOBODY = '/usr/bin/setpriv --reuid 65534 --regid 65534 --clear-groups'
DIGITS = 8000  # of a record in a database
# Each request gets one line as its answer.  The judge takes the lock.
FEED = '''coproc {{ exec chroot {root} {command} 2>&1; }}
exec 3<&${{COPROC[0]}} 4>&${{COPROC[1]}} 5>/tmp/{name}.lock
trap 'echo "the program has exited"' EXIT
for ((n = 0; ; n++)); do
  flock 5
  echo "{request}" >&4
  read -r answer <&3 || exit
  echo "$answer"
  flock -u 5
  read -r -t 2 answer <&3 && echo "unasked: $answer"
done
'''


class Program:
    """`command` reads a `request` for each record $n, and prints an `answer`.
    `create` and `stored` work on the host, in a copy of FOLDER."""

    name = command = request = answer = None

    def __init__(self, client, root):
        self.client = client
        self.root = root

    def on_host(self, command):
        return outside(
            'env', '-C', '/', f'PATH={self.root}/usr/bin:/usr/bin', 'LC_ALL=C',
            f'LD_LIBRARY_PATH={self.root}/usr/lib/x86_64-linux-gnu',
            'sh', '-ec', command)

    def start(self):
        script = FEED.format(root=ROOT, name=self.name, command=self.command,
                             request=self.request)
        self.client.run(f'touch /tmp/{self.name}')
        self.client.spawn(f'bash -c {shlex.quote(script)}', f'/tmp/{self.name}')

    def said(self):
        return self.client.run(f'cat /tmp/{self.name}').output.decode()

    def count(self):
        """The acknowledged records.  Any error so far is a failure."""
        lines = self.said().split('\n')[:-1]
        equal([line for line in lines if not re.fullmatch(self.answer, line)]
              [:5], [], f'errors of {self.name}')
        return len(lines)

    def lost(self, folder, count):
        """Of the first COUNT records.  A damaged file is a failure."""
        return sorted(set(range(count)) - self.stored(folder, count))

    def was_judged(self):
        """It may now write old records again."""


class Qemu(Program):
    """Each write allocates a cluster, and is followed by a flush."""

    name = 'qemu'
    command = 'qemu-io -f qcow2 -t directsync /mnt/4.2/qemu'
    request = 'write -C -P $((n % 255 + 1)) $((n * 4096)) 4096'
    answer = r'(qemu-io> )?4096,1,[\d:.,]+'

    def create(self, folder):
        outside('qemu-img', 'create', '-f', 'qcow2', '-o', 'cluster_size=4096',
                folder / 'qemu', '1G')

    def stored(self, folder, count):
        outside('qemu-img', 'check', '-f', 'qcow2', folder / 'qemu')
        outside('qemu-img', 'convert', folder / 'qemu', folder / 'raw')
        with open(folder / 'raw', 'rb') as raw:
            return {n for n in range(count)
                    if raw.read(4096) == bytes([n % 255 + 1]) * 4096}


class SQLite(Program):
    """Each commit takes locks, and creates and removes a journal."""

    name = 'sqlite'
    command = "sqlite3 -bail -cmd 'PRAGMA synchronous=EXTRA' /mnt/3/sqlite"
    request = f"INSERT INTO records VALUES ($n, printf('%0{DIGITS}d', $n));" \
              " SELECT 'stored';"
    answer = 'stored'

    def ask(self, folder, sql):
        return self.on_host(f'sqlite3 {folder}/sqlite "{sql}"')

    def create(self, folder):
        self.ask(folder, 'CREATE TABLE records (n int PRIMARY KEY, body text)')

    def stored(self, folder, count):
        equal(self.ask(folder, 'PRAGMA integrity_check'), 'ok',
              'the integrity check of SQLite')
        return set(map(int, self.ask(
            folder, 'SELECT n FROM records'
            f" WHERE body = printf('%0{DIGITS}d', n)").split()))


class PostgreSQL(Program):
    """A checkpoint would repair a loss in the WAL from the shared buffers, so
    there is one only after each verdict.  The judge replays the WAL."""

    name = 'postgresql'
    command = 'psql -X -h /tmp -U nobody -v ON_ERROR_STOP=1 template1'
    request = f"INSERT INTO records VALUES ($n, lpad('$n', {DIGITS}, '0'));"
    answer = 'INSERT 0 1'
    SETTINGS = '''listen_addresses = ''
unix_socket_directories = '/tmp'
max_connections = 5
shared_buffers = 16MB
checkpoint_timeout = 1d
bgwriter_lru_maxpages = 0
autovacuum = off
min_wal_size = 2MB
jit = off
'''

    def ask(self, folder, *statements):
        return self.on_host(
            f'printf "%s\\n" {shlex.join(statements)} | {NOBODY} postgres'
            f' --single -F -D {folder}/postgresql -c exit_on_error=on'
            ' template1')

    def create(self, folder):
        """With only one database, which leaves less to copy."""
        self.on_host(f'install -d -o nobody {folder}/postgresql; {NOBODY}'
                     ' initdb --no-sync --data-checksums --wal-segsize=1'
                     f' --auth=trust {folder}/postgresql')
        (folder / 'postgresql/postgresql.conf').write_text(self.SETTINGS)
        self.ask(folder, 'ALTER DATABASE template0 IS_TEMPLATE false',
                 'DROP DATABASE template0', 'DROP DATABASE postgres',
                 'CREATE TABLE records (n int PRIMARY KEY, body text)',
                 'ALTER TABLE records ALTER body SET STORAGE PLAIN')

    def start(self):
        self.client.spawn(
            f'chroot {ROOT} {NOBODY} postgres -D /mnt/4.2/postgresql;'
            ' echo FATAL: it has exited', '/tmp/postmaster')
        self.client.run('until grep -Eq "ready to accept|FATAL"'
                        ' /tmp/postmaster; do sleep 1; done')
        super().start()

    def said(self):
        return self.client.run('grep -E "WARNING|ERROR|FATAL|PANIC|could not"'
                               ' /tmp/postmaster; true'
                               ).output.decode() + super().said()

    def stored(self, folder, count):
        (folder / 'postgresql/postmaster.pid').unlink()
        said = self.ask(folder, 'SELECT n FROM records'
                        f" WHERE body = lpad(n::text, {DIGITS}, '0')")
        return set(map(int, re.findall(r'\bn = "(\d+)"', said)))

    def was_judged(self):
        self.client.run(f'chroot {ROOT} {self.command} -c CHECKPOINT')


class Programs:

    def __init__(self, site):
        self.site = site
        self.client = site.client
        self.work = Path(pair.make_directory())
        self.work.chmod(0o755)
        self.all = [kind(self.client, self.work / 'root')
                    for kind in (Qemu, SQLite, PostgreSQL)]

    def new_folder(self):
        folder = self.work / 'copy'
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir()
        folder.chmod(0o755)
        return folder

    def packed(self, folder):
        outside('tar', '-C', folder, '-cf', self.work / 'tar', '.')
        return (self.work / 'tar').read_bytes()

    def install(self):
        outside(f'{pair.SOURCE}/tests/vm/client-programs', self.work / 'root')
        self.client.run(
            f'mkdir {ROOT} && mount -t tmpfs none {ROOT} && cd {ROOT} && tar -x'
            ' && mount -o rbind /dev dev && mount -t proc proc proc',
            data=self.packed(self.work / 'root'))

    def start(self, server):
        """Until each has had records acknowledged."""
        self.install()
        folder = self.new_folder()
        for program in self.all:
            program.create(folder)
        server.run(f'mkdir {FOLDER} && tar -C {FOLDER} -x && zpool sync tank',
                   data=self.packed(folder))
        for version in nfs.VERSIONS:
            self.client.run(f'mkdir {ROOT}/mnt/{version} && mount.nfs'
                            f' {address(self.site.floating, FOLDER)}'
                            f' {ROOT}/mnt/{version} -o hard,vers={version}')
        for program in self.all:
            program.start()
        self.await_progress()
        return self

    def counts(self):
        return {program: program.count() for program in self.all}

    def await_progress(self):
        """The first record may have been on its way before."""
        for program, count in self.counts().items():
            wait_for(lambda: program.count() >= count + 2,
                     f'{program.name} continues', SLOW / 2, 2)

    @contextlib.contextmanager
    def idle(self):
        """The programs get no request, and keep their files open.  A snapshot
        would do as well, but a full pool refuses it."""
        locks = ' '.join(f'flock /tmp/{one.name}.lock' for one in self.all)
        self.client.spawn(f"{locks} sh -c 'mkfifo /tmp/idle; cat /tmp/idle'",
                          '/dev/null')
        self.client.run('until [ -e /tmp/idle ]; do sleep 1; done')
        yield
        self.client.run('echo >/tmp/idle && rm /tmp/idle')

    def copy(self, server):
        """A folder of the host with the files that SERVER has.  tar exits with
        1 if an idle PostgreSQL appends to its WAL meanwhile."""
        (self.work / 'tar').write_bytes(server.run(
            f'tar -C {FOLDER} -b 256 -c . 2>/tmp/tar || [ $? = 1 ]').output)
        folder = self.new_folder()
        outside('tar', '-C', folder, '-xf', self.work / 'tar')
        return folder

    def are_unharmed(self, server):
        """They continue on SERVER, with no error and nothing lost; how many
        records were acknowledged to each."""
        self.await_progress()
        with self.idle():
            counts, folder = self.counts(), self.copy(server)
        for program, count in counts.items():
            equal(program.lost(folder, count), [],
                  f'lost records of {program.name}, of {count}')
            program.was_judged()
        return {program.name: count for program, count in counts.items()}
