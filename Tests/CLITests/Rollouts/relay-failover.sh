#!/usr/bin/env bash
# tier: slow
# needs: none
# Behind relays, a canary may move to another relay, and its loss is noticed even if its relay dies with it.
# shellcheck source=Tests/CLITests/Rollouts/fleet.sh
. "$(dirname "$0")/fleet.sh"

ttl=${TTL:-30s}
relay_of() { configsync status -o json | jq -r --arg name "$(instance_name "$1")" '.consumers[] | select(.instance == $name) | .relay'; }
is_at() { same "$(relay_of "$1")" "$2"; } # SERVICE-N RELAY

start_store
steps '{percent: 1, bake: 1s, approval: true}'
propose v1
start_daemon
goes_live
start_relay one 2 --prefix /production/ --record-ttl "$ttl"
start_relay two 3 --prefix /production/ --record-ttl "$ttl"
start_instances api 3 --record-ttl "$ttl" --endpoints "${relays[one]},${relays[two]}"

propose v2
eventually version_is api-1 v2
eventually record_is '.prefixes[0].accepted' 1
first=$(relay_of api-1)
if [ "$first" = one ]; then second=two; else second=one; fi
stop "$first"
eventually is_at api-1 $second
eventually phase_is approval
running_are v2 api-1
configsync rollout approve "$head" >/dev/null
goes_live
eventually is_clean

propose v3
eventually version_is api-1 v3
stop $second
end_instance api-1 KILL
eventually record_is '"\(.phase) \(.prefixes[0].lost)"' 'stalled 1'
eventually says 0 "$(instance_name api-1) has stopped reporting" record .reason
has /production/api/version v2
