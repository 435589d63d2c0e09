"""Keeps a core fed from the agent: connects, says hello, takes events in order, and begins again after a loss."""

from __future__ import annotations

import hashlib
import logging
import os
import random
import time
from collections.abc import Callable
from dataclasses import dataclass, replace
from typing import Any, Literal

from ._cbor import FrozenDict
from ._connection import Connection, Fields
from ._core import Core, Outcome
from ._errors import KonorError
from ._health import status_fields
from ._held import HeldBundle, bundle_in_state, held_bundle
from ._layered import LayeredValues
from ._measured import Measurements
from ._order import in_written_order
from ._requests import RequestCounts
from ._secrets import Secrets
from ._snapshot import Snapshot, moment, now
from ._threads import Gate, new_lock, start_thread

BUNDLE_MAX_BYTES = 32 * 1024 * 1024
SILENCE_S = 20.0
"""After so long without a word the agent is asked whether it lives."""
STEADY_S = 10.0
"""A connection that lived so long lets the pauses begin small again."""
BYE_S = 2.0
"""How long an agent may take to answer `bye`."""
PAUSE_MIN_S, PAUSE_MAX_S = 0.1, 5.0
AWAITED_PAUSE_MAX_S = 0.5
"""The limit while `connect` waits, so that it does not miss an agent that starts in time."""
PULSE_S = 5.0
"""The thread wakes so often, and be it to show that it can."""
ASLEEP_S = 15.0
"""When it has not run for so long, nobody knows whether the values are still what the agent serves."""


@dataclass(frozen=True)
class Address:
    """The process, the socket of its agent, and its group."""

    path: str
    group: str
    process: str


class Feed:
    """A thread of the system that reads. Everything it learns goes into the core."""

    def __init__(
        self,
        address: Address,
        core: Core,
        preparing: Callable[[], bool],
        parted: Callable[[KonorError | None], None],
        slept: Callable[[], None],
        requests: RequestCounts,
        secrets: Secrets | None = None,
    ) -> None:
        self.pid = os.getpid()
        self.connected = False
        self.is_over = False
        self.ran_at = time.monotonic()
        """When the thread last ran, on the monotonic clock."""
        self.problem: KonorError | None = None
        """Why there is no connection."""
        self.is_resolving = False
        """Whether the agent has sent values that go through the resolver."""
        self._secrets = secrets
        self._requests = requests
        self._address = address
        self._core = core
        self._preparing = preparing
        self._parted = parted
        """
        Called with None whenever hello was answered, with the reason after every attempt that ended, and at the very end.
        """
        self._slept = slept
        """Called when the thread did not run though it should have."""
        self._instance = os.urandom(12).hex()
        self._connection: Connection | None = None
        self._held: HeldBundle | None = None
        """The last bundle received, which may be a candidate. It outlives the connection."""
        self._measurements = Measurements(self._report)
        self._ended = Gate()
        self._is_pausing = False
        self.unhealthy: str | None = None
        """Why the process is unhealthy, or None."""
        self._greeted: Connection | None = None
        """The last connection whose hello was answered."""
        self._passive: tuple[Connection, Fields] | None = None
        """The last `applied` acknowledgement and its connection, if it was sent as `passive`."""
        self._acknowledging = new_lock()

    @property
    def is_current(self) -> bool:
        """Whether what the core holds is known to be what the agent serves."""
        return time.monotonic() - self.ran_at < ASLEEP_S

    @property
    def is_blocked(self) -> bool:
        """Whether the thread is waiting for the agent or for its next attempt to connect."""
        connection = self._connection
        return self._is_pausing or self.is_over or (connection is not None and connection.is_blocked)

    def start(self) -> None:
        start_thread(self._run, f"konor-{self._address.group}")

    def acknowledge(self, outcome: Outcome) -> None:
        """Sends an outcome if the agent is there. If it is not, hello will tell that it is still owed."""
        if self._secrets is not None:
            held = self._core.snapshot
            if outcome.phase == "applied" and outcome.activation == held.activation:
                self._secrets.note_outcome(held.digest, outcome.reason is None)
            outcome = replace(outcome, reason=outcome.reason and self._secrets.mask(outcome.reason))
        connection = self._connection
        if connection is None:
            return
        verdict: Fields = {"outcome": "ok"}
        if outcome.reason is not None:
            verdict = {"outcome": "rejected", "reason": outcome.reason}
        elif outcome.phase == "applied" and (keys := self._core.restarts.keys):
            verdict = {"outcome": "ok", "restartRequired": keys}
        group, phase = self._address.group, outcome.phase
        fields: Fields = {"group": group, "activation": outcome.activation, "phase": phase, **verdict}
        with self._acknowledging:
            if phase == "applied":
                self._passive = None
                if self._secrets is None and not self._preparing():
                    self._passive = connection, fields
                    fields = {**fields, "passive": True}
            connection.send("ack", **fields)

    def withdraw_passive(self) -> None:
        """Repeats the last acknowledgement without `passive`. Call it after adding a validator."""
        # A fork may have copied the lock while it was held.
        if self.pid != os.getpid():
            return
        with self._acknowledging:
            if self._passive is None:
                return
            (connection, fields), self._passive = self._passive, None
            if connection is self._connection and not self._ended.is_open:
                connection.send("ack", **fields)

    def report(self, revision: int, metric: str, value: float) -> None:
        """What is measured while the agent is away is lost."""
        if self._measurements.add(revision, metric, value) and (connection := self._connection) is not None:
            # Its answer wakes the reader, which then waits until the means are due.
            connection.send("ping")

    def report_health(self, unhealthy: str | None) -> None:
        if unhealthy != self.unhealthy:
            self.unhealthy = unhealthy
            self._send_health()

    def _send_health(self) -> None:
        connection = self._connection
        if connection is None or connection is not self._greeted:
            return
        # Repeats if another thread changed the health meanwhile, so that the last request has the last value.
        while True:
            sent = self.unhealthy
            reason = self._secrets.mask(sent) if sent and self._secrets is not None else sent
            connection.send("status", group=self._address.group, **status_fields(reason))
            if sent == self.unhealthy:
                return

    def _report(self, revision: int, means: dict[str, float]) -> None:
        if (connection := self._connection) is not None:
            connection.send("report", group=self._address.group, revision=revision, metrics=means)

    def say_bye(self) -> None:
        """As far as the agent listens; then the thread ends."""
        if not self._ended.is_open:
            self._measurements.flush()
        self._ended.open()
        connection = self._connection
        if connection is not None:
            if connection is self._greeted and (counts := self._requests.take(keep_counting=False)):
                connection.send("requests", group=self._address.group, counts=counts)
            connection.send("bye")

    def announce_failure(self, reason: str) -> None:
        connection = self._connection
        if connection is not None and connection is self._greeted:
            unhealthy = self.unhealthy
            masked = self._secrets.mask(unhealthy) if unhealthy and self._secrets is not None else unhealthy
            fields = {**status_fields(masked), "state": "failed", "said": reason}
            connection.send("status", group=self._address.group, **fields)

    def break_off(self) -> None:
        connection = self._connection
        if connection is not None:
            connection.break_off()

    def forget(self) -> None:
        """After a fork: the thread stayed with the parent, and the connection is the parent's business."""
        self.connected = False
        connection, self._connection = self._connection, None
        if connection is not None:
            connection.close()

    def _run(self) -> None:
        failures = 0
        while not self._ended.is_open:
            began = time.monotonic()
            try:
                self._attend()
            except KonorError as problem:
                self.problem = problem
            except Exception as cause:
                # Whatever goes wrong with one message ends the connection: the next hello brings all in order again.
                self.problem = KonorError("KONOR_SOCKET_DISCONNECTED", f"the session was interrupted: {cause!r}")
            self._let_go()
            if self._ended.is_open:
                break
            self._parted(self.problem)
            failures = 1 if time.monotonic() - began > STEADY_S else failures + 1
            # Never none at all, and random: clients that lost the agent together should not return together.
            limit = PAUSE_MAX_S if self._core.given_out else AWAITED_PAUSE_MAX_S
            longest = min(limit, PAUSE_MIN_S * 2 ** min(failures - 1, 10))
            self._is_pausing = True
            self._ended.wait(longest * random.uniform(0.1, 1))
            self._is_pausing = False
        self.is_over = True
        self._parted(self.problem)

    def _let_go(self) -> None:
        self._requests.take(keep_counting=False)
        self.connected = False
        connection, self._connection = self._connection, None
        if connection is not None:
            connection.close()
        if not self._core.snapshot.stale:
            self._core.set_stale(now())

    def _attend(self) -> None:
        connection = self._connection = Connection(self._address.path)
        # Looked at after the connection is there for `say_bye` to see: one of the two notices the other.
        if self._ended.is_open:
            return
        self._hello(connection)
        asked = False
        while True:
            heard_at = connection.heard_at
            silent_at = heard_at + SILENCE_S * (2 if asked else 1)
            self.ran_at = time.monotonic()
            dues = silent_at, self._core.settle_at, self._measurements.due_at, self.ran_at + PULSE_S
            event = connection.event(min(due for due in dues if due is not None))
            if time.monotonic() - self.ran_at > ASLEEP_S:
                self._slept()
            self._core.settle()
            self._measurements.flush_due()
            if connection.heard_at > heard_at:
                asked = False
            if event is not None:
                self._take(connection, event)
            elif time.monotonic() >= silent_at and connection.heard_at == heard_at:
                if asked:
                    raise KonorError("KONOR_SOCKET_REQUEST_TIMEOUT", "the agent is not responding")
                connection.send("ping")
                asked = True

    def _hello(self, connection: Connection) -> None:
        group, held = self._address.group, self._core.snapshot.activation
        item: Fields = {"group": group, "activation": held} if held > 0 else {"group": group}
        answer = connection.call(
            "hello",
            protocol=[1, 1],
            process=self._address.process,
            instance=self._instance,
            pid=os.getpid(),
            prepare=True,
            deltas=True,
            requests=True,
            groups=[item],
        )
        self._greeted = connection
        if self.unhealthy is not None:
            self._send_health()
        state = answer["groups"][group]
        snapshot = self._resolved(self._snapshot_of(connection, state), "applied")
        if snapshot is not None:
            self._meet(snapshot, state.get("owesAck") is True)

    def _meet(self, snapshot: Snapshot, owed: bool) -> None:
        self._core.meet(snapshot, owed)
        # Before listeners are told: a waiting thread looks here.
        self.connected, self.problem = True, None
        self._parted(None)

    def _take(self, connection: Connection, event: Fields) -> None:
        name = event["event"]
        if name == "ping":
            connection.send("ping")
        if event.get("group") != self._address.group:
            return
        if name in ("stale", "fresh"):
            self._core.set_stale(moment(event.get("since")) if name == "stale" else None)
        elif name == "count" and event.get("stop") is True:
            self._requests.take(keep_counting=False)
        elif name == "count":
            counts = self._requests.take(
                keep_counting=True,
                start_routes=event.get("routes") is True,
                start_timing=event.get("durations") is True,
            )
            connection.send("requests", group=self._address.group, counts=counts)
        elif name == "change":
            snapshot = self._resolved(self._snapshot_of(connection, event), "applied")
            # What hello told of was replaced before it was fetched: then this is the first that the program meets.
            if snapshot is not None and not self._core.given_out:
                self._meet(snapshot, True)
            elif snapshot is not None:
                self._core.change(snapshot)
        elif name == "prepare":
            # Where nobody looks at candidates their values need not travel.
            is_read = self._preparing() or self._secrets is not None
            snapshot = self._resolved(self._snapshot_of(connection, event, is_read), "prepare")
            if snapshot is not None:
                self._core.prepare(snapshot)

    def _resolved(self, snapshot: Snapshot | None, phase: Literal["prepare", "applied"]) -> Snapshot | None:
        """Returns the snapshot with its secrets, or rejects it and returns None."""
        if snapshot is None or self._secrets is None or snapshot.activation == 0:
            return snapshot
        held = self._core.snapshot
        if (snapshot.activation, snapshot.digest) == (held.activation, held.digest):
            return replace(snapshot, values=held.values)
        self.is_resolving = True
        try:
            return self._secrets.resolve(snapshot, is_served=phase == "applied")
        except KonorError as problem:
            self.acknowledge(Outcome(snapshot.activation, phase, str(problem)))
            if self._core.given_out or held.activation > 0:
                logging.getLogger("konorkestra").warning("rejected revision %d: %s", snapshot.revision, problem)
                self.connected, self.problem = True, None
            else:
                self.connected, self.problem = False, problem
            self._parted(self.problem)
            return None

    def _snapshot_of(self, connection: Connection, state: Fields, is_read: bool = True) -> Snapshot | None:
        """What a STATE describes; None when it was replaced while it was fetched: its successor's event follows."""
        current = self._core.snapshot
        activation, digest = state["activation"], state["digest"]
        values: Any = state.get("values")
        if (bundle := bundle_in_state(state, self._held)) is not None:
            self._held, values = bundle, bundle.values
        elif not is_read or digest == current.digest:
            values = current._layers
        elif values is None:
            try:
                values = self._fetch(connection, activation, digest)
            except KonorError as error:
                if error.code == "KONOR_SOCKET_ACTIVATION_UNKNOWN":
                    return None
                raise
        if not isinstance(values, LayeredValues):
            values = in_written_order(values) if isinstance(values, dict) else FrozenDict(values)
        since = moment(state.get("since")) if state.get("stale") is True else None
        layers: Any = values  # `Snapshot` also accepts `LayeredValues`, which its public type omits.
        return Snapshot(self._address.group, state["revision"], digest, activation, since is not None, layers, since)

    def _fetch(self, connection: Connection, activation: int, digest: str) -> Any:
        bundle = bytearray()
        last = False
        while not last:
            piece = connection.call("snapshot", group=self._address.group, activation=activation, offset=len(bundle))
            bundle += piece["bytes"]
            last = piece["last"] is True
            if len(bundle) > BUNDLE_MAX_BYTES or (not piece["bytes"] and not last):
                raise KonorError("KONOR_SOCKET_DIGEST_MISMATCH", "the agent sent an incomplete bundle")
        if hashlib.sha256(bundle).hexdigest() != digest:
            raise KonorError("KONOR_SOCKET_DIGEST_MISMATCH", f"the agent sent a bundle that does not match {digest}")
        self._held = held_bundle(bytes(bundle), digest)
        return self._held.values
