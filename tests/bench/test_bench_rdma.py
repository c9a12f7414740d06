"""RDMA in `twinlog bench`, status, check and metrics, on stand-in cards."""

import contextlib
import json
import os
import re
import shlex
import subprocess

from lib import pair, rdma
from lib.pair import check, contains, equal

BRIEF = ('--depth', '1', '--connections', '1', '--seconds', '0.05')


class Link:
    """A pair, and a card for each end of the measurement."""

    def __init__(self, **parameters):
        fabric = rdma.Fabric()
        self.both = fabric.equip(pair.Pair(size='16M', **parameters)).create()
        self.here, self.there = fabric.card('here'), fabric.card('there')
        self.port = pair.free_port()

    @contextlib.contextmanager
    def answered(self):
        with subprocess.Popen(
                [pair.TWINLOG, 'bench', '--answer', f'127.0.0.1:{self.port}'],
                env={**os.environ, **self.there.variables},
                stdout=subprocess.PIPE,
                preexec_fn=pair.die_with_parent) as process:
            try:
                check(process.stdout.readline(), 'nothing answers')
                yield self
            finally:
                process.kill()

    def text(self, *words):
        self.both.a.wait(clients=0)
        result = pair.run(
            [pair.TWINLOG, '--control', self.both.a.control, 'bench', 'slog0',
             '--overwrite', '--ping', f'127.0.0.1:{self.port}', '--size', '4K',
             *BRIEF, *words], env={**os.environ, **self.here.variables})
        equal((result.returncode, result.stderr), (0, ''), 'bench')
        return result.stdout

    def only_tcp(self, reason):
        result = json.loads(self.text('--json', '--link', '10,25'))
        check(result['link']['bytes-per-second'] > 0, 'the rate of TCP')
        equal(result['rdma'], None, 'RDMA')
        check(re.match(reason, result['rdma-reason']), result['rdma-reason'])
        return result


def test_side_by_side():
    """4 MiB is more than all buffers hold, and than a volume accepts."""
    with Link().answered() as link:
        command = shlex.join([pair.TWINLOG, 'bench', '--overwrite', '--json',
                              '--ping', f'127.0.0.1:{link.port}',
                              '--size', '4K,4M', *BRIEF])
        result = json.loads(pair.run(
            ['nbdkit', '-U', '-', 'memory', '16M', '--run',
             command + ' --socket $unixsocket'],
            env={**os.environ, **link.here.variables}).stdout)
        equal(result['rdma-reason'], '', 'the reason')
        for key in ('link', 'rdma'):
            equal([ping['size'] for ping in result[key]['pings']],
                  [4096, 4 * pair.MIB], key)
            check(result[key]['bytes-per-second'] > 0, key)
        link.there.delay = 2000
        text = link.text()
        row = re.search(r'TCP +RDMA\n.*\n +4 KiB(.*)', text)[1].split()
        check(len(row) == 6 and float(row[3]) > 1900, text)
        pair.wait_for(lambda: link.there.objects == 0, 'all is released')


def test_reasons():
    with Link().answered() as link:
        for card, where in ((link.here, ''),
                            (link.there, '.*on the other machine: ')):
            card.no_memory = 1
            link.only_tcp(where + 'cannot register')
            card.no_memory = 0
            card.fail(rdma.REMOVAL, after=2)
            link.only_tcp('.*(RDMA|device)')
        link.there.absent = 1
        contains(link.text(), ['RDMA was not measured: on the other machine'],
                 'the table')


def test_shown():
    def shown():
        path = os.path.join(pair.make_directory(), 'slog0.conf')
        with open(path, 'w', encoding='utf-8') as file:
            file.writelines(f'{key} = {value}\n'
                            for key, value in a.parameters.items()
                            if value is not None)
        return (a.twinlog('status').stdout
                + re.sub('{.*}', '', a.twinlog('metrics').stdout)
                + pair.run([pair.TWINLOG, 'check', path]).stdout)

    a = Link(rdma='auto', deadline=60).both.a
    pair.wait_for(lambda: a.get('rdma')['device'], 'RDMA', 60)
    contains(shown(), [f'replication:rdma device:{rdma.DEVICE}',
                       'transport:tls', 'rdma_active 1',
                       'rdma_unavailable 0'], 'on RDMA')
    check('not RDMA' not in shown(), 'a warning on RDMA')
    a.card.absent = 1
    a.card.fail(rdma.REMOVAL)
    a.twinlog('verify')  # the fault needs a message
    pair.wait_for(lambda: a.get('rdma')['fallbacks'], 'the fallback', 60)
    contains(shown(), ['replication:tcp (no RDMA: ', 'rdma_active 0',
                       'rdma_unavailable 1', 'rdma_fallbacks_total 1',
                       'uses TCP, not RDMA: '], 'on TCP')


if __name__ == '__main__':
    pair.main(test_side_by_side, test_reasons, test_shown)
