"""The log vdevs of the stand-in zpool, which both machines see.

They are in a file beside the volume's, once a command or a test has changed
them.  Until then the label on the volume describes the only log.  While a file
`.sealed` is beside it, the volume refuses writes.
"""

import os
import re
import sys

LOG = f'{os.environ["TWINLOG_SYSROOT"]}/dev/disk/by-id/twinlog-slog0'
FILE = f'{os.path.realpath(LOG)}.vdevs'


def labelled(path, key):
    if not os.path.exists(path):
        return None
    with open(path) as file:
        found = re.search(f'^    {key}: (.*)$', file.read(4096), re.M)
    return found and found[1]


def load():
    if os.path.exists(FILE):
        import json
        with open(FILE) as file:
            return json.load(file)
    return [{'pool': labelled(LOG, 'pool_guid'), 'guid': labelled(LOG, 'guid'),
             'vdev': 1, 'path': 'LOG', 'state': 'ONLINE'}]


def store(leaves):
    import json
    with open(f'{FILE}.{os.getpid()}', 'w') as file:
        json.dump(leaves, file)
    os.replace(file.name, FILE)


def of(pool, leaves=None):
    return [leaf for leaf in leaves or load() if leaf['pool'] == pool]


def device(leaf):
    return leaf['path'].replace('LOG', LOG)


def reopen(leaf):
    opens = 'LOG' not in leaf['path'] or \
        labelled(device(leaf), 'guid') == leaf['guid']
    sealed = 'LOG' in leaf['path'] and os.path.exists(device(leaf)) and \
        os.path.exists(f'{os.path.realpath(LOG)}.sealed')
    leaf.update(state='FAULTED' if sealed else 'ONLINE' if opens else 'UNAVAIL',
                temporary=False)


def written(pool):
    """The devices whose labels an import or export changes."""
    if not os.path.exists(FILE):
        return [LOG] if labelled(LOG, 'txg') else []
    return [device(leaf) for leaf in of(pool)
            if leaf['state'] == 'ONLINE' and labelled(device(leaf), 'txg')]


def open_all(pool, may_miss):
    if not os.path.exists(FILE):
        return
    leaves = load()
    for leaf in of(pool, leaves):
        # Of the faults, only that of offline -f outlasts an import.
        lasts = leaf['state'] == 'OFFLINE' or 'below' in leaf
        if not lasts or leaf.get('temporary'):
            leaf.pop('below', None)
            reopen(leaf)
        if leaf['state'] == 'UNAVAIL' and not may_miss:
            sys.exit('cannot import: one or more devices is currently '
                     'unavailable')
    store(leaves)


def show(pool, guids):
    leaves = of(pool)
    if leaves:
        print('\tlogs\t')
    for vdev in sorted({leaf['vdev'] for leaf in leaves}):
        sides = [leaf for leaf in leaves if leaf['vdev'] == vdev]
        if sides[1:]:
            print(f'\t  mirror-{vdev}  ONLINE  0 0 0')
        for leaf in sides:
            print('\t   ' if sides[1:] else '\t ',
                  leaf['guid'] if guids else device(leaf), '', leaf['state'])


def show_sizes(pool):
    for leaf in of(pool):
        room = leaf.get('room', 48) << 20
        used = leaf.get('used', 0)
        print('', leaf['guid'], room, used, room - used, '-', leaf['state'],
              sep='\t')


def create(leaf, leaves, name, path):
    if not os.path.exists(path):
        sys.exit(f"cannot open '{path}': no such device")
    if labelled(path, 'guid') in [other['guid'] for other in leaves]:
        sys.exit(f"{path} is part of active pool '{name}'")
    guid = 1 + max((int(other['guid']) for other in leaves),
                   default=os.getpid() << 32)
    leaf.update(guid=str(guid), path=path.replace(LOG, 'LOG'), state='ONLINE')
    with open(f'{FILE}.label', 'w') as file:
        file.write(f"""----\nLABEL 0\n----
    version: 5000\n    name: '{name}'\n    state: 0\n    txg: 1000
    pool_guid: {leaf['pool']}\n    guid: {guid}\n    is_log: 1\n    vdev_tree:
        type: 'disk'\n        id: {leaf['vdev']}\n        guid: {guid}
        path: '/dev/disk/by-id/{os.path.basename(path)}'\n        is_log: 1
""")
    os.replace(file.name, os.path.realpath(path))
    return leaf


def unreplayed():
    """See tests/lib/datasets.py."""
    import glob
    return glob.glob(f'{FILE}.datasets/*/unreplayed')


def change(verb, pool, operands, temporary):
    name, which, *path = operands
    leaves = load()
    leaf = next((leaf for leaf in of(pool, leaves)
                 if which in (leaf['guid'], device(leaf))), None)
    if verb == 'add':
        vdev = 1 + max((other['vdev'] for other in leaves), default=0)
        leaves.append(create({'pool': pool, 'vdev': vdev}, leaves, name, *path))
    elif not leaf:
        sys.exit(f'cannot {verb} {which}: no such device in pool')
    elif verb == 'fault':
        leaf.setdefault('below', leaf['state'])
        leaf.update(state='FAULTED', temporary=temporary)
    elif verb == 'clear':
        leaf['state'] = leaf.pop('below', leaf['state'])
    elif verb == 'offline' and leaf['state'] != 'OFFLINE' and unreplayed():
        sys.exit(f'cannot offline {which}: no valid replicas')
    elif verb == 'offline' and 'below' in leaf:
        leaf['below'] = 'OFFLINE'
    elif verb == 'offline':
        leaf.update(state='OFFLINE', temporary=temporary)
    elif verb == 'online':
        reopen(leaf)
    elif verb == 'replace':
        create(leaf, leaves, name, *path)
    else:
        leaves.remove(leaf)
        if leaf['state'] == 'ONLINE' and \
                labelled(device(leaf), 'guid') == leaf['guid']:
            with open(device(leaf), 'wb') as file:
                file.truncate(1 << 20)
    store(leaves)
