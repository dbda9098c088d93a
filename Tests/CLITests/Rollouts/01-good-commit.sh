#!/usr/bin/env bash
# tier: integration
# needs: none
# A good commit reaches one, five, then ten instances, once each, and goes live in one revision.
# shellcheck source=Tests/CLITests/Rollouts/fleet.sh
. "$(dirname "$0")/fleet.sh"

# A bake lasts as long as the canaries' leases. On a busy machine those must be long, or a pause looks like a crash.
ttl=45s
[ -z "${DEADLINES:-}" ] || ttl=4s
approve() { eventually configsync rollout promote "$head" --timeout "${PATIENCE:-240}s"; }

# Approvals hold each step, so that no assertion depends on timing.
steps '{percent: 1, bake: 1s, approval: true}' '{percent: 50, bake: 1s, approval: true}'
start_store
propose v1
start_daemon
goes_live
start_instances api 10 --record-ttl "$ttl"
start_watcher /production/

propose v2
eventually phase_is approval 1
same "$(have_seen v2)" api-1
approve
eventually phase_is approval 2
same "$(have_seen v2)" "$(echo api-{1..5})"
has /production/api/version v1
approve

goes_live
eventually running_are v2 api-{1..10}
eventually is_clean
eventually watched_is /production/api/version=v2
for name in api-{1..10}; do seen_is "$name" 'v1 v2'; done
says 0 "${head:0:7}" configsync blame /production/api/version
