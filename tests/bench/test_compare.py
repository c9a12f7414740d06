"""scripts/bench, a short run: every peer has its figures, nothing stays."""

import os
import re
import shutil

import native
from figures import Figures
from lib import pair

PEERS = ('the pair', 'the pair, through nbdkit', 'the pair, tls=off',
         'memory, Unix socket', 'memory, TCP', 'quorum, through its daemon',
         'quorum, direct')
LINK = ('raw TCP', 'the pair, 128 KiB, depth 4', 'the pair, 128 KiB, depth 16',
        'with tls=off, depth 16', 'resync',
        'resync under writes of 4 KiB, depth 1')
SPOOLS = ('durable writes per second, depth 16',
          'writing the whole spool, MB/s', 'reading it back, MB/s')


def script(*words, expect, environment=None):
    result = pair.run([os.path.join(pair.SOURCE, 'scripts/bench'), *words],
                      env=environment, timeout=220)
    pair.equal(result.returncode, expect,
               f'scripts/bench: {result.stdout[-800:]}{result.stderr}')
    return result


def test_short():
    for program in ('qemu-img', 'qemu-storage-daemon'):
        pair.requires_program(program)
    directory = os.path.join(pair.make_directory(), 'tmp')
    os.mkdir(directory)
    page = os.path.join(pair.make_directory(), 'page.pod')
    shutil.copy(os.path.join(pair.SOURCE, 'man/twinlog-results.pod'), page)
    result = script('--pairs', '1', '--seconds', '0.05', '--pod', page,
                    '--built', pair.BUILD, expect=pair.DONE,
                    environment={**os.environ, 'TMPDIR': directory})
    peers = PEERS
    if 'no iSCSI' not in result.stderr:
        peers += ('iSCSI RAM disk',)
    for size, depth in ((4, 1), (4, 16), (128, 4)):
        for peer in peers:
            pair.check(re.search(
                rf'^ +{size} KiB +{depth} +{peer} +[1-9][0-9]* +[0-9.]+ x$',
                result.stdout, re.M), f'{peer} in {result.stdout}')
    pair.contains(result.stdout, ['other machines of this host took',
                                  "Only the pair's link is encrypted",
                                  "Only twinlog's link is encrypted"],
                  'scripts/bench')
    links = result.stdout.count('Over a link of 1 Gbit/s')
    pair.equal(links, 0 if 'skipped: ' in result.stdout else 2, 'links')
    for row in LINK:
        pair.equal(len(re.findall(rf'^  {row} +[0-9.]+ +[0-9.]+ x$',
                                  result.stdout, re.M)), links,
                   f'{row} in {result.stdout}')
    pair.equal(len(re.findall(
        r'^  both nodes have one( +[0-9.]+ \([-0-9.]+\)){2}$',
        result.stdout, re.M)), 3, f'loads with spools in {result.stdout}')
    pair.equal(len(re.findall(r'^  the disk alone, (?:one|both) +\d\.\d',
                              result.stdout, re.M)), 2,
               f'controls in {result.stdout}')
    pair.equal(len(re.findall(
        r'^  without a spool +[1-9]\d* writes/s +[1-9]\d* us$',
        result.stdout, re.M)), 3, f'rates without a spool in {result.stdout}')
    pair.check(re.search(r'waited for its disk: [0-8]$', result.stdout, re.M),
               f'waits in {result.stdout}')
    for row in SPOOLS:
        pair.check(re.search(rf'^ +{row}( +[1-9]\d*){{2}} +[0-9.]+$',
                             result.stdout, re.M), f'{row} in {result.stdout}')
    pair.check(re.search(r'^  depth 16 +\d\.\d.* at this pair +\d+\.\d',
                         result.stdout, re.M | re.S), f'TLS in {result.stdout}')
    for name in native.MIRRORS:
        pair.equal(len(re.findall(rf'^{name} +\d', result.stdout, re.M)),
                   len(native.DEPTHS), f'{name} in {result.stdout}')
    if links:  # measured, or a line says that it is left out
        pair.contains(result.stdout, ['compress=lz4', 'mptcp=on'],
                      'scripts/bench')
    with open(page) as file:
        between = ''.join(file.read().split('=for comment')[1::2])
    after_peers = result.stdout.split('\nMeanwhile', 1)[1]
    for line in after_peers.splitlines()[1:]:
        if line.startswith(('Load average', 'Meanwhile')):
            pair.check(line not in between, f'{line!r} is in {page}')
        elif not line.startswith(('ok ', 'skipped: ')):
            pair.check(f' {line}'.rstrip() in between, f'{line!r} in {page}')
    pair.equal(os.listdir(directory), [], 'left behind')


def test_stream():
    """Each write that bench-stream counts is on the volume, and no other."""
    for how in ('pages', 'pieces'):
        both = pair.Pair(size='64M').create()
        writes = native.stream(both.a.nbd, how, 128, 0.002).writes
        client = both.a.connect()
        written = sum(any(client.pread(pair.BLOCK, block * pair.BLOCK))
                      for block in range(32 * writes + 8))
        pair.equal(written, 32 * writes, f'blocks written as {how}')
        client.shutdown()
        both.stop()


def test_share():
    """Of 100 values, the 40th and the 61st enclose the median to 95 %."""
    figures = Figures()
    for number in range(1, 101):
        figures.add('base', 200 - number)
        figures.add('ours', (200 - number) * number)
    pair.equal(figures.share('ours', 'base'), (50.5, 40, 61), 'the share')


def test_usage():
    for words in (('--pairs', '0'), ('--seconds', 'x'), ('--built',),
                  ('--pod', '/none'), ('--only', 'x'), ('--fast',)):
        script(*words, expect=pair.USAGE)


if __name__ == '__main__':
    pair.main(test_short, test_stream, test_share, test_usage)
