"""The commands of the stand-in zpool.

A pool is imported while it has a directory among the kernel's statistics below
TWINLOG_SYSROOT.  Its disks are the files of tests/lib/file_disks.py.
"""

import os
import re
import sys
import time

import log_vdevs

ROOT = os.environ['TWINLOG_SYSROOT']
KSTAT = f'{ROOT}/proc/spl/kstat/zfs'
LOG = log_vdevs.LOG
ACTIVE, EXPORTED = 0, 1


def read(path, most=-1):
    with open(path, errors='replace') as file:
        return file.read(most)


def write(path, text):
    with open(f'{ROOT}/new', 'w') as file:
        file.write(text)
    os.replace(f'{ROOT}/new', os.path.realpath(path))


def field(path, key):
    found = re.search(f"^    {key}: '?(.*?)'?$", read(path, 1 << 16), re.M)
    return found and found[1]


def relabel(paths, state):
    txg = 1 + max(int(field(path, 'txg')) for path in paths)
    for path in paths:
        text = re.sub(r'(?m)^    state: .*', f'    state: {state}', read(path))
        write(path, re.sub(r'(?m)^    txg: .*', f'    txg: {txg}', text))


def import_pool(words):
    import glob
    places = [words[i + 1] for i, word in enumerate(words) if word == '-d']
    paths = [path for place in places
             for path in glob.glob(f'{place}/*') or glob.glob(place)
             if os.path.isfile(path)
             and words[-1] in (field(path, 'pool_guid'), field(path, 'name'))]
    guids = {field(path, 'pool_guid') for path in paths}
    if len(guids) != 1:
        sys.exit(f"cannot import '{words[-1]}': no such pool, or several")
    pool = f'{KSTAT}/{field(paths[0], "name")}'
    if os.path.exists(pool):
        sys.exit('cannot import: a pool with that name already exists')
    # The real one may take the state from the log, if its search finds that.
    if '-f' not in words and any(map(os.path.isdir, places)) and \
            [field(paths[0], 'state'), field(LOG, 'state')] == \
            [str(EXPORTED), str(ACTIVE)]:
        sys.exit('cannot import: previously in use from another system')
    guid = guids.pop()
    log_vdevs.open_all(guid, '-m' in words)
    relabel(paths + log_vdevs.written(guid), ACTIVE)
    os.mkdir(f'{ROOT}/pool')
    for name, text in (('guid', guid), ('state', 'ONLINE'),
                       ('cachefile', 'none'), ('failmode', 'wait'),
                       ('iostats', f'1 1 0x01 0 0 {time.monotonic_ns()} 0'),
                       ('multihost', 'off'), ('disks', '\n'.join(paths))):
        write(f'{ROOT}/pool/{name}', f'{text}\n')
    os.rename(f'{ROOT}/pool', pool)


def lines_of(name):
    path = f'{ROOT}/{name}'
    return read(path).splitlines() if os.path.exists(path) else []


def disks(name):
    return read(f'{KSTAT}/{name}/disks').splitlines()


def guid_of(name):
    return read(f'{KSTAT}/{name}/guid').strip()


def logs(guids):
    """The file `logs` has the lines; the GUID of each is its number."""
    print('\tlogs\t')
    for guid, line in enumerate(lines_of('logs'), 1):
        line = re.sub(r'(\S+) +', f'{guid}  ' if guids else r'\1  ', line,
                      count=1)
        print(f'\t  {line.replace("LOG", LOG)}  0 0 0')


def vdevs(paths, guids):
    """By the labels of the pool's disks.  The file `states` has a line for each
    disk that is not ONLINE, and `more` has "LINE|GUID" for further lines."""
    states = dict(line.split(' ', 1) for line in lines_of('states'))
    trees = {}
    for path in filter(os.path.exists, paths):
        for tree in re.findall(r'(?m)^    vdev_tree:\n((?: {8}.*\n)+)',
                               read(path)):
            trees[int(re.search(r'\bid: (.*)', tree)[1])] = tree
    for number, tree in sorted(trees.items()):
        kind = re.search("type: '(.*)'", tree)[1].replace('raidz', 'raidz1')
        print(f'\t  {kind}-{number}  ONLINE  0 0 0')
        for guid, path in re.findall(r"guid: (.*)\n +path: '(.*)'", tree):
            print(f'\t    {guid if guids else path}  '
                  f'{states.get(path, "ONLINE")}')
    for line, guid in (line.split('|') for line in lines_of('more')):
        print('\t' + (re.sub(r'/\S+', guid, line) if guids else line))


def status(guids):
    for name in os.listdir(KSTAT):
        try:
            paths, guid = disks(name), guid_of(name)
        except FileNotFoundError:
            if os.path.exists(f'{KSTAT}/{name}'):
                raise
            continue  # exported meanwhile
        print(f'  pool: {name}\nconfig:\n')
        vdevs(paths, guids)
        if os.path.exists(f'{ROOT}/logs'):
            logs(guids)
        elif not os.path.exists(f'{ROOT}/no-log'):
            log_vdevs.show(guid, guids)


def change_log(verb, words):
    operands = [word for word in words if not re.match('-|ashift=', word)]
    if verb == 'offline' and {'-f', '-ft'} & set(words):
        verb = 'fault'
    if not os.path.exists(f'{ROOT}/logs'):
        log_vdevs.change(verb, guid_of(operands[0]), operands,
                         '-t' in words or '-ft' in words)


def main(verb, *words):
    with open(f'{ROOT}/told', 'a') as told:
        print('zpool', verb, *words, file=told)
    while os.path.exists(f'{ROOT}/hang-{verb}'):
        time.sleep(0.1)
    if os.path.exists(f'{ROOT}/fail-{verb}'):
        sys.exit(f'cannot {verb}: I/O error')
    if verb == 'import' and words[-2:-1] == ('-d',):
        return  # a listing, without the logs that only real ZFS would claim
    if verb == 'import':
        import_pool(words)
    elif verb == 'status':
        status('-g' in words)
    elif verb in ('offline', 'online', 'clear', 'add', 'remove', 'replace'):
        change_log(verb, words)
    elif words[0] == '-Hpvg':
        log_vdevs.show_sizes(guid_of(words[1]))
    elif verb == 'sync':
        return
    elif words[-1] == 'name':
        print(*os.listdir(KSTAT), sep='\n')
    elif not os.path.exists(f'{KSTAT}/{words[-1]}'):
        sys.exit(f"cannot open '{words[-1]}': no such pool")
    elif verb == 'export':
        import shutil
        dead = os.path.exists(f'{ROOT}/dead-log')
        written = [] if dead else log_vdevs.written(guid_of(words[-1]))
        relabel(disks(words[-1]) + written, EXPORTED)
        gone = f'{ROOT}/exported-{os.getpid()}'  # nobody sees half a pool
        os.rename(f'{KSTAT}/{words[-1]}', gone)
        shutil.rmtree(gone)
    elif verb == 'get':
        print(*lines_of('properties'), sep='\n')
    elif verb == 'set':
        name, value = words[0].split('=')
        write(f'{KSTAT}/{words[-1]}/{name}', f'{value}\n')
    else:
        paths = (f'{KSTAT}/{words[-1]}/{name.replace("health", "state")}'
                 for name in words[-2].split(','))
        print(*(read(path).strip() if os.path.exists(path) else '-'
                for path in paths), sep='\t')
