#!/usr/bin/env bash
# tier: slow
# needs: none
# timed: selections last 5 s, and records 3 s
# Without a reconciler, canaries return to the live keys. The next reconciler starts the rollout again.
# shellcheck source=Tests/CLITests/Rollouts/fleet.sh
. "$(dirname "$0")/fleet.sh"

steps '{percent: 1, bake: 1s}' '{percent: 50, bake: 1s, approval: true}'
start_store
propose v1
for name in first second; do LEASE=3s start_daemon "$name" --selection-ttl 5s; done
goes_live
start_instances api 10 --record-ttl 3s

# The selections outlast their lifetime as long as a reconciler renews them.
propose v2
eventually phase_is approval 2
attempt=$(record .attempt)
for name in api-{1..5}; do seen_is "$name" 'v1 v2'; done
stop first
stop second
start_clock
within 8 running_are v1 api-{1..10}
has /production/api/version v1
says 1 'no reconciler' configsync rollout status

start_daemon third
eventually record_is ".attempt != $attempt and .phase == \"approval\"" true
prints_nothing etcdctl get --prefix /.configsync/sources/acme/rejected/
says 0 '' configsync rollout approve "$head"
goes_live
eventually running_are v2 api-{1..10}
eventually is_clean
