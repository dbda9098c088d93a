#!/usr/bin/env bash
# tier: slow
# needs: none
# The time that a restore has lost is unknown, but its commits can be rolled back, and its emergency rollback stays.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"

size() { echo "size: $1" >app.yaml && commit && eventually has /app/size "$1"; }
has_passed() { [[ $(date -u +%FT%TZ) > $1 ]]; }
is_recorded() { [[ $(etcdctl get /.configsync/sources/acme/suspension) = *'"afterRestore":true'* ]]; }
restore() {
  stop server
  rm -r "$work/data"
  says 0 restored configsync snapshot restore "$work/backup" --data-dir "$work/data" \
    --initial-advertise-peer-urls "http://127.0.0.1:${ports[1]}"
  serve_plain --initial-cluster-token restored
  eventually is_recorded
}

printf 'owners: {/app/: [ada@example.com]}\nonCall: [otto@example.com]\n' >>configsync.yaml
commit
serve_plain
background run "$program" run --repo . --interval 200ms --lease-ttl 0
size 1
says 0 saved configsync snapshot save "$work/backup"
size 2
lost=$(date -u +%FT%TZ)
eventually has_passed "$lost"
size 3

restore
says 2 'restored from a backup' configsync get /app/size --at "$lost"
says 0 'catches up' configsync resume --reason checked
eventually has /app/size 3
says 2 'restored from a backup' configsync get /app/size --at "$lost"
says 0 'follows a restore' configsync log
GIT_AUTHOR_EMAIL=otto@example.com says 0 '3 → 2' configsync rollback HEAD
eventually has /app/size 2

size 4
says 0 '' configsync rollback --emergency --reason 'four is too many'
logs run 'four is too many'
restore
says 1 'four is too many' configsync status
has /app/size 1
says 0 resumed configsync resume --reason checked
eventually has /app/size 2
says 1 '' configsync wait HEAD --timeout "${PATIENCE:-240}"
says 0 '' git revert --no-edit HEAD
says 0 '' configsync wait HEAD
has /app/size 2

# An emergency rollback takes the lost values from a clone, with their types.
echo "size: '5'" >app.yaml && commit && eventually has /app/size 5
quoted=$(git rev-parse HEAD)
size 6
size 7
git commit -q --allow-empty -m 'Change only code'
says 0 '' configsync wait HEAD
restore
says 0 'catches up' configsync resume --reason checked
eventually has /app/size 7
says 1 'in a clone' configsync rollback --emergency --reason outage --repo /nonexistent
says 1 'earlier commit with --to' configsync rollback "$quoted" --emergency --reason outage
says 0 '7 → 6' configsync rollback --emergency --reason outage
has /app/size 6
says 0 '6 → ' configsync rollback --to "$quoted" --emergency --reason outage
has /app/size 5
has .type:/app/size string
eventually says 1 "rollback --to ${quoted:0:9}" configsync status
says 0 '' configsync rollback --to "$quoted"
eventually says 0 Healthy configsync status
has /app/size 5
