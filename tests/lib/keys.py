"""Keys and certificates as an administrator makes them, and who calls at a
mirror port with them.
"""

import contextlib
import os
import shutil
import socket
import ssl
import time

from lib import confine, pair

BOTH_USES = 'tls_www_server\ntls_www_client\n'


def psk(*users):
    return pair.make_psk(pair.make_directory(), *(users or 'ab'))


def certtool(directory, template, *words):
    with open(f'{directory}/template', 'w') as file:
        file.write(template)
    result = pair.run(['certtool', '--template', 'template', *words],
                      cwd=directory)
    pair.equal(result.returncode, 0, f'certtool: {result.stderr}')


def make_key(directory, name, rsa=None):
    """RSA: its bits."""
    certtool(directory, '', '--generate-privkey',
             f'--bits={rsa}' if rsa else '--key-type=ecdsa',
             '--outfile', f'{name}-key.pem')
    os.chmod(f'{directory}/{name}-key.pem', 0o600)


def append(source, target):
    with open(source) as more, open(target, 'a') as file:
        file.write(more.read())


def valid(first, last):
    """Lines of a template: from day FIRST to day LAST, with today as 0."""
    def date(day):
        return time.strftime('%F %T', time.gmtime(time.time() + day * 86400))
    return (f'activation_date = "{date(first)}"\n'
            f'expiration_date = "{date(last)}"\n')


class Authority:
    """MORE goes into the template.  With a PARENT it is an intermediate one."""

    def __init__(self, more='', parent=None):
        self.directory = pair.make_directory()
        self.parent = parent
        self.certificate = f'{self.directory}/ca-cert.pem'
        self.signs = ['--load-ca-certificate', self.certificate,
                      '--load-ca-privkey', f'{self.directory}/ca-key.pem']
        make_key(self.directory, 'ca')
        self.renew(more)

    def renew(self, more):
        """Make its certificate again, with the same key."""
        how = ['--generate-certificate', *self.parent.signs] if self.parent \
            else ['--generate-self-signed']
        certtool(self.directory, f'cn = {"middle" if self.parent else "test"}\n'
                 f'ca\ncert_signing_key\ncrl_signing_key\n{more}', *how,
                 '--load-privkey', 'ca-key.pem', '--outfile', self.certificate)

    def issue(self, name, more=BOTH_USES, role='server', directory=None,
              rsa=None):
        """A directory for tls-certificates=; MORE goes into the template."""
        directory = directory or pair.make_directory()
        shutil.copy((self.parent or self).certificate, directory)
        make_key(directory, role, rsa)
        certtool(directory, f'cn = "{name}"\nsigning_key\n{more}',
                 '--generate-certificate', *self.signs, '--load-privkey',
                 f'{role}-key.pem', '--outfile', f'{role}-cert.pem')
        if self.parent:
            append(self.certificate, f'{directory}/{role}-cert.pem')
        confine.give(directory)
        return directory

    def revoke(self, issued, directory):
        certtool(directory, 'crl_next_update = 30\ncrl_number = 1\n',
                 '--generate-crl', *self.signs, '--load-certificate',
                 f'{issued}/server-cert.pem', '--outfile', 'ca-crl.pem')

    def equip(self, both, **how):
        for node in both.nodes:
            node.parameters.update(
                tls_certificates=self.issue(node.name, **how),
                tls_peer=both.other(node).name)
        return both


def of(node):
    return node.parameters['tls_certificates']


def context(directory=None, side=ssl.PROTOCOL_TLS_CLIENT):
    """Of OpenSSL, with the certificate in DIRECTORY.  It trusts anybody."""
    made = ssl.SSLContext(side)
    made.check_hostname = False
    made.verify_mode = ssl.CERT_NONE
    made.set_ciphers('DEFAULT:@SECLEVEL=0')
    if directory:
        made.load_cert_chain(os.path.join(directory, 'server-cert.pem'),
                             os.path.join(directory, 'server-key.pem'))
    return made


def knock(both, source='127.0.0.1'):
    """A connection to the mirror port of node a."""
    mirror = socket.create_connection(('127.0.0.1', both.ports[0]), 40,
                                      (source, 0))
    mirror.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return mirror


def call(both, made):
    """... with TLS by the context MADE; None where it is not let in."""
    with contextlib.suppress(ssl.SSLError, ConnectionError):
        mirror = made.wrap_socket(knock(both))
        mirror.sendall(b'T')
        if mirror.recv(1) == b'T':
            return mirror
    return None


def to_end(mirror, said=b''):
    """Send what is SAID.  What comes until the node closes the connection."""
    heard = b''
    with mirror, contextlib.suppress(ssl.SSLError, ConnectionError):
        mirror.sendall(said)
        while more := mirror.recv(65536):
            heard += more
    return heard


def turns_away(node, words, act=lambda: None):
    """The node's own dials count as strangers: ACT until it is the last."""
    def seen():
        act()
        return words in node.get('strangers')['last']
    try:
        pair.wait_for(seen, f'{node.name} says {words!r}', pause=0.06)
    except pair.Failure as failure:
        raise pair.Failure(f'{failure}: {node.get("strangers")}') from None
