"""scripts/bench-mirrors: one boot for each mirror and kernel."""

import argparse
import datetime
import fnmatch
import os
import re
import shutil
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor

import mirrors_loads
import mirrors_report
from figures import Report, around_marks, progress
from lib import pair
from lib.vm.machines import BUILDER, QEMU
from mirrors_loads import LOADS

HERE = os.path.dirname(os.path.abspath(__file__))
WRITER = os.path.join(pair.BUILD, 'tests/bench/bench-writer')
RELEASE = os.path.join(pair.SOURCE, 'tests/vm/lib/release.sh')


def available_kernels():
    """The kernels of the guests' Debian release; the first is its default."""
    said = pair.run(['bash', '-c', '. "$0" && echo "$DEBIAN"', RELEASE])
    pair.check(said.returncode == 0, said.stderr.strip())
    return {12: ('6.1', '6.12'), 13: ('6.12',)}[int(said.stdout)]


def guest_files(loads, parameters):
    """What mirrors-guest finds in /bench."""
    def listed(on_zfs):
        return ''.join(f'{name} {LOADS[name].words()}\n' for name in loads
                       if LOADS[name].on_zfs() == on_zfs).encode()

    files = {'device-loads': listed(False), 'zfs-loads': listed(True),
             'parameters': ''.join(f'{one}\n' for one in parameters).encode(),
             'random': mirrors_loads.random_data()}
    if any(LOADS[name].data == 'real' for name in loads):
        files['real'] = mirrors_loads.real_data()
    return files


def prepare(directory, kernel, files, guest='mirrors-guest'):
    """The tests' kernel and root file system, with the benchmark added."""
    out = os.path.join(directory, kernel)
    subprocess.run([BUILDER, '--built', pair.BUILD, out], check=True,
                   stdout=sys.stderr,
                   env={**os.environ, 'TWINLOG_LINUX': kernel})
    os.makedirs(f'{out}/more/usr/bin')
    for program in (WRITER, f'{HERE}/{guest}'):
        shutil.copy(program, f'{out}/more/usr/bin')
    os.makedirs(f'{out}/more/bench')
    for name, content in files.items():
        with open(f'{out}/more/bench/{name}', 'wb') as file:
            file.write(content)
    with open(f'{out}/initrd', 'ab') as initrd:
        subprocess.run('find . | cpio --quiet -o -H newc -R 0:0', shell=True,
                       cwd=f'{out}/more', stdout=initrd, check=True)


def boot(directory, kernel, set_up, guest='mirrors-guest'):
    """What the machine printed.  With ERMS, the emulator would count a copy
    once for each byte."""
    progress(f'Linux {kernel}: {set_up}')
    return subprocess.run(
        [QEMU, '-accel', 'tcg', '-smp', '1', '-m', '2048',
         '-cpu', 'max,-erms,-fsrm', '-icount', 'shift=0,sleep=off',
         '-rtc', 'clock=vm', '-nodefaults', '-display', 'none', '-no-reboot',
         '-serial', 'stdio', '-kernel', f'{directory}/{kernel}/vmlinuz',
         '-initrd', f'{directory}/{kernel}/initrd',
         '-append', 'console=ttyS0 quiet panic=-1 nokaslr tsc=reliable'
                    ' clocksource=tsc no_timer_check cryptomgr.notests'
                    ' oops=panic'
                    f' rdinit=/usr/bin/{guest} SET_UP={set_up}'],
        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT, text=True, errors='replace', timeout=3600,
        preexec_fn=pair.die_with_parent, check=False).stdout


def parse(said):
    """The versions, and the rounds of each load."""
    linux = re.search(r'^LINUX (\S+).*^DONE', said, re.M | re.S)
    pair.check(linux, f'a machine failed:\n{said[-3000:]}')
    rounds = {}
    for load, *figures in re.findall(r'^RESULT (\S+) (\d+) (\d+) (\d+)', said,
                                     re.M):
        took, busy, small = (int(figure) / 1000 for figure in figures)
        scale = LOADS[load].link.scale
        rounds.setdefault(load, []).append(
            mirrors_report.Round(took / scale, busy, small / scale))
    commits = sum(LOADS[load].writes for load in rounds if LOADS[load].on_zfs())
    if not commits:
        return f'Linux {linux[1]}', rounds
    zfs = re.search(r'^ZFS ([\d.]+)\S* ONLINE (\d+) 0$', said, re.M)
    pair.check(zfs and int(zfs[2]) >= commits,
               f'the commits did not go to a healthy log:\n{said[-300:]}')
    return f'Linux {linux[1]}, OpenZFS {zfs[1]}', rounds


def measure(kernels, set_ups, files, jobs):
    """By the versions, then by the set-up, what `parse` gives."""
    runs = [(kernel, set_up) for kernel in kernels for set_up in set_ups
            if (kernel, set_up) != ('6.1', 'twinlog_ublk')]
    pair.check(runs, 'Linux 6.1 has no ublk')
    results = {}
    with tempfile.TemporaryDirectory(prefix='twinlog-bench-') as directory, \
            ThreadPoolExecutor(jobs) as pool:
        for kernel in kernels:
            prepare(directory, kernel, files)
        outputs = pool.map(lambda run: boot(directory, *run), runs)
        for (_, set_up), said in zip(runs, outputs):
            versions, costs = parse(said)
            results.setdefault(versions, {})[set_up] = costs
    return results


def matching(pattern):
    names = fnmatch.filter(LOADS, pattern)
    if not names:
        raise argparse.ArgumentTypeError(
            f'no load matches {pattern}; --help lists them')
    return names


def parse_arguments():
    parser = argparse.ArgumentParser(
        prog='scripts/bench-mirrors', allow_abbrev=False,
        description='Measures twinlog beside DRBD and beside mirrors over iSCSI'
        ' and NVMe/TCP, as a device and as a ZFS log, in an emulator that'
        ' counts instructions. See twinlog-results(7). Needs root on Debian 12'
        ' or 13; it installs what it takes, and the first run compiles OpenZFS'
        ' for each kernel.',
        epilog='Exit status: 0 measured, 1 failed, 2 usage.')
    parser.add_argument('--linux', action='append', choices=('6.1', '6.12'),
                        help='only this kernel; Debian 13 has only 6.12')
    parser.add_argument('--set-up', action='append',
                        choices=tuple(mirrors_report.NAMES),
                        help='only this mirror; may be repeated')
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
    parser.add_argument('--pod', metavar='FILE',
                        help='put the tables into that manual page, too')
    parser.add_argument('--plot', metavar='FILE', help='draw them, as SVG')
    parser.add_argument('--built', metavar='DIR',
                        help='use the programs built in DIR; install and build'
                        ' nothing')
    arguments = parser.parse_args()
    arguments.load = [name for name in LOADS
                      if name in (arguments.load or LOADS)]
    if arguments.plot and not any(re.fullmatch('commit-.*-(slow|fast)', name)
                                  for name in arguments.load):
        parser.error('--plot draws commits over a link; add some with --load')
    kernels = available_kernels()
    arguments.linux = arguments.linux or kernels
    for kernel in arguments.linux:
        if kernel not in kernels:
            parser.error(f'this Debian release has no Linux {kernel}; use'
                         f' --linux {kernels[0]}')
    return arguments


def main():
    arguments = parse_arguments()
    if arguments.pod:
        around_marks(arguments.pod, 'mirrors')  # before all the work
    if arguments.plot:
        open(arguments.plot, 'a').close()
    if not arguments.built:
        subprocess.run(
            ['sh', '-ec', 'scripts/install-packages run test\n'
             '[ -f build/build.ninja ] || meson setup build\nninja -C build'],
            cwd=pair.SOURCE, stdout=sys.stderr, check=True)
    files = guest_files(arguments.load, arguments.parameter)
    results = measure(dict.fromkeys(arguments.linux),
                      dict.fromkeys(arguments.set_up or mirrors_report.NAMES),
                      files, arguments.jobs)
    report = Report()
    for line in mirrors_report.tables(results):
        report.say(line)
    if 'real' in files:
        report.say('\nlz4 compresses the real data by a factor of'
                   f' {mirrors_loads.lz4_ratio(files["real"]):.2f}.')
    if arguments.parameter:
        report.say(f'\nThe nodes ran with {" ".join(arguments.parameter)}.')
    if arguments.pod:
        report.write_pod(arguments.pod, 'mirrors', 'scripts/bench-mirrors',
                         f'One emulated CPU; {datetime.date.today()}')
    if arguments.plot:
        mirrors_report.draw(results, arguments.plot)


if __name__ == '__main__':
    try:
        main()
    except (pair.Failure, OSError, subprocess.SubprocessError) as error:
        sys.exit(f'bench-mirrors: {error}')
