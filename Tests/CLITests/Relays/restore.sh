#!/usr/bin/env bash
# tier: slow
# needs: etcd newest-etcd
# A restored etcd keeps its id, and may reach the same revision with another value. The relays notice that.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"
# shellcheck source=Tests/CLITests/Relays/relay.sh
. "$(dirname "$0")/relay.sh"

# An etcd whose progress can overtake events is refused.
serve_etcd
spawn_relay old 2 --prefix /app/
logs old 'a relay needs etcd 3.5.13 or later'
stop old
stop server
rm -r "$work/data"

OTHER_ETCD=$("$project/Scripts/newest-etcd.sh")
serve_etcd
etcdctl put /app/size 1 >/dev/null
stop server
cp -r "$work/data" "$work/backup"
serve_etcd
start_relay region 2 --prefix /app/
via region start_relay zone 3 --prefix /app/
background watcher curl -sN "${relays[zone]}/v3/watch" -d '{"create_request":{"key":"L2FwcC9zaXpl"}}'
logs watcher created

# The restored cluster is at the relay's revision again before the relay sees it.
etcdctl put /filler 1 >/dev/null
etcdctl put /app/size lost >/dev/null
eventually via zone has /app/size lost
lost=$(revision_of /app/size)
kill -STOP "${pids[region]}"
stop server
rm -r "$work/data"
mv "$work/backup" "$work/data"
serve_etcd
while (($(etcdctl put /filler 1 -w json | jq .header.revision) < lost - 1)); do :; done
etcdctl put /app/size other >/dev/null
for _ in {1..20}; do etcdctl put /filler 1 >/dev/null; done
same "$(revision_of /app/size)" "$lost"
kill -CONT "${pids[region]}"

eventually via zone has /app/size other
logs watcher compact_revision
metric_is region loads_total 2
metric_is zone loads_total 2
