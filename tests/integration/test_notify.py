"""The command of notify= is told of each change, one at a time, and the last
one knows what is.
"""

import os
import resource

from lib import confine, pair

WORDS = ('VOLUME', 'NODE', 'PEER_NODE', 'CONTROL', 'VIEW', 'ROLE',
         'DISK_STATE', 'CONNECTION_STATE', 'PEER_ROLE', 'PEER_DISK_STATE',
         'COPIES', 'SPOOL', 'OLD_ROLE', 'OLD_DISK_STATE',
         'OLD_CONNECTION_STATE', 'OLD_PEER_ROLE', 'OLD_PEER_DISK_STATE',
         'OLD_COPIES', 'OLD_SPOOL')


class Told:
    """A command that notes what it is told, a line for each run."""

    def __init__(self, before='', after=''):
        directory = pair.make_directory()
        self.path = os.path.join(directory, 'told')
        script = os.path.join(directory, 'notify')
        words = ' '.join(f'{word}=$TWINLOG_{word}' for word in WORDS)
        with open(script, 'w') as file:
            file.write(f'{before}\necho "{words}" >>{self.path}\n{after}\n')
        self.command = f'sh {script}'

    def lines(self):
        if not os.path.exists(self.path):
            return []
        with open(self.path) as file:
            return [dict(word.split('=', 1) for word in line.split())
                    for line in file]

    def last(self, **expected):
        lines = self.lines()
        return lines and expected.items() <= lines[-1].items()


def test_told():
    """A failover as the other node sees it, change by change."""
    both = pair.Pair()
    told = Told()
    both.b.parameters['notify'] = told.command
    both.create()
    pair.wait_for(lambda: told.last(
        ROLE='Secondary', DISK_STATE='UpToDate', CONNECTION_STATE='Connected',
        PEER_ROLE='Primary', PEER_DISK_STATE='UpToDate', COPIES='2',
        VOLUME=both.a.volume, NODE='b', PEER_NODE='a', VIEW='1',
        CONTROL=both.b.control), 'told of the volume')
    first = told.lines()[0]
    pair.equal([first[f'OLD_{word}'] for word in
                ('ROLE', 'DISK_STATE', 'CONNECTION_STATE', 'PEER_ROLE')],
               ['Secondary', 'Empty', 'Connecting', 'Unknown'], 'at start')
    both.a.kill()
    pair.wait_for(lambda: told.last(
        CONNECTION_STATE='Connecting', DISK_STATE='Consistent',
        PEER_ROLE='Unknown', OLD_CONNECTION_STATE='Connected'),
        'told of the loss')
    both.b.twinlog('promote', expect=pair.DONE)
    pair.wait_for(lambda: told.last(
        ROLE='Primary', DISK_STATE='UpToDate', COPIES='1',
        OLD_ROLE='Secondary'), 'told of the promotion')
    both.a.start()
    both.wait_complete(both.b)
    pair.wait_for(lambda: told.last(COPIES='2', PEER_DISK_STATE='UpToDate'),
                  'told of the partner')
    lines = told.lines()
    for before, line in zip(lines, lines[1:]):
        for word in ('ROLE', 'DISK_STATE', 'CONNECTION_STATE', 'COPIES'):
            pair.equal(line[f'OLD_{word}'], before[word], f'old {word}')


def test_one_at_a_time():
    """A slow one misses what comes and goes, and not what is."""
    both = pair.Pair()
    gate = os.path.join(pair.nodes_directory(), 'gate')
    os.mkfifo(gate)
    ended = gate + '-passed'
    told = Told(after=f'timeout 20 sh -c "read line <{gate}"; echo >>{ended}')
    both.b.parameters['notify'] = told.command
    both.create()
    both.a.kill()
    both.b.twinlog('promote', expect=pair.DONE)
    pair.equal(len(told.lines()), 1, 'commands that have run')
    with open(gate, 'w') as file:
        file.write('go on\n')
    pair.wait_for(lambda: told.last(ROLE='Primary', COPIES='1'), 'the rest')
    pair.equal(len(told.lines()), 2, 'commands that have run')
    # The node does not wait for the second one, nor take it along.
    both.b.terminate()
    with open(gate, 'w') as file:
        file.write('go on\n')
    pair.wait_for(lambda: os.path.getsize(ended) == 2, 'the last one ends')


def test_hangs():
    """One that does not end is named, and nothing else waits for it."""
    both = pair.Pair(deadline=pair.patient(1))
    gate = os.path.join(pair.nodes_directory(), 'gate')
    os.mkfifo(gate)
    told = Told(after=f'timeout 60 sh -c "read line <{gate}"')
    node = both.b
    node.parameters['notify'] = told.command
    both.create()
    hangs = 'the command of notify= has been running'
    pair.wait_for(lambda: hangs in node.get('trouble'), 'it is told')
    node.says(hangs)
    both.a.twinlog('switchover', expect=pair.DONE)
    both.wait_complete(node)

    def go_on():
        """Each one that waits; the last one was told of all."""
        if not node.get('trouble') and told.last(ROLE='Primary', COPIES='2'):
            return True
        try:
            os.close(os.open(gate, os.O_WRONLY | os.O_NONBLOCK))
        except OSError:  # none has come to it
            pass
        return False
    pair.wait_for(go_on, 'the rest is told')


def test_failure():
    """Its status is logged, and nothing else comes of it."""
    both = pair.Pair()
    both.a.parameters['notify'] = '/nonexistent/command'
    both.b.parameters['notify'] = 'kill -9 $$'
    both.create()
    both.a.says('notify= exited with status 127')
    both.b.says('notify= was killed by signal 9')
    both.a.twinlog('switchover', expect=pair.DONE)
    both.wait_complete(both.b)


def limit_stack(node, size):
    """As its user: root may lack the capability to do it for another one."""
    pair.run([*(confine.as_user() if node.confined else []), 'prlimit',
              f'--pid={node.pid()}',
              f'--stack={size if size > 0 else "unlimited"}:'], check=True)


def test_cannot_be_started():
    """What it was to be told it is told once it can be started."""
    both = pair.Pair()
    told = Told()
    node = both.b
    node.parameters['notify'] = told.command
    # More than may be handed to a command where the stack is small.
    much = [f'MUCH_{i}={"x" * 100000}' for i in range(4)]
    node.spawn(arguments=['env', *much, *node.arguments()])
    both.a.start()
    both.a.wait(connection_state='Connected')
    both.a.twinlog('create', expect=pair.DONE)
    both.wait_complete(both.a)
    pair.wait_for(lambda: told.last(COPIES='2', PEER_ROLE='Primary'),
                  'told of the volume')
    limit_stack(node, pair.MIB)
    both.a.kill()
    cannot = 'cannot run the command of notify='
    node.says(cannot)
    pair.stays(lambda: node.log().count(cannot) == 1, 2.2,
               'it is said at every try')
    before = told.lines()[-1]
    pair.equal(before['CONNECTION_STATE'], 'Connected', 'what it was told')
    limit_stack(node, resource.getrlimit(resource.RLIMIT_STACK)[0])
    pair.wait_for(lambda: told.last(
        CONNECTION_STATE='Connecting', OLD_CONNECTION_STATE='Connected'),
        'told of the loss')


def test_not_spared():
    """Where the node is treated in a way of its own when memory runs out, the
    command is not.
    """
    both = pair.Pair()
    both.a.start()
    node = both.b
    score = os.path.join(pair.make_directory(), 'score')
    other = 'echo 300 >/proc/self/oom_score_adj\n'
    node.spawn(arguments=['sh', '-c', f'{other}exec "$@"', 'sh',
                          *node.arguments(notify='cat /proc/self/oom_score_adj'
                                                 f' >{score}')])
    pair.wait_for(lambda: os.path.exists(score) and os.path.getsize(score),
                  'the command has run')
    # 0, unless whoever runs this test may not have it.
    usual = pair.run(['sh', '-c', f'{other}echo 0 >/proc/self/oom_score_adj\n'
                                  'cat /proc/self/oom_score_adj'])
    with open(score) as file:
        pair.equal(file.read(), usual.stdout, 'oom_score_adj')


def test_priority():
    """The command does not inherit a raised priority, but a lowered one."""
    if pair.run(['nice', '-n', '-40', 'nice']).stdout.strip() != '-20':
        pair.skip('may not raise the priority')
    both = pair.Pair()
    directory = pair.make_directory()
    for node, nice in zip(both.nodes, (-20, 3)):
        node.spawn(arguments=[
            'nice', '-n', str(nice - os.nice(0)),
            *node.arguments(notify=f'nice >>{directory}/{nice}')])
    for nice, expected in ((-20, 0), (3, 3)):
        path = f'{directory}/{nice}'
        pair.wait_for(lambda: os.path.exists(path) and os.path.getsize(path),
                      'the command has run')
        with open(path) as file:
            pair.equal(int(file.readline()), expected, 'its nice value')


if __name__ == '__main__':
    pair.main(test_told, test_one_at_a_time, test_hangs, test_failure,
              test_cannot_be_started, test_not_spared, test_priority)
