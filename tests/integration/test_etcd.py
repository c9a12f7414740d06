"""twinlog-arbiter-etcd: the setup of its manual page, its configuration file,
and requests that get no answer.  fault/test_etcd_faults.py has the long tests.
"""

import http.client
import http.server
import os
import sys
import threading
from pathlib import Path

from lib import etcd, etcd_takeover, pair
from lib.etcd import LOST, answers, fails
from lib.pair import check, equal


class Front(http.server.ThreadingHTTPServer):
    """A web server before MEMBER.  `transaction` gets a function that passes
    the request on, and returns the answer to give; None closes the connection.
    """

    nodes = ()

    def __init__(self, member):
        super().__init__(('127.0.0.1', pair.free_port()), Handler)
        self.url = f'http://127.0.0.1:{self.server_port}'
        self.member = member
        self.transaction = lambda forward: forward()
        self.requests = 0
        threading.Thread(target=self.serve_forever, daemon=True).start()
        pair.stop_at_end(self)

    def handle_error(self, *_):
        """A client that has had enough resets its connection."""
        if not isinstance(sys.exception(), ConnectionError):
            super().handle_error(*_)

    def stop(self):
        self.shutdown()
        self.server_close()


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = 'HTTP/1.1'

    def do_POST(self):
        body = self.rfile.read(int(self.headers['Content-Length']))

        def forward():
            far = http.client.HTTPConnection(self.server.member.url[7:])
            far.request('POST', self.path, body)
            answer = far.getresponse()
            return answer.status, answer.read()
        self.server.requests += 1
        answer = self.server.transaction(forward) \
            if self.path.endswith('/txn') else forward()
        self.close_connection = answer is None
        if answer:
            self.send_response(answer[0])
            self.send_header('Content-Length', str(len(answer[1])))
            self.end_headers()
            self.wfile.write(answer[1])

    def log_message(self, *_):
        pass


def test_manual():
    """TLS and a user; the primary's machine and etcd's leader die together."""
    cluster = etcd.Cluster()
    done = etcd.ask(cluster.config, *etcd.PATIENT, 'status', 'slog0')
    equal((done.returncode, done.stdout.count(': ok, key /twinlog/pair1/'),
           done.stdout.splitlines()[-1]), (0, 3, 'record: none'), done.stdout)
    site = etcd_takeover.Site(cluster, deadline=2)
    site.cut(1, cluster.leader())
    site.rejoin()
    done = pair.run([f'{pair.BUILD}/client/twinlog-arbiter-test', '--rounds',
                     '5', '--timeout', '60', cluster.command], timeout=600)
    equal(done.returncode, 0, f'the conformance test: {done.stderr}')
    done = etcd.ask(cluster.config, *etcd.PATIENT, 'status', 'slog0')
    equal((done.returncode, done.stdout.count(': Connection refused')), (1, 1),
          done.stdout)
    cluster.stop()
    fails(cluster.config, 'read slog0', 'Connection refused (127.0.0.1:')
    fails(cluster.config, 'cas slog0 none one', 'Connection refused')


def test_unanswered():
    cluster = etcd.Cluster(size=1, secure=False)
    direct = cluster.config
    fronts = [Front(cluster.nodes[0]) for _ in range(2)]
    config = cluster.configure(endpoints=' '.join(f.url for f in fronts))
    timed_out = 503, b'{"code": 14, "message": "request timed out"}'

    def first_time(act):
        pending = [act]
        for front in fronts:
            front.transaction = lambda forward: \
                pending.pop()(forward) if pending else forward()

    # libcurl repeats the request after None, and the arbiter after the other.
    for volume, no_answer in (('closed', None), ('late', timed_out)):
        first_time(lambda forward: no_answer)
        answers(config, f'cas {volume} none one')
        first_time(lambda forward: forward() and no_answer)
        answers(config, f'cas {volume} one two')

        def superseded(forward):
            forward()
            answers(direct, f'cas {volume} three four')
            return no_answer
        first_time(superseded)
        fails(config, f'--timeout 60 cas {volume} two three', 'not answered')
        answers(config, f'cas {volume} two three', LOST, 'four')

    # No strange answer passes for a missing record.
    other_cluster = b'{"header": {"cluster_id": "1"},' \
        b' "responses": [{"response_range": {}}]}'
    for answer in ((200, b'{}'), (200, b'<html>'), (200, b' ' * 100000),
                   (302, b''), (404, b'Not Found'), (200, other_cluster)):
        for front in fronts:
            front.transaction = lambda forward: answer
        fails(config, 'read late')
        fails(config, 'cas late four five')

    before = fronts[0].requests
    answers(direct, 'read late', record='four', env={
        name: fronts[0].url for name in ('http_proxy', 'all_proxy')})
    equal(fronts[0].requests, before, 'requests to the proxy')
    answers(direct, 'cas other four five', LOST)
    key = cluster.shell('etcdctl get --keys-only --prefix /twinlog/pair1/late/')
    cluster.shell(f'etcdctl put {key.strip()} "two words"')
    fails(direct, '--timeout 60 read late', key.strip(), 'not a record')
    cluster.shell(etcd.example('Removing a record').replace('slog0', 'late'))
    answers(direct, 'read late')
    answers(direct, 'read closed', record='four')


def test_input():
    directory = Path(pair.make_directory())
    config, secret = directory / 'config', directory / 'secret'
    member = f'127.0.0.1:{pair.free_port()}'
    good = f'endpoints = {member}\nprefix = p\n'
    user = f'{good}user = u\npassword-file = {secret}\n'
    secret.write_text('hunter2\n')
    secret.chmod(0o600)
    fails(config, 'read slog0', str(config), 'No such file')
    for text, reason in (
            (good, 'Connection refused'),
            (f'\ufeff# x\r\n Endpoints: "HTTP://{member}/" # y\r\nprefix=p\r\n',
             'Connection refused'),
            ('', 'has no endpoints'),
            (f'endpoints = {member}', 'has no prefix'),
            (good + 'prefix = q', ':3: prefix: it is given twice'),
            (good + 'password = hunter2', ":3: unknown key 'password'"),
            (good + 'user = u:hunter2', 'give the name alone'),
            (good + 'user = u', 'user needs password-file'),
            (good + 'user =', 'the value is missing'),
            (good + f'cert = {secret}', 'cert needs key'),
            (good + 'cacert = ca.pem', 'absolute path'),
            (good + f'cacert = {secret}', 'no certificate in PEM'),
            (good + f'cacert = {secret}.gone', 'No such file'),
            (good.replace('= p', '= two words'), 'visible ASCII'),
            (good.replace('= 1', '= https://u:hunter2@1'), 'not name a user'),
            (good.replace('= 1', '= ftp://1'), 'must begin with https://'),
            (good.replace(member, f'{member}/v3'), 'must end with'),
            (good.replace(member, f'{member}x'), 'expected URLs'),
            (good.replace(member, f'{member},{member}'), 'named twice'),
            (good.replace('= 1', '= http://1') + 'cacert = /c', 'has no TLS')):
        config.write_text(text)
        check('hunter2' not in fails(config, 'read slog0', reason),
              f'the password is shown for {text!r}')
    for rest in (' ; 127.0.0.2:1', ' ;http://[::1]', ' ; two ; three',
                 ' #127.0.0.2:1'):
        config.write_text(good.replace(member, member + rest))
        fails(config, 'status slog0',
              f':1: endpoints: "{rest[1]}" begins a comment')
        fails(config, 'read slog0', 'Connection refused')
    said = pair.run([pair.TWINLOG, 'check', 'size=1M', 'name=slog0', 'node=a',
                     f'listen={member}', 'peer=127.0.0.2:1',
                     f'control={directory}/control', f'state={directory}/state',
                     f'arbiter={pair.BUILD}/client/twinlog-arbiter-etcd'
                     f' --config {config}']).stderr
    check('"#" begins a comment' in said, said)
    config.write_text(user)
    for content in (b'', b'one\ntwo\n', 'hunter2'.encode('utf-16'), b'a\0b'):
        secret.write_bytes(content)
        fails(config, 'read slog0', 'the password alone')
    os.chmod(secret, 0o644)
    fails(config, 'read slog0', 'others may read')
    for words, reason in (('', 'a command is missing'),
                          ('read', 'takes VOLUME'),
                          ('read a/b', 'not the name of a volume'),
                          ('cas slog0 one none', 'NEW cannot be none'),
                          ('--timeout soon read slog0', 'not a time'),
                          ('--password=hunter2 read slog0', 'unknown option')):
        check('hunter2' not in fails(config, words, reason), words)


if __name__ == '__main__':
    pair.main(test_input, test_unanswered, test_manual)
