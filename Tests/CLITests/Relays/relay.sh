# shellcheck shell=bash
# Functions that start relays. Source this after scenario.sh or Rollouts/fleet.sh.
#
#   start_relay zone 2 --prefix /production/     # listens on ${ports[2]}, in front of $CONFIGSYNC_ENDPOINTS
#   via zone configsync get /production/api/version
# shellcheck disable=SC2154 # scenario.sh sets the variables.
declare -A relays=()

# Starts a relay without waiting for it. SCHEME replaces http, and RELAY_NAME the name in `status`.
spawn_relay() { # NAME PORT_NUMBER FLAG...
  relays[$1]=${SCHEME:-http}://127.0.0.1:${ports[$2]}
  background "$1" "$program" relay --name "${RELAY_NAME:-$1}" --listen-client-urls "${relays[$1]}" "${@:3}"
}

# Starts a relay, and waits until it can serve reads.
start_relay() { # NAME PORT_NUMBER FLAG...
  spawn_relay "$@"
  eventually page "$1" /readyz
}

# Prints a page of a relay, and fails unless its status is 200. CURL_FLAGS has further flags.
# shellcheck disable=SC2086 # The flags are words.
page() { curl -sS --fail-with-body ${CURL_FLAGS:-} "${relays[$1]}$2"; } # NAME PATH
metric() { page "$1" /metrics | awk -v name="configsync_relay_$2" '$1 == name { print $2 }'; }
metric_is() { same "$(metric "$1" "$2")" "$3"; } # NAME METRIC VALUE
is_offline() { says 22 '"health":"false"' page "$1" /health; }

# Runs a command or a function with a relay as its endpoint.
via() { CONFIGSYNC_ENDPOINTS=${relays[$1]} ETCDCTL_ENDPOINTS=${relays[$1]} "${@:2}"; } # NAME COMMAND...
