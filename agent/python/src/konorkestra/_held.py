"""The bundle that a client last received, and the application of the socket protocol's deltas to it."""

import hashlib
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from ._cbor import decode
from ._layered import LayeredValues
from ._order import ORDER_KEY, in_written_order


class _Splice(NamedTuple):
    offset: int
    skipped: bytearray
    inserted: bytes


@dataclass(frozen=True)
class HeldBundle:
    """A verified bundle. It is the base of the next delta."""

    digest: str
    data: bytearray = field(repr=False)
    """The next delta modifies it."""
    entries: LayeredValues = field(repr=False)
    """As decoded: with sorted maps and with `$order`."""
    values: LayeredValues = field(repr=False)


def held_bundle(data: bytes, digest: str) -> HeldBundle:
    """Decodes a bundle whose digest has been verified."""
    entries = decode(data)
    layers = LayeredValues(entries)
    values = LayeredValues(in_written_order(entries)) if ORDER_KEY in entries else layers
    return HeldBundle(digest, bytearray(data), layers, values)


def bundle_in_state(state: Mapping[str, Any], held: HeldBundle | None) -> HeldBundle | None:
    """Returns the bundle that a STATE announces, or None if the STATE and `held` do not yield its digest."""
    digest, data, delta = state["digest"], state.get("bundle"), state.get("delta")
    if held is not None and held.digest == digest:
        return held
    if isinstance(data, bytes):
        return held_bundle(data, digest) if hashlib.sha256(data).hexdigest() == digest else None
    if held is None or not isinstance(delta, dict) or delta.get("base") != held.digest:
        return None
    try:
        return _patched(held, delta["steps"], delta.get("checksum"), digest)
    except KeyError, TypeError, ValueError:
        return None


def _patched(held: HeldBundle, steps: list[Any], checksum: object, digest: str) -> HeldBundle | None:
    """Decodes only the edited entries. All other values keep their identity."""
    data, at = held.data, 0
    splices = []
    for copy, skip, insert in zip(steps[::3], steps[1::3], steps[2::3], strict=True):
        if copy < 0 or skip < 0 or at + copy + skip > len(data):
            return None
        at += copy + skip
        splices.append(_Splice(at - skip, data[at - skip : at], insert))

    # The first step replaces the head of the map.
    inserted = _decode_entries([one.inserted for one in splices[1:]])
    edited = {*_decode_entries([one.skipped for one in splices[1:]]), *inserted}
    if checksum is None:
        data = _spliced_copy(data, splices)
        if hashlib.sha256(data).hexdigest() != digest:
            return None
    elif checksum == _checksum(splices, digest):
        for offset, skipped, insert in reversed(splices):
            data[offset : offset + len(skipped)] = insert
    else:
        return None

    entries = held.entries.edited(edited, inserted)
    old_orders, orders = held.entries.get(ORDER_KEY, {}), entries.get(ORDER_KEY, {})
    if not old_orders and not orders:
        return HeldBundle(digest, data, entries, entries)
    if ORDER_KEY in edited:
        # A value that only changes its key order keeps its bytes, so the delta does not contain it.
        reordered = {key for key in {*old_orders, *orders} if old_orders.get(key) != orders.get(key)}
        edited = (edited | reordered) - {ORDER_KEY}
    fresh = in_written_order({key: entries[key] for key in edited if key in entries} | {ORDER_KEY: orders})
    return HeldBundle(digest, data, entries, held.values.edited(edited, fresh))


def _decode_entries(runs: list[Any]) -> Any:
    """Decodes runs of entries as one map of indefinite length."""
    return decode(b"".join([b"\xbf", *runs, b"\xff"]))


def _checksum(splices: list[_Splice], digest: str) -> str:
    checksum = hashlib.sha256(digest.encode())
    for offset, skipped, inserted in splices:
        checksum.update(b"%d,%d,%d;%b%b" % (offset, len(skipped), len(inserted), bytes(skipped), inserted))
    return checksum.hexdigest()


def _spliced_copy(base: bytearray, splices: list[_Splice]) -> bytearray:
    data, at = bytearray(), 0
    with memoryview(base) as view:
        for offset, skipped, inserted in splices:
            data += view[at:offset]
            data += inserted
            at = offset + len(skipped)
        data += view[at:]
    return data
