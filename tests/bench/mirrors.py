"""scripts/bench-mirrors: one boot for each mirror and kernel."""

import argparse
import datetime
import os
import re
import shutil
import statistics
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor

import mirrors_report
from figures import Report, around_marks, progress
from lib import pair
from lib.vm.machines import BUILDER, QEMU

HERE = os.path.dirname(os.path.abspath(__file__))
WRITER = os.path.join(pair.BUILD, 'tests/bench/bench-writer')


def prepare(directory, kernel):
    """The tests' kernel and root file system, with the two programs added."""
    out = os.path.join(directory, kernel)
    subprocess.run([BUILDER, '--built', pair.BUILD, out], check=True,
                   stdout=sys.stderr,
                   env={**os.environ, 'TWINLOG_LINUX': kernel})
    os.makedirs(f'{out}/more/usr/bin')
    for program in (WRITER, f'{HERE}/mirrors-guest'):
        shutil.copy(program, f'{out}/more/usr/bin')
    with open(f'{out}/initrd', 'ab') as initrd:
        subprocess.run('find . | cpio --quiet -o -H newc -R 0:0', shell=True,
                       cwd=f'{out}/more', stdout=initrd, check=True)


def boot(directory, kernel, set_up):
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
                    f' rdinit=/usr/bin/mirrors-guest SET_UP={set_up}'],
        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT, text=True, errors='replace', timeout=3600,
        preexec_fn=pair.die_with_parent, check=False).stdout


def parse(said):
    """The versions, and for each load the medians of its time and of its
    instructions, in thousands."""
    linux = re.search(r'^LINUX (\S+)', said, re.M)
    zfs = re.search(r'^ZFS ([\d.]+)\S* (\w+) (\d+) (\d+)', said, re.M)
    pair.check(linux and zfs, f'a machine failed:\n{said[-3000:]}')
    pair.check(zfs[2] == 'ONLINE' and int(zfs[3]) > 1000 and zfs[4] == '0',
               f'the commits did not go to a healthy log: {zfs[0]}')
    rounds = {}
    for load, took, busy in re.findall(r'^RESULT (\S+) (\d+) (\d+)', said,
                                       re.M):
        rounds.setdefault(load, []).append((int(took), int(busy)))
    return f'Linux {linux[1]}, OpenZFS {zfs[1]}', {
        load: mirrors_report.Cost(*(statistics.median(column) / 1000
                                    for column in zip(*values)))
        for load, values in rounds.items()}


def measure(kernels, set_ups):
    """By the versions, then by the set-up, what `parse` gives."""
    runs = [(kernel, set_up) for kernel in kernels for set_up in set_ups
            if (kernel, set_up) != ('6.1', 'twinlog_ublk')]
    pair.check(runs, 'Linux 6.1 has no ublk')
    results = {}
    with tempfile.TemporaryDirectory(prefix='twinlog-bench-') as directory, \
            ThreadPoolExecutor(min(len(os.sched_getaffinity(0)), 3)) as pool:
        for kernel in kernels:
            prepare(directory, kernel)
        outputs = pool.map(lambda run: boot(directory, *run), runs)
        for (_, set_up), said in zip(runs, outputs):
            versions, costs = parse(said)
            results.setdefault(versions, {})[set_up] = costs
    return results


def main():
    parser = argparse.ArgumentParser(
        prog='scripts/bench-mirrors', allow_abbrev=False,
        description='Measures twinlog beside DRBD and beside mirrors over iSCSI'
        ' and NVMe/TCP, as a device and as a ZFS log, in an emulator that'
        ' counts instructions. See twinlog-results(7). Needs root on Debian 12;'
        ' it installs what it takes, and the first run compiles OpenZFS twice.',
        epilog='Exit status: 0 measured, 1 failed, 2 usage.')
    parser.add_argument('--linux', action='append', choices=('6.1', '6.12'),
                        help='only this kernel')
    parser.add_argument('--set-up', action='append',
                        choices=tuple(mirrors_report.NAMES),
                        help='only this mirror; may be repeated')
    parser.add_argument('--pod', metavar='FILE',
                        help='put the tables into that manual page, too')
    parser.add_argument('--plot', metavar='FILE', help='draw them, as SVG')
    parser.add_argument('--built', metavar='DIR',
                        help='use the programs built in DIR; install and build'
                        ' nothing')
    arguments = parser.parse_args()
    if arguments.pod:
        around_marks(arguments.pod, 'mirrors')  # before all the work
    if arguments.plot:
        open(arguments.plot, 'a').close()
    if not arguments.built:
        subprocess.run(
            ['sh', '-ec', 'scripts/install-packages run test\n'
             '[ -f build/build.ninja ] || meson setup build\nninja -C build'],
            cwd=pair.SOURCE, stdout=sys.stderr, check=True)
    results = measure(dict.fromkeys(arguments.linux or ('6.1', '6.12')),
                      dict.fromkeys(arguments.set_up or mirrors_report.NAMES))
    report = Report()
    for line in mirrors_report.tables(results):
        report.say(line)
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
