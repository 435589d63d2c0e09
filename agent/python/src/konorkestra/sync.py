"""The client for programs with threads, and for those with one: Django, Flask, Celery, scripts."""

from __future__ import annotations

import sys
import time
from types import TracebackType

from ._client import (
    JOIN_S,
    SETTLE_S,
    Client,
    Options,
    address_of,
    options_of,
    reason_of,
)
from ._core import Core, Host, Job
from ._errors import KonorError
from ._feed import BYE_S
from ._fork_safety import pauses_until
from ._lives import THREADS_SLEPT, new_mark
from ._secrets import SecretResolver, Secrets
from ._snapshot import Snapshot
from ._threads import Bell, Gate, is_patched, start_program_thread, start_thread

__all__ = ["Konor", "connect"]


def connect(
    group: str,
    process: str,
    *,
    socket: str | None = None,
    require: bool | None = None,
    connect_timeout: float | None = None,
    settle: float = SETTLE_S,
    resolve_secret: SecretResolver | None = None,
) -> Konor:
    """
    Connects this process to one group through the local agent. All copies of a program share the name `process`.

    Waits `connect_timeout` seconds for the group's values, ten by default, and then raises `KonorError`.
    With `require=False` or `KONOR_REQUIRE=false`, it waits two seconds by default, and then returns an empty, stale
    client that fills later. A node that does not belong to the group always raises.

    `resolve_secret` returns the value of a `$secret` reference. It is a blocking function that runs on its own thread.
    If it raises, the revision is rejected, and `connect` raises too if that revision is the first.
    """
    secrets = None if resolve_secret is None else Secrets(resolve_secret)
    konor = Konor(options_of(address_of(group, process, socket), require, connect_timeout, settle, secrets))
    konor._start()
    return konor


class Konor(Client):
    """A process's view of one group. Use it with `with`, or call `close`."""

    def __init__(self, options: Options) -> None:
        super().__init__(options.address.group)
        self._options = options
        self._is_settled = False
        self._work = _Work()

    def __enter__(self) -> Konor:
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, at: TracebackType | None) -> None:
        self.close()

    def close(self) -> None:
        """Says `bye` and lets go of socket and threads. The last snapshot stays readable."""
        if not self._leave():
            return
        self._work.end()
        if not self._core.running:
            self._await(lambda: self._work.is_done, BYE_S)

    def _start(self) -> None:
        self._run()
        self._here = new_mark()
        self._await(lambda: self._is_settled, self._options.connect_timeout)
        self._await(lambda: self._is_settled, self._resolving_s())
        refusal = self._refusal(self._options)
        if refusal is not None:
            self.close()
            raise refusal
        self._core.give_out()
        for pause_s in pauses_until(self._are_threads_blocked):
            time.sleep(pause_s)

    def _are_threads_blocked(self) -> bool:
        # A greenlet does not compete for the interpreter lock.
        return (self._feed is None or self._feed.is_blocked) and (is_patched() or self._work.is_blocked)

    def _run(self) -> None:
        work = self._work = _Work()
        self._begin(self._options, Host(self._acknowledge, self._show, work.ring), self._parted, work.sleep)
        core = self._core
        start_program_thread(lambda: self._work_off(work, core), "konor-listeners")
        if self._feed is not None:
            self._feed.start()

    def _show(self, snapshot: Snapshot) -> None:
        self._snapshot = snapshot
        if snapshot.stale != self._told_stale:
            self._work.ring()

    def _parted(self, problem: KonorError | None) -> None:
        if self._ends_wait(self._options, problem):
            self._is_settled = True
        self._heard()

    def _work_off(self, work: _Work, core: Core) -> None:
        bell = work.begin()
        while not work.is_over:
            while job := core.take():
                core.conclude(job, self._objection(job))
            self._tell_stale()
            if work.has_slept:
                self._tell_asleep(THREADS_SLEPT)
            bell.wait()
        bell.close()
        work.is_done = True
        self._heard()

    def _objection(self, job: Job) -> str | None:
        """Runs every listener, so that none misses a change; the first objection counts."""
        objection = self._misfit(job)
        if objection is not None:
            return objection
        for listener in self._listeners_of(job):
            try:
                listener(job.change)
            except BaseException as raised:  # also SystemExit: it would end this thread and nothing else
                objection = objection or reason_of(raised)
        return objection

    def _join_soon(self) -> None:
        start_thread(self._join_later, "konor-fork")

    def _join_later(self) -> None:
        Gate().wait(JOIN_S)
        if self._here[0]:
            return
        if is_patched():
            # What greenlets listen to only a greenlet can begin.
            self._tell_asleep("read a value once in each worker, for example in gunicorn's `post_worker_init`")
        else:
            self._join()

    def _wake_up(self) -> bool:
        self._run()
        self._core.give_out()
        # Children of multiprocessing end without the interpreter's farewell; their own is this one.
        farewell = sys.modules.get("multiprocessing.util")
        parent = sys.modules.get("multiprocessing.process")
        if farewell is not None and parent is not None and parent.parent_process() is not None:
            farewell.Finalize(self, self.close, exitpriority=10)
        return True


class _Work:
    """Wakes the thread of the listeners."""

    def __init__(self) -> None:
        self.is_over = self.is_done = False
        self.has_slept = False
        """The thread that hears of changes did not run when it should have."""
        self._bell: Bell | None = None

    @property
    def is_blocked(self) -> bool:
        return self._bell is not None and self._bell.is_blocked

    def begin(self) -> Bell:
        """For the thread of the listeners. Whatever came before this it finds without being woken."""
        self._bell = Bell()
        return self._bell

    def ring(self) -> None:
        if self._bell is not None:
            self._bell.ring()

    def sleep(self) -> None:
        self.has_slept = True
        self.ring()

    def end(self) -> None:
        self.is_over = True
        self.ring()
