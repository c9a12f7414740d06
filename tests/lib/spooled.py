"""A pair whose nodes have a spool each, and what is written and read there."""

from lib import pair

SIZE = '4M'


def make(without=(), **parameters):
    """A Pair; the nodes named in WITHOUT have no spool."""
    both = pair.Pair(**{'size': SIZE, 'deadline': pair.patient(2.0),
                        **parameters})
    for node in both.nodes:
        if node.name not in without:
            node.parameters['spool'] = node.path('spool')
    return both


def create(**parameters):
    """The same, started, with a volume whose first block says `1`."""
    both = make(**parameters).create()
    write(both.a, b'1')
    catch_up(both)
    return both


def write(node, text, block=0):
    node.connect().pwrite(text * pair.BLOCK, block * pair.BLOCK)


def holds(node, text, block=0):
    got = node.connect().pread(pair.BLOCK, block * pair.BLOCK)
    pair.equal(got, text * pair.BLOCK, f'block {block} on {node.name}')


def has_all(node):
    """Does its spool have everything?"""
    spool = node.get('spool')
    return spool['state'] == 'follows' and spool['seconds-behind'] == 0


def catch_up(both):
    for node in both.nodes:
        if 'spool' in node.parameters:
            pair.wait_for(lambda node=node: has_all(node),
                          f'the spool of {node.name} has everything')


def crash(both):
    """Both at once, as when their power fails: neither sees the other go."""
    for node in both.nodes:
        if node.running():
            node.pause()
    for node in both.nodes:
        node.kill()


def read_back(node):
    """Wait until it has read its spool; what status says of that."""
    node.wait(disk_state='Restored')
    restored = node.get('spool')['restored']
    pair.check(restored, f'{node.name} does not say what it restored')
    return restored


def refuses(node, *options, words=()):
    """It cannot be promoted, with one line that has WORDS."""
    answer = node.twinlog('promote', *options, expect=pair.REFUSED)
    pair.equal(len(answer.stderr.splitlines()), 1, f'lines: {answer.stderr!r}')
    pair.contains(answer.stderr, words, f'promote {" ".join(options)}')
    pair.equal(node.get('role'), 'Secondary', f'role of {node.name}')
    if options in ((), ('--restored',)):
        key = '-'.join(['may-promote', *(word[2:] for word in options)])
        pair.equal(node.get(key), False, f'{key} of {node.name}')


def alone(path=None, **parameters):
    """The only member, whose spool has the block `1`."""
    node = make(**parameters).a
    if path:
        node.parameters['spool'] = path
    node.start().twinlog('create', '--alone', expect=pair.DONE)
    write(node, b'1')
    pair.wait_for(lambda: has_all(node), 'the spool is in sync')
    return node
