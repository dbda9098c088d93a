#!/usr/bin/env bash
# tier: slow
# needs: none
# A suspension or a freeze withdraws the candidate without a rejection. The rollout later starts again.
# shellcheck source=Tests/CLITests/Rollouts/fleet.sh
. "$(dirname "$0")/fleet.sh"

steps '{percent: 1, bake: 1s}' '{percent: 50, bake: 1s, approval: true}'
fleet 4 --record-ttl 20s
propose v2
eventually phase_is approval 2
configsync suspend --reason maintenance
eventually running_are v1 api-{1..4}
eventually is_clean
prints_nothing record
prints_nothing rejections

configsync resume --reason 'maintenance is over'
eventually phase_is approval 2
eventually seen_is api-1 'v1 v2 v1 v2'
configsync rollout approve "$head"
goes_live

# A freeze begins at a full minute and lasts at least one. This one is 60 to 120 seconds away, which leaves time for a bake.
minute=$(date -u -d '+120 seconds' '+%-M %-H')
echo "freeze: [{cron: '$minute * * *', duration: 1m, timezone: UTC}]" >>configsync.yaml
commit_as 'Freeze soon'
goes_live
propose v3
eventually running_are v3 api-1 api-2
PATIENCE=240 eventually running_are v2 api-{1..4}
eventually is_clean
prints_nothing record
prints_nothing rejections
has /production/api/version v2

PATIENCE=240 eventually phase_is approval 2
eventually seen_is api-1 'v1 v2 v1 v2 v3 v2 v3'
