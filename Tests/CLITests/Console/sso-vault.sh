#!/usr/bin/env bash
# tier: slow
# needs: vault
# Vault as the issuer, behind a private CA: the console and `login` across key rotations, with roles from a group.
# shellcheck source=Tests/CLITests/Console/sso.sh
source "${0%/*}/sso.sh"
mkdir "$work/tls"
export VAULT_ADDR=https://127.0.0.1:${ports[6]} VAULT_CACERT=$work/tls/vault-ca.pem
issuer=$VAULT_ADDR/v1/identity/oidc/provider/people
echo 'disable_clustering = true' >"$work/vault.hcl"
background vault vault server -dev-tls -dev-tls-cert-dir "$work/tls" -dev-no-store-token -dev-root-token-id root \
  -dev-listen-address "127.0.0.1:${ports[6]}" -config "$work/vault.hcl"
api() { curl -sS --fail-with-body --cacert "$VAULT_CACERT" -H "X-Vault-Token: ${token:-root}" "$VAULT_ADDR/v1/$1" ${2:+-d "$2"}; }
eventually api sys/auth/userpass '{"type": "userpass"}'

declare -A tokens=()
for name in ines omar; do
  api auth/userpass/users/$name '{"password": "password"}'
  api auth/userpass/login/$name '{"password": "password"}' >"$work/$name.json"
  tokens[$name]=$(jq -r .auth.client_token "$work/$name.json")
  api "identity/entity/id/$(jq -r .auth.entity_id "$work/$name.json")" "{\"name\": \"$name\"}"
done
api identity/group "$(jq '{name: "payments", member_entity_ids: [.auth.entity_id]}' "$work/ines.json")"
api identity/oidc/scope/profile '{"template": "{\"username\": {{identity.entity.name}}}"}'
api identity/oidc/scope/groups '{"template": "{\"groups\": {{identity.entity.groups.names}}}"}'
api identity/oidc/key/people '{"allowed_client_ids": ["*"]}'
api identity/oidc/provider/people '{"allowed_client_ids": ["*"], "scopes_supported": ["profile", "groups"]}'
client() { # NAME TYPE REDIRECT_URL
  api "identity/oidc/client/$1" "{\"key\": \"people\", \"client_type\": \"$2\", \"redirect_uris\": [\"$3\"], \"assignments\": [\"allow_all\"]}"
  api "identity/oidc/client/$1" | jq -r .data.client_id
}
console_client=$(client console confidential "$callback")
cli_client=$(client cli public "$CONFIGSYNC_REDIRECT_URL")
api identity/oidc/client/console | jq -r .data.client_secret >"$work/secret"

# This build of Vault has no pages, so the person calls the API that they would call.
person=ines
approve() {
  local back=$callback
  [[ $1 != *client_id=$cli_client* ]] || back=$CONFIGSYNC_REDIRECT_URL
  token=${tokens[$person]} api "identity/oidc/provider/people/authorize?${1#*\?}" \
    | jq -r --arg back "$back" '"\($back)?code=\(.code)&state=\(.state)"'
}
# Vault publishes each key one rotation ahead. Rotating twice makes it sign with a key that no member has seen.
rotate() { for _ in 1 2; do api identity/oidc/key/people/rotate '{"verification_ttl": 1}'; done; }

serve_plain --listen-console "$CONSOLE" --bcrypt-cost 4 --oidc-issuer-url "$issuer" --oidc-ca-file "$VAULT_CACERT" \
  --oidc-client-id "$console_client" --oidc-client-secret-file "$work/secret" --oidc-cli-client-id "$cli_client" \
  --oidc-username-claim username --oidc-groups-claim groups
admit_payments
says 2 certificate configsync login
across_rotations oidc:ines --oidc-ca-file "$VAULT_CACERT"

as_root auth user lock oidc:ines
says 22 'Sign in first' ask status
console_sign_in
says 0 "'oidc:ines' is locked" ask session

person=omar
same "$(console_sign_in page=%23/cluster)" "$CONSOLE/#/cluster"
says 0 "'oidc:omar' does not exist" ask session
answers session .failure null
grep 'single sign-on failed' "$work/server.log" | grep -q oidc:omar
log_in 1 --oidc-ca-file "$VAULT_CACERT"
logs login "'oidc:omar' does not exist"
same "$(jq -r '.logins[].user' "$logins")" oidc:ines
ends vault 0 TERM
