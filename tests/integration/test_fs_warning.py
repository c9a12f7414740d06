"""A node warns of XFS and ext4 on a volume whose spool lags, and names the
repair after a crash of both nodes.  The signatures are those of the real mkfs
and sfdisk, made in files.
"""

import os
import struct

from lib import pair, spooled
from lib.pair import KIB, MIB

SIZE = 320 * MIB  # mkfs.xfs makes no smaller file system
HEAD = 256 * KIB  # of a device: it has all signatures
XFS_LOG, JOURNAL = 'holds an XFS log,', 'holds an ext4 journal,'


def made_by(words, size=64 * MIB, length=HEAD, **keywords):
    """The start of the file {} after that command; {}.data is another one."""
    pair.requires_program(words[0])
    path = os.path.join(pair.make_directory(), 'device')
    for name, bytes_ in ((path, size), (f'{path}.data', SIZE)):
        with open(name, 'wb') as file:
            file.truncate(bytes_)
    result = pair.run([word.format(path) for word in words], **keywords)
    pair.equal(result.returncode, 0, f'{words}: {result.stderr}')
    with open(path, 'rb') as file:
        return file.read(length)


def xfs_log():
    return made_by(['mkfs.xfs', '-q', '-l', 'logdev={},size=64m', '{}.data'])


def journal():
    return made_by(['mke2fs', '-qF', '-O', 'journal_dev', '-b', '4096', '{}'],
                   8 * MIB)


def table(script):
    """The first 4 MiB of a volume of 64 that sfdisk has partitioned."""
    return made_by(['sfdisk', '-q', '{}'], length=4 * MIB, stdin=None,
                   input=script)


def zfs_label():
    """What ZFS writes of its first label, from 16 KiB on: an XDR nvlist that
    ends in a zio_eck_t.
    """
    return b'\1\1\0\0'.ljust(112 * KIB - 40, b'\0') \
        + struct.pack('<Q', 0x210da7ab10c7a11) + bytes(32)


def put(node, *pieces):
    """Make the volume blank, but for each (offset, bytes)."""
    client = node.connect()
    client.trim(client.get_size(), 0)
    for offset, content in pieces:
        client.pwrite(content, offset)
    client.shutdown()


def warning(node):
    return node.get('spool')['lag-warning']


def lone_node():
    node = spooled.make(size='64M', lock='off').a.start()
    node.twinlog('create', '--alone', expect=pair.DONE)
    return node


def finds(node, words, *pieces):
    put(node, *pieces)
    if words:
        pair.contains(warning(node), words, 'the warning')
    else:
        pair.equal(warning(node), '', 'the warning')


def test_both_nodes_warn():
    """mkfs comes after the start.  Nobody has to ask for the status."""
    both = spooled.create()
    pair.equal(warning(both.a), '', 'the warning of a volume with other data')
    put(both.a, (0, journal()))
    for node in both.nodes:
        node.says('warning', JOURNAL, 'corrupt', 'spool-lag=0')
        pair.contains(node.twinlog('status', expect=pair.DONE).stdout,
                      [f'  warning: the volume {JOURNAL}'], 'status')
        pair.contains(node.twinlog('metrics', expect=pair.DONE).stdout,
                      [f'_lag_unsafe{{volume="slog0",node="{node.name}"}} 1'],
                      'metrics')
        pair.equal(node.log().count(JOURNAL), 1, 'lines in the log')
    put(both.a)
    for node in both.nodes:
        pair.equal(warning(node), '', 'the warning once the journal is gone')


def test_no_lag():
    """Each node speaks of its own spool."""
    both = spooled.make(without='b', spool_lag=0)
    del both.b.parameters['spool_lag']
    put(both.create().a, (0, journal()))
    pair.equal(warning(both.a), '', 'the warning')
    for node in both.nodes:
        said = node.twinlog('status', expect=pair.DONE).stdout + node.log()
        pair.check('ext4' not in said, said)


def test_kinds():
    node, log = lone_node(), xfs_log()
    finds(node, [XFS_LOG, 'corrupt'], (0, log))
    # Once it has wrapped, it begins in the middle of a record.
    finds(node, [XFS_LOG], (0, b'\0\0\0\1'.ljust(512, b'x') * 511 + log))
    finds(node, None, (0, b'\0\0\0\1'.ljust(512, b'x') * 600))
    finds(node, None, (0, log[:4] + b'x' * 508))
    finds(node, ['an XFS log and an ext4 journal'], (0, log),
          (32 * MIB, journal()))
    finds(node, ['an XFS,', 'fsync'], (0, made_by(['mkfs.xfs', '{}'], SIZE)))
    for kind, words in (('ext4', ['an ext4,', 'fsync']), ('ext3', ['an ext4,']),
                        ('ext2', None)):
        finds(node, words, (0, made_by([f'mkfs.{kind}', '-qF', '{}'])))


def test_partitions():
    """None begins at a whole MiB."""
    node, content = lone_node(), journal()
    for script in ('label: gpt\n2048,1024\n3080,40000\n',
                   'label: dos\n2048,1024\n3080,40000\n',
                   'label: dos\n63,,5\n100,100\n300,100\n3080,40000\n'):
        finds(node, [JOURNAL], (0, table(script)), (3080 * 512, content))
    # The same tables for sectors of 4 KiB.
    gpt = table('label: gpt\n3080,4000\n')
    finds(node, [JOURNAL], (0, gpt[:512]), (4096, gpt[512:1024]),
          (8192, gpt[1024:2048]), (3080 * 4096, content))
    finds(node, [JOURNAL], (0, table('label: dos\n3080,4000\n')),
          (3080 * 4096, content))


def test_zfs():
    """ZFS leaves old signatures in place, and its log holds any data."""
    node, log, content = lone_node(), xfs_log(), journal()
    for old in (log, content):
        finds(node, None, (0, old), (16 * KIB, zfs_label()), (8 * MIB, old))
        # A whole disk gets two partitions; the small one is never written.
        finds(node, None, (0, table('label: gpt\n2048,54M\n,8M\n')), (MIB, old),
              (MIB + 16 * KIB, zfs_label()), (8 * MIB, old), (55 * MIB, log))
    finds(node, [JOURNAL], (0, table('label: gpt\n2048,31M\n,16M\n')),
          (MIB + 16 * KIB, zfs_label()), (32 * MIB, content))


def test_after_a_crash():
    both = spooled.create(size='16M')
    put(both.a, (0, xfs_log()), (12 * MIB, journal()))
    spooled.catch_up(both)
    spooled.crash(both)
    since = len(both.a.log())
    both.start()
    words = ['corrupt', 'xfs_repair', 'e2fsck']
    both.a.says(*words, since=since)
    both.a.says('spool-lag=0', since=since)
    node = pair.wait_for(lambda: next(
        (node for node in both.nodes if node.get('may-promote-restored')),
        None), 'a node may be promoted')
    pair.contains(node.twinlog('status', expect=pair.DONE).stdout,
                  ['--restored', '  repair: ', *words], 'status')
    spooled.refuses(node, words=['--restored', *words])
    answer = node.answer('promote', '--restored')
    pair.contains(answer.stdout + answer.stderr, words, 'promote --restored')
    both.wait_complete(node)
    for node in both.nodes:
        pair.equal(node.get('spool')['repair'], '', 'repair')
        pair.contains(warning(node), ['spool-lag=0'], 'the warning')


if __name__ == '__main__':
    pair.main(test_both_nodes_warn, test_no_lag, test_kinds, test_partitions,
              test_zfs, test_after_a_crash)
