"""What the libraries and programs define, and what they call."""

import json
import re
from pathlib import Path

from lib import pair

# Computation and memory.  perror and exit follow a failed allocation.
PURE = re.compile(
    r'_GLOBAL.*|__(ctype|errno|stack|isoc.._str|v?snprintf|mem|str).*|XXH.*|'
    r'json_(?!load_file|(load|dump)fd?$|dump_file).*|mem.*|str.*|'
    r'stpcpy|bcmp|v?snprintf|calloc|reallocarray|free|gmtime_r|perror|exit')


def symbols(file):
    """The name and kind of each."""
    pair.requires_program('nm')
    return re.findall(r'(?m)^(\S+) (\w)\b',
                      pair.run(['nm', '-P', str(file)]).stdout)


def test_agent_has_no_io():
    """Apart from machine.h it calls only pure code."""
    server = Path(pair.BUILD, 'server/takeover')
    library = server / 'agent/libtwinlog-agent.a'
    parser = server / 'machine/libtwinlog-pools-file.a'
    agent = symbols(library) + symbols(parser)
    pure = [server / 'machine/libtwinlog-findings.a',
            server / 'serve/libtwinlog-health-words.a',
            server / 'status/libtwinlog-status.a',
            *server.glob('rules/*.a'), *server.glob('../volume/core/*.a')]
    known = {name for name, kind in sum(map(symbols, pure), agent)
             if kind != 'U'} | {'journal_level', 'tl_log', 'tl_decimal_json',
                                'tl_decimal_parse', 'tl_json_string'}
    header = Path(pair.SOURCE,
                  'server/takeover/machine/machine.h').read_text()
    called = {name for name, kind in agent if kind == 'U'} - known
    pair.check('machine_import' in called, 'the library was read')
    pair.equal(sorted(name for name in called if not PURE.fullmatch(name)
                      and name not in re.findall(r'machine_\w+', header)), [],
               'calls beside machine.h')
    sections = pair.run(['nm', '-f', 'sysv', str(library)]).stdout
    pair.equal(re.findall(r'(?m)^([a-z]\S*).*\|\.t?(?:bss|data(?!\.rel\.ro))',
                          sections), [], 'static state')


def functions(*files):
    return {name for file in files for name, kind in symbols(file)
            if kind == 'T'}


def contents(program):
    """The linker may have made a hidden function local."""
    return {name.split('@')[0] for name, _ in symbols(program)}


def test_volume_alone():
    """The tests `threads` run a pair with this program."""
    build = Path(pair.BUILD)
    takeover = {name for name in functions(*build.glob('server/takeover/*/*.a'))
                if name.startswith('tl_')}
    linked = contents(build / 'tests/threads/twinlog-threads')
    pair.check('tl_takeover_next' in takeover and 'tl_loop_main' in linked,
               'the symbols were read')
    pair.equal(linked & takeover, set(), 'functions of the takeover')


def test_commands_have_no_node():
    build = Path(pair.BUILD)
    node = functions(build / 'server/volume/node/libtwinlog-node.a')
    pair.check('tl_loop_main' in node, 'the library was read')
    for name in ('client/twinlog', 'client/twinlog-unit',
                 'client/twinlog-serve', 'client/twinlog-arbiter-seed',
                 'server/ocf/twinlog', 'server/ocf/device'):
        linked = contents(build / name)
        pair.check('main' in linked, f'{name} was read')
        pair.equal({each for each in linked if each in node
                    or each.startswith('uv_')}, set(), f'the node in {name}')


def targets():
    return json.loads(
        Path(pair.BUILD, 'meson-info/intro-targets.json').read_text())


def test_unique():
    """If two libraries define a name, the linker silently takes the first."""
    owners = {}
    for target in targets():
        file = Path(target['filename'][0])
        if file.suffix != '.a' or not file.exists() or Path(
                target['defined_in']).is_relative_to(f'{pair.SOURCE}/tests'):
            continue
        for name, kind in symbols(file):
            if kind in ('T', 'D', 'B', 'R') and not name.startswith('_'):
                owners.setdefault(name, []).append(file.name)
    pair.check('agent_run' in owners, 'the libraries were read')
    pair.equal({name: files for name, files in owners.items() if files[1:]}, {},
               'names with two definitions')


if __name__ == '__main__':
    pair.main(test_agent_has_no_io, test_volume_alone,
              test_commands_have_no_node, test_unique)
