"""A takeover uses the settings with which the node runs, as far as root's file
has confirmed them; and the arbiter's command runs as the node's user.
"""

import json
import os
import sys
from pathlib import Path

from lib import confine, pair
from lib.agents import WAIT, Site

FILE = 'etc/twinlog/slog0.conf'
POWER = 'echo right-power >>$TWINLOG_SYSROOT/told'
ASK = '''import socket, sys
node = socket.socket(socket.AF_UNIX)
node.connect('node.ctl')
node.sendall(sys.argv[1].encode() + b'\\n')
print(node.makefile().readline())
'''


def edit(machine, old, new):
    pair.contains(machine.read(FILE), [old], 'the file')
    machine.write(FILE, machine.read(FILE).replace(old, new))


def test_edited_file():
    """Even for an agent that starts after the edit."""
    site = Site(deadline=3, takeover=POWER).start()
    site.b.stop_agent()
    edit(site.b, 'right-power', 'wrong-power')
    edit(site.b, 'node.ctl', 'other.ctl\nwatch-link = missing0')
    edit(site.b, site.b.node.parameters['arbiter'], 'false')
    site.b.follow()
    pair.wait_for(lambda: 'file has: arbiter, takeover, watch-link'
                  in str(site.b.node.get('takeover-warnings')),
                  'the status names the edits', WAIT)
    pair.check(not site.b.node.get('machine')['link-down'], 'a link is down')
    site.a.power_cut()
    site.b.serves()
    pair.equal((site.b.told('right-power'), site.b.told('wrong-power')), (1, 0),
               'power commands')


def test_removed_file():
    site = Site(deadline=3).start()
    site.a.stop_agent()
    os.unlink(site.a.config)
    site.a.follow()
    site.a.program('twinlog-arbiter-seed', 'slog0')
    site.b.stop_agent()
    os.unlink(site.b.config)
    site.b.follow()
    site.a.power_cut()
    site.b.serves()


def test_unconfirmed_command():
    """Root runs neither the node's command nor the file's if they differ."""
    site = Site(deadline=3, takeover=POWER)
    edit(site.b, 'right-power', 'wrong-power')
    site.start()
    site.a.node.wait(WAIT, takeover_reason='bad-file')
    site.a.power_cut()
    site.b.says('its file lacks that command')
    pair.equal(site.b.told('-power'), 0, 'power commands')
    site.b.run('failover', '--fence', 'true')
    pair.check(site.b.has(), 'the advice does not import the pool')


def test_command_in_doubt():
    """Not even root's record makes half of a power command a fence."""
    site = Site(deadline=2, takeover=POWER).start()
    site.b.stop_agent()
    edit(site.b, POWER, f'{POWER} ; false')
    site.b.follow()
    for machine in site.nodes:
        machine.node.wait(WAIT, takeover_reason='no-power-command')
    site.a.power_cut()
    site.b.says('its file lacks that command')
    pair.equal(site.b.told('-power'), 0, 'power commands')


def test_notify():
    machine = Site(takeover='off', notify='echo twinlog-failover first').a

    def runs(word):
        pair.equal(machine.program('twinlog-unit', 'failover', machine.config),
                   f'twinlog-failover {word}\n', 'the command')
    machine.start_node(machine.node)
    machine.program('twinlog-unit', 'record', machine.config)
    edit(machine, 'first', 'second')
    runs('first')
    machine.program('twinlog', 'reload', 'slog0')
    os.unlink(machine.config)
    runs('second')


def test_services():
    """The start gets as far as the interface, which no machine has."""
    machine = Site(serve_address='127.0.0.9/8 missing0').a
    machine.node.start()
    machine.program('twinlog-unit', 'record', machine.config)
    for text in ('', 'nonsense\n'):
        machine.write(FILE, text)
        pair.contains(machine.program('twinlog-serve', 'start-address',
                                      machine.config, expect=pair.FAILED),
                      ['as it was before', 'no interface missing0'], 'start')


def test_status_group_sees_no_command():
    pair.requires_root()
    node = pair.Pair(status_group=4242, notify='true secret').a.start()
    request = {'command': 'status', 'settings': True}
    pair.equal(node.ask(request)['node']['settings']['notify'], 'true secret',
               'what root gets')
    os.chmod(node.directory, 0o755)
    answer = pair.run([*confine.as_user(4242), sys.executable, '-c', ASK,
                       json.dumps(request)], cwd=node.directory)
    pair.contains(answer.stdout, ['"role"'], f'the status: {answer.stderr}')
    pair.check('secret' not in answer.stdout, 'the group sees a command')


def test_user_of_the_arbiter():
    if not confine.ON:
        pair.skip('the nodes are not confined')
    directory = pair.nodes_directory()
    users = Path(directory, 'users')
    arbiter = Path(directory, 'twinlog-arbiter-disk')  # a name earns no trust
    arbiter.write_text(f'#!/bin/sh\n[ -z "$TWINLOG_SYSROOT" ] || id -u'
                       f' >>{users}\nexec {pair.ARBITER} {directory} "$@"\n')
    arbiter.chmod(0o755)
    site = Site(deadline=5, arbiter=str(arbiter))
    machine = site.b

    def ran_as_user(what):
        pair.equal(set(users.read_text().split()), {str(confine.USER)}, what)
        users.unlink()

    def commands(when):
        for words in (('twinlog', 'check', machine.config),
                      ('twinlog', 'arbiter', 'status', 'slog0'),
                      ('twinlog', 'arbiter', 'test', 'slog0', '--rounds=1'),
                      ('twinlog-arbiter-seed', 'slog0')):
            machine.program(*words, expect=None)
            ran_as_user(f'users of {words} {when}')
    site.pair.start()
    commands('before create')
    machine.follow()
    pair.wait_for(lambda: users.exists() and users.read_text(),
                  'the agent asks', WAIT)
    machine.stop_agent()
    machine.node.kill()
    ran_as_user('users of the agent')
    commands('after the node has exited')

    machine.power_cut()
    machine.write('bin/systemctl', '#!/bin/sh\n'
                  'echo User=nobody; echo UnitFileState=enabled\n')
    edit(machine, str(arbiter), 'sh -c "id -un >&2; exit 2"')
    pair.contains(machine.program('twinlog', 'check', machine.config,
                                  expect=pair.FAILED), [': nobody'],
                  'the user after a reboot')


def test_user_after_nbdkit_u():
    """Root has made the socket, which is no reason to stay root."""
    if not confine.ON:
        pair.skip('the nodes are not confined')
    machine = Site(takeover='off', lock='off',
                   arbiter='sh -c "echo user-$(id -u) >&2; exit 2"').a
    node = machine.node
    words = node.arguments()
    node.spawn(['nbdkit', '-u', str(confine.USER),
                *words[words.index('nbdkit') + 1:]])
    node.wait_up()

    def check():
        return machine.program('twinlog', 'check', machine.config,
                               expect=pair.FAILED)
    pair.contains(check(), [f'user-{confine.USER}'], 'check')
    node.pause()
    said = check()
    node.kill()
    pair.check('user-0' not in said, 'the arbiter has run as root')
    pair.contains(said, ["arbiter's command is unknown"], 'check')


if __name__ == '__main__':
    pair.main(test_edited_file, test_removed_file, test_unconfirmed_command,
              test_command_in_doubt, test_notify, test_services,
              test_status_group_sees_no_command,
              test_user_of_the_arbiter, test_user_after_nbdkit_u)
