"""
Threads of the operating system, and words from them to the program. gevent and eventlet put greenlets in the place of
Python's threads, before `connect` or after it: what speaks with the agent depends on neither, and never stops a greenlet.
"""

from __future__ import annotations

import _socket
import _thread
import socket
import sys
import threading
import types
from collections.abc import Callable
from typing import Any


def is_patched() -> bool:
    """Whether what the program calls a thread is a greenlet now."""
    return not isinstance(_thread.start_new_thread, types.BuiltinFunctionType)


def _original(name: str) -> Any:
    """A part of `_thread` as Python made it."""
    if is_patched():
        if gevent := sys.modules.get("gevent.monkey"):
            return gevent.get_original("_thread", name)
        if eventlet := sys.modules.get("eventlet.patcher"):
            return getattr(eventlet.original("_thread"), name)
    return getattr(_thread, name)


new_lock: Callable[[], _thread.LockType] = _original("allocate_lock")
"""For moments in which nothing waits and nothing is logged: a greenlet that did would keep the lock from all others."""
_start_thread: Callable[..., int] = _original("start_new_thread")


def start_thread(run: Callable[[], None], name: str) -> None:
    """Begins a thread of the system that keeps no program alive. Tools know its name unless there are greenlets."""
    if is_patched():
        _start_thread(run, ())
    else:
        start_program_thread(run, name)


def start_program_thread(run: Callable[[], None], name: str) -> None:
    """Begins what the program calls a thread: where the program's own code runs."""
    was_patched = is_patched()

    def run_to_end() -> None:
        run()
        if is_patched() != was_patched:
            # Python would look for this thread among the greenlets, and complain. It sleeps until the program ends.
            Gate().wait(-1)

    threading.Thread(target=run_to_end, name=name, daemon=True).start()


class Gate:
    """Closed until it is opened, once. One thread of the system may wait at it."""

    def __init__(self) -> None:
        self.is_open = False
        self._lock = new_lock()
        self._lock.acquire()

    def open(self) -> None:
        self.is_open = True
        try:
            self._lock.release()
        except RuntimeError:
            pass  # It was open.

    def wait(self, longest_s: float) -> None:
        if self._lock.acquire(timeout=longest_s):
            self._lock.release()


class Bell:
    """
    Wakes a thread of the program, also where that is a greenlet: it listens at a socket of whatever kind the program's
    sockets are. Made by the thread that waits; rung by any.
    """

    def __init__(self) -> None:
        self._ear, string = socket.socketpair()
        self._string = _socket.socket(fileno=string.detach())
        self._string.setblocking(False)
        self._is_waiting = self._is_rung = False

    @property
    def is_blocked(self) -> bool:
        """Whether a thread is waiting here and has not been woken."""
        return self._is_waiting and not self._is_rung

    def ring(self) -> None:
        self._is_rung = True
        try:
            self._string.send(b"!")
        except OSError:
            pass  # It rings already, or nobody listens any more.

    def wait(self, longest_s: float | None = None) -> None:
        """Returns when it was rung since the last time, or when the time is over."""
        self._ear.settimeout(longest_s)
        self._is_waiting = True
        try:
            self._ear.recv(4096)
        except TimeoutError:
            pass
        finally:
            self._is_waiting = self._is_rung = False

    def close(self) -> None:
        self._ear.close()
        self._string.close()
