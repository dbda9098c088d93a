#!/usr/bin/env bash
# tier: integration
# needs: none
# A client that has missed nothing keeps its watch when its relay is replaced, and a relay follows a compaction.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"
# shellcheck source=Tests/CLITests/Relays/relay.sh
. "$(dirname "$0")/relay.sh"

put() { etcdctl put "$1" "$2" -w json | jq .header.revision; }
start_relays() {
  start_relay region 2 --prefix /app/ --listen-http "127.0.0.1:${ports[4]}"
  via region start_relay zone 3 --prefix /app/
  eventually page zone /health
}

if [ "${STORE:-member}" = etcd ]; then OTHER_ETCD=$("$project/Scripts/newest-etcd.sh") serve_etcd; else serve; fi
put /app/quiet first >/dev/null
start_relays
via zone background quiet etcdctl watch /app/quiet
via zone background busy etcdctl watch /app/busy
eventually metric_is zone watches 2

stop zone
stop region
put /app/busy 1 >/dev/null
etcdctl del /app/busy >/dev/null
# etcdctl exits if it reconnects before the relay has reached the store.
kill -STOP "${pids[quiet]}" "${pids[busy]}"
start_relays
kill -CONT "${pids[quiet]}" "${pids[busy]}"
ends busy 5
logs busy compacted
eventually metric_is zone watches 1
put /app/quiet second >/dev/null
logs quiet second

# A serializable read at a revision that the relay has not heard of yet.
says 0 second via zone etcdctl get /app/quiet --consistency s --rev "$(put /other 1)"

# A cache may send several ETags, and a running service waits while its prefix is empty.
url=http://127.0.0.1:${ports[4]}/config/v1/app/
tag=$(curl -s -o /dev/null -w '%header{etag}' "$url")
same "$(curl -s -w '%{http_code}' -H "If-None-Match: \"other\", W/$tag" "$url")" 304
leaked=$(put /app/quiet leaked)
etcdctl del /app/quiet >/dev/null
eventually says 0 'no keys' curl -s "$url"
background poll curl -s -H "If-None-Match: $tag" "$url?wait=5m"
eventually metric_is region waiting_requests 1
last=$(put /app/quiet third)
logs poll third

says 0 leaked via region etcdctl get /app/quiet --rev "$leaked"
etcdctl compact "$last" >/dev/null
eventually says 1 compacted via region etcdctl get /app/quiet --rev "$leaked"
