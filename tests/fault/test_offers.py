"""The standby reports whether it would serve exports and unlock datasets."""

import functools
import json
import os

from lib import pair
from lib.agents import KSTAT
from lib.listed import dataset, has_datasets
from lib.pair import equal
from lib.verdicts import prepared, run_check


def standby_offers(a, b, serves_some, unlocks=None):
    """Returns the findings of both machines."""
    answer = json.loads(run_check(a, '--json').stdout)['takeover']
    found = b.node.get('machine')['inspection']
    equal((found.get('serves-some'), found.get('unlocks')),
          (serves_some, unlocks), f'serves-some and unlocks with {answer}')
    return [finding['reason']
            for finding in answer['problems'] + answer['warnings']]


def test_serves_some():
    a, b = prepared().start().nodes
    offers = functools.partial(standby_offers, a, b)

    def total():
        return a.node.get('machine')['requirements']['total']

    typed = dataset('tank/p', 'on', 'tank/p', 'prompt')
    has_datasets(a, dataset('tank/x'))
    offers(None)
    has_datasets(a, typed)
    offers(False)
    before = total()
    has_datasets(a, typed, *(dataset(f'tank/d{n}', 'on') for n in range(19)))
    offers(True)
    equal(total(), before + 1, 'the number of requirements')

    has_datasets(a, dataset('tank/x', 'on', point='/srv/x'))
    obstacle = b.write('srv', '')
    offers(False)
    os.unlink(obstacle)
    offers(True)

    has_datasets(a, dataset('tank/x'), dataset('tank/n', canmount='noauto'))
    a.write('etc/exports', '/tank/x 192.0.2.1(rw) 192.0.2.2(rw)\n/tank/n *\n')
    b.write('etc/exports', '/tank/n *\n')
    offers(False)
    b.write('etc/exports', '/tank/x 192.0.2.1(rw)\n')
    offers(True)

    a.write('etc/exports', '')
    a.write('etc/key', 'c0ffee\n')
    has_datasets(a, dataset('tank/s', 'off', 'tank/s', 'file:///etc/key'),
                 dataset('tank/s/data', 'on', 'tank/s'))
    offers(False)
    a.write(f'{KSTAT}/tank/state', 'SUSPENDED\n')
    b.write('etc/key', 'c0ffee\n')
    offers(True)


def test_unlocks():
    a, b = prepared().start().nodes
    offers = functools.partial(standby_offers, a, b)

    def locked(name, location, share='off'):
        return dataset(name, share, name, location, mounted='no',
                       key='unavailable')

    secret = locked('tank/s', 'file:///etc/key', 'on')
    has_datasets(a, secret)
    findings = offers(False, False)
    equal(findings, ['extra-mount'], 'the findings')
    key = b.write('etc/key', 'c0ffee\n')
    equal(offers(True, True), findings, 'the findings')
    a.write('etc/key', 'wrong\n')
    offers(True, True)
    a.write('etc/key', 'decade\n')  # ZFS accepts it
    offers(False, False)
    a.write('etc/key', 'c0ffee\n')
    offers(True, False)
    os.unlink(a.root / 'etc/key')
    for location in ('prompt', 'https://keys.example/key'):
        has_datasets(a, locked('tank/o', location), secret)
        offers(True, False)

    # The export of a locked dataset's mount point does not serve its parent.
    has_datasets(a, locked('tank/s', 'file:///etc/key'))
    for machine in (a, b):
        machine.write('etc/exports', '/tank/s/data *(rw)\n')
    a.write('proc/self/mounts', 'tank /tank zfs rw 0 0\n')
    offers(True, True)
    os.chmod(key, 0o600)
    equal(offers(False, False), findings, 'the findings')
    os.unlink(key)
    os.mkfifo(key)
    offers(False, False)


def cpu(machine):
    """Of the agent's jobs, in clock ticks."""
    with open(f'/proc/{machine.agent.pid}/stat') as stat:
        return sum(map(int, stat.read().rpartition(')')[2].split()[13:15]))


def test_cost():
    """No inspection multiplies the datasets with the clients or the exports."""
    site = prepared().start()
    names = [f'tank/home/{n}' for n in range(2000)]
    has_datasets(site.a, *map(dataset, ['tank/home', *names]))

    def cost(lines):
        text = ''.join(lines)
        for machine in site.nodes:
            machine.write('etc/exports', text)
        pair.wait_for(lambda: run_check(site.a).returncode == 0, 'ready', 200)
        before = [cpu(machine) for machine in site.nodes]
        run_check(site.a)
        return [cpu(one) - was for one, was in zip(site.nodes, before)]

    plain = cost(f'/{name} 10.0.0.7(rw)\n' for name in names)
    for lines in ((f'/tank/home 10.0.{n}.7(rw,crossmnt)\n' for n in range(200)),
                  (f'/tank/home 10.{n // 250}.{n % 250}.0/24(rw)\n'
                   for n in range(4000))):
        costs = cost(lines)
        print(f'  {costs} ticks after {plain}', flush=True)
        pair.check(max(costs) < 3 * max(plain) + 20, 'the cost has multiplied')


if __name__ == '__main__':
    pair.main(test_serves_some, test_unlocks, test_cost)
