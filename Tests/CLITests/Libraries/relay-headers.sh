#!/usr/bin/env bash
# tier: integration
# needs: go javac node
# timed: a canary polls again within its candidate's 2 s
# Against a scripted relay, each library names its process's other prefixes. Without that relay, it returns from a candidate
# only to keys that were still live.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"
# shellcheck source=Tests/CLITests/Libraries/services.sh
. "$(dirname "$0")/services.sh"

export CONFIGSYNC_RELAYS=http://127.0.0.1:${ports[3]}

serve() { # NAME VERSION TAG [JQ-ARGUMENT...]: each further argument is a header
  jq -n --arg ETag "\"$3\"" --arg Configsync-Revision 1 "${@:4}" \
    '{keys: {version: $ARGS.positional[0], id: 1}, headers: $ARGS.named}' --args "$2" >"$work/next"
  mv "$work/next" "$work/$1.json"
}
serve_candidate() { # NAME LIVE-TAG TTL
  serve "$1" v2 next --arg Configsync-Candidate true --arg Configsync-Live "$2" --arg Configsync-Candidate-TTL "$3"
}
uses() { same "$2: $(grep ^using "$work/$2.log" | tail -n 1)" "$2: using $1 1"; } # VERSION NAME

build_services -race
serve shared v1 first
background relay python3 "$sources/scripted_relay.py" "${ports[3]}" "$work"
eventually curl -fsS "$CONFIGSYNC_RELAYS/config/v1/shared/"

for language in "${languages[@]}"; do
  for name in "$language"-{kept,rotated}; do
    serve "$name" v1 first
    OTHER_PREFIX=/shared/ background "$name" become_service "$language" "/$name/"
    eventually uses v1 "$name"
    eventually grep -qx "$name /shared/" "$work/requests"
    eventually grep -qx "shared /$name/" "$work/requests"
  done
  # The longer TTL shows when the shorter one has expired.
  serve_candidate "$language-rotated" second 2
  serve_candidate "$language-kept" first 6
  for name in "$language"-{rotated,kept}; do
    eventually uses v2 "$name"
    rm "$work/$name.json"
  done
  eventually uses v1 "$language-kept"
  uses v2 "$language-rotated"
  stop "$language-kept"
  stop "$language-rotated"
done
