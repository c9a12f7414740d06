"""What a node says helps: each hint is followed word for word, and the pair is
complete in the end, with nothing left in its status of what was wrong.
"""

import os
import re
import shutil

from lib import pair
from lib.arbiter_disks import seed


def said(node):
    """All that its status tells an operator to do."""
    return pair.run([pair.TWINLOG, '--control', node.control,
                     'status']).stdout


def follow(says, hint, does=None):
    """SAYS shows HINT: its words from the command on are run on DOES."""
    pair.wait_for(lambda: hint in said(says), f'{says.name} says {hint!r}', 15)
    command = re.search(r'(create|promote|discard|degrade|forget-peer).*', hint)
    (does or says).twinlog(*command.group().split(), expect=pair.DONE)


def healthy(both, primary):
    both.wait_complete(primary)
    for node in both.nodes:
        text = said(node)
        for word in ('disconnect', 'trouble', 'StandAlone', 'suspended'):
            pair.check(word not in text, f'{word} in the end: {text}')
        pair.check('split' not in node.get('disconnect-reason'), 'JSON')
    both.stop()


def apart(keep):
    """Both have created the volume, without having met; KEEP: the nodes whose
    RAM was kept since.  The others have crashed.
    """
    both = pair.Pair(arbiter=False, deadline=1)
    store = pair.make_directory('/dev/shm')
    for node in both.nodes:
        if node.name in keep:
            node.parameters['store'] = os.path.join(store, node.name)
        node.start()
        node.twinlog('create', '--alone', expect=pair.DONE)
        node.connect().pwrite(node.name.encode() * 4096, 0)
        if node.name in keep:
            node.terminate()
        else:
            node.kill()
    for node in both.nodes:
        node.start()
    return both


def test_created_apart():
    both = apart('ab')
    for node in both.nodes:
        node.wait(connection_state='StandAlone', role='Primary')
    follow(both.a, 'Run twinlog discard')
    healthy(both, both.b)


def test_state_of_an_earlier_pair():
    both = apart('a')
    both.b.wait(connection_state='StandAlone')
    both.a.twinlog('discard', expect=pair.REFUSED)
    follow(both.a, 'node b has no data: run twinlog discard', both.b)
    pair.equal(both.a.connect().pread(4096, 0), b'a' * 4096, 'content')
    healthy(both, both.a)


def test_created_apart_and_lost():
    both = apart('')
    # A dialler that is still pinning the key learns it on the next connection.
    both.b.wait(connection_state='StandAlone')
    follow(both.a, 'run twinlog discard', both.b)
    follow(both.b, 'run twinlog promote slog0 --force', both.a)
    healthy(both, both.a)


def test_both_lost_their_ram():
    for arbiter in (False, True):
        both = pair.Pair(arbiter=arbiter, deadline=pair.patient(1)).create()
        for node in both.nodes:
            node.kill()
        both.b.start()
        pair.wait_for(lambda: 'start the peer' in said(both.b),
                      'b says what to do')
        both.a.start()
        answer = both.b.twinlog('create', expect=pair.REFUSED)
        pair.contains(answer.stderr, ['twinlog promote slog0 --force'],
                      'create')
        follow(both.b, 'twinlog promote slog0 --force')
        healthy(both, both.b)


def test_partner_is_late():
    """--alone on one node, as it says, and the other one is filled."""
    both = pair.Pair(arbiter=False, deadline=1)
    both.a.start()
    answer = both.a.twinlog('create', expect=pair.FAILED)
    pair.contains(answer.stderr, ['create --alone', 'on this node only'],
                  'create')
    both.a.twinlog('create', '--alone', expect=pair.DONE)
    both.b.start()
    healthy(both, both.a)


def test_partner_is_refused():
    """--alone would not help, and is not named: why they do not connect is."""
    both = pair.Pair(deadline=1)
    both.b.parameters.pop('arbiter')
    for node in both.nodes:
        node.start()
    pair.wait_for(lambda: 'has none' in said(both.a), 'a says why')
    answer = both.a.twinlog('create', expect=pair.FAILED)
    pair.contains(answer.stderr, ['arbiter= must be given on both'], 'create')
    both.a.terminate()
    both.a.parameters.pop('arbiter')
    both.a.start()
    both.a.twinlog('create', expect=pair.DONE)
    healthy(both, both.a)


def test_partner_of_another_name():
    both = pair.Pair(arbiter=False, deadline=1).create()
    both.b.kill()
    both.b.parameters.update(node='c', state=both.b.path('c.state'))
    shutil.copy(both.b.state + '.key', both.b.path('c.state.key'))
    both.b.start()
    pair.wait_for(lambda: 'run twinlog forget-peer on node a' in said(both.b),
                  'c says who is to forget')
    answer = both.a.twinlog('forget-peer', expect=pair.REFUSED)
    pair.contains(answer.stderr, ['then degrade --fenced'], 'forget-peer')
    follow(both.a, 'until degrade --fenced')
    both.a.twinlog('forget-peer', expect=pair.DONE)
    healthy(both, both.a)


def test_arbiter_without_its_record():
    """It lost that, and the partner is gone: nothing can be agreed, until the
    record is made anew as the manual says.
    """
    both = pair.Pair(deadline=pair.patient(1)).create()
    record = os.path.join(both.arbiter_directory, 'slog0.record')
    os.unlink(record)
    both.b.kill()
    pair.wait_for(lambda: 'When its record is wrong' in said(both.a),
                  'a says where to look')
    pair.equal(seed(both.a).returncode, pair.REFUSED, 'seed without the peer')
    done = seed(both.a, '--force')
    pair.equal((done.returncode, done.stderr), (0, ''), 'seed --force')
    both.a.wait(suspended=False, copies=1)
    both.b.start()
    healthy(both, both.a)


def test_arbiter_knows_it_already():
    """Both state files are gone."""
    both = pair.Pair(deadline=pair.patient(1)).create()
    for node in both.nodes:
        node.kill()
        os.unlink(node.state)
    both.start()
    answer = both.a.twinlog('create', expect=pair.REFUSED)
    pair.contains(answer.stderr, ['When its record is wrong'], 'create')
    os.unlink(os.path.join(both.arbiter_directory, 'slog0.record'))
    both.a.twinlog('create', expect=pair.DONE)
    healthy(both, both.a)


if __name__ == '__main__':
    pair.main(test_created_apart, test_state_of_an_earlier_pair,
              test_created_apart_and_lost, test_both_lost_their_ram,
              test_partner_is_late, test_partner_is_refused,
              test_partner_of_another_name,
              test_arbiter_without_its_record, test_arbiter_knows_it_already)
