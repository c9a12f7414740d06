"""Bandwidth and CPU time on real CPUs, beside a bare mirror over TCP.

The primary has one CPU, and the secondary the other.  The writer shares the
primary's, unless it copies as the NBD driver does: that would cost the primary
a third of its CPU.
"""

import argparse
import contextlib
import os
from pathlib import Path
from typing import NamedTuple

import peers
from figures import Figures, Report, progress
from lib import pair

STREAM = os.path.join(pair.BUILD, 'tests/bench/bench-stream')
# By KiB.  ZFS has at most 10 log writes in flight.
DEPTHS = {128: 10, 4: 1}
BASE = 'bare, zero-copy'
# The target and the HOW of stream.c.
MIRRORS = {BASE: ('bare', 'pages'),
           'bare, copying': ('bare', 'whole'),
           'relay': ('relay', 'pages'),
           'twinlog, one copy': ('TLS', 'pages'),
           '  with tls=off': ('plain', 'pages'),
           'twinlog, as NBD': ('TLS', 'pieces')}
PROCESSES = ('writer', 'primary', 'secondary')
AWAKE = '/dev/cpu_dma_latency'
CONGESTION = Path('/proc/sys/net/ipv4/tcp_congestion_control')


class Run(NamedTuple):
    """The output of bench-stream."""
    writes: int
    seconds: float
    own_cpu: float
    child_cpu: float
    relay_cpu: float = 0


def cpus() -> tuple[int, int]:
    return min(os.sched_getaffinity(0)), max(os.sched_getaffinity(0))


def stream(target: str, how: str, kib: int, seconds: float) -> Run:
    first, second = cpus()
    writer = second if how == 'pieces' else first
    result = pair.run(['taskset', '-c', writer, STREAM, target, how, kib << 10,
                       DEPTHS[kib], seconds, second], timeout=seconds + 60)
    pair.equal(result.returncode, 0, f'bench-stream: {result.stderr}')
    writes, *times = result.stdout.split()
    return Run(int(writes), *map(float, times))


def threads(node: pair.Node) -> list[Path]:
    return list(Path(f'/proc/{node.pid()}/task').iterdir())


def cpu_seconds(node: pair.Node) -> float:
    return sum(int((thread / 'schedstat').read_text().split()[0])
               for thread in threads(node)) / 1e9


def start(both: pair.Pair) -> pair.Pair:
    for node, cpu in zip(both.create().nodes, cpus()):
        for thread in threads(node):
            os.sched_setaffinity(int(thread.name), {cpu})
    stream(both.a.nbd, 'pages', max(DEPTHS), 1)  # to warm up
    return both


def once(both: pair.Pair | None, how: str, kib: int, seconds: float,
         otherwise: str = 'bare') -> dict[str, float]:
    """The rate in Gbit/s, and each process's CPU microseconds for a write."""
    if both:
        before = [cpu_seconds(node) for node in both.nodes]
        run = stream(both.a.nbd, how, kib, seconds)
        spent = zip(PROCESSES, [run.own_cpu, *(
            cpu_seconds(node) - old for node, old in zip(both.nodes, before))])
        pair.equal(both.a.status()['copies'], 2, 'copies after the writes')
    else:
        run = stream(otherwise, how, kib, seconds)
        spent = zip(PROCESSES, (run.own_cpu, run.relay_cpu, run.child_cpu)) \
            if run.relay_cpu else \
            zip(PROCESSES[1:], (run.own_cpu, run.child_cpu))
    return {'rate': run.writes * kib * 8192 / run.seconds / 1e9,
            **{name: cpu / run.writes * 1e6 for name, cpu in spent}}


def start_pairs(**parameters: int) -> dict[str, pair.Pair]:
    return {kind: start(pair.Pair(size=peers.SIZE, tls=tls, **parameters))
            for kind, tls in (('TLS', None), ('plain', 'off'))}


def measure(arguments: argparse.Namespace, figures: Figures) -> None:
    """A node's rate is that with its defaults, and its CPU time that without
    busy-polling."""
    polling, sleeping = start_pairs(), start_pairs(busy_poll=0)

    def measure_one(name: str, kib: int) -> None:
        kind, how = MIRRORS[name]
        run = once(polling.get(kind), how, kib, arguments.seconds, kind)
        if kind in sleeping:
            run = once(sleeping[kind], how, kib, arguments.seconds) | {
                'rate': run['rate']}
        for what, value in run.items():
            figures.add((what, name, kib), value)

    with contextlib.ExitStack() as stack:
        if os.access(AWAKE, os.W_OK):
            stack.enter_context(open(AWAKE, 'wb', buffering=0)).write(bytes(4))
        for number in range(arguments.pairs):
            progress(f'round {number + 1}: beside a bare mirror')
            for kib in DEPTHS:
                for name in list(MIRRORS)[::-1 if number % 2 else 1]:
                    measure_one(name, kib)
    for both in (*polling.values(), *sleeping.values()):
        both.stop()


def show(figures: Figures, report: Report) -> None:
    def row(*cells: str) -> None:
        report.say('{:18}{:>7}  {:17}{:>7}{:>9}{:>11}'.format(*cells))

    report.say(f'\nThe host has {CONGESTION.read_text().strip()} congestion'
               ' control; no mirror here uses BBR.\nIdle CPUs '
               + ('stay awake.' if os.access(AWAKE, os.W_OK) else 'may sleep.'))
    report.say("Only twinlog's link is encrypted, except with tls=off.")
    for kib in DEPTHS:
        report.say(f'\n{"CPU us for each write":>71}')
        row(f'{kib} KiB, depth {DEPTHS[kib]}', 'Gbit/s', 'ratio', *PROCESSES)
        for name in MIRRORS:
            share = figures.share(('rate', name, kib), ('rate', BASE, kib))
            row(name, f'{figures.of("rate", name, kib):.2f}',
                '' if name == BASE else '{:.2f} ({:.2f}-{:.2f})'.format(*share),
                *(f'{figures.of(what, name, kib):.0f}'
                  if figures.has(what, name, kib) else ''
                  for what in PROCESSES))
