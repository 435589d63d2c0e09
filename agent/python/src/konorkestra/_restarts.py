"""Tracks the keys whose served value differs from the one that the process uses until it restarts."""

from collections.abc import Iterable
from typing import Any

from ._snapshot import Change, Snapshot, same_value

RESTART_KEYS_MAX = 100


class RestartKeys:
    """Listeners run one at a time, so this needs no lock, and a forked child can continue with it."""

    def __init__(self) -> None:
        self.keys: list[str] = []
        """The keys as of the last accepted change, sorted."""
        self._in_use: dict[str, list[Any]] = {}
        self._accepted: Snapshot | None = None
        """The last accepted snapshot, while the listeners reject its successors."""

    def finish(self, change: Change, is_accepted: bool) -> None:
        """Records the result of a change. An accepted one drops each key that has its value in use again."""
        self.add(change)
        if not is_accepted:
            self._accepted = self._accepted or change.previous
            return
        self._accepted = None
        self._in_use = {
            key: used for key, used in self._in_use.items() if not same_value(used, _entry(change.next, key))
        }
        self.keys = sorted(self._in_use)[:RESTART_KEYS_MAX]

    def add(self, change: Change) -> None:
        """Adds the keys that the listeners of a change named."""
        named: Iterable[str] = getattr(change, "_restart_keys", ())
        for key in named:
            self._in_use.setdefault(key, _entry(self._accepted or change.previous, key))


def _entry(snapshot: Snapshot, key: str) -> list[Any]:
    """Returns the value in a list, which is empty for a missing key."""
    return [snapshot[key]] if key in snapshot else []
