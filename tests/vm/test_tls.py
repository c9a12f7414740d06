"""TLS in the kernel: a pool's log moves to it under load, and loses nothing at
a power cut.  And what it costs, beside GnuTLS and a plain mirror.

TWINLOG_ROUNDS: of the measurement (1).
"""

import json
import os
import statistics

from lib import keys, pair
from lib.pair import equal
from lib.vm import storage
from lib.vm.machines import SLOW, Lab

ROUNDS = int(os.environ.get('TWINLOG_ROUNDS', '1'))
KEYS = '/etc/keys.psk'
KINDS = {'plain': 'tls=off', 'gnutls': 'tls-kernel=off', 'kernel': ''}


def new_lab():
    lab = Lab().start()
    with open(keys.psk(), 'rb') as file:
        content = file.read()
    for machine in lab.nodes:
        machine.run(f'umask 077; cat >{KEYS}; : >/etc/node.conf', data=content)
    return lab


def status(machine, volume=storage.VOLUME):
    return json.loads(storage.twinlog(machine, f'status {volume} --json'))


def await_tls(lab, kernel):
    def reached(machine):
        now = status(machine)
        return (now['transport'], now['tls']['kernel'], now['trouble'],
                now['connection-state']) == ('tls', kernel, '', 'Connected')
    pair.wait_for(lambda: all(map(reached, lab.nodes)), 'TLS', SLOW, 0.5)


def test_pool():
    lab = new_lab()
    storage.create_pair(lab, config='/etc/node.conf', deadline=20)
    storage.attach(lab.a)
    storage.create_pool(lab.a)
    storage.write_files(lab.a, 'load')
    lab.a.run('modprobe tls')  # one of both is not enough
    for machine in lab.nodes:
        machine.run(f'echo tls-psk={KEYS} >/etc/node.conf && twinlog reload')
    await_tls(lab, kernel=False)
    lab.b.run('modprobe tls && twinlog reload')
    await_tls(lab, kernel=True)
    storage.more_files(lab.a, 'with TLS in the kernel')
    for machine in lab.nodes:
        machine.run("grep '^TlsCurrRxSw.*[1-9]' /proc/net/tls_stat")
    storage.twinlog(lab.a, 'verify')
    equal(status(lab.a)['view']['number'], 1, 'view')
    lab.a.power_cut()
    storage.fail_over(lab.b)
    storage.nothing_is_lost(lab.b)


def start_volume(lab, volume, port):
    hosts = {name: f'{address.split(":")[0]}:{port}'
             for name, address in storage.ADDRESSES.items()}
    for machine in lab.nodes:
        machine.run(f'modprobe tls; nbdkit -U /run/{volume}.sock twinlog 32M'
                    f' name={volume} node={machine.name} deadline=30'
                    f' listen={hosts[machine.name]} tls-psk={KEYS}'
                    f' peer={hosts[lab.other(machine).name]} {KINDS[volume]}'
                    f' >/var/log/{volume} 2>&1')
    storage.twinlog(lab.a, f'wait {volume} --for Connected --timeout {SLOW}')
    storage.twinlog(lab.a, f'create {volume}')
    equal(status(lab.a, volume)['tls']['kernel'], volume == 'kernel', 'kernel')


def test_cost():
    lab = new_lab()
    for port, volume in enumerate(KINDS, 10811):
        start_volume(lab, volume, port)
    for size, depth in (('4K', 1), ('128K', 4)):
        rates = {volume: [] for volume in KINDS}
        for volume in ROUNDS * list(KINDS):
            rows = json.loads(storage.twinlog(
                lab.a, f'bench --uri nbd+unix:///?socket=/run/twinlog/{volume}'
                f'.nbd --overwrite --json --size {size} --depth {depth}'
                ' --connections 1 --seconds 1'))['rows']
            rates[volume] += [row['iops'] for row in rows
                              if row['pattern'] == 'writes']
        rates = {volume: statistics.median(rates[volume]) for volume in KINDS}
        print(f'{size}, {depth} in flight:', *(
            f' {volume} {rate:.0f} ({rate / rates["plain"]:.2f} x)'
            for volume, rate in rates.items()), flush=True)
    for volume in KINDS:
        storage.twinlog(lab.a, f'verify {volume}')
        equal(status(lab.a, volume)['counters']['failed'], 0, 'failed requests')


if __name__ == '__main__':
    pair.main(test_pool, test_cost)
