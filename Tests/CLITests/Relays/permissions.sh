#!/usr/bin/env bash
# tier: integration
# needs: none
# Two chained relays check certificates and tokens, and never lend their own identity.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"
# shellcheck source=Tests/CLITests/Relays/relay.sh
. "$(dirname "$0")/relay.sh"

certs=$work/certs
configsync cert ca acme --dir "$certs" >/dev/null
configsync cert issue host --member --hosts 127.0.0.1 --dir "$certs" >/dev/null
for name in admin relay api late stranger leaked; do configsync cert issue $name --dir "$certs" >/dev/null; done
configsync cert crl --dir "$certs" >/dev/null
listener=(--cert-file "$certs/host.pem" --key-file "$certs/host.key" --trusted-ca-file "$certs/ca.pem")
user=spiffe://acme/user
as() { CONFIGSYNC_CERT=$certs/$1.pem CONFIGSYNC_KEY=$certs/$1.key "${@:2}"; } # NAME COMMAND...
with_token() { as stranger configsync "${@:2}" --user "$1:pw"; }              # USER ARGUMENT...
export CONFIGSYNC_ENDPOINTS=https://127.0.0.1:${ports[0]} CONFIGSYNC_CACERT=$certs/ca.pem
export CONFIGSYNC_CERT=$certs/admin.pem CONFIGSYNC_KEY=$certs/admin.key
SCHEME=https CURL_FLAGS="--cacert $certs/ca.pem --cert $certs/stranger.pem --key $certs/stranger.key"

serve_plain --encryption-config "$work/encryption.yaml" --bcrypt-cost 4 "${listener[@]}" --client-crl-file "$certs/ca.crl"
mkdir app
echo 'size: 1' >app/api.yaml
echo 'size: 1' >app/web.yaml
seal app/api.yaml password hush-first
publish
for name in root tom olga; do configsync auth user add "$name" --new-password pw >/dev/null; done
configsync auth init --source acme --admin "$user/admin" --consumer "$user/relay=/app/" \
  --consumer "$user/api=/app/api/" --consumer "$user/late=/app/api/" --reader tom=/app/api/ \
  --operator-without-secrets olga >/dev/null
configsync auth enable

# Without its role, a relay serves no caller.
as relay spawn_relay region 2 --prefix /app/ "${listener[@]}"
eventually says 22 'needs the role configsync-relay' page region /readyz
configsync auth role add configsync-relay >/dev/null
configsync auth user give-role "$user/relay" configsync-relay >/dev/null
eventually page region /readyz
zone() { as relay via region start_relay zone 3 --prefix /app/ --data-dir "$work/zone" "${listener[@]}"; }
zone

via zone as api has /app/api/password hush-first
says 1 "'$user/api' has no permission to read" via zone as api configsync get /app/web/size
says 1 'no such user' via zone as stranger configsync get /app/api/size
same "$(via zone with_token tom get /app/api/password)" hush-first
same "$(via zone with_token olga get /app/api/password)" '(sealed)'
says 1 'no permission' via zone with_token tom get /app/web/size

# The relays may write records. A caller with only a certificate must not get that right, or any other.
for name in api stranger admin; do
  says 0 'permission denied' curl -s --cacert "$certs/ca.pem" --cert "$certs/$name.pem" --key "$certs/$name.key" \
    "${relays[zone]}/v3/kv/put" -d "{\"key\":\"$(printf /.configsync/consumers/app/web/x | base64)\"}"
done
says 1 'client certificate' via zone configsync put /other 1
says 1 'no permission' via zone with_token tom put /other 1
via zone with_token root put /other 1 >/dev/null
says 1 'this is a relay' via zone with_token root auth user list

# A consumer reports without any forwarding.
via zone as api background service "$program" render --prefix /app/api/ --out "$work/api.json" --instance api-1
rollout /app/api/
says 0 api-1 via zone configsync status --consumers
says 0 '0 consumers' via zone with_token tom status --consumers
same "$(configsync status -o json | jq -c '[.relays[] | [.name, .parent, .consumers]]')" '[["region",null,0],["zone","region",1]]'

# A revocation ends an idle watch, and always comes before a later secret.
watch_as() { via zone as stranger background "$1" "$program" watch --prefix /app/api/ --user "$1:pw"; }
watch_as tom
watch_as olga
until grep -q size "$work/tom.log" && grep -q size "$work/olga.log"; do change app/api.yaml "s/size: .*/size: $RANDOM/"; done
configsync auth user take-role tom reader-/app/api/ >/dev/null
seal app/api.yaml password hush-next
publish
ends tom 1
logs olga '(sealed)'
configsync auth user lock olga >/dev/null
ends olga 1
eventually says 0 hush-next cat "$work/api.json"
says 1 '' grep hush- "$work"/{tom,olga,zone,region}.log

# The member's CRL holds at the end of the chain, which has none of its own.
connects_as() { CURL_FLAGS="--cacert $certs/ca.pem --cert $certs/$1.pem --key $certs/$1.key" page zone /livez; }
is_revoked() { connects_as api && ! connects_as leaked; }
connects_as leaked >/dev/null
configsync cert revoke leaked --dir "$certs" >/dev/null
eventually is_revoked

# In an outage, even after a restart, a known certificate keeps its permissions. Others are refused.
ends service 0 TERM
eventually via zone as api configsync get /app/api/size
ends zone 0 TERM
stop server
stop region
zone
says 0 '' is_revoked
via zone as api configsync get /app/api/size --serializable >/dev/null
says 1 'no permission' via zone as api configsync get /app/web/size --serializable
says 0 'no leader' curl -s --cacert "$certs/ca.pem" --cert "$certs/late.pem" --key "$certs/late.key" \
  "${relays[zone]}/v3/kv/range" -d '{"key":"L2FwcC9hcGkvc2l6ZQ==","serializable":true}'
stop zone

# A relay that may no longer read its prefix drops its replica and its file.
serve_plain --encryption-config "$work/encryption.yaml" --bcrypt-cost 4 "${listener[@]}"
as relay start_relay zone 3 --prefix /app/ --data-dir "$work/zone" --no-secrets "${listener[@]}"
eventually page zone /health
same "$(via zone with_token root get /app/api/password)" hush-next
says 1 'client certificate' via zone as api configsync get /app/api/password
as relay via zone start_relay child 2 --prefix /app/web/ --data-dir "$work/child" "${listener[@]}"
eventually test -e "$work/child/replica"
configsync auth user take-role "$user/relay" consumer-/app/ >/dev/null
eventually says 22 'no replica' page zone /readyz
eventually test ! -e "$work/zone/replica"
eventually test ! -e "$work/child/replica"
