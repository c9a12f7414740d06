"""Runs reservation_checks.txt on a disk.  The commands are encoded here, from
SPC-4 and the NVMe Base Specification, and share no code with twinlog.
"""

import os
import struct
from pathlib import Path

from lib import pair

PROGRAM = os.path.join(pair.BUILD, 'tests/integration/raw-command')
SENDERS = ('a', 'a2', 'b', 'c')
KEYS = {'a': 0xf00000000000000a, 'b': 0xb, 'c': 0xc, 'none': 0}
SECTOR = bytes(512)


def checks():
    """Each is a title and its steps: the words, and the outcome by target."""
    text = Path(__file__).with_suffix('.txt').read_text()
    for paragraph in text.split('\n\n')[1:]:
        title, *lines = paragraph.splitlines()
        steps = []
        for line in lines:
            words, _, outcomes = line.partition(': ')
            usual, *others = (outcomes or 'good').split(' | ')
            steps.append((words.split(), {
                None: usual, **dict(other.split(' ', 1) for other in others)}))
        yield title, steps


def describe(holder, keys):
    names = {key: name for name, key in KEYS.items()}
    return ' '.join([names[holder], '/', *sorted(names[key] for key in keys)])


def nvme_report(data):
    """The holder's key or 0, and all keys, from an extended report."""
    entries = [struct.unpack_from('<2xB5xQ', data, 64 * (i + 1))
               for i in range(data[5])]
    return (sum(key for holds, key in entries if holds & 1),
            [key for _, key in entries])


class Disk:
    """DEVICES has one for each of SENDERS.  RUN(TEXT) runs PROGRAM with that
    input, and returns its output."""

    def __init__(self, devices, run):
        self.devices, self.run = dict(zip(SENDERS, devices)), run

    def send(self, requests):
        """The outcome and the buffer of each."""
        output = self.run(''.join(
            f'{self.devices[sender]} {self.protocol} {direction}'
            f' {command.hex()} {data.hex() or "-"}\n'
            for sender, direction, command, data in requests))
        return [(self.outcomes.get((int(status, 16), int(sense, 16)),
                                   f'status {status}, sense {sense}'),
                 bytes.fromhex(''.join(buffer)))
                for status, sense, *buffer in map(str.split,
                                                  output.splitlines())]

    def requests(self, sender, command, other='none'):
        commands = self.reports() if command == 'keys' else [
            self.encode(command, KEYS[sender[0]], KEYS[other])]
        return [(sender, *one) for one in commands]

    def perform(self, steps):
        """The outcome of each."""
        requests = [self.requests(*words) for words in steps]
        answers = iter(self.send(sum(requests, [])))
        for words, sent in zip(steps, requests):
            outcomes, buffers = zip(*(next(answers) for _ in sent))
            outcome = next((one for one in outcomes if one != 'good'), 'good')
            if (words[1], outcome) == ('keys', 'good'):
                outcome = describe(*self.parse(*buffers))
            yield outcome

    def reset(self):
        """Remove all keys and unit attentions."""
        ready = [(sender, 'ready') for sender in SENDERS] * 3
        *_, keys = self.perform([*ready, ('c', 'register'), ('c', 'clear'),
                                 *ready, ('c', 'keys')])
        pair.equal(keys, 'none /', 'the keys before a check')


class Scsi(Disk):

    protocol = 'scsi'
    outcomes = {(0, 0): 'good', (0x18, 0): 'conflict', (2, 2): 'not-ready',
                (2, 5): 'illegal', (2, 6): 'attention'}

    def encode(self, command, own, other):
        def change(action, kind, key=own, other=0, flags=0):
            return ('out', struct.pack('>BBB4xHx', 0x5f, action, kind, 24),
                    struct.pack('>QQ4xB3x', key, other, flags))

        def transfer(opcode):
            return struct.pack('>BxQI2x', opcode, 0, 1), SECTOR
        return {'register': change(6, 0, 0, own),
                'persist': change(6, 0, 0, own, 1),
                'unregister': change(6, 0, 0),
                'reserve': change(1, 5),
                'release': change(2, 5),
                'clear': change(3, 0),
                'preempt': change(4, 5, own, other),
                'abort': change(5, 5, own, other),
                'read': ('in', *transfer(0x88)),
                'write': ('out', *transfer(0x8a)),
                'flush': ('in', b'\x35' + bytes(9), b''),
                'ready': ('in', bytes(6), b'')}[command]

    def reports(self):
        """READ KEYS and READ RESERVATION."""
        return [('in', struct.pack('>BB5xHx', 0x5e, action, 64), bytes(64))
                for action in (0, 1)]

    def parse(self, *buffers):
        keys, reservation = (
            struct.unpack_from(f'>8x{data[7] // 8}Q', data) for data in buffers)
        return reservation[0] if reservation else 0, keys


class Nvme(Disk):

    protocol = 'nvme'
    outcomes = {(0, 0): 'good', (0x83, 0): 'conflict', (2, 0): 'illegal'}

    def command(self, opcode, dword10=0, dword11=0):
        return struct.pack('<B39xII', opcode, dword10, dword11)

    def encode(self, command, own, other):
        def change(opcode, action, *keys):
            return ('out', self.command(opcode, action),
                    struct.pack(f'<{len(keys)}Q', *keys))
        kind = 3 << 8
        return {'register': change(0x0d, 0, 0, own),
                'persist': change(0x0d, 3 << 30, 0, own),
                'unregister': change(0x0d, 1, own, 0),
                'reserve': change(0x11, kind, own, 0),
                'release': change(0x15, kind, own),
                'clear': change(0x15, 1, own),
                'preempt': change(0x11, kind | 1, own, other),
                'abort': change(0x11, kind | 2, own, other),
                'read': ('in', self.command(2), SECTOR),
                'write': ('out', self.command(1), SECTOR),
                'flush': ('in', self.command(0), b''),
                'ready': ('in', self.command(2), SECTOR)}[command]

    def reports(self):
        return [('in', self.command(0x0e, 127, 1), SECTOR)]

    def parse(self, data):
        return nvme_report(data)


def differences(disk, target):
    """A line for each step in which DISK does not answer as TARGET should."""
    for title, steps in checks():
        disk.reset()
        answers = disk.perform([words for words, _ in steps])
        for (words, outcomes), seen in zip(steps, answers):
            expected = outcomes.get(target, outcomes[None])
            if seen != expected:
                yield (f'{target}, "{title}", {" ".join(words)}: {seen},'
                       f' expected {expected}')
