"""Strangers of every kind at the mirror port of node a of a pair."""

import collections
import contextlib
import socket
import ssl
import struct
import time

from lib import frames, keys

HOSTS = ('127.0.0.1', '127.0.0.9')  # that of the peer, and another


def client_hello():
    said = ssl.MemoryBIO()
    with contextlib.suppress(ssl.SSLWantReadError):
        keys.context().wrap_bio(ssl.MemoryBIO(), said).do_handshake()
    return said.read()


def come(both, count, rate=None):
    """COUNT of them, RATE in a second.  The last 100 stay connected."""
    hello = client_hello()
    kinds = [(HOSTS[1], hello), *((HOSTS[0], said) for said in (
        b'', hello, hello[:40], frames.hello(), b'GET / HTTP/1.1\r\n\r\n',
        b'\x16\x03\x01\x40\x00\x01\xff\xff\xff' + bytes(1000)))]
    there, began = collections.deque(), time.monotonic()
    for number in range(count):
        host, said = kinds[number % len(kinds)]
        if rate:
            time.sleep(max(0, began + number / rate - time.monotonic()))
        there.append(keys.knock(both, host))
        # Its port is free at once.
        there[-1].setsockopt(socket.SOL_SOCKET, socket.SO_LINGER,
                             struct.pack('ii', 1, 0))
        with contextlib.suppress(ConnectionError):
            there[-1].sendall(said)
        if len(there) > 100:
            there.popleft().close()
    return there
