#!/usr/bin/env bash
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

change production/flags/shop.yaml 's/Variant: "on"/Variant: maybe/'
says 1 "has no variant 'maybe'" rollout /production/
fetch() { # SELECTOR
  "$(python_of consumers)" - "127.0.0.1:${ports[2]}" "$1" <<'END'
import sys, grpc
from openfeature.schemas.protobuf.flagd.sync.v1 import sync_pb2, sync_pb2_grpc
stub = sync_pb2_grpc.FlagSyncServiceStub(grpc.insecure_channel(sys.argv[1]))
print(stub.FetchAllFlags(sync_pb2.FetchAllFlagsRequest(selector=sys.argv[2])).flag_configuration)
END
}
says 0 '"defaultVariant":"on"' fetch shop
says 1 NOT_FOUND fetch other
ends flags 0 TERM
sed -i 's/ENABLED/enabled/' production/flags/shop.yaml
says 1 'production/flags/shop.yaml:3' configsync validate
