#!/usr/bin/env bash
# tier: integration
# needs: none
# A backup gives everything but the secrets without its master key, and Git gives those back.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

echo 'host: db' >app.yaml; seal app.yaml password hunter2; commit
serve
says 0 "1 applied" apply
configsync put /private/a "by hand"
configsync get --prefix / --all | grep -v -e ^/app/password -e ^/private/a >"$work/rest"
configsync snapshot save "$work/backup"
stop server; rm -r "$work/data"
configsync snapshot restore "$work/backup" --data-dir "$work/data" --initial-cluster-token restored \
  --initial-advertise-peer-urls "http://127.0.0.1:${ports[1]}"
export CONFIGSYNC_INITIAL_CLUSTER_TOKEN=restored

serve_plain
same "$(configsync get --prefix / --all || true)" "$(<"$work/rest")"
says 2 "omitted 2 encrypted keys" configsync get --prefix /
says 1 "the cluster needs local:" etcdctl get /app/password
says 0 /app/password configsync blame /app/
says 1 alarm:MASTERKEY configsync check

stop server; serve
has /app/password hunter2
has /private/a "by hand"

# Within the time of grace, a rotation saves the values. Holding a key changes no master key.
sed -i /grace/d "$work/encryption.yaml"
configsync secret master keygen --out "$work/other.key"
sed -i 's/^masterKeys: \[/&local: {file: other.key}, /' "$work/encryption.yaml"
says 0 stores configsync secret hold "$key" --source acme
same "$(configsync secret master status -o json | jq '.masterKeys | length')" 1
rm "$work/master.key"; configsync secret master keygen --out "$work/master.key"
says 1 "still has the data keys" configsync secret master reset --lose-encrypted-values
says 0 "keyring 3" configsync secret master rotate
master_keys 'local: {file: master.key}'
stop server; serve
has /private/a "by hand"

rm "$work/master.key"; configsync secret master keygen --out "$work/master.key"
says 0 "keyring 4" configsync secret master reset --lose-encrypted-values
configsync resume --source acme --reason restored
says 0 "refreshed  /app/password" apply
has /app/password hunter2
says 1 "write the key again" etcdctl get /private/a
says 0 "" configsync check
