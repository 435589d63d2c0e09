"""What a client does, whatever carries it: holds the snapshot and says what came of each activation."""

from __future__ import annotations

import time
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass, replace
from datetime import datetime
from typing import Any, Literal

from ._restarts import RestartKeys
from ._snapshot import Change, Snapshot, aged, now
from ._threads import new_lock

CHANGES_WAITING_MAX = 16
"""Changes that may wait while a listener runs; beyond it the waiting changes become one."""
REASON_LENGTH_MAX = 1024
STARTING_S = 60.0
"""As long as a program may take to start: until then each new listener hears of all that changed since `connect`."""

Listener = Callable[[Change], Any]


@dataclass(frozen=True)
class Outcome:
    activation: int
    phase: Literal["prepare", "applied"]
    reason: str | None = None
    """Why it was turned down; None: it was not."""


@dataclass(frozen=True)
class Job:
    """One thing for the listeners to look at."""

    phase: Literal["prepare", "applied"]
    change: Change
    owed: bool = True
    late: Listener | None = None
    """The one listener that it is for, which missed it."""


@dataclass(frozen=True)
class Host:
    """What a client wants to hear of its core. Called under the core's lock: never wait in it."""

    acknowledge: Callable[[Outcome], None]
    """Carries an outcome to the agent, or drops it while there is none: the agent will ask again."""
    swapped: Callable[[Snapshot], None]
    wake: Callable[[], None]
    """There are jobs for the listeners."""


class Core:
    """Threads of the program and that of the agent's socket meet in short locks; nothing in them waits."""

    def __init__(self, snapshot: Snapshot, settle_s: float, host: Host) -> None:
        self.snapshot = snapshot
        self.given_out = False
        """Until then nobody can have read what the first values replace."""
        self.settle_at: float | None = None
        """When what was met at the start counts as applied."""
        self.restarts = RestartKeys()
        self._settle_s = settle_s
        self._host = host
        self._lock = new_lock()
        self._jobs: deque[Job] = deque()
        self._running: Job | None = None
        self._last: Outcome | None = None
        self._closed = False
        self._known = snapshot
        """What a program knows whose listener is still to come."""
        self._started_at = time.monotonic()
        self._is_heard = False

    def give_out(self) -> None:
        """From now on the program reads: what comes next is a change."""
        with self._lock:
            self.given_out = True
            self._known = self.snapshot

    def catch_up(self, listener: Listener) -> None:
        """Tells a new listener what it missed. What still waits is told to all."""
        with self._lock:
            waiting = next((job for job in self._jobs if job.phase == "applied" and job.late is None), None)
            until = self.snapshot if waiting is None else waiting.change.previous
            if not self._closed and self._known.activation < until.activation:
                self._jobs.appendleft(Job("applied", Change(self._known, until), owed=False, late=listener))
                self._host.wake()
            self._is_heard = True
            self._forget_start()

    def _forget_start(self) -> None:
        """Once it has started, a program with a listener hears of everything."""
        if self._is_heard and time.monotonic() - self._started_at > STARTING_S:
            self._known = self.snapshot

    def meet(self, state: Snapshot, owed: bool) -> None:
        """What the agent said in answer to hello."""
        with self._lock:
            held = self.snapshot.activation
            is_other = state.digest != self.snapshot.digest
            if state.activation < held or (state.activation == held > 0 and is_other):
                return self._count_anew(state, owed)
            if state.activation > held and (self.given_out or held > 0):
                return self._change(state, owed)
            if state.activation > held:
                self._swap(state)
            self._set_stale(state.stale_since if state.stale else None)
            if owed:
                self._owe(state.activation)

    def _count_anew(self, state: Snapshot, owed: bool) -> None:
        """
        The agent's directory was restored, or made anew, and its numbers began lower. What it serves now counts, and an
        outcome of before must not pass for one of an activation that has the same number. Only a refusal of the very
        values that are served again goes on under their new number: the program has not taken them since.
        """
        last = self._last
        is_refused = last is not None and last.reason is not None and last.activation == self.snapshot.activation
        self._jobs = deque(replace(job, owed=False) for job in self._jobs)
        if self._running is not None:
            self._running = replace(self._running, owed=False)
        self._last = None
        self._known = replace(self._known, activation=0)
        self._swap(replace(aged(self.snapshot, now()), activation=0))
        if state.activation == 0:
            # A node that has nothing yet takes nothing away.
            return
        if state.digest != self.snapshot.digest:
            return self._change(state, True)
        self._swap(state)
        if last is not None and is_refused:
            self._last = replace(last, activation=state.activation)
        if owed:
            self._owe(state.activation)

    def change(self, state: Snapshot, owed: bool = True) -> None:
        """The agent activated something: swapped at once, then told to the listeners."""
        with self._lock:
            self._change(state, owed)

    def _change(self, state: Snapshot, owed: bool) -> None:
        previous = self.snapshot
        if state.activation < previous.activation:
            reason = f"activation {state.activation} is out of order: this process already has {previous.activation}"
            return self._conclude(Outcome(state.activation, "applied", reason))
        if state.activation == previous.activation:
            return self._owe(state.activation) if owed else None
        self._swap(state)
        self._forget_start()
        self._enqueue(Job("applied", Change(previous, state), owed))

    def prepare(self, candidate: Snapshot) -> None:
        """The agent would activate this."""
        with self._lock:
            if len(self._jobs) < CHANGES_WAITING_MAX:
                return self._enqueue(Job("prepare", Change(self.snapshot, candidate)))
            reason = f"{CHANGES_WAITING_MAX} changes are already queued for the listeners of this process"
            self._conclude(Outcome(candidate.activation, "prepare", reason))

    def set_stale(self, since: datetime | None) -> None:
        """None: fresh."""
        with self._lock:
            self._set_stale(since)

    def _set_stale(self, since: datetime | None) -> None:
        if (since is not None) != self.snapshot.stale or since != self.snapshot.stale_since:
            self.snapshot = aged(self.snapshot, since)
            self._host.swapped(self.snapshot)

    def refuse(self, activation: int, reason: str) -> None:
        """
        The program cannot work with what it holds, and may end over it: this is said at once, whether the agent waits for
        a word or not. While listeners look at these values their verdict counts.
        """
        with self._lock:
            if activation == self.snapshot.activation > 0 and not self._is_at_work(activation):
                self.settle_at = None
                self._conclude(Outcome(activation, "applied", reason))

    def settle(self) -> None:
        """To be called when `settle_at` has come: the process has lived with its first values."""
        with self._lock:
            if self.settle_at is None or time.monotonic() < self.settle_at:
                return
            self.settle_at = None
            self._conclude(Outcome(self.snapshot.activation, "applied"))

    def take(self) -> Job | None:
        """The next job for the listeners, which run one at a time; each is ended with `conclude`."""
        with self._lock:
            if self._running is not None or not self._jobs:
                return None
            self._running = self._jobs.popleft()
            return self._running

    def conclude(self, job: Job, reason: str | None) -> None:
        with self._lock:
            running, self._running = self._running, None
            activation = job.change.next.activation
            if job.phase == "applied":
                self.restarts.finish(job.change, is_accepted=reason is None)
            else:
                self.restarts.add(job.change)
            # One that came late and cannot take what is there already refuses it, too.
            is_refused = reason is not None and job.late is not None and activation == self.snapshot.activation
            if is_refused:
                self.settle_at = None
            if (running is not None and running.owed) or is_refused:
                self._conclude(Outcome(activation, job.phase, reason))
            elif self.restarts.keys and self._last is not None and self._last.activation == activation:
                # A late listener may have named keys after the acknowledgement.
                self._conclude(self._last)

    def close(self) -> None:
        """No listener is begun, nothing acknowledged any more. Takes no lock: a signal may interrupt its holder."""
        self._closed = True
        self._jobs.clear()
        self.settle_at = None

    @property
    def running(self) -> bool:
        return self._running is not None

    def _swap(self, state: Snapshot) -> None:
        self.settle_at = None
        self.snapshot = state
        self._host.swapped(state)

    def _owe(self, activation: int) -> None:
        """The agent awaits a word on what is held already: the one lost on the way, or the first."""
        if self._last is not None and self._last.activation == activation:
            return self._host.acknowledge(self._last)
        if self.settle_at is None and not self._closed and not self._is_at_work(activation):
            self.settle_at = time.monotonic() + self._settle_s

    def _is_at_work(self, activation: int) -> bool:
        """Whether listeners are being told of it, or will be."""
        jobs = [self._running, *self._jobs] if self._running else [*self._jobs]
        return any(
            job.phase == "applied" and job.owed and job.change.next.activation == activation for job in jobs
        )

    def _enqueue(self, job: Job) -> None:
        if self._closed:
            return
        if len(self._jobs) >= CHANGES_WAITING_MAX:
            # The listeners are far behind: one change from what they last knew replaces those in between.
            for at in reversed(range(len(self._jobs))):
                waiting = self._jobs[at]
                if waiting.phase == "applied" and waiting.late is None and job.phase == "applied":
                    self._jobs[at] = replace(job, change=Change(waiting.change.previous, job.change.next))
                    return
        self._jobs.append(job)
        self._host.wake()

    def _conclude(self, outcome: Outcome) -> None:
        if self._closed:
            return
        if outcome.reason is not None:
            # The name of a file may hold halves of characters, which no message can carry.
            reason = outcome.reason[:REASON_LENGTH_MAX].encode(errors="replace").decode()
            outcome = replace(outcome, reason=reason)
        if outcome.phase == "applied":
            self._last = outcome
        self._host.acknowledge(outcome)
