"""For each input line with a flag's key and a JSON list of contexts, prints a line with the variants."""

import json
import sys

from openfeature import api
from openfeature.evaluation_context import EvaluationContext

import konorkestra.sync
from konorkestra.openfeature import KonorProvider

with konorkestra.sync.connect(sys.argv[1], sys.argv[2], connect_timeout=60) as konor:
    api.set_provider_and_wait(KonorProvider(konor))
    client = api.get_client()
    print("ready", flush=True)
    for line in sys.stdin:
        key, text = line.split(" ", 1)
        contexts = (EvaluationContext(one.pop("targetingKey", None), one) for one in json.loads(text))
        results = (client.get_boolean_details(key, False, context) for context in contexts)
        print(*(result.variant or result.error_code for result in results), flush=True)
