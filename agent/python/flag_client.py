"""For each input line with a flag's key and targeting keys, prints a line with the variants."""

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
        key, *users = line.split()
        results = (client.get_boolean_details(key, False, EvaluationContext(user)) for user in users)
        print(*(result.variant or result.error_code for result in results), flush=True)
