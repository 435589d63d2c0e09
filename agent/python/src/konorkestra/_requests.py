"""The requests of each revision since the agent last asked."""

import math
from datetime import timedelta
from typing import Any

from ._route_names import RouteName
from ._threads import new_lock

REVISIONS_MAX = 8
TOTAL_MAX = 2**32 - 1
BUCKETS_PER_DOUBLING = 4
DURATION_BUCKETS = 72
ROUTES_MAX = 256
PATHS_MAX = 192
REFUSED_PATHS_MAX = 64
"""A crawler's paths must leave room for templates, and its refusals for the paths of real routes."""
LOCK_TIMEOUT_S = 1.0
"""A signal handler may have interrupted the lock's holder, and a fork may have copied the lock while it was held."""


class _Count:
    def __init__(self) -> None:
        self.total = self.failed = self.refused = 0

    def add(self, ok: bool, is_refused: bool) -> None:
        if self.total < TOTAL_MAX:
            self.total += 1
            self.failed += not ok
            self.refused += is_refused

    def fields(self) -> dict[str, Any]:
        return {"total": self.total, "failed": self.failed, **_present(refused=self.refused)}


class _RevisionCount(_Count):
    def __init__(self) -> None:
        super().__init__()
        self._routes: dict[RouteName, _Count] = {}
        self._durations: list[int] = []

    def add_duration(self, seconds: float) -> None:
        bucket = math.ceil(min(BUCKETS_PER_DOUBLING * math.log2(max(1, seconds * 1000)), DURATION_BUCKETS - 1))
        if bucket >= len(self._durations):
            self._durations += [0] * (bucket + 1 - len(self._durations))
        if self._durations[bucket] < TOTAL_MAX:
            self._durations[bucket] += 1

    def add_route(self, name: RouteName, ok: bool, is_refused: bool) -> None:
        if name not in self._routes:
            if len(self._routes) >= (ROUTES_MAX if not name.path else REFUSED_PATHS_MAX if is_refused else PATHS_MAX):
                return
            self._routes[name] = _Count()
        self._routes[name].add(ok, is_refused)

    def fields(self) -> dict[str, Any]:
        routes = [_present(**name._asdict()) | count.fields() for name, count in self._routes.items()]
        return super().fields() | _present(routes=routes, durations=self._durations)


def seconds_of(duration: object) -> float | None:
    """Returns None for an invalid duration."""
    seconds = duration.total_seconds() if isinstance(duration, timedelta) else duration
    if isinstance(seconds, bool) or not isinstance(seconds, (int, float)):
        return None
    return seconds if 0 <= seconds < math.inf else None


def _present(**fields: Any) -> dict[str, Any]:
    return {name: value for name, value in fields.items() if value}


class RequestCounts:
    """Thread-safe. Each process has its own."""

    def __init__(self, is_counting: bool = False, is_counting_routes: bool = False, is_timing: bool = False) -> None:
        self.is_counting = is_counting
        self.is_counting_routes = is_counting_routes
        """Set once the agent has asked for routes. An older one never does."""
        self.is_timing = is_timing
        """The same for durations."""
        self._lock = new_lock()
        self._counts: dict[int, _RevisionCount] = {}

    def add(
        self,
        revision: int,
        ok: bool,
        is_refused: bool = False,
        route: RouteName | None = None,
        seconds: float | None = None,
    ) -> None:
        """Adds a request either to the process's total or to a route. Only a success in the total is timed."""
        if not self._lock.acquire(timeout=LOCK_TIMEOUT_S):
            return
        try:
            if not (self.is_counting if route is None else self.is_counting_routes):
                return
            if (count := self._counts.get(revision)) is None:
                count = self._counts[revision] = _RevisionCount()
            if route is None:
                count.add(ok, is_refused)
                if seconds is not None and self.is_timing and ok and not is_refused:
                    count.add_duration(seconds)
            else:
                count.add_route(route, ok, is_refused)
            if len(self._counts) > REVISIONS_MAX:
                del self._counts[next(iter(self._counts))]
        finally:
            self._lock.release()

    def take(
        self, *, keep_counting: bool, start_routes: bool = False, start_timing: bool = False
    ) -> list[dict[str, Any]]:
        """Returns the counts in the protocol's format, and resets them."""
        self.is_counting = keep_counting
        self.is_counting_routes = keep_counting and (start_routes or self.is_counting_routes)
        self.is_timing = keep_counting and (start_timing or self.is_timing)
        if not self._lock.acquire(timeout=LOCK_TIMEOUT_S):
            return []
        try:
            counts, self._counts = self._counts, {}
        finally:
            self._lock.release()
        return [{"revision": revision, **count.fields()} for revision, count in counts.items()]
