#!/usr/bin/env bash
# tier: integration
# needs: etcd
# Manual changes that access.yaml reverts come with a warning. A lockout is never reverted, here or on etcd.
# shellcheck source=Tests/CLITests/Console/console.sh
source "${0%/*}/../Console/console.sh"
echo 'size: 1' >app.yaml
cat >access.yaml <<'END'
apiVersion: configsync/v1
roles: {app: [{prefix: /app/, access: readwrite}]}
bindings: [{role: app, identities: [bob, eve], groups: ["oidc:On Call"]}]
END
commit
as() { env -u ETCDCTL_USER CONFIGSYNC_USER="$1:pw" "$program" "${@:2}"; }
prepare() {
  unset CONFIGSYNC_USER ETCDCTL_USER
  for user in root ada bob; do etcdctl user add "$user:pw"; done
  etcdctl user grant-role root root && etcdctl user grant-role ada root
  says 1 'authentication is disabled' configsync auth user lock bob
  etcdctl auth enable
  export CONFIGSYNC_USER=ada:pw ETCDCTL_USER=root:pw
  apply
  says 1 'an administrator must remain' configsync auth user lock root
  says 1 'an administrator must remain' configsync auth user lock ada
  same "$(configsync auth status -o json | jq .locked)" null
}

b64() { basenc --base64url -w0 | tr -d =; }
openssl genpkey -algorithm ed25519 -out "$work/issuer.key"
jq -n --arg x "$(openssl pkey -in "$work/issuer.key" -pubout -outform DER | tail -c 32 | b64)" \
  '{keys: [{kty: "OKP", crv: "Ed25519", kid: "one", x: $x}]}' >"$work/jwks.json"
issuer=http://127.0.0.1:${ports[6]}
printf %s.%s "$(printf '{"alg":"EdDSA","kid":"one"}' | b64)" "$(jq -cn --arg iss "$issuer" \
  '{iss: $iss, aud: "app", sub: "mallory", groups: ["On Call"], exp: (now + 86400)}' | b64)" >"$work/signed"
echo "$(<"$work/signed").$(openssl pkeyutl -sign -inkey "$work/issuer.key" -rawin -in "$work/signed" | b64)" >"$work/token"
mallory=(env -u CONFIGSYNC_USER CONFIGSYNC_TOKEN_FILE="$work/token" "$program")

serve_plain --bcrypt-cost 4 --listen-console "$CONSOLE" --oidc-issuer-url "$issuer" --oidc-client-id app \
  --oidc-jwks-file "$work/jwks.json" --oidc-groups-claim groups
prepare
for change in 'user take-role eve app' 'user delete eve' 'user give-role root app' 'role grant app read /x' \
  'role revoke app --prefix /app/' 'role delete app'; do
  # shellcheck disable=SC2086  # The words are separate arguments.
  says 0 "the access.yaml of source 'acme' manages the role 'app'" configsync auth $change
done
configsync auth role add manual
same "$(configsync auth user give-role bob manual 2>&1)" 'granted the role manual to bob'
background run "$program" run --repo . --interval 1s
logs run "created user 'eve'"
etcdctl user revoke-role eve app
restored_twice() { (($(grep -c "granted role 'app' to 'eve'" "$work/run.log") == 2)); }
eventually restored_twice
stop run

# A lockout ends a token, an idle watch and a console session.
token=$(curl -sf "$CONFIGSYNC_ENDPOINTS/v3/auth/authenticate" -d '{"name": "bob", "password": "pw"}' | jq -r .token)
with_token() { curl -sS --fail-with-body -H "Authorization: $token" "$CONFIGSYNC_ENDPOINTS/v3/$1" -d "$2"; }
says 0 '"count":"1"' with_token kv/range "{\"key\": \"$(printf /app/size | base64)\"}"
post session '{"name": "bob", "password": "pw"}'
background watch env CONFIGSYNC_USER=bob:pw "$program" watch --prefix /app/
watching() { configsync put /app/size 1 && grep -q /app/size "$work/$1.log"; }
eventually watching watch
says 0 '"isEnforced" : true' configsync auth user lock bob -o json
ends watch 1
says 22 'permission denied' with_token kv/range "{\"key\": \"$(printf /app/size | base64)\"}"
says 22 'permission denied' with_token lease/grant '{"TTL": 60}'
says 22 'Sign in first' ask status
says 1 'authentication failed' as bob get /app/size
says 0 'bob  (locked out)' configsync auth user list
says 0 'locked out: bob' configsync auth status
eventually says 0 'role=configsync:locked:bob' configsync auth audit "$work/data/audit.jsonl"

# It also holds for someone who is no user, and has a role through a group.
"${mallory[@]}" put /app/size 1
background group "${mallory[@]}" watch --prefix /app/
eventually watching group
says 0 'locked out oidc:mallory' configsync auth user lock oidc:mallory
ends group 1
says 1 'locked out' "${mallory[@]}" get /app/size
configsync auth user unlock oidc:mallory
says 0 1 "${mallory[@]}" get /app/size

# It outlasts the reconciler and a restore, and unlocking revives no token.
apply
configsync snapshot save "$work/backup"
configsync auth user unlock bob
says 22 'invalid auth token' with_token kv/range "{\"key\": \"$(printf /app/size | base64)\"}"
says 0 1 as bob get /app/size
says 1 'not locked out' configsync auth user unlock bob
stop server && rm -r "$work/data"
configsync snapshot restore "$work/backup" --data-dir "$work/data" --initial-cluster-token restored \
  --initial-advertise-peer-urls "http://127.0.0.1:${ports[1]}"
serve_plain --bcrypt-cost 4 --initial-cluster-token restored
says 1 'authentication failed' as bob get /app/size
configsync auth user delete bob
configsync auth user add bob --new-password pw
configsync auth user give-role bob app
says 1 'authentication failed' as bob get /app/size
stop server && rm -r "$work/data"

# etcd can't refuse a user, so the user loses its roles, and the reconciler withholds them.
unset CONFIGSYNC_USER
serve_etcd --bcrypt-cost 4
prepare
says 0 'has lost its roles instead (app)' configsync auth user lock bob
sed -i 's|^roles: {|&all: [{prefix: /, access: read}], |; s|^bindings: \[|&{role: all, identities: [bob]}, |' access.yaml
publish
apply
says 1 'permission denied' as bob get /app/size
configsync auth user unlock bob
apply
same "$(configsync auth user show bob | xargs)" 'all app'
