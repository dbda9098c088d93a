#!/usr/bin/env bash
# tier: slow
# needs: none
# A commit that changes staging and production reaches staging first, and goes live in one revision.
# shellcheck source=Tests/CLITests/Rollouts/fleet.sh
. "$(dirname "$0")/fleet.sh"

FOLDERS='"/staging/*/", "/production/*/"' steps \
  '{under: /staging/, percent: 100, bake: 1s, approval: true}' \
  '{under: /production/, percent: 1, bake: 1s, approval: true}'
start_store
set_version v1 staging/api
propose v1
start_daemon
goes_live
start_instances api 10 --record-ttl 20s
PREFIX=/staging/api/ start_instances staging 2 --record-ttl 20s

set_version v2 staging/api
propose v2
eventually phase_is approval 1
same "$(have_seen v2)" 'staging-1 staging-2'
says 0 '' configsync rollout approve "$head"
eventually phase_is approval 2
same "$(have_seen v2)" 'api-1 staging-1 staging-2'
has /staging/api/version v1
says 0 '' configsync rollout approve "$head"

goes_live
same "$(revision_of /staging/api/version)" "$(revision_of /production/api/version)"
eventually running_are v2 api-{1..10} staging-{1,2}
for name in api-{1..10} staging-{1,2}; do seen_is "$name" 'v1 v2'; done
eventually is_clean
