"""The commands and the agent find every volume of the machine, and a volume in
an unknown state forbids a reset and a power-off.
"""

import json
import os

from lib import pair
from lib.agents import WAIT, Site

POWER = 'echo power >>$TWINLOG_SYSROOT/told'


def only_copy(machine, from_file=True, **parameters):
    node = pair.Pair(size='1M', volume='slog1', **parameters).a
    machine.start_node(node, from_file)
    node.twinlog('create', '--alone', expect=pair.DONE)
    return node


def test_commands():
    machine = Site().a
    name = machine.start_node(machine.node)
    text = machine.read(name)
    machine.program('twinlog', 'reload', 'slog0')
    moved = text.replace('node.ctl', 'other.ctl')
    machine.write(name, moved)
    pair.contains(machine.program('twinlog', 'check', machine.config,
                                  expect=None), ['The node runs'], 'check')
    for edited in (text, moved, 'nonsense\n', 'name = other\n', None):
        if edited:
            machine.write(name, edited)
        else:
            os.unlink(machine.config)
        for words in (['status'], ['status', 'slog0'], ['metrics', 'slog0']):
            pair.contains(machine.program('twinlog', *words), ['slog0'],
                          f'{words} with {edited!r}')
    registration = machine.root / 'run/twinlog/slog0@a.node'
    registration.unlink()
    pair.wait_for(registration.exists, 'the node registers again', WAIT)
    machine.node.terminate()
    pair.equal(os.listdir(machine.root / 'run/twinlog'), [], 'what is left')

    machine.node.start()  # not registered, like an earlier release
    machine.write(name, 'bogus = 1\n' + text)
    machine.program('twinlog', 'status', 'slog0')


def test_no_volume_named():
    """The only socket in /run/twinlog goes before those of control=."""
    machine = Site().a
    only_copy(machine)
    node = machine.node
    machine.start_node(node)
    machine.program('twinlog', 'reload', expect=pair.USAGE)
    node.terminate()
    node.control = f'{machine.root}/run/twinlog/slog0.ctl'
    node.parameters['control'] = node.control
    machine.start_node(node)
    machine.program('twinlog', 'reload')
    status = json.loads(machine.program('twinlog', 'status', '--json'))
    pair.equal(status['name'], 'slog0', 'the volume')
    pair.contains(machine.program('twinlog', 'status'), ['slog0', 'slog1'],
                  'the status for people')


def test_restart_with_another_socket():
    site = Site().start()
    node = site.b.node
    node.terminate()
    node.control = node.parameters['control'] = node.path('other.ctl')
    site.b.start_node(node)
    site.settle(site.a)


def holds_back(site):
    """Machine a is fenced, and only another volume keeps it from a reset."""
    site.a.node.kill()
    site.b.serves()
    site.a.node.start()
    site.pair.wait_complete(site.b.node, WAIT)
    site.a.node.wait(WAIT, next_reason='only-copy')
    pair.check(not site.a.was_reset(), 'the machine was reset')


def test_no_reset():
    """Each obstacle begins before the last one ends."""
    site = Site(deadline=3).start()
    machine = site.a
    node = only_copy(machine)
    os.unlink(machine.root / 'etc/twinlog/slog1.conf')
    holds_back(site)
    node.pause()
    os.unlink(node.control)
    machine.says('unknown: slog1 (no answer')
    stray = machine.write('etc/twinlog/stray.conf', 'nonsense\n')
    node.kill()
    machine.says(f'unknown: stray ({stray} is unusable)')
    pair.check(not machine.was_reset(), 'the machine was reset')
    os.unlink(stray)
    pair.wait_for(machine.was_reset, 'the reset', WAIT)


def test_kept_ram_without_a_file():
    site = Site(deadline=3).start()
    node = only_copy(site.a, False, store=pair.make_directory('/dev/shm'))
    node.kill()
    holds_back(site)
    os.unlink(node.parameters['store'])
    pair.wait_for(site.a.was_reset, 'the reset', WAIT)


def test_no_power_off():
    site = Site(deadline=3, takeover=POWER).start()
    machine = site.b

    def check_names(text):
        pair.contains(machine.program('twinlog', 'check', machine.config,
                                      expect=pair.FAILED),
                      [f'forbids powering the peer off: {text}'], 'check')
    only_copy(machine).terminate()
    check_names('slog1;')
    stray = machine.write('etc/twinlog/slog1.conf', '')
    check_names(f'slog1 ({stray} is unusable)')
    site.a.power_cut()
    machine.says(stray)
    pair.equal(machine.told('power'), 0, 'power commands')
    os.unlink(stray)
    machine.serves()


def test_check_names_the_unknown():
    machine = Site().a
    run = machine.root / 'run/twinlog'

    def check():
        return machine.program('twinlog', 'check', machine.config, expect=None)
    pair.check('unknown state' not in check(), 'a warning without a cause')
    run.rmdir()
    run.touch()
    pair.contains(check(), [f'cannot list {run}'], 'no directory')
    run.unlink()
    run.mkdir()
    (run / 'loop.ctl').symlink_to('loop.ctl')
    pair.contains(check(), ['loop (no answer'], 'a socket that fails')
    for number in range(70):
        (run / f'v{number}.ctl').touch()
    pair.contains(check(), ['too many volumes'], 'many volumes')


if __name__ == '__main__':
    pair.main(test_commands, test_restart_with_another_socket, test_no_reset,
              test_kept_ram_without_a_file, test_no_power_off,
              test_check_names_the_unknown, test_no_volume_named)
