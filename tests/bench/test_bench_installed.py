"""`twinlog bench` as it is installed, on a machine without the checkout."""

import os
import re

from lib import pair

# Hide the checkout and the build tree, and let nbdkit find the plugin.
RUN = '''
mount --bind "$1" "$2"
mount -t tmpfs none "$3"
[ ! -d "$4" ] || mount -t tmpfs none "$4"
shift 4
exec "$@"
'''


def install():
    directory = pair.make_directory()
    result = pair.run(['meson', 'install', '-C', pair.BUILD, '--no-rebuild',
                       '--destdir', directory])
    pair.equal(result.returncode, 0, f'meson install: {result.stderr}')
    return directory, {name: os.path.join(folder, name)
                       for folder, _, names in os.walk(directory)
                       for name in names}


def test_without_checkout():
    pair.requires_root()
    directory, installed = install()
    for path in installed.values():
        with open(path, 'rb') as file:
            content = file.read()
        for place in (pair.SOURCE, pair.BUILD):
            pair.check(place.encode() not in content, f'{place} is in {path}')
    place = re.search('^plugindir=(.*)', pair.run(
        ['nbdkit', '--dump-config']).stdout, re.M).group(1)
    result = pair.run(
        ['unshare', '-m', '--propagation', 'private', 'sh', '-euc', RUN, 'sh',
         directory + place, place, pair.SOURCE, pair.BUILD,
         installed['twinlog'], 'bench', '--size', '4K', '--depth', '1',
         '--connections', '1', '--seconds', '0.05'], cwd='/')
    pair.equal(result.returncode, pair.DONE, f'twinlog bench: {result.stderr}')


def test_without_loopback():
    pair.requires_root()
    directory = pair.make_directory()
    result = pair.run(
        ['unshare', '-n', 'sh', '-ec', 'ip link set lo up; ip addr flush lo; '
         'ip link set lo down; TMPDIR=$1 exec "$0" bench',
         pair.TWINLOG, directory])
    pair.equal(result.returncode, pair.FAILED, 'the exit status')
    pair.contains(result.stderr, ['ip link set lo up'], 'the error')
    pair.equal(os.listdir(directory), [], 'files left behind')


if __name__ == '__main__':
    pair.main(test_without_checkout, test_without_loopback)
