"""What the clients for asyncio and for threads have in common: reading, and life across a fork."""

from __future__ import annotations

import logging
import mmap
import os
import time
from _thread import LockType
from collections.abc import Callable
from dataclasses import dataclass
from datetime import datetime, timedelta
from datetime import timedelta
from typing import Any, TypeVar, overload

from ._core import Core, Host, Job, Outcome
from ._errors import DoesNotFit, KonorError, Refused
from ._feed import BYE_S, Address, Feed
from ._health import unhealthy_reason
from ._lives import THREADS_SLEPT, new_mark, watch_life
from ._requests import RequestCounts, seconds_of
from ._route_names import RouteName, given_route
from ._secrets import RESOLVE_S, UNRESOLVED, Secrets
from ._snapshot import Change, Nothing, Snapshot, aged, now
from ._threads import Bell, new_lock

T = TypeVar("T")
Listener = TypeVar("Listener", bound=Callable[[Change], Any])
log = logging.getLogger("konorkestra")

CONNECT_TIMEOUT_S = 2.0
"""How long `connect` waits for the agent before it goes on without."""
REQUIRE_TIMEOUT_S = 10.0
"""How long `connect` waits for the group's values before it raises."""
STALE_LISTENER_FAILED = "a staleness listener failed"
SETTLE_S = 1.0
"""How long a process lives with the first values it meets until they count as applied."""
JOIN_S = 1.0
"""A forked child that lives so long and has listeners hears of changes, also when it never reads."""
_HOPELESS = {
    "KONOR_SOCKET_MALFORMED",
    "KONOR_SOCKET_PROTOCOL_UNSUPPORTED",
    "KONOR_SOCKET_REGISTRATIONS_FULL",
    UNRESOLVED,
}
"""Refusals that no waiting changes."""
_MISFITS = (Exception, SystemExit)
"""What the program's own dataclasses may raise at new values: none of it may end the thread that waits for the next."""


@dataclass(frozen=True)
class Options:
    address: Address
    require: bool
    connect_timeout: float
    settle: float
    secrets: Secrets | None = None


@dataclass(frozen=True)
class Health:
    """For a health check of the program."""

    connected: bool
    """Whether the agent of this node answers."""
    stale: bool
    revision: int
    problem: str | None
    """Why there is no connection, for people."""
    stale_since: datetime | None = None


class Client:
    """Reads from memory. What subclasses add is where listeners run."""

    def __init__(self, group: str) -> None:
        self._snapshot = Snapshot(group)
        self._prepare_listeners: list[Callable[[Change], Any]] = []
        self._change_listeners: list[Callable[[Change], Any]] = []
        self._stale_listeners: list[Callable[[bool], object]] = []
        self._told_stale = True
        self._shapes: dict[type, tuple[Snapshot, Any]] = {}
        self._warned: set[str] = set()
        self._told_asleep = False
        self._closed = False
        self._here: bytes | bytearray | mmap.mmap = b"\1"
        """Its first byte is 0 in a forked child that has not joined the group yet."""
        self._pid = os.getpid()
        self._joining: dict[int, LockType] = {}
        """Held while this process joins the group; by pid, since a fork copies locks as they are."""
        self._joins_at = 0.0
        self._older = Snapshot(group), Snapshot(group)
        """A snapshot that nobody keeps fresh, and the same one that says so."""
        self._awaited: Bell | None = None
        self._requests = RequestCounts()
        self._core: Core
        self._feed: Feed | None = None

    @property
    def snapshot(self) -> Snapshot:
        """Everything at this moment. Read values that belong together from one snapshot."""
        if not self._here[0]:
            self._join()
        snapshot, feed = self._snapshot, self._feed
        if snapshot.stale or feed is None:
            return snapshot
        if self._here[0]:
            if feed.is_current:
                return snapshot
            self._tell_asleep(THREADS_SLEPT)
        return self._grown_old(snapshot, feed)

    @overload
    def get(self, key: str) -> Any: ...
    @overload
    def get(self, key: str, default: Nothing) -> object | None: ...  # pyright: ignore[reportInvalidTypeVarUse]
    @overload
    def get(self, key: str, default: T) -> T: ...
    def get(self, key: str, default: Any = None) -> Any:
        """
        The value of a key, or the default: when it is missing, when nothing ever arrived, and when it is of another
        JSON type than the default (logged once). A look into memory that never raises.
        """
        # This inlines `LayeredValues.get`. A removed key fails the type check.
        layers = self._snapshot._layers
        value = layers.overlay[key] if key in layers.overlay else layers.base.get(key)
        if type(value) is type(default) and self._here[0]:
            return value
        snapshot = self.snapshot
        value = snapshot.get(key, default)
        if value is default and default is not None and key in snapshot and key not in self._warned:
            held = snapshot[key]
            if held is not None and type(held) is not type(default):
                self._warned.add(key)
                kinds = type(held).__name__, type(default).__name__
                log.warning("%s: %s is of type %s, not %s: using the default", snapshot.group, key, *kinds)
        return value

    def bind(self, shape: type[T]) -> T:
        """
        The values as this dataclass, or model of pydantic. From then on a revision that does not fit it is refused, and this gives the last
        that did. Raises `DoesNotFit` when the values do not fit now.
        """
        snapshot = self.snapshot
        known = self._shapes.get(shape)
        if known is not None and known[0] is snapshot:
            made: T = known[1]
            return made
        try:
            made = snapshot.bind(shape)
        except _MISFITS as misfit:
            if known is None:
                self._refuse(snapshot, misfit)
                raise
            made = known[1]
        self._shapes[shape] = snapshot, made
        if known is None and self._feed is not None:
            self._feed.withdraw_passive()
        return made

    @property
    def stale(self) -> bool:
        """True while the agent is away, or while it serves something else than what the group committed."""
        return self.snapshot.stale

    @property
    def health(self) -> Health:
        snapshot, feed = self.snapshot, self._feed
        problem = None if feed is None or feed.problem is None else str(feed.problem)
        connected = feed is not None and feed.connected
        return Health(connected, snapshot.stale, snapshot.revision, problem, snapshot.stale_since)

    def on_prepare(self, listener: Listener) -> Listener:
        """Asks `listener` before each activation: raising turns the revision down before anything has changed."""
        self._listen(self._prepare_listeners, listener)
        if self._feed is not None:
            self._feed.withdraw_passive()
        return listener

    def on_change(self, listener: Listener) -> Listener:
        """
        Tells `listener` after the snapshot was swapped. Returning means applied, raising rejects the change.
        One that comes late, as after a long start, first hears in one change what it missed.
        """
        self._listen(self._change_listeners, listener)
        if self._here[0]:
            self._core.catch_up(listener)
        return listener

    def on_stale(self, listener: Callable[[bool], object]) -> Callable[[bool], object]:
        """Tells `listener` when the values grow stale (True), and when they are fresh again (False)."""
        self._told_stale = self.stale
        self._stale_listeners.append(listener)
        return listener

    def report(self, metric: str, value: float) -> None:
        """
        Tells what the process measured, as in `report("errorRate", 0.002)`, for the checks of a policy. Each second's mean
        goes out. Never raises; what is measured while the agent is away is lost.
        """
        snapshot = self.snapshot
        # Before there was an agent there is nothing that a measurement could be of.
        if self._feed is not None and snapshot.activation > 0 and not self._closed:
            self._feed.report(snapshot.revision, metric, value)

    def report_health(self, healthy: bool, reason: str = "") -> None:
        """
        Reports whether the process works, as in `report_health(False, "no database")`. While it is unhealthy, no change
        counts as applied and no bake advances. Never raises. The result is sent again after a reconnect.
        """
        if not self._here[0]:
            self._join()
        if self._feed is not None and not self._closed:
            self._feed.report_health(unhealthy_reason(healthy, reason))

    def count_request(self, ok: bool, *, route: str | None = None, duration: float | timedelta | None = None) -> None:
        """
        Counts one request, for a policy that watches requests. Never raises, and never waits for the agent. Work with a
        `route`, such as "mail", counts only under that name. Central sees the name, so it must contain no ID.

        `duration` is how long a success took, for the policy option `onSlow`. A number means seconds. It is ignored with
        a `route`, and if it is negative or not finite.
        """
        if (revision := self._counted_revision()) is None:
            return
        if isinstance(route, str) and route:
            self._count_route(revision, given_route(route), ok)
        else:
            self._count_request(revision, ok, seconds=seconds_of(duration))

    def _counted_revision(self) -> int | None:
        """The revision of a request that starts now, or None while requests are not counted."""
        if not self._here[0]:
            self._join()
        return self._snapshot.revision if self._requests.is_counting else None

    def _count_request(self, revision: int, ok: bool, is_refused: bool = False, seconds: float | None = None) -> None:
        self._requests.add(revision, ok, is_refused, None, seconds)

    def _count_route(self, revision: int, name: RouteName, ok: bool, is_refused: bool = False) -> None:
        self._requests.add(revision, ok, is_refused, name)

    def remove(self, listener: Callable[..., Any]) -> None:
        """Ends what `on_prepare`, `on_change` or `on_stale` began."""
        if listener in self._stale_listeners:
            self._stale_listeners.remove(listener)
        for listeners in (self._prepare_listeners, self._change_listeners):
            if listener in listeners:
                listeners.remove(listener)

    def _tell_stale(self) -> None:
        stale = self._snapshot.stale
        if stale == self._told_stale or self._closed:
            return
        self._told_stale = stale
        for listener in list(self._stale_listeners):
            try:
                self._heard_stale(listener(stale))
            except Exception:
                log.exception(STALE_LISTENER_FAILED)

    def _heard_stale(self, answer: object) -> None:
        """What a listener for staleness gave back: only a client with an event loop can await it."""

    def _listen(self, listeners: list[Callable[[Change], Any]], listener: Listener) -> Listener:
        if not self._here[0]:
            self._join()
        listeners.append(listener)
        return listener

    def _listeners_of(self, job: Job) -> list[Callable[[Change], Any]]:
        if job.late is not None:
            return [job.late]
        return list(self._prepare_listeners if job.phase == "prepare" else self._change_listeners)

    def _misfit(self, job: Job) -> str | None:
        """Why the program cannot read the values at all; then its listeners are not asked."""
        for shape in list(self._shapes):
            try:
                job.change.next.bind(shape)
            except _MISFITS as misfit:
                return reason_of(misfit)
        return None

    def _is_preparing(self) -> bool:
        return bool(self._prepare_listeners or self._shapes)

    def _refuse(self, snapshot: Snapshot, misfit: BaseException) -> None:
        """The program may end over it: then the group should know of which value."""
        if self._here[0]:
            self._core.refuse(snapshot.activation, reason_of(misfit))

    def _begin(
        self, options: Options, host: Host, parted: Callable[[KonorError | None], None], slept: Callable[[], None]
    ) -> None:
        inherited: Core | None = getattr(self, "_core", None)
        self._core = Core(self._snapshot, options.settle, host)
        if inherited is not None:
            # A forked child keeps what its parent built from the earlier values.
            self._core.restarts = inherited.restarts
        self._feed = Feed(options.address, self._core, self._is_preparing, parted, slept, self._requests, options.secrets)
        watch_life(self)

    def _acknowledge(self, outcome: Outcome) -> None:
        if self._feed is not None:
            self._feed.acknowledge(outcome)

    def _resolving_s(self) -> float:
        """How much longer `connect` waits, because the agent has responded and the resolver is running."""
        return RESOLVE_S + 1 if self._feed is not None and self._feed.is_resolving else 0

    def _may_start(self, options: Options) -> bool:
        return not options.require or self._core.snapshot.activation > 0

    def _ends_wait(self, options: Options, problem: KonorError | None) -> bool:
        """Whether `connect` stops waiting, after a state from the agent or after a problem."""
        return self._may_start(options) if problem is None else is_hopeless(problem)

    def _refusal(self, options: Options) -> KonorError | None:
        """What `connect` raises once it has waited; otherwise the client may be given out."""
        problem = self._feed.problem if self._feed is not None else None
        is_connected = self._feed is not None and self._feed.connected
        if is_connected and self._may_start(options):
            return None
        if problem and problem.code in {"KONOR_SOCKET_GROUP_UNKNOWN", *_HOPELESS}:
            return problem
        if options.require:
            if is_connected:
                problem = KonorError("KONOR_RUN_NO_REVISION", "the group has no revision on this node yet")
            problem = problem or KonorError("KONOR_SOCKET_UNREACHABLE", "the agent did not respond in time")
            return KonorError(
                problem.code,
                f"cannot read group {options.address.group} from {options.address.path}: {problem}. "
                'For local development, use "konor dev". '
                "To start without the values, pass require=False or set KONOR_REQUIRE=false",
            )
        log.warning("using defaults until the agent responds: %s", problem or "timed out")
        return None

    def _leave(self) -> bool:
        """Says `bye` and waits for the thread of the socket. False when there was nobody to leave."""
        if self._closed:
            return False
        self._closed = True
        if self._feed is None or not self._here[0]:
            return False
        self._core.close()
        feed = self._feed
        feed.say_bye()
        self._await(lambda: feed.is_over, BYE_S)
        feed.break_off()
        self._await(lambda: feed.is_over, BYE_S)
        return True

    def _announce_failure(self, reason: str) -> None:
        """Lets the agent distinguish this exit from that of a recycled worker."""
        if not self._closed and self._feed is not None and self._here[0]:
            self._feed.announce_failure(reason)

    def _await(self, is_done: Callable[[], bool], longest_s: float) -> None:
        """Waits for word of the agent, in the way of the program's threads."""
        bell, until = Bell(), time.monotonic() + longest_s
        self._awaited = bell
        while not is_done() and (left_s := until - time.monotonic()) > 0:
            bell.wait(left_s)
        self._awaited = None
        bell.close()

    def _heard(self) -> None:
        if (bell := self._awaited) is not None:
            bell.ring()

    def _after_fork(self) -> None:
        """The threads stayed with the parent. The values are here, and nobody keeps them fresh yet."""
        if self._closed or self._feed is None or self._pid == os.getpid():
            return
        self._pid = os.getpid()
        self._here = b"\0"
        # The parent sends its own counts. The child counts from its first request, before it has connected.
        asked = self._requests
        self._requests = RequestCounts(asked.is_counting, asked.is_counting_routes, asked.is_timing)
        self._feed.forget()
        self._snapshot = aged(self._snapshot, self._snapshot.stale_since or now())
        self._told_asleep = False
        if self._change_listeners or self._is_preparing():
            self._join_soon()

    def _join_soon(self) -> None:
        """Has a child that lives on hear of changes also when it never reads."""

    def _join(self) -> None:
        """Makes a forked child a process of its own, where it can be one. Until then it reads what it was born with."""
        lock = self._joining.setdefault(os.getpid(), new_lock())
        # While another thread is at it this one goes on: a greenlet that waited here would wait for ever.
        if self._feed is None or time.monotonic() < self._joins_at or not lock.acquire(blocking=False):
            return
        try:
            self._after_fork()
            if not self._closed and not self._here[0] and self._wake_up():
                self._here = new_mark()
        except RuntimeError as cause:
            # No thread can be begun, now.
            self._joins_at = time.monotonic() + JOIN_S
            self._tell_asleep(str(cause))
        finally:
            lock.release()

    def _wake_up(self) -> bool:
        """Begins the threads of this process; false where it cannot have them."""
        raise NotImplementedError

    def _grown_old(self, snapshot: Snapshot, feed: Feed) -> Snapshot:
        """The thread that hears of changes does not run: what it brought last may not be what the agent serves."""
        if self._older[0] is not snapshot:
            since = now() - timedelta(seconds=time.monotonic() - feed.ran_at)
            self._older = snapshot, aged(snapshot, since)
        return self._older[1]

    def _tell_asleep(self, why: str) -> None:
        if not self._told_asleep:
            self._told_asleep = True
            log.warning("%s: this process (%d) is not receiving changes: %s", self._snapshot.group, os.getpid(), why)


def is_hopeless(problem: KonorError | None) -> bool:
    return problem is not None and problem.code in _HOPELESS


def reason_of(objection: BaseException) -> str:
    """What the admin reads."""
    if isinstance(objection, (Refused, DoesNotFit)):
        return str(objection) or "refused"
    log.warning("a listener rejected a change", exc_info=objection)
    return f"{type(objection).__name__}: {objection}" if str(objection) else type(objection).__name__


def options_of(
    address: Address, require: bool | None, connect_timeout: float | None, settle: float, secrets: Secrets | None
) -> Options:
    """Fills in the defaults of `connect`."""
    if require is None:
        require = os.environ.get("KONOR_REQUIRE") != "false"
    if connect_timeout is None:
        connect_timeout = REQUIRE_TIMEOUT_S if require else CONNECT_TIMEOUT_S
    return Options(address, require, connect_timeout, settle, secrets)


def address_of(group: str, process: str, path: str | None) -> Address:
    return Address(path or os.environ.get("KONOR_SOCKET") or default_socket_path(), group, process)


def default_socket_path() -> str:
    """Where an agent of the same user puts its socket."""
    if os.getuid() == 0:
        return "/run/konor/konor.sock"
    folder = os.environ.get("XDG_RUNTIME_DIR")
    return os.path.join(folder, "konor.sock") if folder else f"/tmp/konor-{os.getuid()}.sock"
