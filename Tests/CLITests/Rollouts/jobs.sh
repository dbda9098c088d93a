#!/usr/bin/env bash
# tier: integration
# needs: none
# timed: a job waits 3 s for its trial marker before it starts on the live keys
# A service without a running instance waits for one bake, a declared job tries the candidate once, and each program
# gets a canary.
# shellcheck disable=SC2016 # Other shells expand the variables in single quotes.
# shellcheck source=Tests/CLITests/Rollouts/fleet.sh
. "$(dirname "$0")/fleet.sh"

script='echo "$VERSION" >>"$0"; [ "$VERSION" != bad ]'
job() { configsync exec --prefix /production/api/ "$@" -- sh -c "$script" "$work/runs" 2>>"$work/job.log"; }
is_offered() { configsync get --prefix .candidate: | grep -q "$head.*ffffffffffffffff\|ffffffffffffffff.*$head"; }

start_store
steps '{percent: 10, bake: 10m}'
propose v1
start_daemon
goes_live
job --once

propose bad
eventually is_offered
for setbacks in 1 2 3; do
  says 1 '' job --once
  eventually record_is '.prefixes[0].faults.setbacks' $setbacks
done
eventually record_is .failure.commit "$head"
holds "$work/runs" $'v1\nbad\nbad\nbad'
says 0 '' configsync rollout retry --reason Test
eventually record_is '.reason | contains("has exited on this candidate")' true

# Without --once, the program is run again on the live keys, and its failure outlives it.
job --settle-time 1h
eventually record_is '.prefixes[0].faults.lastSetback.kind' rejection
holds "$work/runs" $'v1\nbad\nbad\nbad\nbad\nv1'

steps '{percent: 10, bake: 2s}'
propose v2
eventually is_offered
says 0 '' configsync rollout approve "$head" --skip --with-earlier --reason Test
goes_live
propose v3
goes_live
says 0 untried configsync show "$head"

start_instances api 4
background worker "$program" exec --prefix /production/api/ --instance worker --settle-time 1s -- \
  sh -c '[ "$VERSION" != bad ] && exec sleep infinity'
eventually rollout /production/api/ --at-least 5
propose bad
eventually record_is '.reason | contains("canary worker")' true
has /production/api/version v3
