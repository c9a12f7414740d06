"""twinlog maintenance: "Planned maintenance" in twinlog-guide(7)."""

import json

from lib import agents, pair, printed
from lib.agents import WAIT
from lib.pair import check, contains, equal, wait_for

RECORD = 'var/lib/twinlog/slog0.maintenance'


def twinlog(machine, *words, expect=pair.DONE):
    return machine.program('twinlog', *words, '--control',
                           machine.node.control, expect=expect)


def state(machine):
    return machine.node.get('service')['maintenance']


def test_recipe():
    """The order of either machine outlasts a crash, which is taken over."""
    site = agents.Site().start()
    a, b = site.nodes
    begin, end = (example.split()[1:] for example in printed.examples(
        'twinlog-guide', 'Planned maintenance'))
    for wrong in ('30', 'on', '25h', '0s', '2x'):
        contains(twinlog(a, 'maintenance', wrong, expect=pair.USAGE),
                 ['such as 30m'], f'the refusal of {wrong}')
    equal(twinlog(a, 'maintenance'), 'maintenance is off\n', 'the state')
    contains(twinlog(b, *begin), ['until', 'on both machines'], 'the answer')
    check(state(a)['peer'] and 7100 < state(a)['seconds'] <= 7200, state(a))

    a.power_cut()
    b.serves()
    contains(twinlog(b, 'maintenance', 'slog0'), ['1:5', 'is not connected'],
             'the state without the peer')
    said = twinlog(b, *end, expect=pair.FAILED)
    contains(said, ['off on this machine', 'when it returns'], 'the answer')
    equal(said.count('\n'), 1, 'lines')
    b.stop_agent()
    contains(twinlog(b, *begin, expect=pair.FAILED), ['nothing was changed'],
             'the answer without an agent')

    a.follow()
    wait_for(lambda: json.loads(a.read(RECORD))['estimated'], 'the recall',
             WAIT)
    check(json.loads(a.read(RECORD))['seconds'] > 7000, 'the time is lost')
    b.follow()
    a.node.start()
    wait_for(lambda: a.node.get('service')['clients']['state'] == 'standby'
             and not state(a), 'the older order ends', WAIT)
    equal(state(b), None, "b's state")
    twinlog(a, 'maintenance', '3s')
    wait_for(lambda: not state(a) and not state(b), 'the expiry', WAIT)


if __name__ == '__main__':
    pair.main(test_recipe)
