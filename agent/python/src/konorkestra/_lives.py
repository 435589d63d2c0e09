"""Where the life of a process begins and ends: forks, also those that Python is not told of, and exits."""

from __future__ import annotations

import atexit
import builtins
import functools
import mmap
import os
import signal
import sys
import threading
import weakref
from collections.abc import Callable
from typing import Any, NoReturn, Protocol

from ._threads import is_patched

MADV_WIPEONFORK = 18
"""As Linux has it since 4.14; Python has no name for it."""


class Living(Protocol):
    """What a client hears of its process."""

    def _after_fork(self) -> None: ...
    def _leave(self) -> bool: ...
    def _announce_failure(self, reason: str) -> None: ...


THREADS_SLEPT = "Python's threads were blocked, or the process was suspended"

_clients: weakref.WeakSet[Living] = weakref.WeakSet()


def watch_life(client: Living) -> None:
    """Tells the client when this process was forked off from another one, and when it ends in good order."""
    _clients.add(client)
    _watch_uwsgi()


def new_mark() -> bytearray | mmap.mmap:
    """
    One byte that is 1 here and 0 in every child. The system itself sees to it: uWSGI, and C in general, forks without a
    word to Python, and to ask for the pid at each look would cost more than the look.
    """
    mark: bytearray | mmap.mmap = bytearray(1)
    if sys.platform == "linux":
        page = mmap.mmap(-1, mmap.PAGESIZE, flags=mmap.MAP_PRIVATE | mmap.MAP_ANONYMOUS)
        try:
            page.madvise(MADV_WIPEONFORK)
            mark = page
        except OSError:
            page.close()
    mark[0] = 1
    return mark


def _notice_fork() -> None:
    for client in list(_clients):
        client._after_fork()


def _watch_uwsgi() -> None:
    """uWSGI tells only the caller that registered last. Where a later one asks in our place, the first look notices."""
    uwsgi: Any = sys.modules.get("uwsgi")
    before = getattr(uwsgi, "post_fork_hook", None)
    if uwsgi is None or getattr(before, "is_konor", False):
        return

    def notice() -> None:
        if before is not None:
            before()
        _notice_fork()

    notice.is_konor = True  # type: ignore[attr-defined]
    uwsgi.post_fork_hook = notice


_has_ended_well = True
"""A script that reaches its last line has; only `sys.exit` with another code than 0 says that it has not."""

_was_aborted = False
"""The handler of SIGABRT has exited with an error. Gunicorn ends a hung worker so, catches that, and exits with 0."""


def _noting_exit(leave: Callable[..., NoReturn]) -> Callable[..., NoReturn]:
    """Python tells nobody with which code a program ends, and one that fails has to count as dead."""

    @functools.wraps(leave)
    def exit(status: Any = None, /) -> NoReturn:
        global _has_ended_well, _was_aborted
        if threading.current_thread() is threading.main_thread():
            _has_ended_well = not _was_aborted and (status is None or status == 0)
            on_abort = getattr(signal.getsignal(signal.SIGABRT), "__code__", None)
            caller = sys._getframe().f_back
            if not _has_ended_well and caller is not None and caller.f_code is on_abort:
                _was_aborted = True
        leave(status)

    return exit


def _leave_at_exit() -> None:
    """A program that ends in good order, or by Ctrl-C, need not close its clients."""
    ended_by = getattr(sys, "last_value", None)
    if isinstance(ended_by, KeyboardInterrupt) or (ended_by is None and _has_ended_well):
        for client in list(_clients):
            client._leave()
    elif (reason := _failure_of(ended_by)) is not None:
        for client in list(_clients):
            client._announce_failure(reason)


def _failure_of(error: BaseException | None) -> str | None:
    """Returns why the program fails, if that is known. The text of an error may have a secret, so it is omitted."""
    # uWSGI also leaves the error of a request in `sys.last_value`, and may recycle that worker much later.
    # An interactive session survives its errors too.
    trace = error.__traceback__ if error is not None and not hasattr(sys, "ps1") else None
    if trace is not None and trace.tb_frame.f_globals.get("__name__") in ("__main__", "runpy"):
        return f"uncaught {type(error).__name__}"
    if _was_aborted:
        return "aborted by SIGABRT, as after a worker timeout"
    return None if _has_ended_well else "exited with an error"


if hasattr(os, "register_at_fork"):  # Windows has no fork.
    os.register_at_fork(after_in_child=_notice_fork)
atexit.register(_leave_at_exit)
sys.exit = _noting_exit(sys.exit)
for _name in ("exit", "quit"):
    # `python -S` has none.
    if hasattr(builtins, _name):
        setattr(builtins, _name, _noting_exit(getattr(builtins, _name)))
