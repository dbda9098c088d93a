#!/usr/bin/env bash
# tier: slow
# needs: none
# timed: an exiting canary has 2 s to remove its record, and records last 4 s
# A canary that gets SIGTERM is replaced by the next draw, and the rollout goes on.
# shellcheck source=Tests/CLITests/Rollouts/fleet.sh
. "$(dirname "$0")/fleet.sh"

steps '{percent: 1, bake: 5s, approval: true}' '{percent: 50, bake: 1s}'
start_store
propose v1
start_daemon
goes_live
start_instances api 10 --record-ttl 4s

propose v2
eventually record_is '.prefixes[0].accepted' 1
attempt=$(record .attempt)
end_instance api-1
eventually version_is api-2 v2
eventually phase_is approval 1
eventually record_is '[.attempt, (.prefixes[0] | .instances, .selected, .lost)] | join(" ")' "$attempt 9 1 0"
same "$(have_seen v2)" 'api-1 api-2'

says 0 '' configsync rollout approve "$head"
goes_live
eventually running_are v2 api-{2..10}
eventually is_clean
