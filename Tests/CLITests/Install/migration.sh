#!/usr/bin/env bash
# tier: slow
# needs: none
# A state of format 6 stays so until a majority runs this program. `make upgrade` does it with the former program.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
sql() { python3 -c 'import sqlite3, sys; db = sqlite3.connect(sys.argv[1]); db.executescript(sys.argv[2])
print(*db.execute("PRAGMA user_version").fetchone())' "$1" "${2:-}"; }
cluster=$(for n in 1 2 3; do echo "m$n=http://127.0.0.1:${ports[n]}"; done | paste -sd,)
flags() { echo "--name m$1 --data-dir m$1 --initial-cluster $cluster --initial-cluster-token restored" \
  "--initial-advertise-peer-urls http://127.0.0.1:${ports[$1]}"; }
start() {
  read -ra own < <(flags "$1")
  configsync snapshot restore backup "${own[@]}"
  sql "m$1/state/state-0.db" 'DROP TABLE versions; DROP TABLE indexing; CREATE INDEX historyByKey ON history(key, id);
    CREATE TABLE current AS SELECT key, id FROM history; PRAGMA user_version = 6'
  CONFIGSYNC_ENDPOINTS=http://127.0.0.1:${ports[$1 + 3]}
  background "m$1" "$program" server "${own[@]}" --listen-peer-urls "http://127.0.0.1:${ports[$1]}" \
    --listen-client-urls "$CONFIGSYNC_ENDPOINTS" "${@:2}"
}
serve_plain
configsync put /a 1
configsync snapshot save backup
stop server

start 1
logs m1 'peer is unreachable'
same "$(sql m1/state/state-0.db)" 6
start 2
for name in m1 m2; do
  logs $name 'migrated the database'
  same "$(sql $name/state/state-0.db)" 7
  same "$(sql $name/before-format-7.snapshot)" 6
  says 0 'keys       1' configsync snapshot status $name/before-format-7.snapshot
done
eventually has /a 1

# The former program would serve encrypted values as clear text, so it gets no copy of them.
stop m1 && stop m2 && rm -r m1 m2 backup "$work"/m[12].log
CONFIGSYNC_ENDPOINTS=http://127.0.0.1:${ports[0]}
serve
configsync put /private/a 2
configsync snapshot save backup
stop server
for n in 1 2; do start $n --encryption-config "$work/encryption.yaml"; done
logs m1 'migrated the database'
test ! -e m1/before-format-7.snapshot
eventually has /private/a 2
