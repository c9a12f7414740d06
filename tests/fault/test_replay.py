"""Somebody on the link sees what the nodes send, changes it, and repeats it.
No byte of that gets into the volume.
"""

from lib import keys, pair, proxy
from lib.pair import check, equal

OLD, NEW = b'old content 0123' * 256, b'new content 4567' * 256


class Tapped:
    """A pair whose node b dials.  OLD was written, and seen on its way."""

    def __init__(self, tls):
        self.seen = []
        self.both = proxy.ProxiedPair(
            arbiter=False, deadline=30, tls=None if tls else 'off')
        self.both.a.parameters['peer'] = f'127.0.0.1:{pair.free_port()}'
        self.both.proxy.rule = self.note
        self.client = self.both.create().a.connect()
        self.client.pwrite(OLD, 0)
        self.old, = (one.data for one in self.seen if len(one.data) > len(OLD))
        self.client.pwrite(NEW, 0)

    def note(self, frame):
        self.seen.append(frame)
        return proxy.PASS

    def sessions(self):
        return self.both.b.get('counters')['connections']

    def meddle(self, change, words):
        """CHANGE the next write; node b ends the session with WORDS."""
        def rule(frame):
            if len(frame.data) < len(NEW):
                return proxy.PASS
            self.both.proxy.rule = proxy.pass_all
            return change(frame.data)
        before = self.sessions()
        self.both.proxy.rule = rule
        self.client.pwrite(NEW, pair.BLOCK)
        check(self.sessions() > before, 'the session went on')
        self.both.b.says(words)
        self.both.wait_complete(self.both.a)

    def end(self):
        self.both.a.kill()
        self.both.b.wait(connection_state='Connecting')
        self.both.b.twinlog('promote', '--fenced', expect=pair.DONE)
        equal(self.both.b.connect().pread(2 * pair.BLOCK, 0), 2 * NEW,
              'content')


def test_records():
    """One of this session, one of an old session, and one that was changed."""
    tapped = Tapped(tls=True)
    check(OLD[:16] not in tapped.old, 'the content can be read on the link')
    for change in (lambda data: tapped.old + data,
                   lambda data: tapped.old,
                   lambda data: data[:99] + bytes([data[99] ^ 1]) + data[100:]):
        tapped.meddle(change, 'modified or replayed')
    tapped.end()


def test_frames():
    """The same without TLS, where only a mere repetition can be seen."""
    tapped = Tapped(tls=False)
    check(OLD in tapped.old, 'the content was not seen')
    tapped.meddle(lambda data: tapped.old + data, 'was due')
    tapped.meddle(lambda data: tapped.old + data, 'frame of another session')
    tapped.end()


def test_connection():
    """All that the peer has ever sent, from its first byte on."""
    tapped = Tapped(tls=True)
    node, before = tapped.both.a, tapped.sessions()
    said = b''.join(one.data for one in tapped.seen if one.source == 'b')
    keys.turns_away(node, 'Decryption has failed',
                    lambda: keys.to_end(keys.knock(tapped.both), said))
    tapped.client.pwrite(NEW, pair.BLOCK)
    equal(tapped.sessions(), before, 'sessions')
    tapped.end()


def test_downgrade():
    """However often TLS fails, neither node tries without it."""
    both, kinds = proxy.ProxiedPair(), []

    def rule(frame):
        kinds.append(frame.kind)
        return proxy.CUT
    both.proxy.rule = rule
    for node in both.nodes:
        node.start()
    pair.wait_for(lambda: len(kinds) >= 8, 'they try again')
    equal(set(kinds), {'record'}, 'what they sent')
    both.proxy.rule = proxy.pass_all
    both.a.wait(connection_state='Connected', transport='tls')


if __name__ == '__main__':
    pair.main(test_records, test_frames, test_connection, test_downgrade)
