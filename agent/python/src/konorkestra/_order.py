"""
Puts the maps of a fetched bundle back into the order in which people wrote them.

A bundle has the keys of all maps sorted. Its entry `$order` says, for each entry that was written otherwise, how:

    written  routes: {"/b": {"y": 1, "x": 2}, "/a": 3}
    bundle   routes: {"/a": 3, "/b": {"x": 2, "y": 1}}
             $order: {"routes": [[1, 0], 1, [[1, 0]]]}

An order is `[places, place, order, place, order, ...]`. `places` lists the sorted keys as they were written: here
key 1 ("/b") came before key 0 ("/a"). It is empty for a list, and for a map that was written sorted. Each pair after
it gives the order within one member: here within member 1, "/b".
"""

from __future__ import annotations

from typing import Any

from ._cbor import FrozenDict, FrozenList

ORDER_KEY = "$order"


def in_written_order(bundle: dict[str, Any]) -> dict[str, Any]:
    """The canonical form sorts keys and tells the order as written in an entry of its own, which is no value."""
    orders = bundle.get(ORDER_KEY)
    if not isinstance(orders, dict):
        return bundle
    entries = ((key, value) for key, value in bundle.items() if key != ORDER_KEY)
    return FrozenDict((key, _ordered(value, orders.get(key))) for key, value in entries)


def _ordered(value: Any, order: Any) -> Any:
    if not isinstance(order, list) or not order:
        return value
    places, pairs = order[0], order[1:]
    member_orders = dict(zip(pairs[::2], pairs[1::2], strict=False))
    if isinstance(value, list):
        return FrozenList(_ordered(member, member_orders.get(place)) for place, member in enumerate(value))
    if not isinstance(value, dict):
        return value
    members = [(key, _ordered(value[key], member_orders.get(place))) for place, key in enumerate(value)]
    # Unless `places` names each key exactly once, the map stays sorted.
    if isinstance(places, list) and sorted(places) == list(range(len(members))):
        members = [members[place] for place in places]
    return FrozenDict(members)
