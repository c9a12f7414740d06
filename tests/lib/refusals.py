"""A node refuses to start, gives the cause, and changes no file."""

import json
import os

from lib import pair
from lib.disks import content


def refused(at, words, arguments=None, **changes):
    """Start a node with CHANGES: it must refuse, with WORDS in its one line."""
    before = snapshot(at)
    if os.path.exists(at.socket) and not at.running():
        os.unlink(at.socket)  # nbdkit leaves it behind
    result = pair.run(arguments or at.arguments(**changes), timeout=20,
                      env=pair.environment())
    lines = [line for line in result.stderr.splitlines() if line]
    pair.check(result.returncode > 0,
               f'{changes}: exit status {result.returncode}: {lines}')
    pair.check(len(lines) == 1, f'{changes}: not one line: {lines}')
    pair.contains(lines[0], words, f'{changes}')
    pair.equal(snapshot(at), before, f'{changes}: left behind')
    return lines[0]


def snapshot(node):
    """What is on disk of a node, names and contents, and its NBD socket."""
    found = {}
    paths = {name: os.path.join(directory, name)
             for directory in (node.directory, node.records)
             for name in os.listdir(directory)}
    for name, path in sorted(paths.items()):
        if name in ('log', 'nbd.sock', 'node.state.lock'):
            continue
        if os.path.isfile(path):
            with open(path, 'rb') as file:
                found[name] = file.read()
        else:
            found[name] = None
    return found


def is_refused(node, *words, **changes):
    """The node does not start, says why in one line, and leaves the place of
    the spool as it was.
    """
    path = changes.get('spool') or node.parameters['spool']
    before = content(path)
    if os.path.exists(node.socket):
        os.unlink(node.socket)  # nbdkit leaves it behind
    result = pair.run(node.arguments(**changes), env=pair.environment())
    pair.equal(result.returncode, 1, f'exit status with {changes}')
    pair.equal(len(result.stderr.splitlines()), 1, f'lines: {result.stderr}')
    pair.contains(result.stderr, words, f'{changes}')
    pair.equal(content(path), before, f'{path} with {changes}')


def check(node, expect, **changes):
    """The problems that `twinlog check` finds."""
    words = [f'{key.replace("_", "-")}={value}' for key, value in
             {**node.parameters, **changes}.items() if value is not None]
    path = changes.get('spool') or node.parameters['spool']
    before = content(path)
    result = pair.run([pair.TWINLOG, 'check', '--json', *words])
    pair.equal(result.returncode, expect, f'check with {changes}: '
               f'{result.stdout}')
    pair.equal(content(path), before, f'{path} after a check')
    answer = json.loads(result.stdout)
    return answer['parameters'], '\n'.join(answer['problems'])
