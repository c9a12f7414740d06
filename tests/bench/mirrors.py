"""scripts/bench-mirrors: one boot for each mirror."""

import argparse
import datetime
import fnmatch
import os
import re
import subprocess
import sys

import emulator
import gain
import gain_report
import mirrors_loads
import mirrors_report
from figures import Report, around_marks
from lib import pair
from mirrors_loads import LOADS

GUEST = 'mirrors-guest'


def guest_files(loads):
    """What mirrors-guest finds in /bench."""
    def listed(on_zfs):
        return ''.join(f'{name} {LOADS[name].words()}\n' for name in loads
                       if LOADS[name].on_zfs() == on_zfs).encode()

    files = {'device-loads': listed(False), 'zfs-loads': listed(True),
             'random': mirrors_loads.random_data()}
    if any(LOADS[name].data == 'real' for name in loads):
        files['real'] = mirrors_loads.real_data()
    return files


def parse(said):
    """The versions, and the rounds of each load."""
    linux = re.search(r'^LINUX (\S+)', said, re.M)
    rounds = {}
    for load, *figures in re.findall(r'^RESULT (\S+) (\d+) (\d+)', said, re.M):
        rounds.setdefault(load, []).append(mirrors_report.Round(
            *(int(one) / 1000 / LOADS[load].link.scale for one in figures)))
    commits = sum(LOADS[load].writes for load in rounds if LOADS[load].on_zfs())
    if not commits:
        return f'Linux {linux[1]}', rounds
    zfs = re.search(r'^ZFS ([\d.]+)\S* ONLINE (\d+) 0$', said, re.M)
    pair.check(zfs and int(zfs[2]) >= commits,
               f'the commits did not go to a healthy log:\n{said[-300:]}')
    return f'Linux {linux[1]}, OpenZFS {zfs[1]}', rounds


def compare(kernel, arguments, report):
    files = guest_files(arguments.load)
    costs = {}
    for name, said in emulator.run(kernel, GUEST, arguments.set_up, files,
                                   arguments).items():
        versions, costs[name] = parse(said)
    report.say('\n'.join([versions, mirrors_report.ENCRYPTED,
                          *mirrors_report.tables(costs)]))
    if 'real' in files:
        report.say('\nlz4 compresses the real data by a factor of'
                   f' {mirrors_loads.lz4_ratio(files["real"]):.2f}.')
    if arguments.plot:
        mirrors_report.draw(versions, costs, arguments.plot)


def show_gain(kernel, arguments, report):
    results = gain.measure(kernel, arguments)
    report.say('\n'.join(gain_report.tables(results)))
    if arguments.plot:
        gain_report.draw(results, arguments.plot)


def matching(pattern):
    names = fnmatch.filter(LOADS, pattern)
    if not names:
        raise argparse.ArgumentTypeError(
            f'no load matches {pattern}; --help lists them')
    return names


def make_parser():
    parser = argparse.ArgumentParser(
        prog='scripts/bench-mirrors', allow_abbrev=False,
        description='Measures twinlog beside DRBD and beside mirrors over iSCSI'
        ' and NVMe/TCP, as a device and as a ZFS log, in an emulator that'
        ' counts instructions. See tests/bench/README.md. Needs root on Debian'
        ' 12 or 13; it installs what it takes, and the first run with a kernel'
        ' compiles OpenZFS.',
        epilog='Exit status: 0 measured, 1 failed, 2 usage.')
    parser.add_argument('--gain', action='store_true',
                        help='compare with no log, SSD logs and sync=disabled'
                        ' instead, on modelled disks')
    parser.add_argument('--linux', choices=('6.1', '6.12'), default='6.12',
                        help='the kernel (default: %(default)s); 6.1 has no'
                        ' ublk, and Debian 13 has only 6.12')
    parser.add_argument('--set-up', action='append', metavar='NAME',
                        help='only this one; may be repeated. The mirrors: '
                        + ', '.join(mirrors_report.NAMES) + '. With --gain: '
                        + ', '.join(gain.SET_UPS))
    parser.add_argument('--load', action='extend', type=matching,
                        metavar='PATTERN',
                        help='only the loads that match this shell pattern; may'
                        ' be repeated. The loads: ' + ', '.join(LOADS))
    parser.add_argument('--parameter', action='append', default=[],
                        metavar='KEY=VALUE',
                        help='give it to both nodes; may be repeated')
    parser.add_argument('--jobs', type=int, choices=range(1, 10), metavar='N',
                        default=min(len(os.sched_getaffinity(0)), 3),
                        help='run N machines at a time (default: %(default)s)')
    parser.add_argument('--keep', metavar='DIR',
                        help='keep the output of each finished machine in DIR,'
                        ' and reuse it; empty DIR after a change of the code')
    parser.add_argument('--pod', metavar='FILE',
                        help='put the tables into that manual page, too')
    parser.add_argument('--plot', metavar='FILE', help='draw them, as SVG')
    parser.add_argument('--built', metavar='DIR',
                        help='use the programs built in DIR; install and build'
                        ' nothing')
    return parser


def parse_arguments():
    parser = make_parser()
    arguments = parser.parse_args()
    known = gain.SET_UPS if arguments.gain else mirrors_report.NAMES
    if arguments.linux == '6.1':
        if any('ublk' in name for name in arguments.set_up or ()):
            parser.error('Linux 6.1 has no ublk; use --linux 6.12')
        known = [name for name in known if 'ublk' not in name]
    for name in arguments.set_up or ():
        if name not in known:
            parser.error(f'there is no set-up {name}; use one of'
                         f' {", ".join(known)}')
    arguments.set_up = [name for name in known
                        if name in (arguments.set_up or known)]
    if any(one.startswith('tls=') for one in arguments.parameter):
        parser.error('the set-up decides on tls=; for tls=off, use --set-up '
                     + (gain.PLAIN if arguments.gain else 'twinlog_ublk_plain'))
    if arguments.gain and arguments.load:
        parser.error('--gain runs all of its loads; omit --load')
    if arguments.gain and arguments.plot and 'none' not in arguments.set_up:
        parser.error('--plot draws the gain over no log; add --set-up none')
    if 'estimate' in arguments.set_up and set(gain.PAIRS).isdisjoint(
            arguments.set_up):
        parser.error('an estimate is shown beside its measurement; add'
                     ' --set-up nbd_10')
    arguments.load = [name for name in LOADS
                      if name in (arguments.load or LOADS)]
    if arguments.plot and not any(re.fullmatch('commit-.*-(slow|fast)', name)
                                  for name in arguments.load):
        parser.error('--plot draws commits over a link; add some with --load')
    if arguments.linux not in emulator.available_kernels():
        parser.error(f'this Debian release has no Linux {arguments.linux}; omit'
                     ' --linux')
    return arguments


def main():
    arguments = parse_arguments()
    part = 'gain' if arguments.gain else 'mirrors'
    if arguments.pod:
        around_marks(arguments.pod, part)  # before all the work
    if arguments.plot:
        open(arguments.plot, 'a').close()
    if not arguments.built:
        subprocess.run(
            ['sh', '-ec', 'scripts/install-packages run test\n'
             '[ -f build/build.ninja ] || meson setup build\nninja -C build'],
            cwd=pair.SOURCE, stdout=sys.stderr, check=True)
    command = 'scripts/bench-mirrors' + (' --gain' if arguments.gain else '')
    kernel, report = arguments.linux, Report()
    (show_gain if arguments.gain else compare)(kernel, arguments, report)
    if arguments.parameter:
        report.say(f'\nThe nodes ran with {" ".join(arguments.parameter)}.')
    if arguments.pod:
        report.write_pod(arguments.pod, part, f'{command} --linux {kernel}',
                         f'One emulated CPU; {datetime.date.today()}')


if __name__ == '__main__':
    try:
        main()
    except (pair.Failure, OSError, subprocess.SubprocessError) as error:
        sys.exit(f'bench-mirrors: {error}')
