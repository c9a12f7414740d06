"""What twinlog prints on a terminal."""

import contextlib
import os
import pty
import subprocess

from lib import pair


def output(machine, *words):
    ours, theirs = pty.openpty()
    text = b''
    with subprocess.Popen([pair.TWINLOG, *words], stdout=theirs,
                          env=machine.environment()):
        os.close(theirs)
        with contextlib.suppress(OSError):  # EIO is the end
            while more := os.read(ours, 4096):
                text += more
    os.close(ours)
    return text.decode().replace('\r', '')
