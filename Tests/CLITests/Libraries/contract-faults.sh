#!/usr/bin/env bash
# tier: integration
# needs: go javac node swift-probe
# timed: records last 10 s
# Further rows of contract.sh, in which each consumer is the canary of its prefix. These cells can't apply:
#
#   startup, withdrawal   `render`, which can't see its program start. `exec` restarts its program after a withdrawal
#   crash_loop            `render`, which runs no program
# shellcheck source=Tests/CLITests/Rollouts/fleet.sh
. "$(dirname "$0")/../Rollouts/fleet.sh"
# shellcheck source=Tests/CLITests/Libraries/services.sh
. "$(dirname "$0")/services.sh"
# shellcheck source=Tests/CLITests/Libraries/consumers.sh
. "$(dirname "$0")/consumers.sh"

export CONFIGSYNC_RELAYS=http://127.0.0.1:${ports[3]} RECORD_TTL=10
prefixes_but() { each_but "$1" printf '/production/%s/\n' | sort | xargs; } # LIST
prefixes_where() { record ".prefixes[] | select($1) | .prefix" | xargs; }   # FILTER
have() { prints_exactly "$(prefixes_but "$1")" prefixes_where "$2"; }       # EXCEPTIONS FILTER
unstarted_are() { record_is '[.unstarted[]?.folder] | join(" ")' "$1"; }

set_up() {
  build_services -race
  start_store
  steps '{percent: 100, bake: 1s, approval: true}'
  offer production v1
  start_daemon
  goes_live
  background relay "$program" relay --prefix /production/ --record-ttl "${RECORD_TTL}s" \
    --listen-client-urls "http://127.0.0.1:${ports[2]}" --listen-http "$CONFIGSYNC_RELAYS"
  eventually curl -fsS "$CONFIGSYNC_RELAYS/config/v1/production/go/"
  each launch v1 web
  eventually rollout /production/ --at-least "${#consumers[@]}"
}

one_rejection() {
  offer production flaky
  each eventually uses flaky web
  eventually phase_is approval
  unstarted_are "$(prefixes_but exec)"
  says 0 'no process started on the candidate: web-go of /production/go/' configsync rollout status
}

# Each is killed once, and its next process gets nothing but the candidate.
replace() { stop "web-$1" && launch flaky web "$1" && same "$(sort -u "$work/web-$1.out")" 'using flaky 1'; } # CONSUMER
unrelated_crash() {
  local elapsed
  elapsed=$(record .elapsedSeconds)
  each replace
  eventually have '' ".restartedAt >= $elapsed"
  eventually phase_is approval
}
startup() { eventually unstarted_are /production/render/; }

strays() { { configsync rollout status 2>&1 || true; } | sed -n 's/.* of \([^ ]*\) started on the withdrawn.*/\1/p' | sort | xargs; }
withdrawal() {
  says 0 '' configsync rollout abort "$head" --reason Test
  each eventually uses v1 web
  eventually prints_exactly "$(prefixes_but 'exec render')" strays
  revert "$head"
  goes_live
}

has_crashed() { ends "web-$1" "$([ "$1" = go ] && echo 2 || echo 1)"; }
crash_loop() {
  offer production crash
  each_but render has_crashed
  eventually have render '.faults.setbacks == 1'
  each_but render start web
  each_but render has_crashed
  eventually have render '.faults.setbacks == 2'
  start web swift
  has_crashed swift
  eventually says 1 'back on the live keys' configsync rollout status
  each_but render launch v1 web
  eventually record_is '"\(.failure.commit) \(.failure.signal)"' "$head crashed"
}

for step in set_up one_rejection unrelated_crash startup withdrawal crash_loop; do
  echo "$SECONDS s: $step"
  $step
done
