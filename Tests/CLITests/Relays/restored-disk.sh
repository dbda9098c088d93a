#!/usr/bin/env bash
# tier: slow
# needs: none
# A relay whose disk is restored together with its member's takes no HTTP client back. Nor does a new one in front of an empty store.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"
# shellcheck source=Tests/CLITests/Relays/relay.sh
. "$(dirname "$0")/relay.sh"

url=http://127.0.0.1:${ports[3]}
zone() { start_relay zone 2 --prefix /app/ --data-dir "$work/zone" --listen-http "$url" && eventually page zone /health; }
get() { curl -sS -D "$work/headers" -w '%{http_code}' "$url/config/v1/app/" "$@"; }
header() { tr -d '\r' <"$work/headers" | sed -n "s/^$1: //Ip"; }
remember() { held=(-H "If-None-Match: $(header etag)" -H "Configsync-Revision: $(header configsync-revision)"); }

serve_plain
printf 'size: first\nspare: 1\n' >app.yaml && publish
zone
eventually says 0 first get
remember

# A deletion leaves no newer key, and still arrives at once.
change app.yaml /spare/d
# A linearizable read returns once the relay has caught up.
via zone has /app/size first
same "$(get "${held[@]}" -o "$work/body")" 200
same "$(jq -c . "$work/body")" '{"size":"first"}'
eventually grep -qa first "$work/zone/replica"
stop zone
stop server
mkdir "$work/disk" && cp -r "$work/data" "$work/zone" "$work/disk"

serve_plain
zone
change app.yaml s/first/second/
eventually says 0 second get
remember
lost=$(header configsync-revision)
stop zone
stop server
rm -r "$work/data" "$work/zone" && mv "$work"/disk/* "$work"

# The restored store overtakes the client's revision before the client asks.
serve_plain
zone
while (($(etcdctl put /filler 1 -w json | jq .header.revision) <= lost)); do :; done
via zone has /app/size first
says 0 'has not caught up' get "${held[@]}"
says 0 first get
apply >/dev/null
eventually says 0 304 get "${held[@]}"

stop zone
stop server
rm -r "$work/data" "$work/zone"
serve_plain
zone
says 0 'has no live source' get "${held[@]}"
says 0 404 get
