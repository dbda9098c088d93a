#!/usr/bin/env bash
# tier: integration
# needs: prometheus
# A canary whose error ratio is worse than the baseline's fails the rollout, also while it awaits approval.
# shellcheck source=Tests/CLITests/Rollouts/prometheus.sh
. "$(dirname "$0")/prometheus.sh"

failed_by_check() { # VERSION
  eventually record_is '"\(.phase) \(.failure.signal) \(.failure.commit)"' "failed check $head"
  record_is '.checks[0] | "\(.name) \(.folder) \(.result) \(.value) \(.strikes)"' \
    'errors /production/api/ exceeded 0.375 3'
  eventually running_are v2 api-{1..3}
  same "$(have_seen "$1")" api-1
  has /production/api/version v2
  says 1 errors configsync rollout status
  eventually is_clean
}

SETTINGS='checks: [errors]' steps '{percent: 1, bake: 1s, approval: true}'
checked_fleet

touch "$work/load"
propose v2
eventually phase_is approval
# A scrape that times out stalls the rollout for a moment.
eventually record_is '.checks[0] | "\(.result) \(.value)"' 'ok 0'
eventually configsync rollout approve "$head"
goes_live

propose bad-at-once
failed_by_check bad-at-once

rm "$work/load"
propose bad-under-load
eventually phase_is approval
touch "$work/load"
failed_by_check bad-under-load
