"""Plant known bugs, one at a time, in a copy of the sources, and see that a
program finds each of them: proof that it can fail.

A bug is a patch; its first line says what it breaks.
"""

import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]

FOLDERS = ("client", "man", "plugins", "scripts", "server", "tests")

# The programs of the unit tests, by the names that tests/unit gives them.
UNIT_TESTS = {
    re.sub(r"^tests/unit/(base/|volume/|takeover/)?|test_", "",
           program).replace("/", "-"): program
    for program in (str(file.relative_to(ROOT).with_suffix(""))
                    for file in ROOT.glob("tests/unit/**/test_*.c"))}


class Failed(Exception):
    pass


def work_directory(prefix):
    """A temporary directory that is also removed after SIGTERM."""
    signal.signal(signal.SIGTERM, lambda number, _: sys.exit(128 + number))
    return tempfile.TemporaryDirectory(prefix=prefix)


def run(command, cwd, what):
    """Run what has to succeed."""
    status, output = look(command, cwd)
    if status != 0:
        end = "\n".join(output.strip().split("\n")[-15:])
        raise Failed(f"{what} failed:\n{end}")


def look(command, cwd):
    """Run what may find something: its exit status and its output."""
    done = subprocess.run(command, cwd=cwd, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True,
                          errors="replace")
    return done.returncode, done.stdout


def copy(work, options=()):
    """Copy the project, and set up work/build with these options of meson."""
    for folder in FOLDERS:
        shutil.copytree(ROOT / folder, work / folder, symlinks=True)
    for file in ("LICENSE", "README.md", "meson.build", "meson_options.txt"):
        shutil.copy(ROOT / file, work)
    run(["meson", "setup", "build", "-Ddebug=false", *options], work,
        "meson setup")


class Subject:
    """What is damaged and who is to notice.

    damaged has the folders that the patches change; options are as in copy. A
    class of its own says, of a patch or of None where no bug is planted:
    programs(patch), what to build, and look(work, patch): what was caught, and
    who should have caught the bug and did not.
    """

    def __init__(self, damaged, options=()):
        self.damaged = damaged
        self.build_options = options

    def build(self, work, patch):
        run(["ninja", "-C", "build", *self.programs(patch)], work,
            "compiling")

    def try_patch(self, work, patch):
        """One line of what came of it, and whether all went well."""
        backup = work / "backup"
        for folder in self.damaged:
            shutil.copytree(work / folder, backup / folder)
        try:
            run(["patch", "-p1", "--force", "--fuzz=0",
                 "--no-backup-if-mismatch", "-i", str(patch)], work,
                "applying the patch to the source as it is now")
            self.build(work, patch)
            caught, missed = self.look(work, patch)
        except Failed as error:
            return f"FAILED: {error}", False
        finally:
            # Fresh times, so that the next build sees every file that changed.
            for clean in backup.rglob("*"):
                file = work / clean.relative_to(backup)
                if clean.is_file() and clean.read_bytes() != file.read_bytes():
                    shutil.copyfile(clean, file)
            shutil.rmtree(backup)
        text = [f"caught by {found}" for found in caught]
        if missed:
            what = patch.read_text().split("\n", 1)[0]
            text += [f"NOT CAUGHT by {name}: {what}" for name in missed]
        return "\n  ".join(text), not missed

    def prove(self, patches):
        """The exit status: 0 if every bug was caught."""
        good = 0
        with work_directory("twinlog-mutate-") as name:
            work = pathlib.Path(name)
            try:
                copy(work, self.build_options)
                self.build(work, None)
                found, _ = self.look(work, None)
                if found:
                    raise Failed(f"without any bug planted: {found}")
            except Failed as error:
                print(f"mutate: {error}", file=sys.stderr)
                return 1
            for patch in patches:
                began = time.monotonic()
                text, caught = self.try_patch(work, patch)
                good += caught
                print(f"{patch.stem} ({time.monotonic() - began:.0f} s):\n"
                      f"  {text}", flush=True)
        print(f"mutations {len(patches)}, caught {good}")
        return 0 if good == len(patches) else 1


def choose(parser, folder, names):
    """The patches of those names in the folder; all, where none is named."""
    known = {patch.stem: patch for patch in
             sorted((ROOT / folder).glob("*.patch"))}
    for name in names:
        if name not in known:
            parser.error(f"there is no bug {name}")
    if not known:
        parser.error(f"no patches in {folder}")
    return [known[name] for name in names or known]
