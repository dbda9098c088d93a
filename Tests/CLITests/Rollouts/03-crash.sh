#!/usr/bin/env bash
# tier: integration
# needs: none
# timed: a program crashes 1 s after its settle time, and records last 8 s
# The program of `exec` keeps crashing on a candidate: the rollout fails, and the restarted program runs on the live keys.
# RECORD_TTL=30s uses the default lease, which takes that much longer.
# shellcheck source=Tests/CLITests/Rollouts/fleet.sh
. "$(dirname "$0")/fleet.sh"

start_store
steps '{percent: 1, bake: 10m}' '{percent: 50, bake: 10m}'
propose v1
start_daemon
goes_live
KIND='exec' start_instances api 10 --record-ttl "${RECORD_TTL:-8s}"

fails_as() { # VERSION SIGNAL
  start_clock
  propose "$1"
  within 90 record_is '"\(.failure.commit) \(.failure.signal)"' "$head $2"
  eventually is_clean
  eventually running_are v1 api-{1..10}
  same "$(have_seen "$1")" api-1
  has /production/api/version v1
  says 1 '' configsync wait "$head" --timeout 60
  revert "$head"
  goes_live
  eventually rollout /production/api/ --at-least 10
}

# The program exits before it is ready. `exec` stays, and starts it again, although it has no --fallback.
supervisor=$(cat "$work/api-1.pid")
fails_as reject-early rejected
seen_is api-1 'v1 reject-early v1 reject-early v1'
holds "$work/api-1.pid" "$supervisor"

# The program exits after it was ready, and `exec` with it.
fails_as crash-late crashed

# `exec` is killed, too, and leaves its marker behind.
fails_as kill-all crashed
for number in {2..10}; do seen_is "api-$number" v1; done
