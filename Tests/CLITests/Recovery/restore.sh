#!/usr/bin/env bash
# tier: integration
# needs: none
# After a restore, services see neither a commit that was reverted nor one that was rejected.
# shellcheck source=Tests/CLITests/Health/health.sh
source "${0%/*}/../Health/health.sh"
size() { echo "size: $1" >app.yaml && commit; }
daemon() { background run "$program" run --repo . --interval 200ms --lease-ttl 0; }
is_held() { [[ $(configsync status || true) = *'restored from a backup'* ]]; }
is_recorded() { [[ $(etcdctl get --prefix '') = *'"afterRestore":true'* ]]; }
restore() { # TOKEN
  stop server
  rm -r "$work/data"
  says 0 'stay suspended' configsync snapshot restore "$work/backup" --data-dir "$work/data" \
    --initial-cluster-token "$1" --initial-advertise-peer-urls "http://127.0.0.1:${ports[1]}"
  serve_monitored --initial-cluster-token "$1"
}

git init -q -b main "$work/plain"
cd "$work/plain"
serve_plain
size 1
daemon
eventually has /app/size 1
configsync snapshot save "$work/backup" >/dev/null
size 666
size 2
eventually has /app/size 2
configsync suspend --reason incident >/dev/null
size 999
configsync reject HEAD --reason 'too large' >/dev/null

# The reconciler starts after the restore, so only the store can tell it.
stop run
restore first
# The backup has the record of a working reconciler, whose lease has not expired yet.
is_held
says 1 'restored from a backup' configsync check
says 0 source_suspended exported "$member_metrics"
says 0 source_suspended ask status
daemon
eventually is_recorded
is_held
has /app/size 1
configsync reject HEAD --reason 'still too large' >/dev/null
says 0 'catches up' configsync resume --reason checked
eventually has /app/size 2
eventually all_report
same "$(etcdctl get /app/size -w json | jq '.kvs[0].version')" 2
says 0 "includes $(git rev-parse --short=9 HEAD~2)" configsync show "$(git rev-parse HEAD~2)"

# A single `apply` waits too. With --replay, each commit gets its record again.
stop run
restore second
says 1 'restored from a backup' configsync apply --repo .
configsync resume --reason audit --replay >/dev/null
says 0 '3 applied' configsync apply --repo .
