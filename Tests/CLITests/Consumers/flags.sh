#!/usr/bin/env bash
# tier: slow
# needs: python:consumers
# flagd's provider for Python evaluates a flag that a commit has just changed.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

serve
take_example repository
configsync schema flags >flags.schema.json
change configsync.yaml '/flags/s/}/, schema: flags.schema.json}/'
background flags "$program" flags --prefix /production/flags/ --listen "127.0.0.1:${ports[2]}"
logs flags 'serving flags'
background python "$(python_of consumers)" "$project/Examples/python/follow_flag.py" "${ports[2]}"
logs python 'ada@acme.example: True (on)'
logs python 'bob@example.com: False (off)'
change production/flags/shop.yaml 's/Variant: "off"/Variant: "on"/'
logs python 'bob@example.com: True (on)'

# A second set has the same name, in leaves, with an evaluator that the provider could not expand.
cat >production/flags/app.json <<'END'
{"metadata": {"flagSetId": "app"},
 "$evaluators": {"local": {"in": [{"var": "city"}, ["München"]]}},
 "flags": {"new-checkout": {"description": "Leaves", "state": "ENABLED", "defaultVariant": "0",
   "variants": {"0": "1.0", "1": "2.0"}, "targeting": {"if": [{"$ref": "local"}, "1", null]}}}}
END
publish
says 0 "" rollout /production/
says 0 "2.0 1.0" "$(python_of consumers)" - "${ports[2]}" <<'END'
import os, sys, time
from openfeature import api
from openfeature.contrib.provider.flagd import FlagdProvider
from openfeature.contrib.provider.flagd.config import ResolverType
from openfeature.evaluation_context import EvaluationContext
from openfeature.provider import ProviderStatus
api.set_provider(FlagdProvider(resolver_type=ResolverType.IN_PROCESS, host="127.0.0.1",
                               port=int(sys.argv[1]), selector="flagSetId=app", deadline_ms=60000))
client, end = api.get_client(), time.monotonic() + 120
while client.get_provider_status() != ProviderStatus.READY and time.monotonic() < end:
    time.sleep(0.05)
users = [EvaluationContext(attributes={"city": city}) for city in ("München", "Bonn")]
flags = [client.get_string_details("new-checkout", "none", user) for user in users]
print(*(flag.error_message or flag.value for flag in flags), flush=True)
os._exit(0)
END

sed -i 's/Variant: "on"/Variant: maybe/' production/flags/shop.yaml
says 1 "has no variant 'maybe'" configsync validate
change configsync.yaml '/flags/s/}/, checkFlags: false}/'
says 1 "has no variant 'maybe'" rollout /production/
fetch() { # SELECTOR [SELECTOR IN THE HEADER]
  "$(python_of consumers)" - "127.0.0.1:${ports[2]}" "$@" <<'END'
import sys, grpc
from openfeature.schemas.protobuf.flagd.sync.v1 import sync_pb2, sync_pb2_grpc
stub = sync_pb2_grpc.FlagSyncServiceStub(grpc.insecure_channel(sys.argv[1]))
request = sync_pb2.FetchAllFlagsRequest(selector=sys.argv[2])
headers = [("flagd-selector", selector) for selector in sys.argv[3:]]
print(stub.FetchAllFlags(request, metadata=headers).flag_configuration)
END
}
says 0 '"defaultVariant":"on"' fetch shop
says 1 NOT_FOUND fetch other
says 1 INVALID_ARGUMENT fetch set=app
says 0 '{"flags":{}}' fetch flagSetId=typo
says 0 '{"flags":{}}' fetch '' flagSetId=typo
says 0 '"defaultVariant":"on"' fetch other shop
logs flags "selector matches no flag"
ends flags 0 TERM
sed -i 's/ENABLED/enabled/' production/flags/shop.yaml
says 1 'production/flags/shop.yaml:3' configsync validate
