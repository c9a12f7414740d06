"""Cockpit with our page, and a headless Chromium that shows it.

Most sessions have no login, so everything runs in a network namespace.
From the environment: TWINLOG_SCREENSHOTS, a directory for pictures of the page.
"""

import contextlib
import ctypes
import os
import shutil
import socket
import subprocess
from pathlib import Path

from selenium import webdriver
from selenium.webdriver.common.by import By

from lib import pair, unpacked

CLONE_NEWNET = 0x40000000
WAIT = 30  # seconds
ZONE = 'America/St_Johns'  # the browser's, which is hardly the machine's
SESSION = os.path.join(os.path.dirname(__file__), 'cockpit-session')
WEBSOCKET = '''GET /cockpit/socket HTTP/1.1
Host: 127.0.0.1:{port}
Origin: http://127.0.0.1:{port}
Connection: Upgrade
Upgrade: websocket
Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==
Sec-WebSocket-Protocol: cockpit1
Sec-WebSocket-Version: 13

'''.replace('\n', '\r\n')


@contextlib.contextmanager
def cockpit_files(*more):
    """Unpack Cockpit and MORE packages, install the page, and leave the
    machine's network."""
    pair.requires_root()
    for program in ('chromedriver', 'cockpit-bridge', 'journalctl'):
        pair.requires_program(program)
    files = unpacked.unpack('cockpit-ws', 'cockpit-system', *more)
    pair.run(['meson', 'install', '-C', pair.BUILD, '--no-rebuild', '--tags',
              'cockpit', '--destdir', files], check=True)
    libc = ctypes.CDLL(None)
    with open('/proc/self/ns/net') as outside:
        if libc.unshare(CLONE_NEWNET) != 0:
            pair.skip('no network namespace')
        try:
            pair.run(['ip', 'link', 'set', 'lo', 'up'], check=True)
            yield files
        finally:
            libc.setns(outside.fileno(), CLONE_NEWNET)


class Server:
    """A program that listens on PORT, and ends with all its children.  STREAM
    is a socket for its standard input and output."""

    volume = 'cockpit'  # for those who show the logs of a test that failed

    def __init__(self, name, words, port, environment, stream=None):
        self.name, self.nodes = name, [self]
        self.url = f'http://127.0.0.1:{port}'
        home = pair.make_directory('/tmp')
        self.log = Path(home, 'log')
        with self.log.open('w') as log:
            self.process = subprocess.Popen(
                words, env={'TMPDIR': home, **environment, 'HOME': home},
                stdin=stream or subprocess.DEVNULL, stdout=stream or log,
                stderr=log, preexec_fn=pair.die_with_parent)
        pair.stop_at_end(self)

        def listens():
            pair.check(self.process.poll() is None, f'{name} has exited')
            with socket.socket() as probe:
                return probe.connect_ex(('127.0.0.1', port)) == 0
        pair.wait_for(listens, f'{name} listens', WAIT)

    def log_lines(self):
        return self.log.read_text().splitlines()

    def stop(self):
        self.process.kill()
        self.process.wait()


def keep_session(port):
    """Cockpit ends a session soon after its last WebSocket has closed."""
    keeper = socket.create_connection(('127.0.0.1', port))
    keeper.sendall(WEBSOCKET.format(port=port).encode())
    pair.contains(keeper.recv(4096).decode('latin-1'), ['101 Switching'],
                  'the answer of Cockpit')
    return keeper


class Session(Server):
    """The Cockpit of a machine.  LOGS are files for its journal."""

    def __init__(self, files, environment, **logs):
        port = pair.free_port()
        shared = f'{files}/usr/local/share:{files}/usr/share:/usr/share'
        super().__init__('cockpit-ws', [SESSION, files, str(port), *(
            word for program, path in logs.items()
            for word in (program.replace('_', '-'), path))], port,
            {**environment, 'XDG_DATA_DIRS': shared})
        if not os.path.exists(f'{files}/usr/bin/sudo'):
            self.keeper = keep_session(port)


class GuestSession(Server):
    """The Cockpit of a virtual MACHINE that has cockpit-bridge."""

    def __init__(self, files, machine):
        port = pair.free_port()
        command = 'PATH=/usr/sbin:/usr/bin cockpit-bridge'
        with machine.connect_command(command) as bridge:
            super().__init__('cockpit-ws', [
                f'{files}/usr/lib/cockpit/cockpit-ws', '--address=127.0.0.1',
                f'--port={port}', '--no-tls', '--local-session=-'], port,
                {'XDG_DATA_DIRS': f'{files}/usr/share'}, bridge)
        self.keeper = keep_session(port)


class Machine:
    """The nodes a of several pairs, without agents, and a Cockpit."""

    def __init__(self, files):
        self.root = Path(pair.make_directory())
        for path in ('etc/twinlog', 'bin'):
            (self.root / path).mkdir(parents=True)
        self.log = self.root / 'log'
        self.log.touch()
        self.twinlog(f'exec {pair.TWINLOG} "$@"')
        # A login has the stock environment, and its user may be unable to
        # enter the checkout.
        local = Path(files, 'usr/local/bin')
        local.mkdir()
        copy = shutil.copy(pair.TWINLOG, f'{files}/twinlog')
        (local / 'twinlog').write_text(
            f'#!/bin/sh\nTWINLOG_SYSROOT={self.root} exec {copy} "$@"\n')
        (local / 'twinlog').chmod(0o755)
        self.session = Session(files, {
            'PATH': f'{self.root}/bin:{os.defpath}', 'TMPDIR': self.root,
            'TWINLOG_SYSROOT': self.root}, nbdkit=self.log)

    def twinlog(self, command):
        fresh = self.root / 'fresh'
        fresh.write_text(f'#!/bin/sh\n{command}\n')
        fresh.chmod(0o755)
        fresh.replace(self.root / 'bin/twinlog')

    def add(self, both):
        (self.root / f'etc/twinlog/{both.volume}.conf').write_text(''.join(
            f'{key.replace("_", "-")} = {value}\n'
            for key, value in both.a.parameters.items()))
        return both


class Browser:
    def __init__(self):
        port = pair.free_port()
        server = Server('chromedriver', [
            'unshare', '--pid', '--fork', '--kill-child', '--mount-proc',
            'chromedriver', f'--port={port}'], port,
            {'PATH': os.defpath, 'TZ': ZONE})
        options = webdriver.ChromeOptions()
        options.binary_location = shutil.which('chromium')
        options.ignore_local_proxy_environment_variables()
        options.set_capability('goog:loggingPrefs', {'browser': 'SEVERE'})
        for word in ('headless', 'disable-gpu', 'disable-dev-shm-usage',
                     'no-first-run', 'disable-background-networking',
                     'disable-component-update', 'disable-sync',
                     *['no-sandbox'] * (os.geteuid() == 0)):
            options.add_argument(f'--{word}')
        self.driver = webdriver.Remote(server.url, options=options)
        self.resize(1400, 1200)

    def resize(self, width, height):
        self.driver.set_window_size(width, height)

    def open(self, cockpit, user=None):
        """Go to our page by Cockpit's menu entry."""
        self.driver.get(f'{cockpit.url}/twinlog')
        if user:
            pair.wait_for(lambda: self.log_in(user), 'the login', WAIT, 0.5)
        self.enter('twinlog')
        self.find('#top')

    def log_in(self, user):
        """True if that is done.  Cockpit asks again if a slow browser has
        not opened its WebSocket in time."""
        return self.script('''
            const field = name => document.getElementById(`login-${name}`);
            if (field('button')?.offsetParent && !field('button').disabled) {
              field('user-input').value = arguments[0];
              field('password-input').value = arguments[0];
              field('button').click();
            }
            return !!document.querySelector('iframe[name$="/twinlog"]')
            ''', user)

    def enter(self, name=None):
        """That page of Cockpit, or the frame around all."""
        self.driver.switch_to.default_content()
        if name:
            self.driver.switch_to.frame(self.find(f'iframe[name$="/{name}"]'))

    def close(self):
        self.driver.get('about:blank')

    def script(self, text, *arguments):
        return self.driver.execute_script(text, *arguments)

    def find(self, selector):
        return pair.wait_for(
            lambda: self.driver.find_elements(By.CSS_SELECTOR, selector),
            f'the page has {selector}', WAIT, 0.2)[0]

    def text(self, selector):
        """As it is rendered, on one line; None without such an element."""
        text = self.script(
            'return document.querySelector(arguments[0])?.innerText', selector)
        return text and ' '.join(text.split())

    def shows(self, selector, *words):
        """Wait until the element has all WORDS."""
        def has():
            text = self.text(selector) or ''
            return all(word in text for word in words)
        try:
            pair.wait_for(has, f'{selector} shows {words}', WAIT, 0.2)
        except pair.Failure as failure:
            self.screenshot('failure')
            raise pair.Failure(f'{failure}: {self.text("body")}') from None

    def press(self, *keys):
        webdriver.ActionChains(self.driver).send_keys(*keys).perform()

    def focus(self):
        return self.script('return document.activeElement.id')

    def set_style(self, style):
        """As the session menu of Cockpit does."""
        self.script('''parent.localStorage.setItem('shell:style', arguments[0]);
            parent.dispatchEvent(new CustomEvent(
              'cockpit-style', {detail: {style: arguments[0]}}))''', style)
        self.find('html.dark' if style == 'dark' else 'html:not(.dark)')

    def screenshot(self, name):
        directory = os.environ.get('TWINLOG_SCREENSHOTS')
        if directory:
            self.driver.save_screenshot(f'{directory}/{name}.png')

    def check_console(self):
        """Our page has raised no exception, and all its files were loaded."""
        pair.equal([entry['message'] for entry in self.driver.get_log('browser')
                    if '/twinlog/' in entry['message']], [], 'errors')
