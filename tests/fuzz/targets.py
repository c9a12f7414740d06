"""The targets of scripts/fuzz: build them, run one, measure what it reached."""

import collections
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import tempfile
import time

from lib.planted import ROOT, Failed, look, run

# A long search has a build that runs fast, a short one a build that is soon
# made.
LONG = ROOT / "build/fuzz"
SHORT = ROOT / "build/fuzz-short"
SPEED = {LONG: "-O2", SHORT: "-O0 -fno-sanitize-coverage=trace-cmp"}

# runs: of a short search; longest: input, bytes; files: whose lines count.
Target = collections.namedtuple("Target", "what runs longest files")
TARGETS = {
    "frames": Target("frames of the mirror, compressed ones too", 4000, 4096,
                     "server/volume/core/frame.c "
                     "server/volume/node/mirror/receive.c"),
    "hello": Target("payloads: hello, view, bitmap", 40000, 8300,
                    "server/volume/core/hello.c server/base/lib/byte.h"),
    "nbd_options": Target("the handshake of NBD", 15000, 17000,
                          "server/volume/node/nbd/handshake.c"),
    "nbd_requests": Target("requests of NBD", 4000, 4096,
                           "server/volume/node/nbd/input.c "
                           "server/volume/node/nbd/memory.c"),
    "control": Target("requests on the control socket", 8000, 21000,
                      "server/volume/node/control/command.c "
                      "server/volume/node/control/control.c"),
    "report": Target("the peer's report", 8000, 26000,
                     "server/volume/report/report_json.c"),
    "state": Target("the state file", 5000, 8192,
                    "server/volume/state/record.c"),
    "store": Target("the header of store=", 1000, 256,
                    "server/volume/store/header.c"),
    "spool": Target("superblocks, tables and log of spool=", 800, 1300,
                    "server/volume/spool/find.c server/volume/spool/format.c "
                    "server/volume/spool/log.c server/volume/spool/read.c "
                    "server/volume/spool/table.c"),
    "fs_probe": Target("partition tables and ZFS labels on the volume", 3000,
                       4096, "server/volume/node/fs_probe.c"),
    "config": Target("config=, parameters, addresses", 10000, 2048,
                     "server/volume/config/*.c"),
    "psk": Target("the key file of tls-psk=", 10000, 4096,
                  "server/volume/tls/psk.c"),
    "arbiter": Target("answers of the arbiter", 40000, 4400,
                      "server/volume/state/text.c"),
    "ballot": Target("blocks of the arbiter disks, and a command on them",
                     10000, 8192, "server/volume/arbiter/rules/*.c"),
    "disks": Target("ZFS labels, and answers about reservations", 10000, 6000,
                    "server/takeover/machine/disks/label*.c "
                    "server/takeover/machine/disks/leaves.c "
                    "server/takeover/machine/disks/answers.c"),
    "peer": Target("any frames and events into one core", 3000, 4096,
                   "server/volume/core/*.c"),
    "sim": Target("a steered simulator, with its checks", 60, 773,
                  "server/volume/core/*.c server/takeover/rules/*.c"),
}

Result = collections.namedtuple("Result",
                                "executions seconds finding log again")

# How deep the stack is depends on where the kernel has put it.
FLAGS = ("-fsanitize=fuzzer-no-link -fno-sanitize-coverage=stack-depth "
         "-fno-sanitize-recover=all -fcoverage-mapping -gline-tables-only")

# Nothing that differs between two runs may guide a short search: addresses
# among the values that were compared, the clock, what another thread
# allocates. Leaks are still found, at the end.
SAME = ["-seed=1", "-use_cmp=0", "-reload=0", "-detect_leaks=0"]

FINDING = re.compile(r"^violation: (.*)|(\S+ runtime error: .*)|"
                     r"(\S+:\d+: .*: Assertion .*)|^SUMMARY: (.*)",
                     re.MULTILINE)


def build(folder, names):
    for program in ("meson", "clang-22", "llvm-cov-22"):
        if not shutil.which(program):
            raise Failed(f"there is no {program}; install it with "
                         "scripts/install-packages run fuzz")
    if not (folder / "build.ninja").exists():
        # Without a path, each program leaves its counts where it was started.
        counts = shlex.quote(f"-fprofile-instr-generate={folder}/last.profraw")
        # Warnings are for the build with gcc to judge.
        run(["env", "CC=clang-22", "meson", "setup", folder,
             "-Db_sanitize=address,undefined", "-Db_lundef=false",
             f"-Dc_args={FLAGS} {SPEED[folder]} {counts}",
             f"-Dc_link_args={counts}"], ROOT, "meson setup")
    run(["ninja", *(f"tests/fuzz/{name}" for name in names)], folder,
        "compiling")
    (folder / "results").mkdir(exist_ok=True)


def in_order():
    """What starts a program with its address space in the usual order: where
    the kernel shuffles 32 bits of it, the sanitizers of clang 14 may crash.
    """
    words = ["setarch", "-R"]
    return words if look([*words, "true"], ROOT)[0] == 0 else []


def fuzz(name, program, results, options):
    """Run a program from its seeds on; all that it leaves goes to results."""
    log = results / f"{name}.log"
    began = time.monotonic()
    with tempfile.TemporaryDirectory(prefix="twinlog-fuzz-",
                                     dir="/dev/shm") as work:
        seeds = pathlib.Path(work, "seeds")
        seeds.mkdir()
        command = ["env", f"TMPDIR={work}", "UBSAN_OPTIONS=print_stacktrace=1",
                   "ASAN_OPTIONS=quarantine_size_mb=16",
                   f"LLVM_PROFILE_FILE={results / name}.profraw",
                   *in_order(), program]
        run([*command, "--seeds", seeds], work, f"making the seeds of {name}")
        with log.open("w") as file:
            status = subprocess.call(
                [*command, f"-max_len={TARGETS[name].longest}",
                 "-seed_inputs=" + ",".join(sorted(map(str, seeds.iterdir()))),
                 f"-artifact_prefix={results / name}-", "-print_final_stats=1",
                 *options], cwd=work, stdout=file, stderr=file)
    text = log.read_text(errors="replace")
    executions = re.search(r"number_of_executed_units: (\d+)", text)
    found = FINDING.search(text)
    if not executions or (status != 0 and not found):
        raise Failed(f"{name} ended with status {status}:\n{text[-1000:]}")
    kept = re.search(r"Test unit written to (.*)", text)
    return Result(int(executions[1]), time.monotonic() - began,
                  found and found[found.lastindex], os.path.relpath(log),
                  shlex.join(map(os.path.relpath, (program, kept[1])))
                  if kept else f"scripts/fuzz {name}")


def search(folder, name, seconds):
    """For so long; None: the short search."""
    options = [*SAME, f"-runs={TARGETS[name].runs}"]
    if seconds:
        corpus = folder / "corpus" / name
        corpus.mkdir(parents=True, exist_ok=True)
        options = [f"-max_total_time={seconds}", "-timeout=120",
                   "-entropic_scale_per_exec_time=1", corpus]
    return fuzz(name, folder / "tests/fuzz" / name, folder / "results", options)


def coverage(folder, name):
    """Lines that the last search has reached, and how many there are. Each of
    them, with its count, goes to NAME.lines.
    """
    results = folder / "results"
    run(["llvm-profdata-22", "merge", "-o", f"{name}.profdata",
         f"{name}.profraw"], results, "llvm-profdata")
    words = [folder / "tests/fuzz" / name,
             f"-instr-profile={results / name}.profdata",
             f"-path-equivalence={ROOT},{ROOT}",  # resolves the ../..
             *(file for pattern in TARGETS[name].files.split()
               for file in sorted(ROOT.glob(pattern)))]
    (results / f"{name}.lines").write_text(
        output(["llvm-cov-22", "show", *words]))
    summary = output(["llvm-cov-22", "export", "-summary-only", *words])
    lines = json.loads(summary)["data"][0]["totals"]["lines"]
    return lines["covered"], lines["count"]


def output(command):
    done = subprocess.run(command, capture_output=True, text=True)
    if done.returncode != 0:
        raise Failed(f"{command[0]} failed:\n{done.stderr}")
    return done.stdout


def plant(name, work):
    """Make work/NAME, with the bug of mutations/NAME.patch. Only the file that
    it changes is compiled; the linker takes it before that of a library.
    """
    patch = ROOT / f"tests/fuzz/mutations/{name}.patch"
    source = re.search(r"^\+\+\+ b/(\S+)", patch.read_text(), re.MULTILINE)[1]
    run(["patch", "--force", "--fuzz=0", "-o", work / "bug.c", source, patch],
        ROOT, f"applying {patch.name} to the source as it is now")
    lines = output(["ninja", "-C", SHORT, "-t", "commands",
                    f"tests/fuzz/{name}"]).splitlines()
    words = shlex.split(next(line for line in lines if line.endswith(source)))
    run([*words[:words.index("-MD")], "-iquote", (ROOT / source).parent, "-w",
         "-c", work / "bug.c", "-o", work / "bug.o"], SHORT, "compiling")
    linker, *words = shlex.split(lines[-1])
    words[words.index("-o") + 1] = work / name
    run([linker, work / "bug.o", *words], SHORT, "linking")


def search_planted(name):
    """The short search with a bug. It may go on for longer: each change of the
    code gives it another course.
    """
    with tempfile.TemporaryDirectory(prefix="planted-", dir=SHORT) as folder:
        work = pathlib.Path(folder)
        plant(name, work)
        return fuzz(name, work / name, work,
                    [*SAME, f"-runs={50 * TARGETS[name].runs}"])
