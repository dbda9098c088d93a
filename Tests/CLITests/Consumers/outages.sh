#!/usr/bin/env bash
# tier: slow
# needs: none
# A consumer loses nothing through a compaction, a lost token, a restore and new certificates.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

serve_plain
configsync put /app/size 1
for user in root api plain; do configsync auth user add "$user" --new-password secret; done
configsync auth init --admin root --consumer api=/app/ --reader plain=/app/
configsync auth enable
export CONFIGSYNC_USER=root:secret
for user in api plain; do
  background "$user" "$program" render --prefix /app/ --out "$work/$user.env" --user "$user:secret"
done
arrives() { eventually holds "$work/api.env" "SIZE='$1'"; }
put() { configsync put /app/size "$1" -o json | jq .revision; }
configsync wait "$(put 2)" --consumers /app/
arrives 2
logs plain "can't write its consumer record"
eventually holds "$work/plain.env" "SIZE='2'"
stop plain
says 1 permission env ETCDCTL_USER=api:secret etcdctl put /.configsync/consumers/other/x 1
configsync snapshot save "$work/backup"

# The member forgets its tokens at a restart, and the changes that the consumer misses are compacted.
kill -STOP "${pids[api]}"
stop server
serve_plain
put 3
put 4
configsync compact "$(put 5)"
kill -CONT "${pids[api]}"
arrives 5

stop server
logs api "can't watch the configuration"
rm -r "$work/data"
configsync snapshot restore "$work/backup" --data-dir "$work/data" --initial-cluster-token restored \
  --initial-advertise-peer-urls "http://127.0.0.1:${ports[1]}"
serve_plain --initial-cluster-token restored
arrives 2
configsync wait "$(put 6)" --consumers /app/
arrives 6
logs api 'resumed watching'
stop api

# Each round has a new authority, so only renewed files can connect.
unset CONFIGSYNC_USER
export CONFIGSYNC_ENDPOINTS=https://127.0.0.1:${ports[0]} CONFIGSYNC_CACERT=$work/pki/ca.pem
export CONFIGSYNC_CERT=$work/pki/api.pem CONFIGSYNC_KEY=$work/pki/api.key
for size in 7 8; do
  stop server
  rm -rf "$work/data" "$work/pki"
  configsync cert ca acme --dir "$work/pki"
  configsync cert issue m --member --hosts 127.0.0.1 --dir "$work/pki"
  configsync cert issue api --dir "$work/pki"
  serve_plain --cert-file "$work/pki/m.pem" --key-file "$work/pki/m.key" --trusted-ca-file "$CONFIGSYNC_CACERT" \
    --client-cert-auth
  put $size
  [ $size = 8 ] || background api "$program" render --prefix /app/ --out "$work/api.env"
  arrives $size
done
