#!/usr/bin/env bash
# tier: slow
# needs: none
# timed: a canary that is silent for 10 s has a fault
# Python services that poll a relay over HTTP are canaries: a repeated rejection or crash fails a rollout, and a good commit goes live.
# shellcheck source=Tests/CLITests/Rollouts/fleet.sh
. "$(dirname "$0")/../Rollouts/fleet.sh"

url=http://127.0.0.1:${ports[3]}/config/v1/production/api/
unset TOKEN

start_edge() { # RECORD-TTL
  background relay "$program" relay --prefix /production/ --name edge --record-ttl "$1" \
    --listen-client-urls "http://127.0.0.1:${ports[2]}" --listen-http "http://127.0.0.1:${ports[3]}"
}
start_python() { INSTANCE=$(instance_name "$1") background "$1" python3 "$project/Examples/http/follow.py" "$url"; }
all_run_head() { goes_live && eventually rollout /production/api/ --at-least 4; }

# Checks the versions that an instance has received, with `rejected` for an invalid one.
history_is() { # SERVICE-N VERSION...
  same "$(sed -n 's/^accepted: version \([^,]*\),.*/\1/p; s/^rejected:.*/rejected/p' "$work/$1.log" | xargs)" "${*:2}"
}
runs() { [[ $(grep '^accepted' "$work/$1.log" | tail -n 1) = *"version $2,"* ]]; } # SERVICE-N VERSION

start_store
steps
set_version v1
echo 'pool: {size: 10}' >>production/api.yaml
commit_as 'Add the API'
start_daemon
goes_live
# A step bakes for at least the TTL, so a long one keeps the trial open, and a stalled machine does not look like a crash.
start_edge 10m
for name in api-{1..4}; do start_python "$name"; done
all_run_head
start_watcher /production/

# The first canary rejects a commit, and returns to the live version.
sed -i 's/size: 10/size: 0/' production/api.yaml
propose v2
eventually record_is '"\(.failure.commit) \(.failure.signal)"' "$head rejected"
says 1 'pool.size an integer from 1 to 1000' configsync wait "$head" --timeout "${PATIENCE:-240}"
eventually is_clean
eventually history_is api-1 v1 rejected v1 rejected v1
revert "$head"
all_run_head

# It is killed whenever it runs the candidate, until the third setback. Kills that are close together count as one.
crashes_enough() {
  if record_is '.prefixes[0].faults.setbacks' 3; then return; fi
  runs api-1 v3 || return
  stop api-1
  : >"$work/api-1.log"
  start_python api-1
  false
}
ends relay 0 TERM
start_edge 10s
eventually curl -fs "$url"
all_run_head
propose v3
eventually crashes_enough
eventually record_is '"\(.failure.commit) \(.failure.signal)"' "$head crashed"
eventually is_clean
eventually runs api-1 v1
revert "$head"
all_run_head
for name in api-{3..4}; do history_is "$name" v1; done
# If the reconciler has seen the reload before the first crash, the service has got one extra canary.
extra=()
if grep -q 'version v3,' "$work/api-2.log"; then extra=(v3 v1); fi
eventually history_is api-2 v1 "${extra[@]}"

# A good commit is promoted after both steps.
propose v4
eventually runs api-1 v4
all_run_head
runs api-1 v4
history_is api-2 v1 "${extra[@]}" v4
for name in api-{3..4}; do history_is "$name" v1 v4; done

# The watcher reports events in order, so the live keys had no earlier change.
eventually watched_is /production/api/version=v4
