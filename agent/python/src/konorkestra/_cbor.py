"""CBOR (RFC 8949) as far as the socket protocol uses it: JSON's types and byte strings."""

from __future__ import annotations

import math
import struct
from collections.abc import Mapping
from typing import Any

DEPTH_MAX = 64
_BREAK = object()
_INDEFINITE = -1


class Malformed(ValueError):
    """What came is not CBOR, or not of the kind that the protocol allows."""


def encode(value: Any) -> bytes:
    parts: list[bytes] = []
    _put(value, parts)
    return b"".join(parts)


def _put(value: Any, parts: list[bytes]) -> None:
    if value is None:
        parts.append(b"\xf6")
    elif isinstance(value, bool):
        parts.append(b"\xf5" if value else b"\xf4")
    elif isinstance(value, int):
        parts.append(_head(0, value) if value >= 0 else _head(1, -1 - value))
    elif isinstance(value, float):
        parts.append(b"\xfb" + struct.pack(">d", value))
    elif isinstance(value, str):
        text = value.encode()
        parts.append(_head(3, len(text)) + text)
    elif isinstance(value, bytes):
        parts.append(_head(2, len(value)) + value)
    elif isinstance(value, Mapping):
        parts.append(_head(5, len(value)))
        for key, member in value.items():
            _put(key, parts)
            _put(member, parts)
    elif isinstance(value, (list, tuple)):
        parts.append(_head(4, len(value)))
        for member in value:
            _put(member, parts)
    else:
        raise TypeError(f"{type(value).__name__} is not a supported value type")


def _head(major: int, argument: int) -> bytes:
    if argument < 24:
        return bytes([major << 5 | argument])
    for info, form, bound in ((24, "B", 1 << 8), (25, ">H", 1 << 16), (26, ">I", 1 << 32), (27, ">Q", 1 << 64)):
        if argument < bound:
            return bytes([major << 5 | info]) + struct.pack(form, argument)
    raise ValueError(f"{argument} exceeds 64 bits")


def decode(data: bytes) -> Any:
    """The one item that fills `data`. Its maps and lists cannot be modified."""
    reader = _Reader(data)
    try:
        value = reader.item(0)
    except (IndexError, struct.error, UnicodeDecodeError) as cause:
        raise Malformed("the item is truncated or contains invalid text") from cause
    if value is _BREAK or reader.at != len(data):
        raise Malformed("extra bytes after the item")
    return value


class _Reader:
    def __init__(self, data: bytes) -> None:
        self.data = data
        self.at = 0

    def item(self, depth: int) -> Any:
        if depth > DEPTH_MAX:
            raise Malformed(f"more than {DEPTH_MAX} levels")
        initial = self.data[self.at]
        self.at += 1
        major, info = initial >> 5, initial & 31
        if major == 7:
            return self._simple(info)
        count = self._argument(info)
        if major == 0:
            return count
        if major == 1:
            return -1 - count
        if major in (2, 3):
            return self._string(major, count)
        if major == 4:
            return FrozenList(self._items(count, depth))
        if major == 5:
            return FrozenDict(self._pairs(count, depth))
        raise Malformed("a tag")

    def _argument(self, info: int) -> int:
        if info < 24:
            return info
        if info == 31:
            return _INDEFINITE
        if info > 27:
            raise Malformed("a reserved length")
        size = 1 << (info - 24)
        return int.from_bytes(self._take(size), "big")

    def _take(self, size: int) -> bytes:
        start = self.at
        self.at = start + size
        if self.at > len(self.data):
            raise IndexError
        return self.data[start : self.at]

    def _string(self, major: int, count: int) -> str | bytes:
        data = self._take(count) if count != _INDEFINITE else b"".join(self._chunks(major))
        return data.decode() if major == 3 else data

    def _chunks(self, major: int) -> list[bytes]:
        chunks = []
        while (initial := self._take(1)[0]) != 0xFF:
            count = self._argument(initial & 31)
            if initial >> 5 != major or count == _INDEFINITE:
                raise Malformed("a chunk of another type in a string")
            chunks.append(self._take(count))
        return chunks

    def _items(self, count: int, depth: int) -> list[Any]:
        items: list[Any] = []
        while count == _INDEFINITE or len(items) < count:
            item = self.item(depth + 1)
            if item is _BREAK:
                if count == _INDEFINITE:
                    break
                raise Malformed("a break in a list of known length")
            items.append(item)
        return items

    def _pairs(self, count: int, depth: int) -> dict[str, Any]:
        pairs: dict[str, Any] = {}
        while count == _INDEFINITE or len(pairs) < count:
            key = self.item(depth + 1)
            if key is _BREAK and count == _INDEFINITE:
                break
            if not isinstance(key, str) or key in pairs:
                raise Malformed("a duplicate or non-text key")
            value = self.item(depth + 1)
            if value is _BREAK:
                raise Malformed("a key without its value")
            pairs[key] = value
        return pairs

    def _simple(self, info: int) -> Any:
        if info in (20, 21):
            return info == 21
        if info == 22:
            return None
        if info == 31:
            return _BREAK
        form = {25: ">e", 26: ">f", 27: ">d"}.get(info)
        if form is None:
            raise Malformed(f"the simple value {info}")
        number: float = struct.unpack(form, self._take(struct.calcsize(form)))[0]
        if not math.isfinite(number):
            raise Malformed("a number that is not finite")
        return number


def _refuse(self: object, *_args: Any, **_fields: Any) -> Any:
    raise TypeError("configuration values are read-only: modify a copy")


class FrozenDict(dict[str, Any]):
    """A dict for every reader (`json.dumps`, `==`, `isinstance`) that cannot be modified; `copy` gives a plain one."""

    __setitem__ = __delitem__ = __ior__ = _refuse
    clear = pop = popitem = setdefault = update = _refuse

    def __reduce__(self) -> Any:
        return dict, (list(self.items()),)

    def __deepcopy__(self, memo: Any) -> dict[str, Any]:
        from copy import deepcopy

        return {key: deepcopy(value, memo) for key, value in self.items()}


class FrozenList(list[Any]):
    """The same for lists."""

    __setitem__ = __delitem__ = __iadd__ = __imul__ = _refuse
    append = clear = extend = insert = pop = remove = reverse = sort = _refuse

    def __reduce__(self) -> Any:
        return list, (tuple(self),)

    def __deepcopy__(self, memo: Any) -> list[Any]:
        from copy import deepcopy

        return [deepcopy(value, memo) for value in self]
