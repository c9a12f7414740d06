"""A rolling restart with a new size=, by the agents: rule W11."""

from lib import agents, pair
from lib.pair import MIB, check, equal

FILE = 'etc/twinlog/slog0.conf'


def start(**parameters):
    site = agents.Site(**parameters).start()
    for machine in site.nodes:
        machine.node.parameters['size'] = '2M'
        machine.write(FILE, machine.read(FILE).replace('= 1M', '= 2M'))
    return site


def stop(machine):
    """As the units do."""
    machine.run('pools leave')
    machine.stop_agent()
    machine.node.terminate()


def resize(site, first):
    second = site.other(first)
    stop(first)
    check(second.node.get('mark')['drained'], 'drained before a copy has gone')
    first.boot()
    equal(first.node.get('size'), 2 * MIB, 'size after the first restart')
    second.serves()
    stop(second)
    site.blank_log()
    second.boot()
    site.settle(second)
    pair.wait_for(lambda: site.logs() == ['ONLINE'], 'the log is renewed', 60)
    equal(second.node.get('size'), 2 * MIB, 'size after the second restart')
    for machine in site.nodes:
        check(not machine.was_reset(), f'{machine.name} was reset')
        equal(machine.told('power'), 0, f'power commands of {machine.name}')


def test_secondary_first():
    site = start(spool=True, takeover=agents.POWER)
    resize(site, site.b)


def test_primary_first():
    site = start()
    resize(site, site.a)


def test_offline_refused():
    site = start()
    site.a.write('fail-offline', '')
    stop(site.b)
    site.b.boot()
    site.settle(site.a)
    equal(site.b.node.get('size'), MIB, 'size')
    equal(site.logs(), ['ONLINE'], 'the logs')


if __name__ == '__main__':
    pair.main(test_secondary_first, test_primary_first, test_offline_refused)
