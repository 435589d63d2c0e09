"""The bundle that a client last received, and the application of the socket protocol's deltas to it."""

from __future__ import annotations

import hashlib
import weakref
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from ._cbor import FrozenDict, decode
from ._order import ORDER_KEY, in_written_order


class EditedValues(FrozenDict):
    """Values that differ from `base` in no key other than `edited`."""

    base: weakref.ref[Mapping[str, Any]]
    """Weak, so that a snapshot does not retain its predecessors."""
    edited: set[str]


@dataclass(frozen=True)
class HeldBundle:
    """A verified bundle. It is the base of the next delta."""

    digest: str
    data: bytes = field(repr=False)
    entries: dict[str, Any] = field(repr=False)
    """As decoded: with sorted maps and with `$order`."""
    values: dict[str, Any] = field(repr=False)


def held_bundle(data: bytes, digest: str) -> HeldBundle:
    """Decodes a bundle whose digest has been verified."""
    entries = decode(data)
    return HeldBundle(digest, data, entries, in_written_order(entries))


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
        return _patched(held, delta["steps"], digest)
    except (KeyError, TypeError, ValueError):
        return None


def _patched(held: HeldBundle, steps: list[Any], digest: str) -> HeldBundle | None:
    """Decodes only the edited entries. All other values keep their identity."""
    base, at = memoryview(held.data), 0
    pieces, skipped = [], []
    for copy, skip, insert in zip(steps[::3], steps[1::3], steps[2::3], strict=True):
        if copy < 0 or skip < 0 or at + copy + skip > len(base):
            return None
        pieces += [base[at : at + copy], insert]
        at += copy + skip
        skipped.append(base[at - skip : at])
    data = b"".join([*pieces, base[at:]])
    if hashlib.sha256(data).hexdigest() != digest:
        return None

    # The first step replaces the head of the map.
    inserted = _decode_entries(steps[5::3])
    edited = {*_decode_entries(skipped[1:]), *inserted}
    entries = _edited(held.entries, edited, inserted)
    old_orders, orders = held.entries.get(ORDER_KEY, {}), entries.get(ORDER_KEY, {})
    if not old_orders and not orders:
        return HeldBundle(digest, data, entries, entries)
    if ORDER_KEY in edited:
        # A value that only changes its key order keeps its bytes, so the delta does not contain it.
        reordered = {key for key in {*old_orders, *orders} if old_orders.get(key) != orders.get(key)}
        edited = (edited | reordered) - {ORDER_KEY}
    fresh = in_written_order({key: entries[key] for key in edited if key in entries} | {ORDER_KEY: orders})
    return HeldBundle(digest, data, entries, _edited(held.values, edited, fresh))


def _decode_entries(runs: list[Any]) -> Any:
    """Decodes runs of entries as one map of indefinite length."""
    return decode(b"".join([b"\xbf", *runs, b"\xff"]))


def _edited(before: dict[str, Any], edited: set[str], fresh: dict[str, Any]) -> EditedValues:
    """Replaces the `edited` keys with `fresh`. Keys stay in canonical order, as in a decoded bundle."""
    after = EditedValues(before)
    dict.update(after, fresh)
    for key in edited - fresh.keys():
        dict.pop(after, key, None)
    if any(key not in before for key in fresh):
        after = EditedValues(sorted(after.items(), key=lambda entry: (len(entry[0].encode()), entry[0])))
    after.base, after.edited = weakref.ref(before), edited
    return after
