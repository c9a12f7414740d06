"""What scripts/zfs-lab does once everything is built.

  lab.py run KIND IOPS SHELL  start the machines, the pair and the pool, and
                              take commands; KIND is plain or takeover, and
                              SHELL is a, b or empty
  lab.py attach NODE          a shell in a machine of the lab that is running
"""

import fcntl
import os
import select
import shutil
import signal
import socket
import sys
import termios
import time
import tty
from functools import partial

from lib import pair
from lib.vm import show, storage
from lib.vm.machines import Lab

CACHE = os.environ['TWINLOG_VM_CACHE']
CURRENT = os.path.join(CACHE, 'lab')  # leads to the directory of the lab
END = b'\033]twinlog:end\007'         # said by guest/usr/bin/console
LEAVE = b'\x1d'                       # Ctrl-]
CTRL_D = b'\x04'
ENDED, LEFT, DIED = range(3)
SKIPPED = 77  # of a test that this machine cannot run

WELCOME = f'''
The pool tank is on machine a, with its log on the volume {storage.VOLUME}.

  shell a | shell b    a shell in that machine; exit returns here,
                       Ctrl-] leaves it as it is
  cut a                cut the power of a, and b can take over; there:
      twinlog failover {storage.VOLUME} --fenced --pool tank --share "" \\
          --search "{storage.SEARCH}"
  start a              switch a on again, and let its node resync
  cable down | cable up
  exit, or Ctrl-D      stop both machines

Another terminal: scripts/zfs-lab --shell b
To watch an automatic takeover: scripts/zfs-lab --takeover
Worth trying in a: zpool status; zpool iostat -v tank 1; twinlog status
  fio --name=log --directory=/tank/data --rw=randwrite --bs=4k --size=16m \\
      --fsync=1 --runtime=10 --time_based
'''


class Terminal:
    """This terminal, raw while a shell has it."""

    def __init__(self):
        self.saved = None

    def __enter__(self):
        if sys.stdin.isatty():
            self.saved = termios.tcgetattr(0)
            tty.setraw(0)
        return self

    def __exit__(self, *_):
        if self.saved:
            termios.tcsetattr(0, termios.TCSADRAIN, self.saved)


def introduce(console):
    """Tell the shell what terminal this is; its echo of that is not shown."""
    size = shutil.get_terminal_size()
    term = os.environ.get('TERM', 'vt100')
    if not term.startswith(('xterm', 'linux')):
        term = 'xterm'
    console.sendall(f' stty rows {size.lines} cols {size.columns};'
                    f' TERM={term}\r'.encode())
    end = time.monotonic() + 2
    while select.select([console], [], [], end - time.monotonic())[0]:
        if b'\n' in console.recv(4096) or time.monotonic() >= end:
            return


def relay(console):
    """Between this terminal and a console, until one of them has enough."""
    inputs, seen = [console, sys.stdin], b''
    while True:
        ready = select.select(inputs, [], [])[0]
        if console in ready:
            output = console.recv(65536)
            if not output:
                return DIED
            seen = (seen + output)[-len(output) - len(END):]
            os.write(1, output.replace(END, b''))
            if END in seen:
                return ENDED
        if sys.stdin in ready:
            typed = os.read(0, 4096)
            if LEAVE in typed:
                return LEFT
            if not typed:  # a script has come to its end
                inputs.remove(sys.stdin)
            console.sendall(typed or CTRL_D)


def shell(directory, name):
    with socket.socket(socket.AF_UNIX) as console:
        try:
            console.connect(os.path.join(directory, f'{name}.console'))
        except OSError:
            print(f'machine {name} is off')
            return DIED
        with Terminal():
            introduce(console)
            how = relay(console)
    print(f'\nmachine {name} is off' if how == DIED else '')
    return how


class Plain:
    """The lab in which the user takes over by hand."""

    welcome = WELCOME

    def __init__(self, iops):
        self.lab = Lab(iops=iops)

    def set_up(self, say):
        self.lab.start()
        say(f'Both are up; the volume {storage.VOLUME}')
        storage.create_pair(self.lab)
        say('Attaching it to the kernel of a; the pool tank')
        storage.attach(self.lab.a)
        storage.create_pool(self.lab.a)

    def start(self, machine):
        machine.start()
        storage.start_node(machine)

    def commands(self):
        return {}


def commands_of(kind):
    """For each line that may be typed, a function."""
    def start(machine):
        if machine.is_on():
            print(f'machine {machine.name} is on')
        else:
            kind.start(machine)

    lab, commands = kind.lab, kind.commands()
    for machine in lab.nodes:
        name = machine.name
        commands[f'shell {name}'] = partial(shell, lab.directory, name)
        commands[f'cut {name}'] = machine.power_cut
        commands[f'start {name}'] = partial(start, machine)
    for state in ('up', 'down'):
        commands[f'cable {state}'] = partial(lab.cable, state)
    return commands


def read_line(prompt):
    """A line that was typed, or that a script has; '' at the end.  Of a script
    nothing more is read: what follows may be for a shell."""
    if sys.stdin.isatty():
        try:
            return input(prompt) + '\n'
        except EOFError:
            return ''
    print(prompt, end='', flush=True)
    line = b''
    while not line.endswith(b'\n'):
        more = os.read(0, 1)
        if not more:
            break
        line += more
    return line.decode(errors='replace')


def take_commands(kind):
    commands = commands_of(kind)
    print(kind.welcome)
    while True:
        line = read_line('lab> ')
        if not line:
            print()
            return
        line = ' '.join(line.split())
        if line == 'exit':
            return
        try:
            if line in commands:
                commands[line]()
            elif line:
                print(kind.welcome)
        except pair.Failure as failure:
            print(failure)


def set_up(name, iops):
    def say(text):
        print(f'[{time.monotonic() - began:5.1f} s] {text}', flush=True)
    began = time.monotonic()
    say('Booting the machines')
    kind = show.Show() if name == 'takeover' else Plain(iops)
    if os.path.lexists(CURRENT):
        os.unlink(CURRENT)
    os.symlink(kind.lab.directory, CURRENT)
    kind.set_up(say)
    say('Ready')
    return kind


def run(kind, iops, name):
    with open(os.path.join(CACHE, 'lab.lock'), 'w') as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            sys.exit('zfs-lab: another one has just been started')
        try:
            ready = set_up(kind, iops)
            if name and shell(ready.lab.directory, name) == ENDED:
                return
            take_commands(ready)
        except pair.Failure:
            pair.show_logs()
            raise
        finally:
            pair.clean_up()
            if os.path.lexists(CURRENT):
                os.unlink(CURRENT)


def main():
    for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
        signal.signal(number, lambda got, _: sys.exit(128 + got))
    try:
        if sys.argv[1] == 'attach':
            sys.exit(shell(CURRENT, sys.argv[2]) == DIED)
        run(sys.argv[2], int(sys.argv[3]), sys.argv[4])
    except pair.Failure as failure:
        sys.exit(f'zfs-lab: {failure}')
    except SystemExit as end:
        sys.exit(1 if end.code == SKIPPED else end.code)


if __name__ == '__main__':
    main()
