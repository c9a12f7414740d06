"""Every program reads its command line by the same rules."""

import os
import re

from lib import pair

SCRIPTS = ('twinlog-failover', 'twinlog-arbiter-file')
# An option with a value, of each program that has any.
VALUED = {'twinlog': '--control', 'twinlog-failover': '--fence',
          'twinlog-arbiter-disk': '--disks', 'twinlog-arbiter-etcd': '--config',
          'twinlog-arbiter-seed': '--config',
          'twinlog-arbiter-test': '--volume'}
OTHERS = ('twinlog-unit', 'twinlog-serve', 'twinlog-arbiter-file',
          'ocf/twinlog', 'ocf/device')


def run(name, *words):
    built = 'server' if name.startswith('ocf/') else 'client'
    folder = f'{pair.SOURCE}/scripts' if name in SCRIPTS \
        else f'{os.environ["TWINLOG_BUILD"]}/{built}'
    return pair.run([f'{folder}/{name}', *words],
                    env={**pair.environment(), 'TWINLOG_COMMAND': pair.TWINLOG,
                         'TWINLOG_SYSROOT': '/nonexistent'})


def refuses(text, name, *words):
    result = run(name, *words)
    pair.equal((result.returncode, result.stderr.count('\n')), (pair.USAGE, 1),
               f'status and lines of {name} {words}')
    pair.contains(result.stderr, [text], f'{name} {words}')


def test_help_and_version():
    with open(f'{pair.SOURCE}/meson.build') as file:
        version = re.search(r" version: '(.*)'", file.read())[1]
    for words in (['nbdkit', pair.PLUGIN, '--version'],
                  [f'{pair.BUILD}/client/twinlog-arbiter-file', '--version']):
        pair.contains(pair.run(words).stdout, [f' {version}\n'], words[0])
    for name in (*VALUED, *OTHERS):
        for option, text in (('-h', 'usage'), ('--help', 'usage'),
                             ('--version', f' {version}\n')):
            result = run(name, option)
            pair.equal(result.returncode, 0, f'status of {name} {option}')
            pair.contains(result.stdout, [text], f'{name} {option}')


def test_verbs():
    text = run('twinlog', 'help').stdout
    pair.equal(text, run('twinlog', '--help').stdout, 'the list')
    verbs = set(re.findall(r'^  ([a-z][a-z-]+) ', text, re.MULTILINE))
    pair.check(verbs >= {'arbiter', 'failover', 'help', 'move', 'pools'}, text)
    for verb in verbs - {'help'}:
        text = run('twinlog', 'help', verb).stdout
        pair.contains(text, [f'usage: twinlog {verb} '], verb)
        pair.check(max(map(len, text.splitlines())) <= 80, f'too wide: {text}')
        pair.equal(run('twinlog', verb, '-h').stdout, text, verb)
    for text, words in (
            ('name a volume', 'move'),
            ('--fence needs a value', 'failover slog0 --fence --dry-run'),
            ('this machine has none', 'check'),
            ('no target', 'move slog0 b'),
            ('unknown command "slog0"', '--share move slog0'),
            ('then a pool', 'forget-pool slog0'),
            ('takes no --fenced', 'acknowledge-loss slog0 --fenced'),
            ('on|off', 'write-through of'),
            ('on|off', 'write-through slog0 of'),
            ('no other option', 'check slog0 --quiet --json'),
            ('expected follow, leave', 'pools slog0'),
            ('expected follow, leave', 'pools laeve slog0'),
            ('unknown option', 'pools leave slog0 --follow'),
            ('pools leave VOLUME', 'pools leave drain slog0'),
            ('expected status, seed', 'arbiter slog0'),
            ('arbiter add VOLUME DEV', 'arbiter add slog0'),
            ('not the name of a volume', 'arbiter init ../slog0'),
            ('init takes no --force', 'arbiter init slog0 --force'),
            ('no --control', '--control x arbiter status slog0'),
            ('no --control', '--control x setup tank --dry-run'),
            ('no other option', 'check slog0 --services --json')):
        refuses(text, 'twinlog', *words.split())


def test_missing_value():
    for name, option in VALUED.items():
        for rest in ((), ('',), (' ',), ('--dry-run',), ('-h',), ('--',)):
            refuses(f'{option} needs a value', name, option, *rest)
        refuses(f'{option} needs a value', name, f'{option}=')
    refuses('needs a value', 'twinlog', 'move', '--share', '--dry-run')
    refuses('needs a value', 'twinlog', '--control', '', 'move')
    for words in (('--share', ''), ('--share=',), ('--other=--x',)):
        refuses('name a volume', 'twinlog', 'move', *words)


def test_no_abbreviation():
    for name, option in VALUED.items():
        refuses('unknown option --f;', name, '--f')
        refuses(f'unknown option {option[:-1]};', name, f'{option[:-1]}=secret')
    refuses('unknown option', 'twinlog-serve', 'check', '--dry-run')
    refuses('unknown option', 'twinlog-unit', 'release', '--dry-run')


if __name__ == '__main__':
    pair.main(test_help_and_version, test_verbs, test_missing_value,
              test_no_abbreviation)
