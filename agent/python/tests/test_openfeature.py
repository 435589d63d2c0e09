import unittest
from importlib.metadata import distributions
from importlib.util import find_spec
from queue import SimpleQueue

from konorkestra import testing


@unittest.skipUnless(find_spec("openfeature"), "openfeature-sdk is not installed")
class OpenFeature(unittest.TestCase):
    def test_resolves_flags_and_tells_of_changes(self) -> None:
        from openfeature import api
        from openfeature.event import EventDetails, ProviderEvent
        from openfeature.exception import ErrorCode
        from openfeature.flag_evaluation import Reason

        from konorkestra.openfeature import KonorProvider

        heard: SimpleQueue[object] = SimpleQueue()

        def changed(details: EventDetails) -> None:
            heard.put(details.flags_changed)

        konor = testing.client({"new-checkout": True, "ratio": 1, "limit": 5})
        api.set_provider_and_wait(KonorProvider(konor))
        client = api.get_client()
        client.add_handler(ProviderEvent.PROVIDER_CONFIGURATION_CHANGED, changed)
        client.add_handler(ProviderEvent.PROVIDER_STALE, lambda _details: heard.put("stale"))
        self.assertIs(client.get_boolean_value("new-checkout", False), True)
        self.assertEqual(client.get_float_value("ratio", 0.5), 1.0)
        self.assertEqual(client.get_integer_details("limit", 1).reason, Reason.STATIC)
        self.assertEqual(client.get_integer_details("new-checkout", 1).error_code, ErrorCode.TYPE_MISMATCH)
        missing = client.get_string_details("nothing", "default")
        self.assertEqual((missing.value, missing.error_code), ("default", ErrorCode.FLAG_NOT_FOUND))
        self.assertIsNone(konor.push({"new-checkout": False, "ratio": 1, "limit": 5}))
        self.assertEqual(heard.get(timeout=10), ["new-checkout"])
        konor.set_stale(True)
        self.assertEqual(heard.get(timeout=10), "stale")
        self.assertEqual(client.get_integer_details("limit", 1).reason, Reason.STALE)
        api.shutdown()

    @unittest.skipUnless(any(distributions(name="openfeature-flagd-core")), "openfeature-flagd-core is not installed")
    def test_evaluates_flag_entries(self) -> None:
        from openfeature.evaluation_context import EvaluationContext

        from konorkestra.openfeature import KonorProvider

        def flag(state: str, percent: int) -> dict[str, object]:
            split = {"fractional": [["on", percent], ["off", 100 - percent]]}
            definition = {"state": state, "variants": {"on": True, "off": False}, "defaultVariant": "off"}
            return {"new-checkout": {"$flag": {**definition, "targeting": split, "description": "unused"}}}

        konor = testing.client({})
        provider = KonorProvider(konor)
        for user, bucket in {"user-1": 49, "zoë": 9, "用户-7": 57, "🙂": 92}.items():
            for percent, variant in ((bucket, "off"), (bucket + 1, "on")):
                konor.push(flag("ENABLED", percent))
                details = provider.resolve_boolean_details("new-checkout", False, EvaluationContext(user))
                self.assertEqual((details.value, details.variant), (variant == "on", variant))
        self.assertEqual(provider.resolve_float_details("new-checkout", 0.5).error_code, "TYPE_MISMATCH")
        for state, expected in {"DISABLED": ("DISABLED", None), "MAYBE": ("ERROR", "PARSE_ERROR")}.items():
            konor.push(flag(state, 0))
            details = provider.resolve_boolean_details("new-checkout", True)
            self.assertEqual((details.value, details.reason, details.error_code), (True, *expected))
