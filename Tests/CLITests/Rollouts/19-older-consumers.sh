#!/usr/bin/env bash
# tier: slow
# needs: none
# Consumers that predate rollouts see no candidate. The rollout stalls and says why, until an operator skips it.
# shellcheck source=Tests/CLITests/Rollouts/fleet.sh
. "$(dirname "$0")/fleet.sh"

start_store
steps
propose v1
start_daemon
goes_live
start_watcher /production/

# BEFORE_ROLLOUTS names the binary of a release without rollouts. Without one, an instance that is no canary gets a record in that release's format.
if [ -n "${BEFORE_ROLLOUTS:-}" ]; then
  BINARY=$BEFORE_ROLLOUTS start_instances api 10
else
  start_instance api-1 --no-record
  eventually seen_is api-1 v1
  lease=$(etcdctl lease grant 3600 | awk '{sub(/^0+/, "", $2); print $2}')
  etcdctl put --lease "$lease" "/.configsync/consumers/production/api/@$lease" \
    '{"instance":"api-1","prefix":"/production/api/"}' >/dev/null
fi

propose v2
eventually phase_is stalled 1
says 1 'too old for rollouts' configsync rollout status
record_is '.prefixes[0] | "\(.instances) \(.unsupported)"' "0 ${#instances[@]}"
prints_nothing have_seen v2
prints_nothing watched

says 0 '' configsync rollout approve "$head" --skip --reason 'consumers are not upgraded yet'
has /production/api/version v2
eventually running_are v2 "${instances[@]}"
eventually watched_is /production/api/version=v2
says 0 'consumers are not upgraded yet' configsync show "$head"
eventually is_clean
