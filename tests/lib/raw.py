"""An NBD client on a bare socket, for what libnbd does not do: it stops in the
middle of something, takes no answers, or asks for what nobody should.
"""

import socket
import struct

from lib import pair

READ, WRITE, DISC, FLUSH, TRIM, CACHE, ZERO, STATUS = range(8)
OPT_LIST, OPT_INFO, OPT_GO = 3, 6, 7
REP_ACK, REP_INFO, ERR_UNSUP, ERR_UNKNOWN = 1, 3, 0x80000001, 0x80000006

OPTION = struct.Struct('>8sII')
OPTION_REPLY = struct.Struct('>QIII')
REQUEST = struct.Struct('>IHHQQI')
REPLY = struct.Struct('>IIQ')  # a simple one
REQUEST_MAGIC, REPLY_MAGIC = 0x25609513, 0x67446698
GREETING = 18  # bytes
FLAGS = struct.pack('>I', 3)  # fixed newstyle, no zeroes


def option(number, data=b''):
    return OPTION.pack(b'IHAVEOPT', number, len(data)) + data


def go(name=b''):
    return option(OPT_GO, struct.pack('>I', len(name)) + name + bytes(2))


def info():
    return option(OPT_INFO, bytes(6))


def request(command, offset=0, length=0, cookie=0, flags=0):
    """The header; the payload of a write follows it."""
    return REQUEST.pack(REQUEST_MAGIC, flags, command, cookie, offset, length)


class Raw:
    """A connection to the node's own socket; unless it is only GREETED, the
    node has let it in.  PATH names another socket.
    """

    def __init__(self, node, greeted=False, path=None):
        self.socket = socket.socket(socket.AF_UNIX)
        self.socket.settimeout(10 * pair.PATIENCE)
        self.socket.connect(path or node.nbd)
        pair.equal(self.take(GREETING)[:16], b'NBDMAGICIHAVEOPT', 'greeting')
        self.send(FLAGS)
        if not greeted:
            kind, text = self.ask(go())
            pair.equal(kind, REP_ACK, f'reply to GO, with {text!r}')

    def send(self, data):
        self.socket.sendall(data)

    def take(self, length):
        """So many bytes; fewer only where the node hangs up."""
        data = bytearray()
        while len(data) < length:
            more = self.socket.recv(min(length - len(data), pair.MIB))
            if not more:
                break
            data += more
        return bytes(data)

    def ask(self, data):
        """Send an option: the last reply to it, as its type and data."""
        self.send(data)
        while True:
            _, _, kind, length = OPTION_REPLY.unpack(
                self.take(OPTION_REPLY.size))
            text = self.take(length)
            if kind != REP_INFO:
                return kind, text

    def answer(self, length=0):
        """The next one: its cookie, the error, and LENGTH bytes unless there
        is one.
        """
        magic, error, cookie = REPLY.unpack(self.take(REPLY.size))
        pair.equal(magic, REPLY_MAGIC, 'magic of an answer')
        return cookie, error, b'' if error else self.take(length)

    def gone(self):
        """The node hangs up.  What comes before that is dropped."""
        try:
            while self.socket.recv(pair.MIB):
                pass
        except ConnectionResetError:
            pass
        self.close()

    def close(self):
        self.socket.close()
