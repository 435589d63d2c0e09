"""
Clients without an agent, for the tests of programs. They behave as the real ones do, and `push` takes the place of a
rollout:

    konor = konorkestra.testing.client({"rate-limit": 10})
    limiter = Limiter(konor)
    assert konor.push({"rate-limit": 0}) == "a limit must be positive"
"""

from __future__ import annotations

import asyncio
import hashlib
from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from . import _aio, sync
from ._cbor import decode, encode
from ._client import Client, Options
from ._core import Core, Host, Outcome
from ._feed import Address
from ._health import unhealthy_reason
from ._measured import is_measurable
from ._route_names import RouteName
from ._snapshot import Snapshot, aged, now

__all__ = ["AsyncTestKonor", "TestKonor", "async_client", "client"]

GROUP = "test"
_OPTIONS = Options(Address("", GROUP, "test"), require=False, connect_timeout=0, settle=0)


def client(values: Mapping[str, Any] | None = None) -> TestKonor:
    """A client as `konorkestra.sync.connect` gives it."""
    return TestKonor(values or {})


def async_client(values: Mapping[str, Any] | None = None) -> AsyncTestKonor:
    """A client as `konorkestra.connect` gives it; make it where an event loop runs."""
    return AsyncTestKonor(values or {})


class TestKonor(sync.Konor):
    __test__ = False

    def __init__(self, values: Mapping[str, Any]) -> None:
        super().__init__(_OPTIONS)
        self._outcomes = _play(self, values)
        self.reported: list[tuple[str, float]] = []
        """What the program measured, oldest first, without what the agent would refuse."""
        self.unhealthy: str | None = None
        """The reason of the last `report_health(False, …)`, or None while the program is healthy."""
        self.requests: list[bool] = []
        """Whether each counted request succeeded or was refused, oldest first."""
        self.routes: dict[str, list[bool]] = {}
        """The same by route: a name from `count_request`, or one such as "GET /carts/{id}"."""

    def push(self, values: Mapping[str, Any]) -> str | None:
        """Validates the values like `prepare`, then replaces all values. Returns the rejection reason, or None."""
        if (reason := self.prepare(values)) is not None:
            return reason
        self._core.change(_next(self._core, values))
        return self._verdict()

    def prepare(self, values: Mapping[str, Any]) -> str | None:
        """Offers these values without activating them. Returns why they were turned down, or None."""
        self._core.prepare(_next(self._core, values))
        return self._verdict()

    @property
    def restart_required(self) -> list[str]:
        """The keys that the program will use only after a restart, sorted."""
        return list(self._core.restarts.keys)

    def report(self, metric: str, value: float) -> None:
        if is_measurable(metric, value):
            self.reported.append((metric, value))

    def report_health(self, healthy: bool, reason: str = "") -> None:
        self.unhealthy = unhealthy_reason(healthy, reason)

    def _count_request(self, revision: int, ok: bool, is_refused: bool = False, seconds: float | None = None) -> None:
        self.requests.append(ok)

    def _count_route(self, revision: int, name: RouteName, ok: bool, is_refused: bool = False) -> None:
        self.routes.setdefault(" ".join(name).strip(), []).append(ok)

    def set_stale(self, stale: bool) -> None:
        """As when central goes away and comes back."""
        self._core.set_stale(now() if stale else None)
        self._tell_stale()

    def _verdict(self) -> str | None:
        _require_open(self)
        self._tell_stale()
        while job := self._core.take():
            self._core.conclude(job, self._objection(job))
        return self._outcomes[-1].reason


class AsyncTestKonor(_aio.Konor):
    __test__ = False

    def __init__(self, values: Mapping[str, Any]) -> None:
        super().__init__(_OPTIONS)
        self._outcomes = _play(self, values)
        self.reported: list[tuple[str, float]] = []
        """What the program measured, oldest first, without what the agent would refuse."""
        self.unhealthy: str | None = None
        """The reason of the last `report_health(False, …)`, or None while the program is healthy."""
        self.requests: list[bool] = []
        """Whether each counted request succeeded or was refused, oldest first."""
        self.routes: dict[str, list[bool]] = {}
        """The same by route: a name from `count_request`, or one such as "GET /carts/{id}"."""
        self._offering = asyncio.Lock()

    async def __aenter__(self) -> AsyncTestKonor:
        return self

    async def __aexit__(self, *_error: object) -> None:
        await self.close()

    async def push(self, values: Mapping[str, Any]) -> str | None:
        """Validates the values like `prepare`, then replaces all values. Returns the rejection reason, or None."""
        async with self._offering:
            candidate = _next(self._core, values)
            self._core.prepare(candidate)
            if (reason := await self._verdict()) is not None:
                return reason
            self._core.change(candidate)
            return await self._verdict()

    async def prepare(self, values: Mapping[str, Any]) -> str | None:
        """Offers these values without activating them. Returns why they were turned down, or None."""
        async with self._offering:
            self._core.prepare(_next(self._core, values))
            return await self._verdict()

    @property
    def restart_required(self) -> list[str]:
        """The keys that the program will use only after a restart, sorted."""
        return list(self._core.restarts.keys)

    def report(self, metric: str, value: float) -> None:
        if is_measurable(metric, value):
            self.reported.append((metric, value))

    def report_health(self, healthy: bool, reason: str = "") -> None:
        self.unhealthy = unhealthy_reason(healthy, reason)

    def _count_request(self, revision: int, ok: bool, is_refused: bool = False, seconds: float | None = None) -> None:
        self.requests.append(ok)

    def _count_route(self, revision: int, name: RouteName, ok: bool, is_refused: bool = False) -> None:
        self.routes.setdefault(" ".join(name).strip(), []).append(ok)

    def set_stale(self, stale: bool) -> None:
        """As when central goes away and comes back."""
        self._core.set_stale(now() if stale else None)
        self._tell_stale()

    async def _verdict(self) -> str | None:
        _require_open(self)
        self._tell_stale()
        while job := self._core.take():
            self._core.conclude(job, await self._objection(job))
        return self._outcomes[-1].reason


def _play(konor: Client, values: Mapping[str, Any]) -> list[Outcome]:
    """Gives the client a core that nobody feeds; returns where its outcomes are collected."""
    outcomes: list[Outcome] = []

    def show(snapshot: Snapshot) -> None:
        konor._snapshot = snapshot

    konor._core = Core(konor._snapshot, 0, Host(outcomes.append, show, lambda: None))
    konor._core.meet(_next(konor._core, values), owed=False)
    konor._core.give_out()
    konor._requests.is_counting = konor._requests.is_counting_routes = True
    return outcomes


def _next(core: Core, values: Mapping[str, Any]) -> Snapshot:
    """Encoded and decoded on the way, as the real ones are: what no group can hold fails here."""
    data = encode(_with_integers(dict(values)))
    number = core.snapshot.activation + 1
    digest = hashlib.sha256(data).hexdigest()
    fresh = aged(core.snapshot, None)
    return replace(fresh, revision=number, activation=number, digest=digest, values=decode(data))


def _with_integers(value: Any) -> Any:
    """Turns 2.0 into 2, as central does."""
    if isinstance(value, Mapping):
        return {key: _with_integers(member) for key, member in value.items()}
    if isinstance(value, (list, tuple)):
        return [_with_integers(item) for item in value]
    return int(value) if isinstance(value, float) and value.is_integer() and abs(value) < 2**53 else value


def _require_open(konor: Client) -> None:
    if konor._closed:
        raise RuntimeError("the client is closed")
