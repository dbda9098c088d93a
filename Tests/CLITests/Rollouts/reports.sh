#!/usr/bin/env bash
# tier: slow
# needs: none
# The operator's commands, and the reports of status, sync, wait, plan, log and the metrics in each phase.
# shellcheck source=Tests/CLITests/Rollouts/fleet.sh
. "$(dirname "$0")/fleet.sh"
metrics=127.0.0.1:${ports[3]}
exports() { curl -fsS "http://$metrics/metrics" | grep -xF -- "$1" >/dev/null; }
status_is() { same "$(trap - ERR && configsync rollout status -o json | jq -c ".rollouts[0] | $1")" "$2"; }

# The api has an instance, so its commits bake for an hour. The web has none, so they only need the approval.
SETTINGS='withoutConsumers: pass' steps '{percent: 100, bake: 1h, approval: true}'
set_version v1 production/web
propose v1
start_store
start_daemon daemon --listen-metrics "$metrics"
goes_live
start_instances api 1 --record-ttl 10m
says 0 'no rollout' configsync rollout status
says 1 'no failed rollout' configsync rollout retry -m 'nothing failed'
says 1 'already been applied' configsync rollout abort HEAD -m late
says 2 'requires --reason' configsync rollout approve HEAD --skip

# A bake is healthy, and its commit is not live.
base=$head
propose v2
says 1 '100% of instances, bake 1h, then approval' configsync plan --base "$base"
eventually status_is '[.phase, .commits, .step, .steps, .prefixes[0].accepted]' "[\"baking\",[\"$head\"],1,1,1]"
says 0 'step 1 of 1: 1 of 1 instance' configsync rollout status
says 0 'rolling out' configsync status
says 1 'was not applied: it is staged' configsync sync
says 2 'timed out' configsync wait "$head" --timeout 1
says 1 'not awaiting approval: step 1 of 1' configsync rollout approve "${head:0:9}"
eventually exports 'configsync_rollout_phase{source="acme",phase="baking"} 1'
exports 'configsync_health_problems{source="acme",cause="rollout_stalled"} 0'

# An abort is a failure everywhere.
says 0 'aborted the rollout' configsync rollout abort "$head" -m 'too slow' --by bob
eventually is_clean
says 1 'aborted by bob): too slow' configsync rollout status
says 1 'rollout failed' configsync status
says 1 'aborted by bob' configsync check
says 1 'too slow' configsync wait "$head"
says 1 'is not staged' configsync rollout abort "$head" -m again
eventually exports 'configsync_health_problems{source="acme",cause="rollout_failed"} 1'
has /production/api/version v1

# A retry starts again, and a skip is recorded.
says 0 'lifted the hold' configsync rollout retry -m 'false alarm'
eventually says 0 'rolling out' configsync status
says 0 'as revision' configsync rollout approve "$head" --skip -m 'incident 42' --by bob
has /production/api/version v2
says 0 'rollout skipped by bob: incident 42' configsync log -n 1
same "$(configsync show "$head" -o json | jq -r .change.rollout.result)" skipped
eventually says 0 'in sync' configsync status

# An approval is no problem either. A later commit of another key is queued, and `reject` aborts that one's rollout.
propose v2 production/web
first=$head
eventually phase_is approval
echo 'size: 1' >>production/web.yaml
commit_as 'Set the size'
eventually status_is .queue "[\"$head\"]"
says 0 'awaiting approval' configsync status
says 0 "rollout approve ${first:0:9}" configsync rollout status
says 1 'it is queued' configsync rollout approve "$head"
says 0 'approved step 1 of 1' configsync rollout approve "$first" --by carol
goes_live "$first"
says 0 'approved by carol' configsync show "$first"
eventually status_is '[.phase, .commits]' "[\"approval\",[\"$head\"]]"
says 0 'its rollout is aborted' configsync reject "$head" -m wrong
status_is .failure.signal '"aborted"'
revert "$head"
goes_live
eventually says 0 'no rollout' configsync rollout status

# Without canaries, health is unknown.
steps '{percent: 100, bake: 1h}'
commit_as 'Require canaries'
propose v4 production/web
eventually phase_is stalled
says 1 'stalled at step 1' configsync rollout status
says 1 'rollout stalled' configsync status
eventually exports 'configsync_health_problems{source="acme",cause="rollout_stalled"} 1'
logs daemon event=stalled

# A skip that no reconciler responds to is cancelled.
stop daemon
says 2 'nothing was changed' configsync rollout approve "$head" --skip -m hurry --timeout 1
prints_nothing etcdctl get /.configsync/sources/acme/decision --print-value-only
for event in staged approval aborted stalled; do grep -q "event=$event" "$work/daemon.log"; done
