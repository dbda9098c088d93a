#!/usr/bin/env bash
# tier: integration
# needs: none
# Consumers, relays and watchers keep their newer values through a restore and a rebuild.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"

size() { sed -i "s/^size:.*/size: $1/" app.yaml && publish; }
render() { # NAME FLAG...
  background "$1" "$program" render --prefix /app/ --instance "$1" --out "$work/$1.json" \
    --command "jq .size $work/$1.json >>$work/$1.seen" "${@:2}"
}
saw() { same "$(uniq "$work/$1.seen" | xargs)" "$2"; }
relay() { background relay "$program" relay --prefix /app/ --listen-client-urls "$grpc" --listen-http "$http"; }
serves() { [[ $(curl -s "$http/config/v1/app/" "${@:2}") = *"$1"* ]]; }
etag() { curl -so "$work/body" -w '%header{etag}' "$http/config/v1/app/"; }
wipe() { stop server && rm -r "$work/data"; }
restore() {
  wipe
  says 0 restored configsync snapshot restore "$work/backup" --data-dir "$work/data" \
    --initial-advertise-peer-urls "http://127.0.0.1:${ports[1]}"
  serve_plain --initial-cluster-token restored --encryption-config "$work/encryption.yaml"
}

grpc=http://127.0.0.1:${ports[2]} http=http://127.0.0.1:${ports[3]}

echo 'size: 0' >app.yaml
seal app.yaml password first-word
serve
size 1
relay
eventually serves first-word
first=$(etag)
says 0 saved configsync snapshot save "$work/backup"
size 2
render direct
render relayed --endpoints "$grpc"
for name in direct relayed; do eventually saw $name 2; done
newer=$(etag)

restore
for name in direct relay; do logs $name 'has not caught up'; done
says 1 source_restored configsync status -o json
has /app/size 1
serves '"size": 2'
background watch etcdctl watch --rev 500 /app/size
render new
eventually saw new 1
eventually says 0 '"instance":"direct"' etcdctl get --prefix /.configsync/consumers/app/
says 2 'timed out' configsync wait 2 --consumers /app/ --timeout 3s
# On a busy machine, the first look can outlast the timeout.
eventually says 2 'still waiting' configsync wait 2 --consumers /app/ --timeout 3s

# Neither a restart of the consumer nor a relay without a copy takes anyone back.
stop direct
render direct
stop relay
relay
eventually serves '"size": 1'
serves 'has not caught up' -H "If-None-Match: $newer"
logs relayed 'has not caught up'
says 1 "run 'configsync resume" configsync rollback --emergency --reason incident
says 0 '' configsync resume --reason checked
says 1 'apply a valid commit' configsync rollback --emergency --reason incident
size 3
for name in direct relayed; do eventually saw $name '2 3'; done
eventually serves '"size": 3' -H "If-None-Match: $newer"
logs watch compacted
says 1 'not waiting' configsync suspend --serve-backup --reason 'too late'

# A manual write is not the commit, whatever its revision.
says 0 '' configsync put /app/size 9
for name in direct relayed; do eventually saw $name '2 3 9'; done
eventually says 2 'manual write' configsync wait HEAD --consumers /app/ --timeout 3s

restore
says 0 '' configsync suspend --serve-backup --reason 'Git is down, too'
for name in direct relayed; do eventually saw $name '2 3 9 1'; done

# A rebuilt cluster has the first one's ID, and its secret has the same revision.
for name in direct relayed new relay; do stop $name; done
wipe
serve
seal app.yaml password second-word
size 1
relay
eventually serves second-word -H "If-None-Match: $first"
