#!/usr/bin/env bash
# tier: integration
# needs: go javac node swift-probe
# timed: a selection must be renewed within 10 s
# Further rows of contract.sh, which need a relay that can end. These cells can't apply:
#
#   terminal   `render` and Swift, which are never visitors
# shellcheck source=Tests/CLITests/Rollouts/fleet.sh
. "$(dirname "$0")/../Rollouts/fleet.sh"
# shellcheck source=Tests/CLITests/Libraries/services.sh
. "$(dirname "$0")/services.sh"
# shellcheck source=Tests/CLITests/Libraries/consumers.sh
. "$(dirname "$0")/consumers.sh"

export CONFIGSYNC_RELAYS=http://127.0.0.1:${ports[3]}
via_relay() { CONFIGSYNC_ENDPOINTS=http://127.0.0.1:${ports[2]} "$@"; } # COMMAND...
# Prints the names of the instances that a filter selects, without their PIDs.
listed() { { configsync status -o json || (($? == 1)); } | jq -r ".consumers[] | select($1) | .instance | sub(\":.*\"; \"\")" | sort | xargs; }
named() { each_but "$2" printf "$1-%s\n" | sort | xargs; } # ROLE EXCEPTIONS

set_up() {
  build_services -race
  start_store
  steps '{percent: 100, bake: 10m}'
  offer production v1
  printf '%s\n' 'apiVersion: configsync/v1' "sources: [{name: acme, url: '$work/repository', interval: 500ms, selectionTTL: 10s}]" >"$work/run.yaml"
  start_daemon daemon --config "$work/run.yaml"
  goes_live
  background relay "$program" relay --prefix /production/ --record-ttl 10m \
    --listen-client-urls "http://127.0.0.1:${ports[2]}" --listen-http "$CONFIGSYNC_RELAYS"
  eventually curl -fsS "$CONFIGSYNC_RELAYS/config/v1/production/go/"
}

no_record() {
  CONFIGSYNC_NO_RECORD=1 via_relay each launch v1 preview
  via_relay each launch v1 web
  eventually prints_exactly "$(named web '')" listed true
  offer production v2
  each eventually uses v2 web
  each uses v1 preview
  says 0 '' configsync rollout approve "$head" --skip --reason Test
  each eventually uses v2 preview
  prints_exactly "$(named web '')" listed true
  each quit preview
}

terminal() {
  local launcher=(python3 -c 'import pty, sys; pty.spawn(sys.argv[1:])' "${launcher[@]}") consumer
  via_relay each_but 'render swift' start shell
  eventually prints_exactly "$(named shell 'render swift')" listed .isVisitor
  for consumer in exec "${languages[@]}"; do stop "shell-$consumer"; done
}

lost_relay() {
  offer production v3
  each eventually uses v3 web
  stop relay
  each eventually uses v2 web
}

for step in set_up no_record terminal lost_relay; do
  echo "$SECONDS s: $step"
  $step
done
