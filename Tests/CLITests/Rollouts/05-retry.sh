#!/usr/bin/env bash
# tier: slow
# needs: none
# After a false alarm, retry starts the rollout again without a new commit.
# shellcheck source=Tests/CLITests/Rollouts/fleet.sh
. "$(dirname "$0")/fleet.sh"

steps '{percent: 1, bake: 1s, approval: true}'
fleet 3 --record-ttl 20s
propose v2
eventually phase_is approval
says 1 'not held' configsync rollout retry "$head" --reason 'too early'
configsync rollout abort "$head" --reason 'false alarm'
says 1 '' configsync wait "$head" --timeout 60
eventually seen_is api-1 'v1 v2 v1'
prints_exactly "/.configsync/sources/acme/rejected/$head" rejections

configsync rollout retry --reason 'the dashboard was wrong'
eventually phase_is approval
eventually seen_is api-1 'v1 v2 v1 v2'
configsync rollout approve "$head"
goes_live
eventually running_are v2 api-{1..3}
prints_nothing rejections
eventually is_clean
