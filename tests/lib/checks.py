"""What a test asserts, waits for, and needs of the machine."""

import os
import shutil
import time

SKIPPED = 77  # of a program whose tests cannot run here
PATIENCE = 4  # a bound is for what never comes: a busy machine may be late


class Failure(Exception):
    """What the test is about does not hold."""


class Skipped(SystemExit):
    """The machine lacks what a test needs.  Outside of a test it ends the
    program.
    """


def check(condition, message):
    if not condition:
        raise Failure(message)


def equal(got, expected, what):
    check(got == expected, f'{what}: {short(got)}, expected {short(expected)}')


def short(value):
    text = repr(value)
    return text if len(text) < 400 else f'{text[:100]} ... {text[-40:]}'


def contains(text, words, what):
    """Is each of WORDS in TEXT, whatever the case?  WORDS may be a string."""
    for word in [words] if isinstance(words, str) else words:
        check(word.lower() in text.lower(), f'{what}: no {word!r} in {text!r}')


def has_all(text, words):
    """For a TEXT that changes: all WORDS must be in one reading of it."""
    return all(word in text for word in words)


def skip(reason):
    print(f'skipped: {reason}', flush=True)
    raise Skipped(SKIPPED)


def not_applicable(reason):
    """The test is about another kind of kernel or machine than this one.
    Unlike a skip, that is no failure in CI, because nothing is missing."""
    print(f'not applicable: {reason}', flush=True)
    raise Skipped(0)


def requires_root():
    if os.geteuid() != 0:
        skip('needs root')


def requires_program(name):
    if shutil.which(name) is None:
        skip(f'{name} is not installed')


def wait_for(condition, what, seconds=10.0, pause=0.02):
    """Wait until CONDITION returns something true, and return that."""
    seconds *= PATIENCE
    end = time.monotonic() + seconds
    while True:
        value = condition()
        if value:
            return value
        check(time.monotonic() < end, f'not within {seconds} s: {what}')
        time.sleep(pause)


def stays(condition, seconds, what, pause=0.05):
    """Check that CONDITION holds, and goes on holding for SECONDS."""
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        check(condition(), what)
        time.sleep(pause)
