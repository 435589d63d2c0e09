import asyncio
import json
import unittest
from dataclasses import dataclass
from datetime import timedelta
from typing import Any

from konorkestra import Change, Refused, testing


@dataclass
class Limits:
    rate_limit: int = 100


@dataclass
class Pool:
    size: int
    timeout: timedelta

    def __post_init__(self) -> None:
        assert self.size > 0
        if self.size == 13:
            raise SystemExit("no luck")
        if self.size == 404:
            raise OSError("no file pool-\udcff")


class Threads(unittest.TestCase):
    def test_takes_refuses_and_goes_back(self) -> None:
        konor = testing.client({"rate-limit": 10})
        heard: list[int] = []

        @konor.on_change
        def take(change: Change) -> None:
            if change.next["rate-limit"] == 0:
                raise Refused("a limit must be positive")
            heard.append(konor.get("rate-limit", 100))

        self.assertIsNone(konor.push({"rate-limit": 20}))
        self.assertEqual(konor.push({"rate-limit": 0}), "a limit must be positive")
        self.assertEqual(heard, [20])
        konor.remove(take)
        self.assertIsNone(konor.push({"rate-limit": 0}))

    def test_refuses_what_a_bound_dataclass_cannot_hold_and_keeps_the_last_that_fitted(self) -> None:
        konor = testing.client({"rate-limit": 10})
        self.assertEqual(konor.bind(Limits), Limits(10))
        self.assertIn("rate-limit is text, not int", str(konor.prepare({"rate-limit": "many"})))
        self.assertIn("rate-limit is text, not int", str(konor.push({"rate-limit": "many"})))
        self.assertEqual(konor.get("rate-limit"), 10)
        self.assertEqual(konor.bind(Limits), Limits(10))
        self.assertIsNone(konor.push({"rate-limit": 30}))
        self.assertEqual(konor.bind(Limits), Limits(30))

    def test_refuses_whatever_a_dataclass_raises_and_goes_on(self) -> None:
        konor = testing.client({"size": 1, "timeout": "1s"})
        self.assertEqual(konor.bind(Pool), Pool(1, timedelta(seconds=1)))
        for values, reason in (
            ({"size": 1, "timeout": "9999999999d"}, "timeout is text, not a duration"),
            ({"size": 0, "timeout": "1s"}, "AssertionError"),
            ({"size": 13, "timeout": "1s"}, "SystemExit: no luck"),
            ({"size": 404, "timeout": "1s"}, "no file pool-?"),
        ):
            self.assertIn(reason, str(konor.push(values)))
            self.assertEqual(konor.bind(Pool), Pool(1, timedelta(seconds=1)))
        self.assertIsNone(konor.push({"size": 2, "timeout": "1s"}))
        self.assertEqual(konor.bind(Pool).size, 2)

    def test_a_late_listener_hears_what_it_missed(self) -> None:
        konor = testing.client({"rate-limit": 10})
        konor.push({"rate-limit": 20})
        heard: list[tuple[int, int]] = []
        konor.on_change(lambda change: heard.append((change.previous["rate-limit"], change.next["rate-limit"])))
        konor.push({"rate-limit": 30})
        self.assertEqual(heard, [(10, 20), (20, 30)])

    def test_lists_the_keys_that_need_a_restart(self) -> None:
        konor = testing.client({"port": 1})
        konor.on_change(lambda change: change.require_restart("port"))
        self.assertIsNone(konor.push({"port": 2}))
        self.assertEqual(konor.restart_required, ["port"])

    def test_values_are_for_reading(self) -> None:
        konor = testing.client({"routes": {"a": [1.0]}})
        routes: Any = konor.get("routes")
        self.assertEqual(json.dumps(routes), '{"a": [1]}')
        with self.assertRaises(TypeError):
            routes["b"] = 1
        with self.assertRaises(TypeError):
            routes["a"].append(2)
        self.assertEqual({**routes, "b": 1}, {"a": [1], "b": 1})


class Asyncio(unittest.IsolatedAsyncioTestCase):
    async def test_awaits_listeners(self) -> None:
        async with testing.async_client({"rate-limit": 10}) as konor:

            @konor.on_prepare
            async def look(change: Change) -> None:
                if change.next["rate-limit"] > 100:
                    raise Refused("too many")

            self.assertEqual(await konor.prepare({"rate-limit": 101}), "too many")
            self.assertEqual(await konor.push({"rate-limit": 101}), "too many")
            self.assertEqual(konor.get("rate-limit", 0), 10)
            self.assertIsNone(await konor.push({"rate-limit": 50}))
            self.assertEqual(konor.get("rate-limit", 0), 50)

    async def test_tells_of_stale_values_and_what_was_measured(self) -> None:
        async with testing.async_client({"rate-limit": 10}) as konor:
            turns: list[bool] = []
            konor.on_stale(turns.append)
            konor.set_stale(True)
            await konor.push({"rate-limit": 20})
            konor.remove(turns.append)
            konor.set_stale(True)
            self.assertEqual(turns, [True, False])
            konor.report("errorRate", 0.5)
            konor.report("errorRate", float("inf"))
            self.assertEqual(konor.reported, [("errorRate", 0.5)])
            konor.report_health(False, "no database")
            self.assertEqual(konor.unhealthy, "no database")

    async def test_awaits_listeners_for_stale_values_and_tells_nobody_after_close(self) -> None:
        at_once: list[bool] = []
        turns: list[bool] = []
        told = asyncio.Event()
        async with testing.async_client({"rate-limit": 10}) as konor:

            konor.on_stale(at_once.append)

            @konor.on_stale
            async def note(stale: bool) -> None:
                await asyncio.sleep(0)
                turns.append(stale)
                if stale:
                    raise ValueError("of the program")
                told.set()

            with self.assertLogs("konorkestra", "ERROR"):
                konor.set_stale(True)
                konor.set_stale(False)
                await asyncio.wait_for(told.wait(), 10)
        konor.set_stale(True)
        self.assertEqual((at_once, turns), ([True, False], [True, False]))
