"""What a process holds of its group, and what changed in it."""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, fields, replace
from datetime import datetime, timezone
from typing import TYPE_CHECKING, Any, Literal, TypeVar, cast, overload

from ._binding import bound
from ._cbor import FrozenDict
from ._layered import LayeredValues

T = TypeVar("T")
Nothing = TypeVar("Nothing", bound=None)
"""None alone. Written as None, mypy would take a default that may be None for it."""


@dataclass(frozen=True)
class Snapshot:
    """Everything a group holds at one moment. Never modified: a change makes a new one."""

    group: str
    revision: int = 0
    """The group's revision; 0 before the first."""
    digest: str = ""
    activation: int = 0
    """Rises with everything this node serves for the group, a rollback too."""
    stale: bool = True
    """True while the agent is away, or while it serves something else than what the group committed."""
    values: Mapping[str, Any] = field(default_factory=FrozenDict)
    stale_since: datetime | None = None
    """Since when, in UTC; None while the values are fresh, and before the first."""

    if TYPE_CHECKING:

        @property
        def _layers(self) -> LayeredValues: ...

    else:

        @property
        def __dict__(self):
            """Makes `vars(snapshot)` return the fields, with `values` instead of its layers."""
            return {one.name: getattr(self, one.name) for one in fields(self)}

    def __getitem__(self, key: str) -> Any:
        return self._layers[key]

    def __contains__(self, key: object) -> bool:
        return key in self._layers

    @overload
    def get(self, key: str) -> Any: ...
    @overload
    def get(self, key: str, default: Nothing) -> object | None: ...  # pyright: ignore[reportInvalidTypeVarUse]
    @overload
    def get(self, key: str, default: T) -> T: ...
    def get(self, key: str, default: Any = None) -> Any:
        """The value, or the default when the key is missing or its value is of another JSON type than the default."""
        value = self._layers.get(key)
        if value is None or default is None:
            return default if value is None else value
        if type(value) is type(default):
            return value
        return fitting(value, default)

    def bind(self, shape: type[T]) -> T:
        """The values as this dataclass; raises `DoesNotFit`, which names every value that does not."""
        return bound(shape, self.values)

    def __setstate__(self, state: dict[str, Any]) -> None:
        """A pickle of an earlier version has `values`, which must pass through its setter."""
        for name, value in state.items():
            object.__setattr__(self, name, value)


def _set_values(snapshot: Snapshot, values: Mapping[str, Any] | LayeredValues) -> None:
    object.__setattr__(snapshot, "_layers", values if isinstance(values, LayeredValues) else LayeredValues(values))


# `values` stays a field of the dataclass, but its dict is built on first access. Only `__init__` reaches the setter.
cast(Any, Snapshot).values = property(lambda snapshot: snapshot._layers.merged(), _set_values)


def aged(snapshot: Snapshot, since: datetime | None) -> Snapshot:
    """The same values, stale since then; None: fresh."""
    return replace(snapshot, stale=since is not None, stale_since=since, values=cast(Any, snapshot._layers))


def now() -> datetime:
    return datetime.now(timezone.utc)


def moment(since_ms: object) -> datetime:
    """As the agent tells it; now, where it tells nothing that a clock could show."""
    try:
        return datetime.fromtimestamp(float(str(since_ms)) / 1000, timezone.utc)
    except (ValueError, OverflowError, OSError):
        return now()


def fitting(value: Any, default: Any) -> Any:
    """`value` in the type of the default, or the default where it has none: a limit of 2.5 is no int."""
    if isinstance(value, bool) or isinstance(default, bool):
        return value if isinstance(value, bool) and isinstance(default, bool) else default
    if isinstance(default, float) and isinstance(value, int):
        return float(value)
    for kind in (str, bytes, int, float, dict, (list, tuple)):
        if isinstance(default, kind):
            return value if isinstance(value, kind) else default
    return default


@dataclass(frozen=True)
class KeyChange:
    """What became of one key. `previous` is None for an added key, `next` for a removed one."""

    key: str
    kind: Literal["added", "changed", "removed"]
    previous: Any = None
    next: Any = None


@dataclass(frozen=True)
class Change:
    """What a listener is told."""

    previous: Snapshot
    next: Snapshot

    @property
    def changes(self) -> tuple[KeyChange, ...]:
        """The keys that differ, sorted; there may be none."""
        before, after = self.previous._layers, self.next._layers
        changes = []
        for key in sorted(after.keys_to_compare(before)):
            if key not in before:
                changes.append(KeyChange(key, "added", None, after[key]))
            elif key not in after:
                changes.append(KeyChange(key, "removed", before[key]))
            elif before[key] is not after[key] and not same_value(before[key], after[key]):
                changes.append(KeyChange(key, "changed", before[key], after[key]))
        return tuple(changes)

    def require_restart(self, keys: str | Iterable[str]) -> None:
        """
        Names keys whose new values the process will use only after a restart. Call it before the listener returns. It
        ignores unchanged keys. A key stays listed until it has the value in use again.
        """
        named = {keys} if isinstance(keys, str) else set(keys)
        # This is not a field, so that changes compare and print by their values.
        object.__setattr__(self, "_restart_keys", named.union(getattr(self, "_restart_keys", ())))


def same_value(before: Any, after: Any) -> bool:
    """With the order of maps (of routes the first match wins), and with 1 apart from true."""
    if isinstance(before, (dict, list)) or isinstance(before, bool) is not isinstance(after, bool):
        return json.dumps(before, default=repr) == json.dumps(after, default=repr)
    return bool(before == after)
