"""A pair under NFS load that changes to write-through, and loses both machines.

ZFS commits no transaction group by itself here, so the last acknowledged
records are only in the intent log.
"""

import time

from lib.pair import check, equal, wait_for
from lib.vm import storage, takeover
from lib.vm.machines import SLOW
from lib.vm.site import Site
from lib.vm.storage import VOLUME
from lib.vm.takeover import TOOK_OVER

ACCEPT = f'twinlog failover {VOLUME} --accept-loss'

# Lines of the journal.
BEGINS = r'changing to write-through'
DRAINED = r'the volume is drained'
UNDRAINED = r'the volume takes writes again'
ENDED = r'write-through has ended'
REFUSES = r'both nodes have lost the synchronous writes'


def state(machine):
    return takeover.status(machine)['write-through']


def switch(machine, words):
    return storage.twinlog(machine, f'write-through {VOLUME} {words}')


def txg(machine):
    """The number of the open transaction group."""
    return int(machine.text('tail -n 1 /proc/spl/kstat/zfs/tank/txgs')
               .split()[0])


def hold_txgs(machine):
    machine.write('/etc/modprobe.d/txg.conf',
                  'options zfs zfs_txg_timeout=3600\n')
    machine.run(f'echo 3600 >{storage.PARAMETERS}/zfs_txg_timeout')


class Service(takeover.Service):

    def say(self, text):
        print(f'{self.name}: {text}', flush=True)

    def await_write_through(self):
        takeover.await_state(self.active, 'WriteThrough')
        equal({log[0] for log in storage.logs_of_pool(self.active)},
              {'OFFLINE'}, 'states of the logs')

    def fill_intent_log(self):
        """Until each writer has a record that no transaction group has."""
        def filled():
            before = txg(self.active)
            self.load.await_progress()
            return txg(self.active) == before
        wait_for(filled, 'records stay in the intent log', SLOW / 4)

    def blackout(self, name):
        """Each machine that runs loses its power."""
        self.fill_intent_log()
        self.begin(name)
        self.active.power_cut()
        self.standby.power_cut()

    def start(self, *machines):
        """These, or both.  Later checks refer to the journal from now."""
        self.began = time.monotonic()
        takeover.each(machines or self.site.nodes, lambda one: one.start())

    def who_logged(self, pattern):
        return next((machine for machine in self.site.nodes
                     if self.logged(machine, pattern)), None)

    def await_server(self):
        self.active = wait_for(lambda: self.who_logged(TOOK_OVER),
                               'a machine serves', SLOW / 2, 0.5)
        line = self.logged(self.active, TOOK_OVER)
        self.say(f'served after {line.time - self.began:.0f} s')

    def returns(self):
        """A machine serves, with nothing lost and no loss reported."""
        self.await_server()
        self.report()
        takeover.log_has_not_failed(self.active)
        equal(takeover.status(self.active)['log-loss'], '', 'reported loss')

    def second_failure(self, name):
        """The standby is off.  The active machine loses its power in
        write-through, and only the standby starts."""
        self.await_write_through()
        self.blackout(name)
        self.start(self.standby)
        self.returns()

    def rejoins(self, **keywords):
        super().rejoins(**keywords)
        before = storage.log_writes(self.active)
        wait_for(lambda: storage.log_writes(self.active) > before + 5,
                 'ZFS uses the log again', SLOW / 8, 1)

    # ---- A lost log ----

    def refuses(self):
        """Both machines run, neither serves, and one names the loss."""
        wait_for(lambda: any('--accept-loss' in
                             takeover.status(one)['next-text']
                             for one in self.site.nodes),
                 'a machine names the loss', SLOW / 4, 3)
        for machine in self.site.nodes:
            said = self.nobody_serves(machine, 0)
            check(said['next-reason'] in ('lacks-writes', 'restored'), 'reason')

    def returns_with_loss(self):
        """A machine serves, and reports any loss; how many records are lost."""
        self.await_server()
        lost = self.load.write_off(self.active)
        said = takeover.status(self.active)['log-loss']
        self.say(f'{lost} records lost; log-loss: {said or "none"}')
        check(said or not lost, 'the loss is not reported')
        self.load.is_unharmed(self.active)
        return lost

    def accept(self, machine, options='', tries=1):
        said = machine.text(' || '.join([f'{ACCEPT} {options} 2>&1'] * tries))
        print(said, flush=True)
        lost = self.returns_with_loss()
        check(not lost
              or 'may be lost' in said and 'nothing was lost' not in said,
              'the command does not state the loss')
        return lost

    def accepts_by_command(self, name, tries=1):
        self.blackout(name)
        self.start()
        self.refuses()
        lost = self.accept(self.standby, tries=tries)
        self.rejoins()
        for machine in self.site.nodes:
            check(takeover.status(machine)['log-loss'], 'the loss is forgotten')
        self.acknowledge_loss(self.standby)
        return lost

    def acknowledge_loss(self, machine):
        machine.run(f'twinlog acknowledge-loss {VOLUME}')
        wait_for(lambda: not any(takeover.status(one)['log-loss']
                                 for one in self.site.nodes if one.is_on()),
                 'the loss leaves the status', SLOW / 8, 2)


def serve(site, pause=2.0, set_up=takeover.set_up, **changes):
    takeover.each(site.nodes, hold_txgs)
    set_up(site, **changes)
    service = Service(site, pause)
    site.a.run('zpool sync')  # the writers' open files outlive any loss
    return service


def new_service(**keywords):
    return serve(takeover.install(Site()), **keywords)
