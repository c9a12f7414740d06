"""File systems and block devices that a test fills, freezes or damages."""

import contextlib
import os
import subprocess
import sys

from lib import pair


def inside_mounts(node, script, **changes):
    """NODE, after SCRIPT in a mount namespace of its own."""
    return ['unshare', '-m', '--propagation', 'private', 'sh', '-c',
            f'set -e\n{script}\nexec "$@"', 'sh', *node.arguments(**changes)]


def fill(directory):
    """Leave no byte in the file system of DIRECTORY."""
    path = os.path.join(directory, 'filler')
    with open(path, 'ab', buffering=0) as filler:
        for chunk in (pair.BLOCK, 512, 1):
            try:
                while True:
                    filler.write(bytes(chunk))
            except OSError:
                pass
    return path


def on_tiny_disk(node):
    """Start NODE with its state on a file system of 64 KiB.  The directory
    as this process reaches it.
    """
    tiny = node.path('tiny')
    os.mkdir(tiny)
    script = f'mount -t tmpfs -o size=64k none {tiny}'
    state = os.path.join(tiny, 'state')
    node.spawn(arguments=inside_mounts(node, script, state=state))
    node.wait_up()
    return f'/proc/{node.pid()}/root{tiny}'


@contextlib.contextmanager
def new_disk():
    """The directory of a file system of its own."""
    place = pair.make_directory()
    image = os.path.join(pair.make_directory(), 'image')
    with open(image, 'w') as file:
        file.truncate(32 * pair.MIB)
    made = pair.run(['mkfs.ext4', '-q', image])
    pair.equal(made.returncode, 0, made.stderr)
    if pair.run(['mount', '-o', 'loop', image, place]).returncode != 0:
        pair.skip('no loop device can be mounted here')
    try:
        yield place
    finally:
        pair.run(['umount', '--lazy', place])


@contextlib.contextmanager
def frozen(disk):
    """It would stay frozen for good, whoever ends: a process of its own thaws
    it where this one does not.
    """
    guard = subprocess.Popen(
        ['sh', '-c', 'read line; exec fsfreeze -u "$0"', disk],
        stdin=subprocess.PIPE)
    try:
        result = pair.run(['fsfreeze', '-f', disk])
        pair.equal(result.returncode, 0, result.stderr)
        yield
    finally:
        guard.stdin.close()
        guard.wait()


def content(path):
    if not os.path.isfile(path):
        return None
    with open(path, 'rb') as file:
        return file.read()


@contextlib.contextmanager
def partition(size):
    """A block device of SIZE bytes, all zeroes."""
    image = os.path.join(pair.make_directory(), 'image')
    with open(image, 'w') as file:
        file.truncate(size)
    made = pair.run(['losetup', '--find', '--show', image])
    if made.returncode != 0:
        pair.skip('there is no loop device here')
    device = made.stdout.strip()
    try:
        yield pair.twin_of(device)
    finally:
        pair.run(['losetup', '--detach', device])


def run(*words):
    result = pair.run(list(words))
    pair.equal(result.returncode, 0, f'{words}: {result.stderr}')


@contextlib.contextmanager
def mounted(place, *words):
    if pair.run(['mount', *words, place]).returncode != 0:
        pair.skip(f'cannot mount {words} here')
    try:
        yield place
    finally:
        pair.run(['umount', '--lazy', place])


@contextlib.contextmanager
def full(place):
    """PLACE is a tmpfs without a free block."""
    with mounted(place, '-t', 'tmpfs', '-o', 'size=64k,mode=755', 'none'):
        fill(place)
        yield


def image_of(kind):
    """The words that mount a new file system of that KIND."""
    pair.requires_program(f'mkfs.{kind}')
    image = os.path.join(pair.make_directory(), 'image')
    with open(image, 'w') as file:
        file.truncate(32 * pair.MIB)
    run(f'mkfs.{kind}', '-q', image)
    return '-o', 'loop', image


def overwrite(path, offset, data=b'U'):
    with open(path, 'r+b') as file:
        file.seek(offset)
        file.write(data)


def own_mounts():
    """Run this program again, with mounts that end with it."""
    pair.requires_root()
    if 'TWINLOG_OWN_MOUNTS' not in os.environ:
        os.environ['TWINLOG_OWN_MOUNTS'] = 'yes'
        os.execvp('unshare', ['unshare', '-m', '--propagation', 'private',
                              sys.executable, *sys.argv])
