"""What type checkers are told. Nothing here has to run: that it passes mypy and pyright is the test."""

import sys
import unittest

from konorkestra import Snapshot, sync, testing

if sys.version_info >= (3, 11):
    from typing import Any, assert_type

    def read(konor: sync.Konor, snapshot: Snapshot, choice: int | None) -> None:
        assert_type(konor.get("limit", 100), int)
        assert_type(konor.get("limit", choice), int | None)
        assert_type(konor.get("limit"), Any)
        assert_type(konor.get("limit", None), object | None)
        assert_type(snapshot.get("limit", None), object | None)


class Defaults(unittest.TestCase):
    def test_a_default_of_none_takes_any_value(self) -> None:
        self.assertEqual(testing.client({"limit": 5}).get("limit", None), 5)
        self.assertIsNone(testing.client().get("limit", None))
