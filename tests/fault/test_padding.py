"""The zeroes at the end of a write are not sent, and both copies are the
same."""

import random

from lib import frames, pair, proxy
from lib.pair import KIB, MIB, check, equal

# Bytes with content, and of the whole write.
WRITES = ((4472, 8 * KIB), (300, 4 * KIB), (0, 4 * KIB), (1, 1), (0, 1),
          (64, 65), (4096, 4096), (70000, 128 * KIB), (5, MIB), (5, 2 * MIB))


def run(**parameters):
    """For each of WRITES, the bytes of payload that were sent."""
    both = proxy.ProxiedPair(tls='off', compress='none', **parameters)
    sent = []

    def rule(frame):
        *_, data = frame
        if data[4] == frames.WRITE:
            sent.append(len(data) - frames.SIZE)
        return data
    both.proxy.rule = rule
    both.create()
    client, counts = both.a.connect(), []
    chance = random.Random(1)
    for given, length in WRITES:
        client.pwrite(b'\xff' * (length + 2), 4095)
        data = bytes(chance.choices(range(1, 256), k=given))
        data = data.ljust(length, b'\0')
        sent.clear()
        client.pwrite(data, 4096)
        counts.append(sum(sent))
        equal(bytes(client.pread(length + 2, 4095)), b'\xff' + data + b'\xff',
              f'{given} of {length} bytes')
        both.a.twinlog('verify', expect=pair.DONE)
        equal(both.a.get('verify')['different-bytes'], 0, 'bytes that differ')
    return counts


def test_left_out():
    for parameters in ({}, {'store': pair.make_directory('/dev/shm')}):
        for count, (given, length) in zip(run(**parameters), WRITES):
            check(given <= count <= min(length, given + 3 * 64),
                  f'{count} bytes were sent for {given} of {length}')


if __name__ == '__main__':
    pair.main(test_left_out)
