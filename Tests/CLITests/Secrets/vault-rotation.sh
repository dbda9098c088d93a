#!/usr/bin/env bash
# tier: slow
# needs: vault
# With a real Vault: logins by AppRole and Kubernetes, both KV versions, and a transit key that is rotated, retired and moved.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

api() { curl -sSf -H "X-Vault-Token: $VAULT_TOKEN" "$VAULT_ADDR/v1/$1" -d "${2:-"{}"}"; } # PATH [JSON]
transit() { master_keys "vault: {key: k, mount: $1, roleIdFile: role-id, secretIdFile: secret-id}"; }
is_wrapped_with() { configsync secret master status | grep -q "wrapped with version $1\$"; }
base64url() { basenc --base64url -w0 <<<"$1" | tr -d =; }

serve_vault
unset CONFIGSYNC_VAULT_ADDRESS CONFIGSYNC_VAULT_TOKEN_FILE
api sys/mounts/transit '{"type": "transit"}'
api transit/keys/k >/dev/null
api sys/mounts/team/kv '{"type": "kv"}'
api team/kv/db '{"password": "one", "ratio": 1.10}'
for value in first second; do api secret/data/db "{\"data\": {\"a\": \"$value\"}}" >/dev/null; done
api sys/policies/acl/shop "$(jq -Rs '{policy: .}' <<END
path "+/encrypt/k" { capabilities = ["update"] }
path "+/decrypt/k" { capabilities = ["update"] }
path "team/kv/db" { capabilities = ["read"] }
path "secret/data/db" { capabilities = ["read"] }
END
)"
api sys/auth/approle '{"type": "approle"}'
api auth/approle/role/shop '{"token_policies": "shop"}'
api auth/approle/role/shop/role-id '{"role_id": "shop"}'
echo shop >"$work/role-id"
api auth/approle/role/shop/secret-id | jq -r .data.secret_id >"$work/secret-id"

# Vault asks Kubernetes' API whether a service account token is valid.
background kubernetes python3 "$project/Tests/CLITests/Secrets/token_review.py" "${ports[6]}"
eventually curl -sf -d '{}' "http://127.0.0.1:${ports[6]}"
api sys/auth/kubernetes '{"type": "kubernetes"}'
api auth/kubernetes/config "{\"kubernetes_host\": \"http://127.0.0.1:${ports[6]}\", \"disable_local_ca_jwt\": true}" >/dev/null
api auth/kubernetes/role/shop \
  '{"bound_service_account_names": "configsync", "bound_service_account_namespaces": "shop", "token_policies": "shop"}' >/dev/null
claims='{"kubernetes.io": {"namespace": "shop", "serviceaccount": {"name": "configsync", "uid": "1"}}}'
echo "$(base64url '{"alg": "RS256"}').$(base64url "$claims").$(base64url signature)" >"$work/jwt"
login=(--vault-kubernetes-token-file "$work/jwt" --vault-kubernetes-role)

transit transit
serve
cat >app.yaml <<END
password: !from vault:team/kv/db#password
ratio: !from vault:team/kv/db#ratio
pinned: !from vault:secret/db?version=1#a
END
commit
# Vault's variables alone don't let a repository read from it.
says 1 "requires --vault-address" apply
says 1 "the role doesn't exist" apply "${login[@]}" other
says 0 "1 applied" apply "${login[@]}" shop
has /app/password one
has /app/ratio 1.10
has /app/pinned first
api team/kv/db '{"password": "two", "ratio": 1.10}'
says 0 "refreshed  /app/password" apply --vault-from-env
configsync snapshot save "$work/backup"

api transit/keys/k/rotate >/dev/null
eventually is_wrapped_with 2
logs server "rewrapped the data key"
says 0 $'\nconfigsync_master_key_rewraps_total 1' curl -s "$CONFIGSYNC_ENDPOINTS/metrics"
api transit/keys/k/config '{"min_decryption_version": 2}' >/dev/null
api sys/leases/revoke-prefix/auth/approle/login
eventually is_wrapped_with 2
stop server; serve
eventually has /app/password two

# The backup needs the retired version, and the key has moved since.
stop server; rm -r "$work/data"
api sys/remount '{"from": "transit", "to": "moved"}' >/dev/null
eventually api moved/encrypt/k '{"plaintext": ""}'
transit moved
configsync snapshot restore "$work/backup" --data-dir "$work/data" --initial-cluster-token restored \
  --initial-advertise-peer-urls "http://127.0.0.1:${ports[1]}"
CONFIGSYNC_INITIAL_CLUSTER_TOKEN=restored serve
eventually says 1 "min_decryption_version to 1" configsync secret master status
api moved/keys/k/config '{"min_decryption_version": 1}' >/dev/null
eventually is_wrapped_with 2
api moved/keys/k/config '{"min_decryption_version": 2}' >/dev/null
eventually says 0 "vault:moved/k: wrapped with version 2" configsync secret master status
eventually has /app/password two
says 1 '' grep -F -f "$work/secret-id" -f "$work/jwt" -e hvs. "$work"/{server,commands}.log
