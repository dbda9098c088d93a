#!/usr/bin/env bash
# tier: slow
# needs: etcd
# The database of a killed etcd is restored with --skip-hash-check. A broken snapshot is refused even then.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

cd "$work" || exit
db=data/member/snap/db
refused() { # TEXT FILE
  says 1 "$1" configsync snapshot restore "$2" --skip-hash-check --data-dir never
}

serve_etcd --name dead
etcdctl put /shop/replicas 3
# A snapshot also makes etcd commit its database.
etcdctl snapshot save whole.db
refused 'in use by a running etcd' "$db"
stop server

says 1 'add --skip-hash-check' configsync snapshot restore "$db" --data-dir never
refused member/snap/db data
head -c -7 whole.db >cut.db
refused truncated cut.db
head -c 12288 whole.db >cut.db
refused 'it is truncated' cut.db
{ head -c -32 whole.db && printf '%032d' 0; } >changed.db
refused SHA-256 changed.db
test ! -e never

stale() { configsync snapshot status "$1" --skip-hash-check -o json | jq .mayBeStale; }
same "$(stale whole.db) $(stale "$db")" 'null true'
mv data old
says 0 'write-ahead log' configsync snapshot restore old/member/snap/db --skip-hash-check --data-dir data \
  --initial-advertise-peer-urls "http://127.0.0.1:${ports[1]}"
serve_plain --initial-cluster-token restored
has /shop/replicas 3
