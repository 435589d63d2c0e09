"""
Keeps the SDK's threads away from the interpreter lock while C code forks.

`os.fork` resets the lock in the child. A plain `fork()` does not: if another thread holds the lock or has requested it
at that moment, the child waits forever for a thread that it does not have. Servers fork right after they load the
program, so `connect` returns only when the SDK's threads are blocked in system calls.
"""

import time
from collections.abc import Callable, Iterator

POLL_S = 0.001
WAIT_MAX_S = 1.0


def pauses_until(is_quiet: Callable[[], bool]) -> Iterator[float]:
    """
    The pauses to sleep until `is_quiet` holds before and after one of them. A thread that has just been woken still
    looks blocked, and the pause lets it take the lock.
    """
    deadline = time.monotonic() + WAIT_MAX_S
    while time.monotonic() < deadline:
        was_quiet = is_quiet()
        yield POLL_S
        if was_quiet and is_quiet():
            return
