"""Spool disks that fail or hang, by way of disk.c."""

import contextlib
import os

from lib import pair


def preload():
    """Nodes that start from now on can have such disks."""
    os.environ['TWINLOG_PRELOAD'] = ':'.join(filter(None, (
        os.environ.get('TWINLOG_PRELOAD'),
        pair.built('tests/fault/libtwinlog-disk.so'))))


@contextlib.contextmanager
def faulty(*nodes, word):
    """The disks with the spools of NODES are, with an error or `hang`."""
    faults = [node.parameters['spool'] + '.fault' for node in nodes]
    for fault in faults:
        with open(fault + '.new', 'w') as file:
            file.write(word)
        os.rename(fault + '.new', fault)
    try:
        yield
    finally:
        for fault in faults:
            os.unlink(fault)
