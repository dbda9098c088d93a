#!/usr/bin/env bash
# tier: slow
# needs: prometheus
# Without data from Prometheus, a rollout stalls. It continues with data, and otherwise fails as inconclusive.
# shellcheck source=Tests/CLITests/Rollouts/prometheus.sh
. "$(dirname "$0")/prometheus.sh"

stalls_with() { # TEXT
  eventually record_is ".phase == \"stalled\" and (.reason | contains(\"$1\"))" true
  eventually says 1 "$1" configsync rollout status
}

SETTINGS='checks: [errors]' steps '{percent: 1, bake: 1s}'
checked_fleet

touch "$work/idle"
stop prometheus
SETTINGS=$'checks: [errors]\n  timeout: 3s' steps '{percent: 1, bake: 1s}'
propose v2
stalls_with "can't query Prometheus"
start_prometheus
stalls_with NaN
has /production/api/version v1
running_are v2 api-1
rm "$work/idle"
goes_live

# The short timeout is live now.
touch "$work/idle"
propose v3
eventually record_is '"\(.phase) \(.failure.signal)"' 'failed inconclusive'
eventually running_are v2 api-{1..3}
same "$(have_seen v3)" api-1
has /production/api/version v2
eventually is_clean
