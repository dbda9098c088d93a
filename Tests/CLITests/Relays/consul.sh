#!/usr/bin/env bash
# tier: integration
# needs: none
# Consul's KV API at a relay: permissions, secrets, blocking queries, outages, and a relay that is behind.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
# shellcheck source=Tests/CLITests/Relays/relay.sh
source "${0%/*}/relay.sh"

mkdir shop
printf 'pool: 10\nold: x\n' >shop/api.yaml
echo 'title: a' >shop/web.yaml
seal shop/db.yaml password hunter2
serve_plain --encryption-config "$work/encryption.yaml" --bcrypt-cost 4
publish
for user in root api viewer; do etcdctl user add "$user:canary-$user"; done >/dev/null
configsync auth init --source acme --admin root --reader api=/shop/api/ >/dev/null
{ etcdctl role add viewer && etcdctl role grant-permission viewer read .nosecrets:/shop/ --prefix && etcdctl user grant-role viewer viewer; } >/dev/null
configsync auth enable >/dev/null
export CONFIGSYNC_USER=root:canary-root
one=http://127.0.0.1:${ports[4]} two=http://127.0.0.1:${ports[5]}
start_relay one 2 --prefix /shop/ --prefix /empty/part/ --listen-http "$one" --log-level debug
start_relay two 3 --prefix /shop/ --listen-http "$two" --trust-local --data-dir "$work/two"

kv() { curl -sS -H "X-Consul-Token: ${AS:-api}:canary-${AS:-api}" "${@:2}" "${AT:-$one}/v1/kv/$1"; }
code() { kv "$@" -o "$work/body" -w '%{http_code}'; }
index() { kv "$1" -o "$work/body" -w '%header{x-consul-index}'; }
same "$(kv 'shop/api?recurse' | jq -c 'map([.Key, (.Value | @base64d)])')" '[["shop/api/old","x"],["shop/api/pool","10"]]'
same "$(AS=root kv '?keys&separator=/')" '["shop/"]'
same "$(curl -s "$one/v1/kv//shop/api/pool?raw&token=api%3Acanary-api")" 10
same "$(AS=root kv 'shop/db/password?raw') $(AS=viewer kv 'shop/web/title?raw')" 'hunter2 a'

# Only a followed range without keys is 404.
same "$(code shop/web/title)" 403
same "$(code shop/api/none) $(code shop/web/none) $(code 'shop/?recurse') $(AS=root code other/a)" '404 404 403 403'
same "$(AS=nobody code shop/api/pool) $(AS=viewer code 'shop/?recurse')" '403 403'
same "$(code shop/api/pool -X PUT -d 1) $(code 'shop/api/pool?dc=east') $(code ../session/create -X PUT)" '405 400 501'

same "$(AS=root code 'empty?recurse') $(AS=root code 'empty/part?recurse')" '404 404'
logs one 'denied a Consul read'
echo 'part: {a: 1}' >empty.yaml
publish
eventually says 0 200 eval "AS=root code 'empty?recurse'"
says 0 'X-Consul-Results-Filtered-By-ACLs: true' eval "AS=root kv 'empty?recurse' -i"
logs one 'reads beyond --prefix'
change empty.yaml s/part/other/
eventually says 0 404 eval "AS=root code 'empty?recurse'"
same "$(code ../catalog/services) $(code '../catalog/services?wait=60s')" '200 501'

# A change elsewhere leaves a query blocked, and a deletion ends it.
first=$(index 'shop/api?recurse')
background query kv "shop/api?recurse&index=$first"
eventually metric_is one waiting_requests 1
change shop/web.yaml s/a$/b/
same "$(AT=$two index "shop/api?recurse&consistent&index=$first&wait=200ms")" "$first"
ends two 0 TERM
metric_is one waiting_requests 1
change shop/api.yaml /old/d
ends query 0
same "$(jq -r '.[].Key' "$work/query.log")" shop/api/pool
second=$(index 'shop/api?recurse')
((second > first))

stop server
eventually is_offline one
says 0 'X-Consul-KnownLeader: false' kv shop/api/pool -i
same "$(kv 'shop/api/pool?raw') $(code 'shop/api/pool?consistent')" '10 503'
start_relay two 3 --prefix /shop/ --listen-http "$two" --trust-local --data-dir "$work/two"
same "$(AT=$two code "shop/api?recurse&index=$second") $(AT=$two code 'shop/api?recurse')" '503 200'
same "$(AT=$two code "shop/api?recurse&index=$second" -A Go-http-client/1.1) $(AT=$two code 'shop/api?recurse' -A Go-http-client/1.1)" '503 200'
says 1 '' grep -e canary- -e hunter2 "$work/one.log"
