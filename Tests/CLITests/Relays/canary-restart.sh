#!/usr/bin/env bash
# tier: integration
# needs: none
# A restarted relay takes a canary's candidate away only after its first attempt to reach the cluster has failed.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

url=http://127.0.0.1:${ports[3]}/config/v1/production/api/
upstream_timeout=6

start_edge() { # NAME
  background "$1" "$program" relay --prefix /production/ --data-dir "$work/replica" \
    --listen-client-urls "http://127.0.0.1:${ports[2]}" --listen-http "http://127.0.0.1:${ports[3]}"
}
# The suffix of the ETag marks a candidate.
poll_as_canary() {
  curl -s -H 'Configsync-Instance: api-1' -H 'Configsync-Revision: 1' -H 'If-None-Match: "0123abcd-p7"' "$url"
}

serve_plain
mkdir -p production
echo 'version: live' >production/api.yaml
publish
start_edge first
eventually curl -fs "$url"
ends first 0 TERM

kill -STOP "${pids[server]}"
began=$SECONDS
start_edge second
# Other clients get the saved replica at once.
eventually says 0 '"live"' curl -fs "$url"
response=$(poll_as_canary)
# On a stalled machine, the attempt may already be over.
if ((SECONDS - began < upstream_timeout)) && ! grep -qF 'out of sync' "$work/second.log"; then
  says 0 "has not confirmed the client's candidate" echo "$response"
fi
eventually says 0 '"live"' poll_as_canary
kill -CONT "${pids[server]}"
