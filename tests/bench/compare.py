"""The pair beside what else there is, in one run: see scripts/bench."""

import argparse
import datetime
import os
import platform
import subprocess
import sys
import time

import native
import peers
import secured
import shaped
import spools
from figures import Figures, Report, around_marks, progress
from lib import pair

KIB = 1 << 10
PARTS = {'peers': None, 'native': native, 'spools': spools, 'tls': secured}
# Through qemu-img: (size, depth)
POINTS = ((4 * KIB, 1), (4 * KIB, 16), (128 * KIB, 4))
# Measured on more than one connection, too.
MANY = (peers.PAIR, peers.NBDKIT, peers.MEMORY)


def bench(peer, arguments, ping, figures, *points):
    """One run of twinlog bench."""
    answer = peers.bench(peer.uri, arguments.seconds, *points,
                         *(['--ping', ping] if ping else []))
    for row in answer['rows']:
        if row['pattern'] == 'writes':
            key = (peer.name, row['size'], row['depth'], row['connections'])
            figures.add(('iops', *key), row['iops'])
            figures.add(('p50', *key), row['p50-us'])
    if ping:
        for entry in answer['link']['pings']:
            figures.add(('ping', entry['size']), entry['p50-us'])
        figures.add(('link',), answer['link']['bytes-per-second'])


def grids(arguments, peer):
    """The points that PEER is measured at, a run for each."""
    if arguments.full:
        return [('--size', '4K,8K,32K,128K,1M', '--depth', '1,4,10,16,32',
                 '--connections', '1,4,16')]
    return [('--size', '4K,8K,128K', '--depth', '1,4,16', '--connections',
             '1')] + \
        ([('--size', '4K,128K', '--depth', '16', '--connections', '4,16')]
         if peer.name in MANY else [])


def start_all(arguments):
    """In the order in which they are shown."""
    both = pair.Pair(size=peers.SIZE).create()
    plain = pair.Pair(size=peers.SIZE, tls='off').create()
    started = peers.Peers()
    found = [peers.Peer(peers.PAIR, peers.unix_uri(both.a.nbd),
                        peers.unix_image(both.a.nbd)),
             peers.Peer(peers.NBDKIT, peers.unix_uri(both.a.socket),
                        peers.unix_image(both.a.socket), 'via nbdkit'),
             peers.Peer(peers.PLAIN, peers.unix_uri(plain.a.nbd),
                        peers.unix_image(plain.a.nbd), 'tls=off'),
             started.memory(), started.memory_tcp(),
             started.quorum(), started.quorum_direct()]
    if arguments.tgt:
        ram = pair.make_directory('/dev/shm')
        found.append(started.iscsi(arguments.tgt, ram))
    return found


def start_answer():
    """What answers the pings of raw TCP."""
    place = f'127.0.0.1:{pair.free_port()}'
    process = subprocess.Popen(
        [pair.TWINLOG, 'bench', '--answer', place], text=True,
        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
        preexec_fn=pair.die_with_parent)
    pair.contains(process.stdout.readline(), ['answering'], 'twinlog bench')
    return place, process


def measure(found, arguments, figures):
    place, process = start_answer()
    counts = {}
    try:
        for number in range(arguments.pairs):
            order = found if number % 2 == 0 else found[::-1]
            for peer in order:
                progress(f'round {number + 1}: {peer.name}')
                for points in grids(arguments, peer) if peer.uri else []:
                    bench(peer, arguments,
                          place if peer.name == peers.PAIR else None, figures,
                          *points)
                for size, depth in POINTS:
                    figures.add(
                        ('qemu', peer.name, size, depth), peers.qemu_bench(
                            peer, size, depth, arguments.seconds, counts))
    finally:
        process.kill()
        process.communicate()


def measure_awake(arguments, figures):
    """Two pairs in turn, one of them on CPUs that do not sleep: that is asked
    for the whole machine, from a second after the pair has work until two
    seconds after it has none.
    """
    pairs = [pair.Pair(size=peers.SIZE, cpu_latency=limit).create()
             for limit in (None, 0)]
    found = [peers.Peer(name, peers.unix_uri(both.a.nbd))
             for name, both in zip(('default', 'awake'), pairs)]
    for number in range(arguments.pairs):
        for peer in found:
            progress(f'round {number + 1}: cpu-latency, {peer.name}')
            if peer is found[0]:
                time.sleep(2)
            peers.bench(peer.uri, 1.2, '--size', '4K', '--depth', '1',
                        '--connections', '1')
            bench(peer, arguments, None, figures, '--size', '4K,8K,128K',
                  '--depth', '1,4,16', '--connections', '1')
    for both in pairs:
        both.stop()
    return found


# ---- What is shown ----

def stamp(arguments):
    """The machine and the date of a measurement."""
    with open('/proc/cpuinfo') as file:
        model = next((line.split(':')[1].strip() for line in file
                      if line.startswith('model name')), 'unknown')
    return (f'{len(os.sched_getaffinity(0))} CPUs, {model}, Linux '
            f'{platform.release().split("-")[0]}\n'
            f'Medians of {arguments.pairs} rounds; '
            f'{datetime.date.today()}')


def cpu_times():
    """Since the start of this machine: of its CPUs, and what other machines of
    its host took of that.
    """
    with open('/proc/stat') as file:
        times = [int(word) for word in file.readline().split()[1:9]]
    return sum(times), times[7]


def show_stolen(before):
    """What makes figures small, and is seen nowhere else."""
    whole, stolen = (now - then for now, then in zip(cpu_times(), before))
    print(f'\nMeanwhile other machines of this host took '
          f'{100 * stolen / whole:.0f} % of the CPUs')


def show_nbd(head, columns, figures, report):
    report.say(f'\n{head}: writes a second (p50 in us)\n')
    points = sorted({key[2:] for key in figures.lists if key[0] == 'iops' and
                     key[1] in [peer.name for peer in columns]})
    report.say(f'{"KiB":>3} {"depth":>5} {"conn":>4}' +
               ''.join(f'{peer.column:>13}' for peer in columns))
    for point in points:
        size, depth, connections = point
        cells = [f'{figures.of("iops", peer.name, *point):.0f} '
                 f'({figures.of("p50", peer.name, *point):.0f})'
                 if figures.has('iops', peer.name, *point) else '-'
                 for peer in columns]
        report.say(f'{size // KIB:>3} {depth:5} {connections:4}' +
                   ''.join(f' {cell:>12}' if len(cell) < 13 else
                           f'{cell.replace(" ", ""):>13}' for cell in cells))


def show_qemu(found, figures, report):
    report.say('\nThrough qemu-img bench: writes a second, and the pair\'s '
               'share\n')
    for size, depth in POINTS:
        ours = figures.of('qemu', peers.PAIR, size, depth)
        for peer in found:
            rate = figures.of('qemu', peer.name, size, depth)
            report.say(f'{size // KIB:>4} KiB {depth:5} {peer.name:>27} '
                       f'{rate:9.0f}  {ours / rate:5.2f} x')
    report.say('\nRaw TCP, 16 bytes back: ' + ', '.join(
        f'{key[1] // KIB} KiB {figures.of(*key):.1f} us'
        for key in sorted(key for key in figures.lists if key[0] == 'ping')) +
        f';\n{figures.of("link") / 1e6:.0f} MB/s')


def beside_peers(arguments, figures, report):
    found = start_all(arguments)
    measure(found, arguments, figures)
    awake = os.access('/dev/cpu_dma_latency', os.W_OK) and \
        measure_awake(arguments, figures)
    progress('')
    report.say("\nOnly the pair's link is encrypted, except with tls=off.")
    show_nbd('Through libnbd', [peer for peer in found if peer.uri and
                                peer.name != peers.NBDKIT], figures, report)
    show_nbd("The pair on its own socket, and on nbdkit's", found[:2],
             figures, report)
    if awake:
        show_nbd('Another pair, and one with cpu-latency=0', awake, figures,
                 report)
    show_qemu(found, figures, report)
    linked = shaped.measure(arguments, figures)
    progress('')
    if linked:
        shaped.show(figures, report)
    else:
        report.say('\nThe link of 1 Gbit/s was left out: it takes root '
                   'and network namespaces')


def main():
    parser = argparse.ArgumentParser(usage='see scripts/bench --help')
    parser.add_argument('--full', action='store_true')
    parser.add_argument('--pairs', type=int, default=5)
    parser.add_argument('--seconds', type=float, default=0.4)
    parser.add_argument('--only', choices=PARTS)
    parser.add_argument('--tgt')
    parser.add_argument('--pod')
    arguments = parser.parse_args()
    command = 'scripts/bench' + ''.join(
        f' --{name} {getattr(arguments, name)}' for name in
        ('only', 'pairs', 'seconds') if getattr(arguments, name) !=
        parser.get_default(name)) + ' --full' * arguments.full
    sys.argv[1:] = []
    # All alike: two CPUs for everything, as where there are no more.
    os.sched_setaffinity(0, set(sorted(os.sched_getaffinity(0))[:2]))

    def run():
        parts = [arguments.only] if arguments.only else PARTS
        published = [part for part in parts if arguments.pod and PARTS[part]]
        for part in published:
            around_marks(arguments.pod, part)  # before all the work
        for part in parts:
            figures, report = Figures(), Report()
            machine = stamp(arguments)
            print(f'{machine}\nLoad average {os.getloadavg()[0]:.1f}',
                  flush=True)
            before = cpu_times()
            if PARTS[part]:
                PARTS[part].measure(arguments, figures)
                progress('')
                PARTS[part].show(figures, report)
            else:
                beside_peers(arguments, figures, report)
            show_stolen(before)
            if part in published:
                report.write_pod(arguments.pod, part, command, machine)
    pair.main(run)


if __name__ == '__main__':
    main()
