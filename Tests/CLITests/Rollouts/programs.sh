#!/usr/bin/env bash
# tier: slow
# needs: none
# timed: a failing program must exit within the settle time of 1 s
# `exec` staggers its restarts for a candidate, and neither pauses, caches nor falls back to one before its promotion.
# shellcheck source=Tests/CLITests/Rollouts/fleet.sh
. "$(dirname "$0")/fleet.sh"

is_cached() { grep -qF "\"$(printf %s "$1" | base64)\"" "$work/api-1.cache"; } # VERSION

start_store
steps '{percent: 50, bake: 10m}'
propose v1
start_daemon
goes_live
for name in api-{1..4}; do
  # shellcheck disable=SC2016 # The check's shell expands the variable.
  KIND='exec' start_instance "$name" --stagger 1 --fallback --cache-file "$work/$name.cache" \
    --ready-check '[ "$VERSION" != stuck ]' --ready-timeout 1h
done
eventually rollout /production/api/ --at-least 4

propose v2
eventually record_is '.prefixes[0].accepted' 2
running_are v2 api-1 api-2
is_cached v1
says 0 '' configsync rollout abort "$head" --reason Test
eventually running_are v1 api-{1..4}
revert "$head"
goes_live

# A withdrawal does not wait for the readiness timeout, and the canary that has no slot is never restarted.
has_started() { [ -n "$(running stuck)" ]; }
propose stuck
eventually has_started
says 0 '' configsync rollout abort "$head" --reason Test
eventually running_are v1 api-{1..4}
same "$(have_seen stuck | wc -w)" 1
revert "$head"
goes_live

# A failure on a candidate does not pause the restarts for live keys.
propose reject-this
eventually record_is .failure.commit "$head"
eventually running_are v1 api-{1..4}
propose v3
eventually record_is '"\(.commits[-1].commit) \(.prefixes[0].accepted)"' "$head 2"
before=$(seen api-1)
says 0 '' configsync rollout approve "$head" --skip --reason Test
eventually running_are v3 api-{1..4}
eventually is_cached v3
eventually is_clean
seen_is api-1 "$before"

# The promoted keys are now the target of a fallback.
stop daemon
etcdctl put /production/api/version reject-live >/dev/null
eventually grep -q 'falling back' "$work"/api-?.log
eventually running_are v3 api-{1..4}
