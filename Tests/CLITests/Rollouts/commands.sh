#!/usr/bin/env bash
# tier: integration
# needs: none
# An operator aborts, retries, skips and approves rollouts. reports.sh covers the other reports of each phase.
# shellcheck source=Tests/CLITests/Rollouts/fleet.sh
. "$(dirname "$0")/fleet.sh"
# The pause saves processor time.
reaches() { phase_is "$1" || { sleep 0.3 && false; }; }

# Without consumers, a step has nothing to bake and only needs its approval.
SETTINGS='withoutConsumers: pass' steps '{percent: 100, bake: 1h, approval: true}'
propose v1
start_store
start_daemon
goes_live

propose v2
eventually reaches approval
says 0 'awaiting approval at step 1 of 1' configsync rollout status
says 0 'aborted the rollout' configsync rollout abort "${head:0:9}" -m 'too slow' --by bob
says 1 'aborted by bob): too slow' configsync rollout status
says 1 'too slow' configsync wait "$head"
says 1 'not awaiting approval' configsync rollout approve "$head"
is_clean
same "$(etcdctl get /production/api/version --print-value-only)" v1

says 0 'lifted the hold' configsync rollout retry -m 'false alarm'
says 0 'as revision' configsync rollout approve "$head" --skip -m 'incident 42' --by bob
same "$(etcdctl get /production/api/version --print-value-only)" v2
says 0 'rollout skipped by bob: incident 42' configsync log -n 1

propose v3
eventually reaches approval
says 0 'approved step 1 of 1' configsync rollout approve HEAD
goes_live
says 1 'already been applied' configsync rollout abort HEAD -m late
