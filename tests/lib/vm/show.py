"""The lab of `scripts/zfs-lab --takeover`: a person causes failures, and sees
twinlog's log lines and the NFS client's progress as they happen."""

import re
import threading
import time
from functools import partial

from lib.vm import debian, nfs, takeover
from lib.vm.site import Site

SHOWN = re.compile(r'(nbdkit|twinlog[\w-]*)\[\d+\]: (?:twinlog: )?(.*)')
STALL = 8  # seconds without an acknowledgement in which the client "waits"

WELCOME = f'''
Machine a serves the pool tank at {nfs.ADDRESS}. An NFS client writes to it with
versions 3 and 4.2, holds locks, and notes each write that was acknowledged.

  cut a                  pull the plug of a; b begins to take over
                         within {2 * takeover.DEADLINE:g} s
  judge                  compare the client's notes with the files on the pool
  start a                switch a on again; it rejoins as the standby
  freeze a | thaw a      a stands still; when it wakes, it finds itself fenced
  disks a off | on       pull the cable between a and the shared disks
  link a down | up       pull the cable between a and the client
  cable down | up        pull the cable between a and b
  shell a | shell b      a shell in that machine; try twinlog status
  exit, or Ctrl-D        end all machines

Each command also works for b. Another terminal: scripts/zfs-lab --shell b
'''


def say(text):
    """A line that also fits while a shell has the terminal."""
    print(f'\r{text}\r', flush=True)


class Show:

    welcome = WELCOME

    def __init__(self):
        self.lab = Site()
        self.load = None
        self.frozen = set()

    def set_up(self, progress):
        self.lab.start()
        progress('All three are up; installing twinlog')
        for machine in self.lab.nodes:
            debian.by_meson(machine)
            machine.run('systemctl enable --now console')
        progress('The pool tank, its arbiter and its log')
        takeover.set_up(self.lab, watch_link='eth2')
        progress('The client mounts the pool')
        self.load = nfs.Load(self.lab.client).start()
        threading.Thread(target=self.narrate, daemon=True).start()

    def narrate(self):
        lines, counts = self.lab.journal.lines, self.load.counts()
        seen, progressed, waits = len(lines), time.monotonic(), False
        while self.lab.client.is_on():
            for line in lines[seen:]:
                seen += 1
                clock = f'[{line.time - self.lab.journal.began:5.1f} s]'
                if line.source == 'test':
                    say(f'{clock} {line.text}')
                elif match := SHOWN.match(line.text):
                    say(f'{clock}   {line.source}: {match[2]}')
            now, latest = time.monotonic(), self.load.counts()
            if all(latest[name] > counts[name] for name in counts):
                if waits:
                    self.lab.note('the NFS client continues after'
                                  f' {now - progressed:.0f} s')
                counts, progressed, waits = latest, now, False
            elif now - progressed > STALL and not waits:
                self.lab.note('the NFS client waits')
                waits = True
            time.sleep(0.5)

    def start(self, machine):
        self.frozen.discard(machine)
        machine.switch_on()

    def freeze(self, machine, frozen):
        if not machine.is_on():
            print(f'machine {machine.name} is off')
        elif frozen:
            machine.pause()
            self.frozen.add(machine)
        else:
            machine.resume()
            self.frozen.discard(machine)

    def judge(self):
        for machine in self.lab.nodes:
            if machine.is_up() and machine not in self.frozen and \
                    takeover.pools(machine).get('tank') in \
                    ('ONLINE', 'DEGRADED') and takeover.has_address(machine):
                verdict = self.load.judge(machine, STALL)
                print(f'{machine.name} serves: {verdict.acknowledged} writes'
                      f' acknowledged, {verdict.lost} lost; errors:'
                      f' {", ".join(verdict.errors) or "none"}; locks lost:'
                      f' {", ".join(verdict.unlocked) or "none"}', flush=True)
                return
        print('no machine serves now')

    def unless_frozen(self, machine, action):
        if machine.is_on() and machine in self.frozen:
            print(f'machine {machine.name} stands still; thaw it first')
        else:
            action()

    def commands(self):
        commands = {'judge': self.judge}
        for machine in self.lab.nodes:
            name = machine.name
            commands[f'freeze {name}'] = partial(self.freeze, machine, True)
            commands[f'thaw {name}'] = partial(self.freeze, machine, False)
            for line, action in (
                    (f'disks {name} off', machine.unplug),
                    (f'disks {name} on', machine.plug),
                    (f'link {name} down', partial(machine.link, False)),
                    (f'link {name} up', partial(machine.link, True))):
                commands[line] = partial(self.unless_frozen, machine, action)
        return commands
