"""What a machine reports to its node, and what the nodes tell each other."""

import json
import subprocess
import time

from lib import frames, pair, proxy

REPORT = 19
STEP = {'next': 'fence', 'reason': 'why', 'text': 'a \x1b[2J text'}


def report(node, content, status=pair.DONE):
    answer = node.ask({'command': 'report', 'report': content})
    pair.equal(answer['status'], status, answer['text'])
    return answer['text']


def arrives(node, **wanted):
    def there():
        machine = node.get('peer-machine') or {}
        return all(machine.get(key) == value for key, value in wanted.items())
    pair.wait_for(there, f'{node.name} has a report with {list(wanted)}', 20)
    return node.get('peer-machine')


def test_parameters():
    """They come without any agent, and without the text of a command."""
    both = pair.Pair(size='1M', takeover='/bin/fence --password secret',
                     serve_address='192.0.2.10/24 dev eth0')
    both.b.parameters.update(deadline=7, watch_link='eth1')
    both.start()
    for node in both.nodes:
        theirs = both.other(node).get('parameters')
        node.wait(peer_parameters=theirs, peer_machine=None, machine=None)
        pair.check('secret' not in json.dumps(node.status()), 'it is told')
    ours, theirs = both.a.get('parameters'), both.a.get('peer-parameters')
    pair.equal({key: theirs[key] for key in ours if ours[key] != theirs[key]},
               {'deadline': 7, 'watch-link': 'eth1'}, 'the differences')
    pair.equal([ours[key] for key in ('takeover', 'arbiter', 'auto-promote',
                                      'serve-address', 'spool-lag')],
               ['command', 'command', True, '192.0.2.10/24 eth0', None], 'ours')


def test_life():
    both = pair.Pair(size='1M').create()
    both.a.wait(next='nothing', next_reason='serves')
    pair.contains(both.b.twinlog('status').stdout,
                  ['  next: nothing (the peer is Primary)\n'], 'status')
    large = {**STEP, 'current': 'theirs', 'fill': 'x' * 16200}

    def shows():
        report(both.a, large)
        return '  next: fence (a ?[2J text)' in both.a.twinlog('status').stdout
    pair.wait_for(shows, 'status shows the step')
    arrives(both.b, **{**large, 'current': True})
    pair.equal(both.b.get('next'), 'nothing', 'the step of the peer')

    both.a.wait(next='nothing')  # its agent has fallen silent
    pair.check(both.a.get('machine')['seconds-old'] >= 5, 'too early')
    both.b.kill()
    both.b.start()
    pair.check(arrives(both.b, current=True)['seconds-old'] >= 5, 'its age')
    both.wait_complete(both.a)

    both.a.kill()
    arrives(both.b, next='fence', current=False)
    both.b.wait(next='promote', next_reason='arbiter-decides')
    pair.check(both.b.get('peer-parameters'), 'they are not kept')
    both.a.start(deadline=9)
    pair.wait_for(lambda: (both.b.get('peer-parameters') or {})
                  .get('deadline') == 9, 'the new parameters')
    arrives(both.b, next='fence', current=False)


def test_refused():
    node = pair.Pair(size='1M').a.start()
    deep = {}
    for _ in range(16):
        deep = {'in': deep}
    for content, words in (([], 'no object'), (deep, '16 levels'),
                           ({'fill': 'x' * 16384}, '16384 bytes'),
                           ({'fill': 'x' * 30000}, '20480 bytes')):
        pair.contains(report(node, content, pair.USAGE), [words], 'the answer')
    node.wait(machine=None)
    report(node, {'next': 7, **deep['in']})
    node.wait(next_reason='not-created')


def test_rate():
    """Many reports make few frames, and no lines of --watch."""
    both = proxy.ProxiedPair(size='1M', tls='off').create()
    seen = []
    both.proxy.rule = lambda frame: seen.append(frame[:2]) or proxy.PASS
    with subprocess.Popen([pair.TWINLOG, 'status', '--watch', '--json',
                           '--control', both.a.control],
                          stdout=subprocess.PIPE, text=True) as watch:
        try:
            watch.stdout.readline()
            began, number = time.monotonic(), 0
            while number < 50 or time.monotonic() < began + 1:
                number += 1
                report(both.a, {'number': number})
            arrives(both.b, number=number)
            sent = seen.count(('report', 'a'))
            pair.check(sent <= 3 + 5 * (time.monotonic() - began), f'{sent}')
            report(both.a, STEP)
            pair.equal(json.loads(watch.stdout.readline())['next'], 'fence',
                       'the next line')
        finally:
            watch.terminate()


def test_requirements_do_not_pause():
    """A long list has hundreds of pieces, and each waits for its receipt."""
    both = pair.Pair(size='1M').create()
    waits = []
    for number in range(21):
        began, piece = time.monotonic(), {'from': number}
        report(both.a, {'requirements': piece})
        while (both.b.ask({'command': 'status'})['node'].get('peer-machine')
               or {}).get('requirements') != piece:
            pair.check(time.monotonic() < began + 20, 'the piece is lost')
        waits.append(time.monotonic() - began)
    pair.check(sorted(waits)[10] < 0.1, f'the pieces take {waits} s')


def forged(frame, payload):
    return frames.frame(REPORT, payload,
                        session=int.from_bytes(frame.data[8:16], 'big'))


def test_malformed():
    """It changes nothing, and the session goes on."""
    both = proxy.ProxiedPair(size='1M', tls='off').create()
    report(both.a, {'number': 0})
    arrives(both.b, number=0)
    connections = both.b.get('counters')['connections']
    for payload in (b'\xff\0', b'[' * 25600, b'{"parameters":{},"age":0}',
                    b'{"parameters":{},"machine":{},"age":-1}',
                    b'{"parameters":{},"age":0,"machine":{"a":%s%s}}'
                    % (b'[' * 2045, b']' * 2045)):
        met = []

        def rule(frame, payload=payload, met=met):
            if frame[:2] != ('report', 'a'):
                return proxy.PASS
            met.append(frame)
            return forged(frame, payload)
        both.proxy.rule = rule
        pair.wait_for(lambda met=met: report(both.a, {'number': 1}) and met,
                      'a report is sent')
        both.a.connect().pwrite(bytes(pair.BLOCK), 0)  # it comes behind that
        pair.equal(both.b.get('peer-machine')['number'], 0, 'the report')
    pair.equal(both.b.get('counters')['connections'], connections, 'sessions')


def test_versions():
    both = proxy.ProxiedPair(size='1M', tls='off').create()
    own = pair.run([pair.TWINLOG, '--version']).stdout.split()[1]

    def shows(theirs):
        both.b.wait(version=own, peer_version=theirs)
        word = theirs or 'unknown'
        pair.contains(both.b.twinlog('status').stdout,
                      [f'  version:{own} peer-version:{word}\n'], 'status')
        pair.contains(both.b.twinlog('metrics').stdout,
                      [f'version="{own}",peer_version="{word}"}} 1\n'],
                      'metrics')
    shows(own)
    wrong = ('', '1\x1b[2J', '1"} 1\n', '1 role:Primary', '1' * 32, 'unknown',
             1, None)
    for number, (sent, shown) in enumerate((
            *(({'version': text}, None) for text in wrong),
            ({}, None), ({'version': '1' * 31}, '1' * 31),
            ({'version': '1.0.0~rc1'}, '1.0.0~rc1'))):
        payload = json.dumps({'parameters': {}, 'machine': {'number': number},
                              'age': 0, **sent}).encode()
        both.proxy.rule = lambda frame, payload=payload: (
            forged(frame, payload) if frame[:2] == ('report', 'a')
            else proxy.PASS)
        report(both.a, {})
        arrives(both.b, number=number)
        shows(shown)

    # The peer may come back with another version.
    both.proxy.rule = lambda frame: \
        proxy.DROP if frame.kind == 'report' else proxy.PASS
    both.a.kill()
    shows(None)
    both.a.start()
    both.b.wait(peer_role='Secondary')
    shows(None)


def test_no_sign_of_life():
    both = proxy.ProxiedPair(size='1M', tls='off', arbiter=False,
                             deadline=1).create()
    # Both go on reporting, and hear nothing else.
    both.proxy.rule = lambda frame: \
        proxy.PASS if frame.kind == 'report' else proxy.DROP

    def silent():
        for node in both.nodes:
            report(node, STEP)
        return any('no heartbeat from the peer' in node.log()
                   for node in both.nodes)
    pair.wait_for(silent, 'the session ends', 20)


if __name__ == '__main__':
    if frames.xxhash is None:
        pair.skip('Python has no xxhash')
    pair.main(test_parameters, test_life, test_refused, test_rate,
              test_requirements_do_not_pause, test_malformed, test_versions,
              test_no_sign_of_life)
