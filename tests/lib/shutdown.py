"""How long a clean shutdown may take, and whether a process has exited."""

BOUND = 2.0


def gone(pid):
    """Is there no such process, or only what waits to be reaped of it?"""
    try:
        with open(f'/proc/{pid}/stat') as file:
            return file.read().rpartition(')')[2].split()[0] in 'ZX'
    except (FileNotFoundError, ProcessLookupError):
        return True
