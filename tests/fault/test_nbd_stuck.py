"""Clients of the node's own NBD socket that get stuck, die or send rubbish:
each time another one goes on, and what was not asked for whole is not done.

TWINLOG_CLIENTS: how many die with requests in flight (1000).
"""

import os
import random
import select

from lib import pair, raw

SIZE = 16 * pair.MIB
CLIENTS = int(os.environ.get('TWINLOG_CLIENTS', '1000'))
AT_ONCE, DEPTH = 50, 32
LARGE = 32 * pair.MIB
MORE = 64 * pair.MIB  # at most: the node keeps half of it for new requests


class Served:
    """A pair, and a client that is to be served whatever the others do."""

    def __init__(self, size=SIZE):
        self.both = pair.Pair(size=size).create()
        self.node = self.both.a
        self.client = raw.Raw(self.node)
        self.number = 0

    def goes_on(self):
        """One write after the other, each of them read, in the last MiB."""
        for _ in range(20):
            self.number += 1
            offset = SIZE - (1 + self.number % 256) * pair.BLOCK
            content = self.number.to_bytes(4, 'big') * (pair.BLOCK // 4)
            self.client.send(
                raw.request(raw.WRITE, offset, pair.BLOCK, 1) + content)
            pair.equal(self.client.answer()[:2], (1, 0), 'a write')
            self.client.send(raw.request(raw.READ, offset, pair.BLOCK, 2))
            pair.equal(self.client.answer(pair.BLOCK), (2, 0, content),
                       'what was written')

    def untouched(self, length):
        """Nothing was written to the first LENGTH bytes."""
        self.client.send(raw.request(raw.READ, 0, length, 3))
        pair.equal(self.client.answer(length), (3, 0, bytes(length)),
                   'what nobody wrote')

    def only_client(self):
        pair.wait_for(lambda: self.node.get('clients') == 1,
                      'the others have left')


def memory(node):
    """Bytes of RAM."""
    with open(f'/proc/{node.pid()}/smaps_rollup') as file:
        return next(int(line.split()[1]) * pair.KIB for line in file
                    if line.startswith('Rss:'))


def test_takes_no_answers():
    """It asks for more than the node holds for one client, and reads none of
    it until later.
    """
    served = Served()
    served.goes_on()
    greedy = raw.Raw(served.node)
    greedy.socket.setblocking(False)
    asked = b''.join(raw.request(raw.READ, 0, pair.MIB, i)
                     for i in range(60000))  # more than its socket takes
    sent = 0
    for _ in range(20):  # the node takes some of it meanwhile
        try:
            while sent < len(asked):
                sent += greedy.socket.send(asked[sent:])
        except BlockingIOError:
            pass
        served.goes_on()
    pair.check(sent < len(asked), 'the node takes requests without end')
    greedy.socket.settimeout(10 * pair.PATIENCE)
    answered = set()
    for i in range(100):
        cookie, error, _ = greedy.answer(pair.MIB)
        pair.equal(error, 0, 'a late answer')
        answered.add(cookie)
        if i % 50 == 0:
            served.goes_on()
    pair.equal(len(answered), 100, 'requests that were answered')
    greedy.close()
    served.only_client()


def test_stops_in_the_middle():
    """Of a header, a payload, an option; then it dies."""
    served = Served()
    write = raw.request(raw.WRITE, 0, pair.MIB, 1) + b'x' * pair.MIB
    refused = raw.request(raw.WRITE, SIZE, pair.MIB, 1) + b'x' * pair.MIB
    for greeted, parts in (
            (True, (b'',)), (True, (b'IHAVE',)), (True, (raw.go()[:-1],)),
            (True, (raw.option(raw.OPT_GO, bytes(100000))[:50000],)),
            (False, (b'',)), (False, (write[:5],)), (False, (write[:28],)),
            (False, (write[:29],)), (False, (write[:200000], write[:300000])),
            (False, (write[:-1],)), (False, (refused[:-1],))):
        stuck = []
        for part in parts:
            stuck.append(raw.Raw(served.node, greeted))
            stuck[-1].send(part)
        served.goes_on()
        for one in stuck:
            one.close()
        served.only_client()
        served.goes_on()
        served.untouched(pair.MIB)
    # One that goes on later has lost nothing.
    slow = raw.Raw(served.node)
    for i in range(0, len(write), 100003):
        slow.send(write[i:i + 100003])
        served.goes_on()
    pair.equal(slow.answer()[:2], (1, 0), 'a write in parts')


def test_rubbish():
    """The node hangs up, and does nothing of it."""
    served = Served()
    chance = random.Random(1)
    good = raw.request(raw.FLUSH)
    for greeted in (True, False):
        for rubbish in (b'GET / HTTP/1.1\r\n\r\n' * 2, bytes(64), b'\xff' * 64,
                        *(chance.randbytes(4096) for _ in range(20))):
            client = raw.Raw(served.node, greeted)
            client.send(rubbish if greeted else good + rubbish)
            client.gone()
        served.goes_on()
    # What follows a good header is a payload, whatever it looks like.
    client = raw.Raw(served.node)
    client.send(raw.request(raw.WRITE, 4096, 56, 1)
                + raw.request(raw.WRITE, 0, 4096) * 2)
    pair.equal(client.answer()[:2], (1, 0), 'a write')
    client.close()
    served.only_client()
    served.untouched(4096)


def small_is_first(served, large):
    """... though the large write was there before it?"""
    large.send(raw.request(raw.WRITE, SIZE, LARGE, 1) + bytes(LARGE))
    served.client.send(raw.request(raw.WRITE, 0, 1, 1) + b'x')
    pair.equal(served.client.answer()[:2], (1, 0), 'the small one')
    first = not select.select([large.socket], [], [], 0)[0]
    pair.equal(large.answer()[:2], (1, 0), 'the large one')
    return first


def test_large_and_small():
    """A small write does not wait until a large one has ended."""
    served = Served(size=SIZE + LARGE)
    large = raw.Raw(served.node)
    pair.wait_for(lambda: small_is_first(served, large),
                  'a small write ends before a large one')


def test_too_many():
    """There is an end to how many may come; those that are there are served,
    and once the others have left new ones are.
    """
    served = Served()
    idle = []

    def full():
        try:
            idle.append(raw.Raw(served.node))
        except (pair.Failure, OSError):  # it hung up
            return True
        return False
    pair.wait_for(full, 'the node lets nobody in', pause=0)
    print(f'  {len(idle)} idle clients', flush=True)
    served.goes_on()
    pair.equal(served.node.get('clients'), 256, 'clients that were let in')
    served.node.says('client refused', '256 clients')
    for one in idle:
        one.close()
    pair.wait_for(lambda: not full(), 'the node lets somebody in')
    served.goes_on()


def die(served, chance, letters):
    """AT_ONCE clients, each with DEPTH requests in flight, are gone at once.
    Each writes its letter to its own blocks, and reads.
    """
    clients = [raw.Raw(served.node) for _ in range(AT_ONCE)]
    for i, client in enumerate(clients):
        letter = chance.randrange(1, 256)
        letters[i].add(letter)
        client.send(b''.join(
            raw.request(raw.READ, 0, 64 * pair.KIB, block) if block % 4 == 0
            else raw.request(raw.WRITE, (i * DEPTH + block) * pair.BLOCK,
                             pair.BLOCK, block) + bytes([letter]) * pair.BLOCK
            for block in range(DEPTH)))
    for client in clients:
        client.close()


def test_many_die():
    """The node lives, keeps no memory for them, and each block holds one of
    the writes to it, or none.
    """
    served = Served()
    chance = random.Random(2)
    letters = [{0} for _ in range(AT_ONCE)]
    die(served, chance, letters)
    served.only_client()
    served.client.send(raw.request(raw.READ, 0, SIZE, 1))
    served.client.answer(SIZE)
    before = memory(served.node)
    for _ in range(CLIENTS // AT_ONCE):
        die(served, chance, letters)
        served.goes_on()
    served.only_client()
    pair.equal(served.node.get('ap-in-flight'), 0, 'requests in flight')
    more = memory(served.node) - before
    print(f'  {CLIENTS} clients: {more / pair.MIB:.1f} MiB more', flush=True)
    pair.check(more < MORE, f'the node took {more} bytes for them')
    served.client.send(raw.request(raw.READ, 0, SIZE, 1))
    content = served.client.answer(SIZE)[2]
    for i, mine in enumerate(letters):
        for block in range(i * DEPTH, (i + 1) * DEPTH):
            part = content[block * pair.BLOCK:(block + 1) * pair.BLOCK]
            pair.check(part[0] in mine and part == part[:1] * pair.BLOCK,
                       f'block {block} is torn, or of another client')
    served.both.a.kill()
    served.both.fail_over(served.both.a)
    pair.check(served.both.b.connect().pread(SIZE, 0) == content,
               'the other node has something else')


if __name__ == '__main__':
    pair.main(test_takes_no_answers, test_stops_in_the_middle, test_rubbish,
              test_large_and_small, test_too_many, test_many_die)
