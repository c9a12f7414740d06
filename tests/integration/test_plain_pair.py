"""The pair of "Plain nbdkit" in README.md, which has no file, arbiter or agent:
what each failure and each clean stop needs, and what the headline says then.
The pool is that of the stand-ins in lib/agents.py.
"""

import os
import re
import signal

from lib import agents, pair, spooled
from lib.pair import DONE, FAILED, REFUSED, USAGE, check, contains, equal

FAILOVER = 'on {}, run: twinlog failover slog0'


def create():
    both = pair.Pair(size='1M', arbiter=False).create()
    spooled.write(both.a, b'1')
    return both


def shows(node, title, action):
    """Wait for the headline's TITLE, and for the end of its ACTION."""
    def is_shown():
        text = node.twinlog('status', expect=DONE).stdout
        return re.match(rf'slog0: {title}( since .*)?\nstatus: .*\n'
                        rf'action: .*{action}\n', text)
    try:
        pair.wait_for(is_shown, f'{node.name}: {title}; {action}', 5)
    except pair.Failure:
        print(node.twinlog('status').stdout)
        raise


def test_peer_is_killed():
    both = create()
    a, b = both.nodes
    for node in both.nodes:
        shows(node, 'primary a, NOT ATTACHED', FAILOVER.format('a'))
    client = a.connect()
    for node in both.nodes:
        shows(node, 'primary a, 2 copies', 'none')
    b.kill()
    write = pair.Waiting(client, b'2').lasts(a.get('deadline-seconds') + 1)
    shows(a, 'NOT SERVED by a',
          'switch it off, and on a, run: twinlog degrade slog0 --fenced')
    a.twinlog('degrade', 'slog0', '--fenced', expect=DONE)
    write.ends()
    spooled.holds(a, b'2')
    shows(a, 'primary a, WITHOUT A STANDBY', 'start the node on b, .*')


def test_primary_is_killed():
    both = create()
    a, b = both.nodes
    a.kill()
    shows(b, 'no contact with a',
          f'only if it is switched off, {FAILOVER.format("b")} --fenced')
    a.start()
    for node in both.nodes:
        shows(node, 'NOT SERVED by a or b', FAILOVER.format('b'))
    spooled.crash(both)
    both.start()
    for node in both.nodes:
        shows(node, 'NOT SERVED by a or b',
              f'{FAILOVER.format("[ab]")} --accept-loss')


def test_secondary_stops():
    both = create()
    a, b = both.nodes
    client = a.connect()
    b.terminate()
    pair.Waiting(client, b'2').ends()
    shows(a, 'primary a, WITHOUT A STANDBY', 'start the node on b, .*')
    b.start()
    both.wait_complete(a)
    a.kill()
    b.twinlog('promote', '--fenced', expect=DONE)
    spooled.holds(b, b'2')


def test_goodbye():
    """Only the primary's answer spares the secondary its saved copy."""
    both = create()
    a, b = both.nodes

    def stops_unsaved():  # on a busy machine, the answer may be late
        b.terminate()
        saved = os.path.exists(f'{b.state}.saved')
        b.start()
        both.wait_complete(a)
        return not saved
    pair.wait_for(stops_unsaved, 'b stops without saving', 60)
    a.pause()
    b.terminate()
    a.kill()
    b.start()
    a.start()
    both.wait_complete(b)
    spooled.holds(b, b'1')


def secondary_first(both):
    both.b.terminate()
    spooled.write(both.a, b'3', 1)
    both.a.terminate()


def primary_first(both):
    spooled.write(both.a, b'3', 1)
    both.a.terminate()
    shows(both.b, 'no contact with a', f'{FAILOVER.format("b")} --fenced')
    both.b.terminate()


def at_once(both):
    spooled.write(both.a, b'3', 1)
    for node in both.nodes:
        node.pause()
        node.signal(signal.SIGTERM)
    for node in both.nodes:
        node.resume()
    equal([node.wait_end() for node in both.nodes], [0, 0], 'exit statuses')


def test_both_stop():
    """Whichever node starts first, the volume resumes without a command."""
    for stop in (secondary_first, primary_first, at_once):
        for order in (1, -1):
            both = create()
            stop(both)
            for node in both.nodes[::order]:
                node.start()
            both.wait_complete(both.a)
            for node in both.nodes:
                shows(node, 'primary a, NOT ATTACHED', FAILOVER.format('a'))
                check('have lost' not in node.log(), node.log())
                pair.wait_for(lambda: not os.path.exists(f'{node.state}.saved'),
                              'the saved copy is removed')
            spooled.holds(both.a, b'1')
            spooled.holds(both.a, b'3', 1)
            both.stop()


# ---- With a pool ----

def boot(machine):
    machine.start_node(machine.node, from_file=False)


def command(machine, verb, *options, expect=DONE):
    return machine.program('twinlog', verb, 'slog0', '--control',
                           machine.node.control, '--search', machine.site.shelf,
                           *options, expect=expect)


def with_a_pool():
    """Machines a and b; a has the pool."""
    site = agents.Site(takeover=None, on_hang=None, arbiter=False)
    for machine in site.nodes:
        os.unlink(machine.config)
        boot(machine)
    a, b = site.nodes
    a.node.wait(connection_state='Connected')
    a.node.twinlog('create', expect=DONE)
    site.pair.wait_complete(a.node)
    a.zpool('import', '-d', site.shelf, 'tank')
    return a, b


def test_failover():
    """The volume's label names the pool."""
    a, b = with_a_pool()
    contains(command(b, 'failover', expect=USAGE), ['the peer is Primary'],
             'beside the primary')
    a.power_cut()
    b.node.wait(connection_state='Connecting')
    contains(command(b, 'failover', expect=USAGE), ['--fenced'],
             'without the peer')
    check(not b.has(), 'an import without --fenced')
    command(b, 'failover', '--fenced')
    check(b.has(), 'no import')


def test_peer_has_rebooted():
    a, b = with_a_pool()
    a.power_cut()
    boot(a)
    b.node.wait(connection_state='Connected')
    command(b, 'failover')
    equal((b.has(), b.node.get('role')), (True, 'Primary'), 'pool and role')


def test_peer_has_the_pool():
    """Only its nbdkit has restarted.  That outweighs --fenced."""
    a, b = with_a_pool()
    a.node.kill()
    boot(a)
    b.node.wait(connection_state='Connected')
    for options in ((), ('--fenced',)):
        contains(command(b, 'failover', *options, expect=FAILED),
                 ['still has it imported'], f'failover {options}')
        equal(b.told('zpool import'), 0, 'imports')
    a.zpool('export', 'tank')
    command(b, 'failover')
    check(b.has(), 'no import')


def test_peer_is_switched_off_later():
    """The refused failover has promoted b, and a has joined it."""
    a, b = with_a_pool()
    a.node.kill()
    boot(a)
    b.node.wait(connection_state='Connected')
    command(b, 'failover', expect=FAILED)
    b.site.pair.wait_complete(b.node)
    a.power_cut()
    command(b, 'failover', '--fenced')
    check(b.has(), 'no import')
    pair.Waiting(b.node.connect(), b'2').ends()


def test_only_the_nodes_crash():
    """The pool still has the writes, so there is no loss to accept."""
    a, b = with_a_pool()
    for machine in (a, b):
        machine.node.kill()
    for machine in (a, b):
        boot(machine)
    a.node.wait(connection_state='Connected')
    contains(command(a, 'failover', '--accept-loss', expect=REFUSED),
             ['still has the pool imported'], 'the refusal')


def test_move():
    """One client stands for the device, which the stand-in does not attach."""
    a, b = with_a_pool()
    clients = [a.node.connect() for _ in range(2)]
    contains(command(a, 'move', expect=FAILED), ['another NBD client'], 'move')
    equal((a.told('zpool export'), a.node.get('role')), (0, 'Primary'),
          'exports and role')
    for client in clients:
        client.shutdown()
    a.node.wait(clients=0)
    contains(command(a, 'move'), ['--take'], 'move')
    command(b, 'move', '--take')
    equal((a.has(), b.has()), (False, True), 'the pool')


if __name__ == '__main__':
    pair.main(test_peer_is_killed, test_primary_is_killed, test_secondary_stops,
              test_goodbye, test_both_stop, test_failover,
              test_peer_has_rebooted, test_peer_has_the_pool,
              test_peer_is_switched_off_later, test_only_the_nodes_crash,
              test_move)
