"""Immutable values: a base that revisions share, and an overlay of the keys that were edited since."""

from collections.abc import Iterable, Mapping
from typing import Any

from ._cbor import FrozenDict

MERGE_AFTER_KEYS = 256
"""Each change copies the overlay, so a larger one is merged into a new base."""


class _Removed:
    """Marks a removed key. No value or default has this type."""


_REMOVED = _Removed()


class LayeredValues:
    """`base` and `overlay` never change, so threads read them without a lock."""

    def __init__(self, base: Mapping[str, Any], overlay: dict[str, Any] | None = None) -> None:
        self.base = base
        self.overlay = overlay or {}
        self._merged = None if overlay else base
        self._id = object()
        """A successor refers to this ID, so that it does not retain its predecessors."""
        self._origin: tuple[object, Iterable[str]] = None, ()

    def get(self, key: str, default: Any = None) -> Any:
        value = (self.overlay if key in self.overlay else self.base).get(key, default)
        return default if value is _REMOVED else value

    def __getitem__(self, key: str) -> Any:
        if (value := self.get(key, _REMOVED)) is _REMOVED:
            raise KeyError(key)
        return value

    def __contains__(self, key: Any) -> bool:
        return self.get(key, _REMOVED) is not _REMOVED

    def __reduce__(self) -> Any:
        return LayeredValues, (self.merged(),)

    def edited(self, keys: set[str], fresh: Mapping[str, Any]) -> LayeredValues:
        """Returns a copy in which `keys` have their values from `fresh`, or are removed."""
        base, overlay = (self.base, self.overlay) if self._merged is None else (self._merged, {})
        after = LayeredValues(base, overlay | {key: fresh.get(key, _REMOVED) for key in keys})
        if len(after.overlay) > MERGE_AFTER_KEYS:
            after = LayeredValues(after.merged())
        after._origin = self._id, keys
        return after

    def keys_to_compare(self, previous: LayeredValues) -> Iterable[str]:
        """Returns the keys that can differ from `previous`."""
        origin, keys = self._origin
        return keys if origin is previous._id else {*previous.merged(), *self.merged()}

    def merged(self) -> Mapping[str, Any]:
        """Returns a dict with the key order of a decoded bundle. Only the first call builds it."""
        if self._merged is None:
            values = FrozenDict(self.base)
            dict.update(values, self.overlay)
            for key, value in self.overlay.items():
                if value is _REMOVED:
                    dict.__delitem__(values, key)
            if any(key not in self.base for key in self.overlay):
                values = FrozenDict(sorted(values.items(), key=lambda entry: (len(entry[0].encode()), entry[0])))
            self._merged = values
        return self._merged
