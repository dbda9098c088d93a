#!/usr/bin/env bash
# tier: slow
# needs: python:consumers
# timed: an exiting canary has 2 s to remove its record, and selections last 6 s
# `render` and `flags` are selected by their labels, and keep no candidate after an exit or in a long outage.
# shellcheck source=Tests/CLITests/Rollouts/fleet.sh
. "$(dirname "$0")/fleet.sh"

says 2 'must be KEY=VALUE' configsync flags --prefix /a/ --label zone=
says 2 'more than once' configsync flags --prefix /a/ --label zone=a --label zone=b
says 2 "can't be combined with --no-record" configsync flags --prefix /a/ --label zone=a --no-record
says 2 'between 2s and 1h' configsync flags --prefix /a/ --record-ttl 1s

set_flag() { # VARIANT
  mkdir -p production/flags
  printf 'flags: {banner: {state: ENABLED, variants: {red: red, green: green}, defaultVariant: %s}}\n' "$1" \
    >production/flags/shop.yaml
}
serves() { # PORT VARIANT
  "$(python_of consumers)" - "127.0.0.1:$1" <<'END' | grep -qF "\"defaultVariant\":\"$2\""
import sys, grpc
from openfeature.schemas.protobuf.flagd.sync.v1 import sync_pb2, sync_pb2_grpc
stub = sync_pb2_grpc.FlagSyncServiceStub(grpc.insecure_channel(sys.argv[1]))
print(stub.FetchAllFlags(sync_pb2.FetchAllFlagsRequest()).flag_configuration)
END
}
start_flags() { # ZONE PORT
  background "flags-$1" "$program" flags --prefix /production/flags/ --listen "127.0.0.1:$2" \
    --instance "flags-$1" --label "zone=$1" --cache-file "$work/flags-$1.cache"
}

start_store
steps '{labels: {zone: a}, percent: 100, bake: 10m}'
set_flag red
propose v1
start_daemon daemon --selection-ttl 6s
goes_live
start_instance api-1 --label zone=b
start_instance api-2 --label zone=a --label tier=web
start_flags a "${ports[2]}"
start_flags b "${ports[3]}"
eventually rollout /production/ --at-least 4
cached=$(jq -sR 'split("\n")[1] | fromjson | .items' "$work/flags-a.cache")

# The string must not become a number on its way through the candidate.
set_flag green
propose '"1.10"'
eventually seen_is api-2 'v1 1.10'
same "$(jq .version "$work/api-2.json")" '"1.10"'
eventually serves "${ports[2]}" green
serves "${ports[3]}" red
same "$(jq -sR 'split("\n")[1] | fromjson | .items' "$work/flags-a.cache")" "$cached"
says 0 '"v1"' configsync render --prefix /production/api/ --format json --label zone=a

# A repair restores the candidate, and an exit the live keys.
rm "$work/api-2.json"
eventually seen_is api-2 'v1 1.10 1.10'
end_instance api-2
same "$(jq .version "$work/api-2.json")" '"v1"'
start_instance api-2 --label zone=a --initial-reload if-changed
eventually seen_is api-2 'v1 1.10 1.10 v1 1.10'
eventually record_is '[.prefixes[] | "\(.accepted)/\(.lost)"] | join(" ")' '1/0 1/0'

# Without the cluster, the candidate lasts as long as the selection would.
stop server
eventually version_is api-2 v1
eventually serves "${ports[2]}" red
seen_is api-1 v1
