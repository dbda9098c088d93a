#!/usr/bin/env bash
# tier: slow
# needs: vault
# timed: Vault's tokens last 10 s
# Three members and a reconciler use a real Vault whose tokens last 10 seconds. Secrets must stay readable through key
# rotations, a raised min_decryption_version, a leader change and a restart.
#
# AUTH is `token` (periodic tokens in files) or `approle` (max TTL 30 seconds). DURATION is in seconds.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"
auth=${AUTH:-token}
duration=${DURATION:-300}

api() { curl -sSf -H "X-Vault-Token: $VAULT_TOKEN" "$VAULT_ADDR/v1/$1" -d "${2:-"{}"}"; } # PATH [JSON]
url() { echo "http://127.0.0.1:${ports[$1]}"; }
new_token() { api auth/token/create '{"policies": ["shop"], "period": "10s"}' | jq -r .auth.client_token >"$work/$1.token"; }
is_wrapped_with() { same "$(configsync secret master status | grep -c "wrapped with version $1\$")" 3; }
count() { jq -c "select(.type == \"response\" and $1)" "$work/audit.json" | wc -l; }

renew_tokens() {
  local file
  while sleep 2; do
    for file in "$work"/*.token; do api auth/token/renew "{\"token\": \"$(<"$file")\"}" >/dev/null; done
  done
}

# Waits until all members have the secret. A token would expire before a slow machine has started its process, so the
# scenario renews the tokens meanwhile.
await_start() {
  [ "$auth" != token ] || background renewer renew_tokens
  await_password
  [ "$auth" != token ] || stop renewer
}

await_password() {
  local number
  for number in 0 1 2; do eventually has /app/password "$password" --endpoints "$(url "$number")"; done
}

start_member() { # NUMBER
  local login="roleId: shop, secretIdFile: secret-id"
  if [ "$auth" = token ]; then
    login="tokenFile: m$1.token"
    [ -e "$work/m$1.token" ] || new_token "m$1"
  fi
  # Without a grace period, a single failed check makes reads fail.
  printf 'apiVersion: configsync/v1\nmasterKeys: [vault: {key: k, %s}]\ncheckInterval: 2s\ngrace: 0s\n' "$login" >"$work/m$1.yaml"
  background "m$1" "$program" server --name "m$1" --data-dir "$work/data$1" --encryption-config "$work/m$1.yaml" \
    --listen-client-urls "$(url "$1")" --listen-peer-urls "$(url $(($1 + 3)))" --initial-advertise-peer-urls "$(url $(($1 + 3)))" \
    --initial-cluster "m0=$(url 3),m1=$(url 4),m2=$(url 5)"
}

# Reads the secret from each member, without retries, until a percentage of the duration has passed.
read_until() { # PERCENT
  while ((SECONDS - start < duration * $1 / 100)); do
    for number in 0 1 2; do
      same "$(curl -s "$(url "$number")/v3/kv/range" -d "{\"key\": \"$(printf /app/password | base64)\", \"serializable\": true}" |
        jq -r '.message // (.kvs[0].value | @base64d)')" "$password"
      reads=$((reads + 1))
    done
    sleep 1
  done
}

rotate_and_retire() { # VERSION
  api transit/keys/k/rotate >/dev/null
  eventually is_wrapped_with "$1"
  api transit/keys/k/config "{\"min_decryption_version\": $1}" >/dev/null
}

change_password() { # VALUE
  password=$1
  api secret/data/db "{\"data\": {\"password\": \"$password\"}}" >/dev/null
  await_password
}

restart_leader() {
  local number
  for number in 0 1 2; do
    [[ $(curl -s "$(url "$number")/metrics") = *$'\netcd_server_is_leader 1'* ]] || continue
    stop "m$number"
    start_member "$number"
    await_start
    return
  done
  false
}

serve_vault
unset CONFIGSYNC_VAULT_TOKEN_FILE
CONFIGSYNC_ENDPOINTS=$(url 0),$(url 1),$(url 2)
api sys/audit/file "{\"type\": \"file\", \"options\": {\"file_path\": \"$work/audit.json\"}}"
api sys/mounts/transit '{"type": "transit"}'
api transit/keys/k >/dev/null
api secret/data/db '{"data": {"password": "one"}}' >/dev/null
api sys/policies/acl/shop "$(jq -Rs '{policy: .}' <<END
path "transit/encrypt/k" { capabilities = ["update"] }
path "transit/decrypt/k" { capabilities = ["update"] }
path "secret/data/db" { capabilities = ["read"] }
END
)"
api sys/auth/approle '{"type": "approle"}'
api auth/approle/role/shop '{"token_policies": "shop", "token_ttl": "10s", "token_max_ttl": "30s"}'
api auth/approle/role/shop/role-id '{"role_id": "shop"}'
api auth/approle/role/shop/secret-id | jq -r .data.secret_id >"$work/secret-id"
echo 'password: !from vault:secret/db#password' >app.yaml
commit

for number in 0 1 2; do start_member "$number"; done
login=(--vault-role-id shop --vault-secret-id-file "$work/secret-id")
if [ "$auth" = token ]; then
  new_token reconciler
  login=(--vault-token-file "$work/reconciler.token")
fi
# The reconciler reads the secret less often than its token expires.
background reconciler "$program" run --repo . --interval 1s --secret-refresh 15s "${login[@]}"
password=one
await_start

start=$SECONDS reads=0
read_until 20
rotate_and_retire 2
read_until 40
change_password two
read_until 55
restart_leader
rotate_and_retire 3
read_until 80
change_password three
read_until 100
for number in 0 1 2; do stop "m$number"; done
for number in 0 1 2; do start_member "$number"; done
await_start

says 1 '' grep -e MASTERKEY -e "Vault token" "$work"/{m?,reconciler}.log
prints_exactly 0 count '(.error // "") != ""'
echo "$auth: $reads reads in $((SECONDS - start)) s, none failed;" \
  "$(count '.request.path == "auth/token/renew-self"') renewals, $(count '.request.path == "auth/approle/login"') logins," \
  "$(cat "$work"/m?.log | grep -c 'rewrapped the data key') rewraps"
