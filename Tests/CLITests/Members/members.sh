# shellcheck shell=bash
# Prepares a scenario with the members m0, m1 and m2, whose data directories are in the current directory.
# shellcheck source=Tests/CLITests/scenario.sh
source "${BASH_SOURCE[0]%/*}/../scenario.sh"
cd "$work" || exit

client_url() { echo "http://127.0.0.1:${ports[$1]}"; }
peer_url() { echo "http://127.0.0.1:${ports[$1 + 3]}"; }
founders=m0=$(peer_url 0),m1=$(peer_url 1),m2=$(peer_url 2)
CONFIGSYNC_ENDPOINTS=$(client_url 0),$(client_url 1),$(client_url 2)

start() { # NUMBER [FLAG...]
  : >"$work/m$1.log"
  background "m$1" "$program" server --name "m$1" --data-dir "m$1" --initial-cluster "$founders" \
    --listen-client-urls "$(client_url "$1")" --listen-peer-urls "$(peer_url "$1")" \
    --heartbeat-interval 50 --election-timeout 500 "${@:2}"
}

has_locally() { has "$2" "$3" --serializable --endpoints "$(client_url "$1")"; } # NUMBER KEY VALUE
is_whole() { same "$(configsync member list -o json | jq '[.members[] | select(.isStarted)] | length')" 3 && configsync check; }
