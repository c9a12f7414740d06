"""Files, directories and links with a given owner and mode."""

import os

from lib import confine, pair

STRANGER, GROUP = confine.USER + 1, confine.USER + 2
PRECIOUS = 'precious\n'


def directory(mode, owner=0):
    path = pair.make_directory()
    os.chown(path, owner, owner)
    os.chmod(path, mode)
    return path


def write(path, text='', mode=0o600, owner=0):
    with open(path, 'w') as file:
        file.write(text)
    os.chown(path, owner, owner)
    os.chmod(path, mode)
    return path


def read(path):
    with open(path) as file:
        return file.read()


def link(target, path, owner=STRANGER):
    os.symlink(target, path)
    os.lchown(path, owner, owner)
    return path


def fails(words, status, says, **keywords):
    result = pair.run(words, **keywords)
    pair.equal(result.returncode, status, f'{words}: {result.stderr}')
    pair.contains(result.stderr, says, f'{words}')
