"""The parameters of the spool, `twinlog check`, and what status says of it."""

import os

from lib import pair, spooled
from lib.disks import content, partition
from lib.refusals import check, is_refused


def test_values():
    node = spooled.make().a
    for bad in ('-1', '61', '60.1', 'soon', '1m', ''):
        is_refused(node, 'spool-lag=', spool_lag=bad)
    is_refused(node, 'spool-lag=2', 'spool=PATH', spool=None, spool_lag=2)
    is_refused(node, 'spool=', 'store=', 'different versions',
               store=node.path('ram'))
    is_refused(node, 'one file', spool=node.state)
    is_refused(node, node.directory, spool=node.directory)
    is_refused(node, '/not/there/spool', 'directory', spool='/not/there/spool')
    is_refused(node, '/dev/null', 'partition', spool='/dev/null')
    parameters, problems = check(node, pair.DONE)
    pair.equal((parameters['spool'], problems), (node.path('spool'), ''),
               'check')
    for given, expected in (({}, ('0', 'freeze')),
                            ({'spool_lag': '0.25 s'}, ('0.25', 'continue')),
                            ({'takeover': 'on'}, ('1', 'continue')),
                            ({'takeover': 'on', 'spool_lag': 0},
                             ('0', 'freeze'))):
        parameters = check(node, pair.DONE, **given)[0]
        pair.equal((parameters['spool-lag'], parameters['on-spool-failure']),
                   expected, f'the lag and the policy with {given}')
    path = node.path('node.conf')
    with open(path, 'w') as file:
        file.write('spool-lag = 2.5  # seconds\n')
    parameters, _ = check(node, pair.DONE, config=path)
    pair.equal(parameters['spool-lag'], '2.5', 'spool-lag of a file')


def test_other_content():
    """Whatever is there and is not this node's spool is never overwritten."""
    both = spooled.create()
    spooled.crash(both)
    node = both.a
    plain = node.path('plain')
    with open(plain, 'w') as file:
        file.write('a letter')
    is_refused(node, plain, 'something else', spool=plain)
    pair.contains(check(node, pair.FAILED, spool=plain)[1],
                  [plain, 'something else'], 'check')
    other = both.b.path('spool')
    is_refused(node, other, 'node b', spool=other)
    pair.contains(check(node, pair.FAILED, spool=other)[1],
                  [other, 'another'], 'check')
    both.b.start()
    is_refused(node, other, 'in use', spool=other)


def test_no_room():
    pair.requires_root()
    node = spooled.make().a
    small = node.path('small')
    os.mkdir(small)
    script = 'mount -t tmpfs -o size=6m none "$0" && exec "$@"'
    own = ['unshare', '-m', '--propagation', 'private', 'sh', '-c', script,
           small]
    node.parameters['spool'] = path = os.path.join(small, 'spool')
    result = pair.run([*own, *node.arguments()], env=pair.environment())
    pair.equal(result.returncode, 1, 'exit status')
    pair.contains(result.stderr, [path, 'no room', 'bytes'], 'start')
    words = [f'{key}={value}' for key, value in node.parameters.items()]
    result = pair.run([*own, pair.TWINLOG, 'check', *words])
    pair.equal(result.returncode, pair.FAILED, 'exit status of check')
    pair.contains(result.stderr, [path, 'too small', 'bytes'], 'check')


def test_partition():
    pair.requires_root()
    both = spooled.make()
    node = both.a
    with partition(8 * pair.MIB) as small:
        is_refused(node, small, 'too small', spool=small)
        pair.contains(check(node, pair.FAILED, spool=small)[1],
                      [small, 'too small'], 'check')
    with partition(16 * pair.MIB) as device:
        node.parameters['spool'] = device
        check(node, pair.DONE)
        both.create()
        spooled.write(node, b'1')
        spooled.catch_up(both)
        spooled.crash(both)
        check(node, pair.DONE)
        both.start()
        spooled.read_back(node)
        node.wait(peer_disk_state='Restored')
        node.twinlog('promote', '--restored', expect=pair.DONE)
        spooled.holds(node, b'1')
        both.stop()


def test_status():
    both = spooled.make()
    told = both.a.path('told')
    both.a.parameters['notify'] = \
        f'echo "$TWINLOG_OLD_SPOOL-$TWINLOG_SPOOL" >>{told}'
    both.start()
    both.a.wait(disk_state='Empty')
    pair.wait_for(lambda: both.a.get('spool')['state'] == 'waiting',
                  'nothing to keep')
    both.a.twinlog('create', expect=pair.DONE)
    both.wait_complete(both.a)
    spooled.write(both.a, b'1')
    spooled.catch_up(both)
    spool = both.a.get('spool')
    pair.equal(spool, {
        'path': both.a.path('spool'), 'state': 'follows', 'seconds-behind': 0,
        'ram-only': False, 'volatile': False,
        'bytes-behind': 0, 'read-bytes': None, 'unread-bytes': None,
        'trouble': '', 'restored': None,
    }, 'spool')
    for node in both.nodes:
        text = node.twinlog('status', expect=pair.DONE).stdout
        pair.contains(text, ['\n  spool:follows behind:0.0 s\n'], 'status')
    pair.wait_for(lambda: (content(told) or b'').endswith(b'-follows\n'),
                  'notify= is told')
    # The options of promote: without a loss --restored changes nothing.
    both.a.twinlog('promote', '--restored', expect=pair.DONE)
    both.b.twinlog('promote', '--restored', expect=pair.REFUSED)


if __name__ == '__main__':
    pair.main(test_values, test_other_content, test_no_room, test_partition,
              test_status)
