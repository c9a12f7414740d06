"""A pair, all that the test knows to be true of it, and the end of a round: the
verdict, its remedies, and a failure."""

import random
import time
from collections import Counter

from lib.pair import check, equal, wait_for
from lib.vm import hangs, iscsi, nfs, storage, takeover
from lib.vm.life import deck, verdict
from lib.vm.life.pool import Pool
from lib.vm.life.programs import Programs
from lib.vm.machines import SLOW
from lib.vm.storage import VOLUME


class Life:
    """Sets the pair up on SITE, which has the package and four disks."""

    zvol = 'tank/disk0'  # of the iSCSI recipe

    def __init__(self, site, seed):
        self.site = site
        self.random = random.Random(seed)
        self.active = site.a
        self.pool = Pool(self)
        self.deadline = takeover.DEADLINE
        self.causes = []
        self.holdings = []
        self.files = {}  # that both machines need: text, reason, a name in it
        self.is_full = False
        self.resets = dict.fromkeys(site.nodes, 0)
        self.steps, self.failures = Counter(), Counter()
        self.verdicts = Counter()

        takeover.each(site.nodes, self.configure)
        self.pool.create()
        # Without attributes, no new export needs sync=always.
        site.a.run('zfs set xattr=off tank &&'
                   f' zfs create -o {site.share} tank/data')
        takeover.create_volume(site.a)
        site.a.run(f'zpool add tank log {storage.NAME}')
        takeover.await_service(site.a)
        takeover.await_ready(site.a)
        self.export_zvol()
        self.programs = Programs(site).start(site.a)
        self.initiator = iscsi.Initiator(site).start()
        self.load = nfs.Load(site.client, address=site.floating).start()

    def export_zvol(self):
        """Its reservation is for the time when the pool is full."""
        iscsi.set_up(self.active)
        self.active.run(f'zfs set reservation=100M {self.zvol}')

    @property
    def standby(self):
        return self.site.other(self.active)

    def say(self, text):
        seconds = self.site.note(f'---- {text}') - self.site.journal.began
        print(f'{seconds:6.0f} s  {text}', flush=True)

    def configure(self, machine):
        takeover.configure(machine, deadline=f'{self.deadline:g}',
                           luns=[disk.lun for disk in self.pool.arbiter])

    def expect(self, remedy, **keywords):
        self.causes.append(verdict.Cause(remedy, **keywords))

    def await_standby(self):
        """Until it has a copy, its agent reports, and the log is in use."""
        takeover.await_pair(self.active)
        self.await_end_of('no-agent')
        takeover.await_log(self.active)

    def await_end_of(self, reason):
        """A finding that ends some seconds after its cause."""
        self.active.wait(f'! twinlog status {VOLUME} --json | grep {reason}',
                         SLOW // 4)

    def live(self, words):
        for word in words:
            if word in deck.FAILURES:
                self.make_ready(tries_move=word == 'move')
                self.fail(word)
            else:
                self.say(word)
                deck.STEPS[word](self)
                self.steps[word] += 1
        self.make_ready()

    # ---- Verdicts ----

    def check(self):
        """On either machine; the causes that it names."""
        answer = verdict.ask(self.random.choice(self.site.nodes))
        self.say(' '.join([f'  check: {answer["verdict"]}', *map(
            verdict.label, answer['problems'] + answer['warnings'])]))
        named = verdict.judge(answer, self.causes)
        self.verdicts[answer['verdict']] += 1
        return named

    def remedy(self, causes):
        for cause in causes[::-1]:
            self.causes.remove(cause)
            cause.remedy()

    def make_ready(self, tries_move=False):
        """Only a cause that the check has named gets its remedy."""
        while named := [cause for cause in self.check() if not cause.lasts]:
            urgent = [cause for cause in named if not cause.can_move]
            if tries_move and any(
                    cause.problem.endswith(f'@{self.standby.name}')
                    for cause in urgent if cause.problem):
                self.move_is_refused()
            if urgent:
                self.remedy(urgent)
            else:
                self.fail('move')

    def move_is_refused(self):
        result = self.active.run(f'twinlog move {VOLUME}', may_fail=True)
        check(result.status != 0, f'a move to a standby in trouble: {result}')
        self.say('  a move is refused')
        self.is_served()

    # ---- Failures ----

    def fail(self, how):
        self.say(f'{how}, while {self.active.name} serves')
        if how == 'plug':
            # The work on its own disk is old; the last writes are only in the
            # log.
            self.active.run(f'sync -f / && echo 60 >{storage.PARAMETERS}'
                            '/zfs_txg_timeout && zpool sync')
            self.programs.await_progress()
            self.initiator.await_progress()
        if not self.is_full:
            for holding in self.holdings:
                holding.append()
        if how in hangs.KINDS:
            self.hang(hangs.KINDS[how])
        else:
            getattr(self, how)()
        self.failures[how] += 1
        self.await_standby()
        takeover.await_free_disks(self.standby, [
            disk.lun for disk in self.pool.disks() if not disk.faulty])
        equal(takeover.pools(self.standby), {}, 'pools of the standby')
        check(not takeover.has_address(self.standby),
              'the standby has the address')
        equal([node.resets for node in self.resets], list(self.resets.values()),
              'resets of the machines')
        self.remedy(self.causes)

    def is_served(self):
        takeover.await_service(self.active)
        counts = {'NFS': self.load.is_unharmed(self.active),
                  'iSCSI': self.initiator.is_unharmed(),
                  **self.programs.are_unharmed(self.active)}
        for holding in self.holdings:
            holding.verify()
        takeover.log_has_not_failed(self.active)
        self.pool.is_complete()
        records = ', '.join(f'{name} {count}' for name, count in counts.items())
        self.say(f'  {self.active.name} serves the records ({records}) and'
                 f' {len(self.holdings)} other datasets; 0 lost')

    def plug(self):
        self.active.power_cut()
        self.active = self.standby
        self.is_served()
        self.standby.start()

    def hang(self, strike):
        """The machine must reset itself."""
        machine = self.active
        machine.run('sync -f /')
        if machine.own_pools and strike is hangs.pool:
            hangs.await_uptime(machine)  # its root hangs too
        strike(machine)
        self.say(f'  {machine.name} hangs')
        self.resets[machine] += 1
        wait_for(lambda: machine.resets >= self.resets[machine],
                 f'machine {machine.name} resets itself', SLOW, 0.5)
        self.say(f'  {machine.name} has reset itself')
        self.active = self.standby
        self.is_served()
        machine.wait_up()
        self.await_standby()
        hangs.forget(machine)

    def move(self):
        self.active.run(f'twinlog move {VOLUME}')
        self.active = self.standby
        self.is_served()

    def cut(self):
        """Until the standby has asked the arbiter too (T1)."""
        self.site.cable('down')
        time.sleep(2 * self.deadline + 3)
        self.is_served()
        equal(takeover.status(self.standby)['role'], 'Secondary',
              'role of the standby')
        self.site.cable('up')
