"""The requests of each revision since the agent last asked."""

from __future__ import annotations

from ._threads import new_lock

REVISIONS_MAX = 8
TOTAL_MAX = 2**32 - 1
LOCK_TIMEOUT_S = 1.0
"""A signal handler may have interrupted the lock's holder, and a fork may have copied the lock while it was held."""


class RequestCounts:
    """Thread-safe. Each process has its own."""

    def __init__(self, is_counting: bool = False) -> None:
        self.is_counting = is_counting
        self._lock = new_lock()
        self._counts: dict[int, tuple[int, int, int]] = {}

    def add(self, revision: int, ok: bool, is_refused: bool = False) -> None:
        if not self._lock.acquire(timeout=LOCK_TIMEOUT_S):
            return
        try:
            total, failed, refused = self._counts.get(revision, (0, 0, 0))
            if self.is_counting and total < TOTAL_MAX:
                self._counts[revision] = total + 1, failed + (not ok), refused + is_refused
            if len(self._counts) > REVISIONS_MAX:
                del self._counts[next(iter(self._counts))]
        finally:
            self._lock.release()

    def take(self, *, keep_counting: bool) -> list[dict[str, int]]:
        """Returns the counts in the protocol's format, and resets them."""
        self.is_counting = keep_counting
        if not self._lock.acquire(timeout=LOCK_TIMEOUT_S):
            return []
        try:
            counts, self._counts = self._counts, {}
        finally:
            self._lock.release()
        return [
            {"revision": key, "total": total, "failed": failed, **({"refused": refused} if refused else {})}
            for key, (total, failed, refused) in counts.items()
        ]
