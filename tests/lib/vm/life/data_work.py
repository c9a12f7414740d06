"""Steps with datasets, zvols, keys and exports, and the data that they hold."""

from lib.harness import address
from lib.pair import check, contains
from lib.vm import nfs
from lib.vm.machines import SLOW

BLOCK = 16384


class Holding:
    """A file on the client or, if not REMOTE, a zvol of the serving machine."""

    def __init__(self, life, path, remote):
        self.life = life
        self.path = path
        self.remote = remote
        self.data = b''
        life.holdings.append(self)
        self.append()

    def run(self, command, data=b''):
        if self.remote:
            return self.life.site.client.run(command, SLOW // 4, data)
        return self.life.active.run(f'udevadm wait {self.path} && {command}',
                                    SLOW // 4, data)

    def append(self):
        block = self.life.random.randbytes(BLOCK)
        self.run(f'dd of={self.path} bs={BLOCK} seek={len(self.data) // BLOCK}'
                 ' conv=notrunc,fsync', block)
        self.data += block

    def verify(self):
        found = self.run(f'dd if={self.path} bs={BLOCK} iflag=direct'
                         f' count={len(self.data) // BLOCK} status=none').output
        check(found == self.data, f'{self.path} has lost acknowledged data')


def new_name(life, kind):
    return f'tank/{kind}{len(life.holdings)}'


def mount(life, name):
    """The client keeps this mount through all failures."""
    source = address(life.site.floating, f'/{name}')
    life.site.client.run(f'mkdir -p /{name} && mount.nfs {source} /{name}'
                         f' -o hard,vers={life.random.choice(nfs.VERSIONS)}')
    Holding(life, f'/{name}/file', remote=True)


def standby_lacks(life, path):
    """This one of `life.files`."""
    machine = life.standby
    _, reason, names = life.files[path]
    life.expect(lambda: machine.write(path, life.files[path][0]),
                problem=f'{reason}@{machine.name}', names=names)


def write_key(life, name):
    """On the serving machine; its path."""
    path = f'/etc/zfs/{name.replace("/", "-")}.key'
    life.files[path] = life.random.randbytes(32).hex(), 'key-missing', name
    life.active.write(path, life.files[path][0])
    return path


def dataset(life):
    name = new_name(life, 'home')
    life.active.run(f'zfs create -o {life.site.share} -o dedup=on {name} &&'
                    f' zfs create -o compression=lz4 {name}/user &&'
                    f' zfs snapshot -r {name}@new')
    mount(life, f'{name}/user')


def zvol(life):
    name = new_name(life, 'zvol')
    life.active.run(f'zfs create -V 8M {name}')
    Holding(life, f'/dev/zvol/{name}', remote=False)


def encrypt(life, typed=False):
    name = new_name(life, 'secret')
    path = write_key(life, name)
    location = 'prompt' if typed else f'file://{path}'
    life.active.run(f'zfs create -o encryption=on -o keyformat=hex -o'
                    f' keylocation={location} -o {life.site.share} {name}'
                    f' <{path}')
    mount(life, name)
    return name, path


def key(life):
    standby_lacks(life, encrypt(life)[1])


def change_key(life):
    name, path = encrypt(life)
    life.standby.write(path, life.files[path][0])
    write_key(life, name)
    life.active.run(f'zfs change-key {name}')
    standby_lacks(life, path)


def typed_key(life):
    name, path = encrypt(life, typed=True)

    def use_file():
        life.standby.write(path, life.files[path][0])
        life.active.run(f'zfs set keylocation=file://{path} {name}')
    life.expect(use_file, problem=f'export-unmounted@{life.active.name}',
                names=name)


def export(life):
    name, path = new_name(life, 'listed'), '/etc/exports'
    text = life.active.text(f'cat {path}') + f'\n/{name} {life.site.clients}' \
        '(rw,no_root_squash,no_subtree_check,mountpoint)\n'
    life.files[path] = text, 'exports-differ', '/tank/listed'
    life.active.write(path, text)
    life.active.run(f'zfs create {name} && exportfs -r')
    mount(life, name)
    standby_lacks(life, path)


def fill(life):
    """Only the clients have room left, in their reservations.  tank/data gets
    all but 4 MiB of the free space, because ZFS counts a write in flight 24
    times (spa_asize_inflation)."""
    said = life.active.text(
        'zfs set reservation=200M tank/data && zpool sync && zfs set'
        ' reservation=$(($(zfs get -Hpo value available tank) + (196 << 20)))'
        ' tank/data && for n in 1 2 3; do'
        ' dd if=/dev/urandom of=/tank/fill$n bs=128k; zpool sync; done')
    contains(said, 'No space left', 'the pool is full')
    life.is_full = True

    def make_room():
        life.active.run('zfs set reservation=none tank/data && rm /tank/fill?')
        life.is_full = False
        life.await_end_of('nfs-state-full')
    life.expect(make_room, implies=['nfs-state-full'], lasts=True)
