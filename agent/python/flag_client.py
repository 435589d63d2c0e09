"""The flag client. Its protocol is described in `agent/conformance/flags/flag-clients.test.kit.ts`."""

import json
import sys
import time
from collections.abc import Callable
from functools import cache
from typing import Any

from openfeature import api
from openfeature.contrib.tools.flagd.core import FlagdCore
from openfeature.evaluation_context import EvaluationContext

import konorkestra.sync
from konorkestra.openfeature import KonorProvider


@cache
def library_of(key: str) -> FlagdCore:
    core = FlagdCore()
    core.set_flags(json.dumps({"flags": {key: konor.snapshot[key]["$flag"]}}))
    return core


def print_time(resolve: Callable[..., Any], key: str, contexts: list[EvaluationContext]) -> None:
    start, count, matches = time.process_time(), 0, 0
    while (spent_s := time.process_time() - start) < 0.04:
        for context in contexts:
            matches += resolve(key, False, context).value
        count += len(contexts)
    print(spent_s * 1e6 / count, matches / count, flush=True)


with konorkestra.sync.connect(sys.argv[1], sys.argv[2], connect_timeout=60) as konor:
    provider = KonorProvider(konor)
    api.set_provider_and_wait(provider)
    client = api.get_client()
    print("ready", flush=True)
    for line in sys.stdin:
        command, key, text = line.split(" ", 2)
        contexts = [EvaluationContext(one.pop("targetingKey", None), one) for one in json.loads(text)]
        if command == "time":
            print_time(provider.resolve_boolean_details, key, contexts)
        elif command == "time-flagd":
            print_time(library_of(key).resolve_boolean_value, key, contexts)
        else:
            results = (client.get_boolean_details(key, False, context) for context in contexts)
            print(*(result.variant or result.error_code for result in results), flush=True)
