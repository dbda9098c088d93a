#!/usr/bin/env bash
# tier: quick
# needs: none
# A commit that its canary rejects twice is withdrawn, and nobody else sees it.
# shellcheck source=Tests/CLITests/Rollouts/fleet.sh
. "$(dirname "$0")/fleet.sh"

start_store
steps
propose v1
start_daemon
goes_live
# Long leases keep a stalled machine from looking like a crash.
start_instances api 10 --record-ttl 10m
start_watcher /production/

propose reject
eventually holds "$work/api-1.refused" $'reject\nreject'
start_clock
within 2 phase_is failed
prints_nothing etcdctl get --prefix .candidate: --keys-only
eventually is_clean
record_is '"\(.failure.signal) \(.failure.commit)"' "rejected $head"
says 1 'unsupported version' configsync wait "$head" --timeout "${PATIENCE:-240}"
same "$(have_seen reject)" api-1
running_are v1 api-{1..10}
for name in api-{2..10}; do seen_is "$name" v1; done

# The watcher reports events in order, so it has seen nothing before this one.
etcdctl put /production/end 1 >/dev/null
eventually watched_is /production/end=1
