"""Software RDMA on the replication link of a lab.

TWINLOG_RDMA: the driver, rxe (RoCE, the default) or siw (iWARP).
"""

import json
import os
import re
from pathlib import Path

from lib import pair
from lib.network import PORT
from lib.pair import check, wait_for
from lib.vm import debian
from lib.vm.machines import SLOW
from lib.vm.takeover import status

DRIVER = os.environ.get('TWINLOG_RDMA', 'rxe')
DEVICE = f'{DRIVER}0'
ADD = f'rdma link add {DEVICE} type {DRIVER} netdev eth0'
REMOVE = f'rdma link del {DEVICE}'


def install(machine):
    """The modules, libraries and tools.  Nothing is loaded."""
    archive = Path(machine.lab.path(f'{machine.name}.rdma'))
    debian.outside(Path(pair.SOURCE, 'tests/vm/rdma-files'),
                   machine.text('uname -r'), archive)
    machine.run('tar -C / -x && depmod', data=archive.read_bytes())


def devices(lab):
    return [status(machine)['rdma']['device'] for machine in lab.nodes]


def await_rdma(lab):
    wait_for(lambda: devices(lab) == [DEVICE] * 2, 'both nodes use RDMA',
             SLOW / 4, 0.5)


def await_tcp(lab):
    wait_for(lambda: not any(devices(lab)), 'no node uses RDMA', SLOW / 4, 0.5)


def session(lab):
    """The values that a fallback to TCP must not change."""
    return [(now['role'], now['view']['number'],
             {key: now['counters'][key]
              for key in ('connections', 'resyncs', 'promotions', 'failed')})
            for now in map(status, lab.nodes)]


def kernel_is_sound(machine):
    said = machine.text('dmesg')
    check(not re.search('WARNING: CPU|BUG|Oops', said), said[-4000:])


class Fabric:
    """Counts and drops packets on the lab's cable.  All TCP and UDP beside the
    replication port is RDMA's."""

    def __init__(self, lab):
        pair.requires_program('nft')
        self.lab = lab
        self.nft(f'''table bridge fabric {{
            counter by_tcp {{ }}
            counter by_rdma {{ }}
            chain faults {{ }}
            chain cable {{
                type filter hook forward priority 0
                iifname != "cable-*" accept
                tcp sport {PORT} counter name by_tcp accept
                tcp dport {PORT} counter name by_tcp accept
                meta l4proto != {{ tcp, udp }} accept
                jump faults
                counter name by_rdma
            }}
        }}''')

    def nft(self, *words):
        return self.lab.space.run('nft', *words).stdout

    def drop(self, which=''):
        """RDMA's packets: all, or those that match this nft expression."""
        self.nft(f'add rule bridge fabric faults {which} drop')

    def repair(self):
        self.nft('flush chain bridge fabric faults')

    def take_counts(self):
        """The bytes by TCP and by RDMA since the last call."""
        items = json.loads(self.nft('-j', 'reset counters'))['nftables']
        return [item['counter']['bytes'] for item in items if 'counter' in item]

    def carries(self, work):
        """WORK returns how many bytes it replicated, and RDMA has carried
        them.  It is repeated if a slow host has caused a fallback."""
        for _ in range(4):
            await_rdma(self.lab)
            self.take_counts()
            least = work()
            tcp, rdma = self.take_counts()
            said = f'{least} bytes replicated; {rdma} by RDMA, {tcp} by TCP'
            if rdma >= least > 100 * tcp:
                return said
            print(f'  once more: {said}', flush=True)
        raise pair.Failure(said)
