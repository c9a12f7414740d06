"""The pair of "Plain nbdkit" in README.md, on a site with whole disks.  Every
command is read from there, and only the size differs.
"""

import json
import re
import shlex
import time

from lib import printed
from lib.pair import check, equal, wait_for
from lib.vm import debian, storage, takeover
from lib.vm.machines import SLOW
from lib.vm.site import Site

SECTION = 'Plain nbdkit'
# As in a login, which a shutdown ends before it unmounts anything.
LOGIN = 'systemd-run --quiet --scope --property=SendSIGHUP=yes'


class PlainPair:
    """As in the README's table, `alpha` is the current primary."""

    def __init__(self):
        self.site = site = Site(memory=1024)
        site.boot_servers(debian.package())
        self.alpha, self.beta = site.nodes
        self.table = printed.readme_table(SECTION)
        self.writers = 0
        recipe = printed.readme(SECTION)[0].replace('8G', f'{storage.SIZE}M')
        on_b, on_a, self.failover = (part.splitlines()[1:]
                                     for part in recipe.split('# on ')[1:])
        self.nbdkit = {site.b: on_b[0], site.a: on_a[0]}
        self.nbd_client, = (line for line in on_a if 'nbd-client' in line)
        # Beta is running, and so does not learn of the partitions.
        takeover.without_zed(
            site.a, f'zpool create -o ashift=12 tank raidz1 {takeover.disks()}')
        site.a.run('zfs create tank/data')
        for machine, lines in ((site.b, on_b), (site.a, on_a)):
            self.start_node(machine)
            for line in lines[1:]:
                machine.run(line)
            machine.run('sync -f /etc')

    def start_node(self, machine):
        machine.run(f'{LOGIN} {self.nbdkit[machine]}')

    def boot(self, *machines):
        for machine in machines:
            if not machine.is_on():
                machine.switch_on()
        for machine in machines:
            machine.wait_up()
            self.start_node(machine)

    def swap(self):
        self.alpha, self.beta = self.beta, self.alpha

    def commands(self, event):
        """Each (machine, command) in the table's row of EVENT."""
        return [(self.alpha if name == 'alpha' else self.beta, command)
                for name, command
                in re.findall(r'on (\w+) `(.*?)`', self.table[event])]

    def type(self, machine, command):
        began = time.monotonic()
        said = machine.text(f'{command} 2>&1')
        print(f'{machine.name}# {command}\n{said}\n'
              f'({time.monotonic() - began:.1f} s)', flush=True)
        return said

    def follow(self, event):
        """Type the row's one command, once the status advises it."""
        (machine, command), = self.commands(event)
        advice = command.replace('twinlog-failover', 'twinlog failover')
        self.await_action(machine, f'run: {advice}')
        self.type(machine, command)

    def await_action(self, machine, end):
        def action():
            status = json.loads(machine.text('twinlog status --json'))
            return status['headline']['action-text']
        wait_for(lambda: action().endswith(end) if end else not action(),
                 f'the action on {machine.name} is {end!r}', SLOW / 4, 0.5)

    def write(self):
        """The files are in the log alone, until the pool leaves."""
        self.writers += 1
        self.alpha.run(f'echo 3600 >{storage.PARAMETERS}/zfs_txg_timeout')
        self.alpha.write_files(f'writer{self.writers}-', 10)

    def stop_writing(self):
        self.alpha.run('systemctl stop load')

    def reboot(self, machine):
        """Until it has reset."""
        began, resets = time.monotonic(), machine.resets
        machine.spawn('systemctl reboot', '/dev/null')
        wait_for(lambda: machine.resets > resets, f'{machine.name} reboots',
                 SLOW, 0.1)
        print(f'{machine.name} rebooted in {time.monotonic() - began:.0f} s')

    def check_log(self):
        """The pool uses its log, which has had no error."""
        said = self.alpha.text('zpool status -p tank')
        equal(said.split('logs')[1].split()[1:5], ['ONLINE', '0', '0', '0'],
              f'state and errors of the log in {said}')
        check(storage.pool_is_healthy(self.alpha), 'the pool is healthy')

    def check_served(self):
        self.check_log()
        count = storage.nothing_is_lost(self.alpha)
        print(f'{self.alpha.name} has all {count} acknowledged files')

    def await_two_copies(self):
        storage.await_pair(self.alpha)
        for machine in self.site.nodes:
            self.await_action(machine, '')

    def move(self):
        """The new primary uses nbd-client again, as at first."""
        give, take = self.commands('a planned move, or a failback')
        printed_half = self.type(*give).rpartition('machine: ')[2]
        equal(shlex.split(printed_half), take[1].split(), 'the second half')
        self.swap()
        equal(self.beta.run(self.nbd_client, may_fail=True).status, 1,
              'status of nbd-client on the secondary')
        self.alpha.run(f'{self.nbd_client} && udevadm settle')
        self.type(*take)
        check(' /dev/nbd0 ' in self.alpha.text('zpool status -P tank'),
              'the log is the device of nbd-client')
        self.check_served()

    def fail_over(self, advised=True):
        """Alpha is off."""
        equal([command for _, command in self.commands('alpha dies')],
              self.failover, 'the table and the lines')
        if advised:
            self.follow('alpha dies')
        else:
            self.type(self.beta, self.failover[0])
        self.swap()
        self.check_served()
