"""The arbiter does not answer: with both copies there the pair goes on."""

import os

from lib import pair
from lib.duration import Duration

DEADLINE = 0.5


def away_pair(**parameters):
    """A pair whose arbiter does what the file `way` says, if there is one."""
    directory = pair.make_directory()
    way = os.path.join(directory, 'way')
    script = os.path.join(directory, 'arbiter')
    store = os.path.join(directory, 'store')
    os.mkdir(store)
    with open(script, 'w') as file:
        file.write(f'#!/bin/sh\n[ ! -e {way} ] || . {way}\n'
                   f'exec {pair.ARBITER} {store} "$@"\n')
    os.chmod(script, 0o755)
    both = pair.Pair(arbiter=script, deadline=DEADLINE, **parameters).create()

    def leave(how):
        with open(way + '.new', 'w') as file:
            file.write(how)
        os.rename(way + '.new', way)
    return both, leave, lambda: os.unlink(way)


def test_start():
    """One that is of no use is named at once, not when it is needed."""
    directory = pair.make_directory()
    script = os.path.join(directory, 'late')
    node = pair.Pair(arbiter=f'{script} x').a.start()
    node.wait(trouble=f'arbiter: sh: 1: exec: {script}: not found')
    node.says(f'arbiter: sh: 1: exec: {script}')

    def answers(commands):
        with open(script + '.new', 'w') as file:
            file.write(f'#!/bin/sh\n{commands}\n')
        os.chmod(script + '.new', 0o755)
        os.rename(script + '.new', script)
    for answer, expected in (('echo hello', 'invalid record'),
                             ('echo no quorum >&2; exit 2', 'no quorum')):
        answers(answer)
        pair.wait_for(lambda words=expected: words in node.get('trouble'),
                      f'trouble says {expected}')
    answers('true')
    node.wait(trouble='')
    node.says('the arbiter answers')


def test_asked_while_it_hangs():
    """What the node needs to know does not wait for that trial."""
    directory = pair.make_directory()
    script = os.path.join(directory, 'arbiter')
    with open(script, 'w') as file:
        file.write(f'#!/bin/sh\n[ $1 != read ] || {{ touch {script}-met; '
                   f'exec sleep 1000; }}\nexec {pair.ARBITER} {directory} '
                   '"$@"\n')
    os.chmod(script, 0o755)
    node = pair.Pair(arbiter=script, deadline=300).a.start()
    pair.wait_for(lambda: os.path.exists(script + '-met'), 'it is read')
    took = Duration()
    node.twinlog('create', '--alone', expect=pair.DONE)
    took.end().at_most(5)
    pair.equal(node.get('trouble'), '', 'trouble')


def write(node, letter):
    """Whether a write succeeds; a client of its own, as after a failure."""
    client = node.connect()
    try:
        client.pwrite(letter * pair.BLOCK, 0)
        return True
    except pair.nbd.Error:
        return False


def blip(both):
    """The link fails for longer than the deadline."""
    both.b.pause()
    both.a.wait(connection_state='Connecting')
    both.b.resume()


def goes_on(both, letter):
    pair.wait_for(lambda: write(both.a, letter), 'writes go on')
    both.a.wait(copies=2, suspended=False)
    both.b.wait(disk_state='UpToDate')
    pair.contains(both.a.get('trouble'), ['arbiter'], 'trouble')


def back(both, bring_back):
    """Once it answers, the trouble is gone, and either may take over."""
    bring_back()
    both.a.wait(trouble='')
    both.wait_complete(both.a)
    content = both.a.connect().pread(pair.BLOCK, 0)
    both.a.kill()
    pair.equal(both.fail_over(both.a).connect().pread(pair.BLOCK, 0), content,
               'content after a failover')


def test_link_fails():
    for how in 'exit 2', 'exec sleep 1000':
        both, leave, bring_back = away_pair()
        leave(how)
        for letter in b'x', b'y', b'z':
            blip(both)
            goes_on(both, letter)
        back(both, bring_back)


def test_partner_restarts():
    """Its RAM is lost, and it is filled and counts again."""
    both, leave, bring_back = away_pair()
    leave('exit 2')
    for letter in b'x', b'y':
        both.b.kill()
        both.b.start()
        goes_on(both, letter)
        pair.equal(both.a.get('view')['number'], 1, 'view')
    back(both, bring_back)


def test_partner_stays_away():
    """Then it takes one of the two, and status says so."""
    both, leave, bring_back = away_pair()
    leave('exit 2')
    both.b.kill()
    both.a.wait(suspended=True)
    pair.wait_for(lambda: 'writes need' in both.a.get('suspended-reason'),
                  'the reason names what it takes')
    pair.contains(both.a.get('suspended-reason'), ['arbiter', 'copies'],
                  'suspended-reason')
    waiting = pair.Waiting(both.a.connect()).lasts(2 * DEADLINE)
    bring_back()
    both.a.wait(suspended=False, copies=1)
    waiting.ends()


if __name__ == '__main__':
    pair.main(test_start, test_asked_while_it_hangs, test_link_fails,
              test_partner_restarts, test_partner_stays_away)
