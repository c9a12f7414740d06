"""Regular files as shared disks, with labels and persistent reservations.

    disks = make_pool(directory, 'tank', 1111, 'raidz', 3)
    environment = {**os.environ, **stand_ins('a')}

A file holds the text that `zdb -l` prints.  Its reservations are in a hidden
file next to it, which Disk.state reads and Disk.change writes.

A preloaded library presents the text as binary labels.  The disk has 1 TiB,
unless the file was extended to 1 MiB or more.  Reads hang while the text is
"hang", and are slow with the pair delay_ms.  The library also answers SG_IO.
"""

import ctypes
import fcntl
import json
import os

from lib import harness

LIBRARY = harness.built('tests/lib/stand_ins/stand-ins.so')
STAND_INS = os.path.join(os.path.dirname(os.path.abspath(__file__)),
                         'stand_ins')
ACTIVE, EXPORTED, DESTROYED, SPARE, CACHE = range(5)
RULE = '-' * 36

NEW = {
    'keys': {},         # of each initiator
    'holder': None,     # an initiator
    'type': 0,
    'generation': 0,
    'lasting': False,   # the last registration had APTPL
    'types': [1, 3, 5, 6, 7, 8],  # none: no persistent reservations
    'aptpl': True,
    'abort': True,      # it has PREEMPT AND ABORT
    'attention': {},    # how many unit attentions each initiator gets
    # Of each initiator: 'hang', or an exit status of sg_persist.  Only with 2,
    # not ready, do reads fail too.
    'faults': {},
    'commands': [],     # [initiator, option, status] of each with -o
    # Only for SG_IO:
    'delays': {},       # milliseconds for each command of an initiator
    'enforces': True,   # a reservation refuses writes
    'broken': None,     # an initiator whose READ, WRITE and REGISTER fail
    'descriptor': False,  # the format of the sense data
    # For the next commands, which are not executed.  Each has some of: status,
    # host, driver, resid, sense (0xKKCCQQ), and zeroes (as the data).  With
    # opcode it waits for such a command, and with runs the command is executed.
    'replies': [],
    'holds': None,      # an initiator whose aborts do not return meanwhile
    'timeout': 0,       # of the last change, in milliseconds
    'paths': {},        # the initiator of each file that shares this state
}


def preload():
    """A sanitizer's library has to come first."""
    return f'{os.environ.get("TWINLOG_PRELOAD", "")} {LIBRARY}'.strip()


def stand_ins(initiator):
    """Variables for the programs of that machine."""
    return {'PATH': f'{STAND_INS}:{os.environ["PATH"]}',
            'TWINLOG_BYTECODE': os.path.join(harness.BUILD, 'bytecode'),
            'LD_PRELOAD': preload(), 'TWINLOG_INITIATOR': initiator}


def dump(pairs, indent=4):
    for key, value in pairs.items():
        if isinstance(value, list):
            yield from dump({f'{key}[{i}]': element
                             for i, element in enumerate(value)}, indent)
        elif isinstance(value, dict):
            yield f'{"":{indent}}{key}:\n'
            yield from dump(value, indent + 4)
        else:
            yield f'{"":{indent}}{key}: {value!r}\n'


def label_text(pairs):
    return (f'{RULE}\nLABEL 0\n{RULE}\n'
            + ''.join(dump({'version': 5000, **pairs}))
            + '    labels = 0 1 2 3 \n')


def label(name, pool_guid, guid, tree, **more):
    """The pairs of a label.  TREE is the top-level vdev of the leaf GUID."""
    return {'name': name, 'state': ACTIVE, 'txg': 4, 'pool_guid': pool_guid,
            'hostid': 1, 'hostname': 'a', 'guid': guid, 'vdev_tree': tree,
            **more}


def log_label(name, pool_guid, **more):
    """What `zdb -l` prints for a log device."""
    tree = {'type': 'disk', 'id': 1, 'guid': pool_guid * 1000 + 999,
            'path': '/dev/disk/by-id/twinlog-slog0', 'is_log': 1}
    return label_text(label(name, pool_guid, tree['guid'], tree, is_log=1,
                            **more))


class Disk:
    def __init__(self, path, pairs=None):
        directory, name = os.path.split(path)
        self.path = path
        self.scsi = os.path.join(directory, f'.{name}.scsi')
        self.pairs = pairs or {}
        with open(self.scsi, 'w') as file:
            json.dump(NEW, file)
        self.relabel()

    def relabel(self, **pairs):
        """Such as state=EXPORTED, txg=9."""
        self.pairs = {**self.pairs, **pairs}
        fresh = f'{self.scsi}.label'
        with open(fresh, 'w') as file:
            file.write(label_text(self.pairs) if self.pairs else '')
        os.replace(fresh, self.path)

    def first_labels(self):
        """The first 512 KiB as the library presents them, for a real disk."""
        ctypes.CDLL('libgnutls.so.30', ctypes.RTLD_GLOBAL)
        read = ctypes.CDLL(LIBRARY).pread64
        fd = os.open(self.path, os.O_RDONLY | os.O_NONBLOCK)
        labels = bytes(16 << 10)
        for offset in (16 << 10, 272 << 10):
            data = ctypes.create_string_buffer(256 << 10)
            read(fd, data, ctypes.c_size_t(len(data)), ctypes.c_long(offset))
            labels += data.raw
        os.close(fd)
        return labels[:512 << 10]

    def state(self):
        with open(self.scsi) as file:
            fcntl.flock(file, fcntl.LOCK_SH)
            return json.load(file)

    def change(self, **fields):
        with open(self.scsi, 'r+') as file:
            fcntl.flock(file, fcntl.LOCK_EX)
            state = json.load(file)
            file.seek(0)
            json.dump({**state, **fields}, file)
            file.truncate()

    def accepts_writes(self, initiator):
        state = self.state()
        return not state['holder'] or initiator in state['keys']


def make_pool(directory, name, pool_guid, kind='mirror', n=2, vdev=0, **more):
    """The N disks of one top-level vdev: a 'mirror', or a 'raidz' of parity 1.
    """
    leaves = [{'type': 'disk', 'id': i,
               'guid': pool_guid * 1000 + vdev * 100 + i,
               'path': os.path.join(directory, f'disk-{pool_guid}-{vdev}-{i}')}
              for i in range(n)]
    tree = {'type': kind, 'id': vdev, 'guid': pool_guid * 1000 + 900 + vdev,
            **({'nparity': 1} if kind == 'raidz' else {}), 'is_log': 0,
            'children': leaves}
    return [Disk(leaf['path'], label(name, pool_guid, leaf['guid'], tree,
                                     **more)) for leaf in leaves]
