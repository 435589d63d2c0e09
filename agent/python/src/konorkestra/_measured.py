"""What a process measures, on its way to the agent: what is reported within a second goes out as its mean."""

from __future__ import annotations

import logging
import re
import time
from collections.abc import Callable

from ._threads import new_lock

SUM_S = 1.0
METRICS_MAX = 64
"""Different measurements in one report."""
VALUE_MAX = 2.0**53
_NAME = re.compile(r"[A-Za-z][A-Za-z0-9._-]{0,63}")
log = logging.getLogger("konorkestra")


def is_measurable(metric: object, value: object) -> bool:
    """NaN is not: it compares with nothing."""
    if not isinstance(metric, str) or _NAME.fullmatch(metric) is None:
        return False
    return isinstance(value, (int, float)) and not isinstance(value, bool) and -VALUE_MAX < value < VALUE_MAX


class Measurements:
    """Nothing here raises: a program must not fail over its figures."""

    def __init__(self, send: Callable[[int, dict[str, float]], None]) -> None:
        self.due_at: float | None = None
        """When the next means should go out."""
        self._send = send
        self._lock = new_lock()
        self._revision = 0
        self._sums: dict[str, tuple[int, float]] = {}
        self._warned = False

    def add(self, revision: int, metric: str, value: float) -> bool:
        """Returns true for the first of a second: then somebody should see to it that it goes out."""
        if revision != self._revision:
            # What was measured before a change says nothing of what came with it.
            self.flush()
        if not is_measurable(metric, value) or (len(self._sums) >= METRICS_MAX and metric not in self._sums):
            self._warn_once(metric, value)
            return False
        with self._lock:
            self._revision = revision
            count, total = self._sums.get(metric, (0, 0.0))
            self._sums[metric] = count + 1, total + value
            if self.due_at is not None:
                return False
            self.due_at = time.monotonic() + SUM_S
            return True

    def flush_due(self) -> None:
        if self.due_at is not None and time.monotonic() >= self.due_at:
            self.flush()

    def flush(self) -> None:
        with self._lock:
            # Adding zero makes zero of minus zero, which has no canonical form.
            means = {metric: total / count + 0.0 for metric, (count, total) in self._sums.items()}
            revision, self._sums, self.due_at = self._revision, {}, None
        if means:
            self._send(revision, means)

    def _warn_once(self, metric: object, value: object) -> None:
        if not self._warned:
            self._warned = True
            expected = f"a name such as errorRate, a finite number up to 2^53, at most {METRICS_MAX} names"
            log.warning("dropped measurement %r = %r (expected %s)", metric, value, expected)
