"""Both nodes crash: what their spools held is served only where that is right,
and only once somebody has accepted what is missing.
"""

import os
import shutil

from lib import pair, spooled

RECORD = b'tl-momen'  # a moment in the log of a spool begins with it


def test_both_back():
    for arbiter in (True, False):
        both = spooled.create(arbiter=arbiter, spool_lag=1)
        spooled.crash(both)
        both.start()
        for node in both.nodes:
            restored = spooled.read_back(node)
            pair.equal((restored['complete'], restored['counts']),
                       (False, True), f'restored on {node.name}')
            node.wait(peer_disk_state='Restored')
        # It says what is missing, and what to type.
        text = both.a.twinlog('status', expect=pair.DONE).stdout
        pair.contains(text, ['restored: the volume as it was at', 'may be '
                             'missing', 'promote slog0 --restored'], 'status')
        spooled.refuses(both.a, words=['--restored'])
        spooled.refuses(both.b, '--restored', words=['node a', 'newer'])
        pair.equal(both.a.get('may-promote-restored'), True,
                   'may-promote-restored')
        both.a.twinlog('promote', '--restored', expect=pair.DONE)
        spooled.holds(both.a, b'1')
        both.wait_complete(both.a)
        pair.equal(both.a.get('spool')['restored'], None, 'restored')
        spooled.write(both.a, b'2')
        spooled.catch_up(both)
        both.stop()


def test_one_back():
    """The other one may have gone on, as far as this one knows."""
    both = spooled.create()
    spooled.crash(both)
    both.b.start()
    spooled.read_back(both.b)
    spooled.refuses(both.b, '--restored', words=['--fenced'])
    both.b.twinlog('promote', '--restored', '--fenced', expect=pair.DONE)
    spooled.holds(both.b, b'1')
    # It is filled from there, whatever its own spool has.
    both.a.start()
    both.wait_complete(both.b)
    both.stop()

    both = spooled.create(arbiter=False)
    spooled.crash(both)
    both.b.start()
    spooled.read_back(both.b)
    for options in ((), ('--restored',), ('--restored', '--fenced')):
        spooled.refuses(both.b, *options, words=['degraded', '--force'])
    both.b.twinlog('promote', 'slog0', '--force', expect=pair.DONE)
    spooled.holds(both.b, b'1')


def test_gone_on_alone():
    """One went on alone, and that is never given up for the other's spool."""
    both = spooled.create()
    both.b.kill()
    both.a.wait(copies=1, suspended=False)
    spooled.write(both.a, b'2')
    both.a.kill()  # at once: its spool had the write before the client knew
    both.b.start()
    spooled.read_back(both.b)
    both.b.twinlog('promote', '--restored', '--fenced', expect=pair.REFUSED)
    both.a.start()
    both.wait_complete(both.a)
    spooled.holds(both.a, b'2')


def test_only_member():
    """Nothing is missing, and nobody has to be asked."""
    for arbiter in (True, False):
        both = spooled.create(arbiter=arbiter)
        both.b.kill()
        if not arbiter:
            both.a.wait(connection_state='Connecting')
            both.a.twinlog('degrade', '--fenced', expect=pair.DONE)
        both.a.wait(copies=1, suspended=False)
        for text in (b'2', b'3'):
            spooled.write(both.a, text)
            both.a.kill()
            both.a.start()
            both.a.wait(role='Primary')
            spooled.holds(both.a, text)
        both.stop()


def test_one_spool():
    both = spooled.create(without=('b',))
    pair.equal(both.b.get('spool'), None, 'spool of b')
    spooled.crash(both)
    both.start()
    spooled.read_back(both.a)
    both.b.wait(peer_disk_state='Restored')
    spooled.refuses(both.b, '--restored', words=['node a'])
    both.a.twinlog('promote', '--restored', expect=pair.DONE)
    spooled.holds(both.a, b'1')
    both.wait_complete(both.a)


def test_older():
    """A spool from before its node was away and filled again."""
    both = spooled.create()
    old = both.b.path('old-spool')
    both.b.kill()
    shutil.copyfile(both.b.path('spool'), old)
    both.a.wait(copies=1, suspended=False)
    spooled.write(both.a, b'2')
    both.b.start()
    both.wait_complete(both.a)
    spooled.catch_up(both)
    spooled.crash(both)
    os.replace(old, both.b.path('spool'))
    os.unlink(both.a.path('spool'))
    both.start()
    pair.equal(spooled.read_back(both.b)['counts'], False, 'counts')
    pair.contains(both.b.twinlog('status', expect=pair.DONE).stdout,
                  ['missed later writes'], 'status')
    spooled.refuses(both.b, '--restored', words=['--force'])
    both.b.twinlog('promote', 'slog0', '--force', expect=pair.DONE)
    spooled.holds(both.b, b'1')


def tear(path):
    """Break the newest moment of the spool at PATH; False: it has none in its
    log.
    """
    with open(path, 'r+b') as file:
        newest = int.from_bytes(file.read(40)[32:], 'big')  # the superblock's
        found = None
        for block in range(2, 64):
            file.seek(block * pair.BLOCK)
            begin = file.read(32)
            number = int.from_bytes(begin[24:], 'big')
            if begin.startswith(RECORD) and number > newest:
                found, newest = block, number
        if found is None:
            return False
        file.seek(found * pair.BLOCK + pair.BLOCK - 512)
        file.write(b'torn' * 128)
        return True


def test_torn():
    """The moment that was being written does not count; the one before does."""
    both = spooled.create()
    for text in (b'2', b'3'):
        spooled.write(both.a, text)
        spooled.catch_up(both)
    spooled.crash(both)
    for node in both.nodes:
        pair.check(tear(node.path('spool')), 'no moment to break')
    both.start()
    for node in both.nodes:
        spooled.read_back(node)
    both.a.wait(peer_disk_state='Restored')
    both.a.twinlog('promote', '--restored', expect=pair.DONE)
    spooled.holds(both.a, b'2')


def test_damaged():
    """A block that the disk has changed: nothing of that spool is used."""
    both = spooled.create()
    for block in (1, 2):  # the first one is not of the last moment then
        spooled.write(both.a, b'2', block)
        spooled.catch_up(both)
    spooled.crash(both)
    with open(both.a.path('spool'), 'r+b') as file:
        there = file.read().find(b'1' * pair.BLOCK)
        pair.check(there > 0, 'the spool has no such block')
        file.seek(there)
        file.write(b'0')
    both.start()
    spooled.read_back(both.b)
    pair.wait_for(lambda: 'damaged' in both.a.get('trouble'), 'the trouble')
    pair.equal(both.a.get('disk-state'), 'Empty', 'disk-state')
    both.a.wait(peer_disk_state='Restored')
    spooled.refuses(both.a, '--restored', words=['node b'])
    both.b.twinlog('promote', '--restored', expect=pair.DONE)
    spooled.holds(both.b, b'1')
    both.wait_complete(both.b)


def test_order():
    """Of writes that each waited for the one before, none is there without
    those before it.
    """
    both = spooled.create(spool_lag='0.05')
    client = both.a.connect()
    for block in range(1, 1000):
        client.pwrite(b'x' * pair.BLOCK, block * pair.BLOCK)
    spooled.crash(both)
    both.start()
    for node in both.nodes:
        spooled.read_back(node)
    better = both.a
    better.wait(peer_disk_state='Restored')
    if better.outcome('promote', '--restored').returncode != pair.DONE:
        better = both.b
        better.twinlog('promote', '--restored', expect=pair.DONE)
    content = better.connect().pread(999 * pair.BLOCK, pair.BLOCK)
    there = len(content.rstrip(b'\0'))
    pair.equal(content[:there], b'x' * there, 'what was restored')
    pair.equal(there % pair.BLOCK, 0, 'bytes of the last block')
    print(f'  {there // pair.BLOCK} of 999 blocks', flush=True)


def test_no_lag():
    """By default, not even the last write is missing."""
    both = spooled.create()
    spooled.write(both.a, b'2')
    spooled.crash(both)
    both.start()
    for node in both.nodes:
        spooled.read_back(node)
    both.a.wait(peer_disk_state='Restored')
    both.a.twinlog('promote', '--restored', expect=pair.DONE)
    spooled.holds(both.a, b'2')


if __name__ == '__main__':
    pair.main(test_both_back, test_one_back, test_gone_on_alone,
              test_only_member, test_one_spool, test_older, test_torn,
              test_damaged, test_order, test_no_lag)
