#!/usr/bin/env bash
# Manual changes that access.yaml reverts come with a warning. A lockout is never reverted, here or on etcd.
# shellcheck source=Tests/CLITests/Console/console.sh
source "${0%/*}/../Console/console.sh"
echo 'size: 1' >app.yaml
cat >access.yaml <<'END'
apiVersion: configsync/v1
roles: {app: [{prefix: /app/, access: readwrite}]}
bindings: [{role: app, identities: [bob, eve]}]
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

serve_plain --bcrypt-cost 4 --listen-console "$CONSOLE"
prepare
for change in 'user take-role eve app' 'user delete eve' 'user give-role root app' 'role grant app read /x' \
  'role revoke app --prefix /app/' 'role delete app'; do
  # shellcheck disable=SC2086  # The words are separate arguments.
  says 0 "the access.yaml of source 'acme' manages the role 'app'" configsync auth $change
done
configsync auth role add manual
same "$(configsync auth user give-role bob manual 2>&1)" 'bob has the role manual'
background run "$program" run --repo . --interval 1s
logs run "created user 'eve'"
etcdctl user revoke-role eve app
restored_twice() { (($(grep -c "gave role 'app' to 'eve'" "$work/run.log") == 2)); }
eventually restored_twice
stop run

# A lockout ends a token, an idle watch and a console session.
token=$(curl -sf "$CONFIGSYNC_ENDPOINTS/v3/auth/authenticate" -d '{"name": "bob", "password": "pw"}' | jq -r .token)
with_token() { curl -sS --fail-with-body -H "Authorization: $token" "$CONFIGSYNC_ENDPOINTS/v3/$1" -d "$2"; }
says 0 '"count":"1"' with_token kv/range "{\"key\": \"$(printf /app/size | base64)\"}"
post session '{"name": "bob", "password": "pw"}'
background watch env CONFIGSYNC_USER=bob:pw "$program" watch --prefix /app/
watching() { configsync put /app/size 1 && grep -q /app/size "$work/watch.log"; }
eventually watching
says 0 '"isEnforced" : true' configsync auth user lock bob -o json
ends watch 1
says 22 'permission denied' with_token kv/range "{\"key\": \"$(printf /app/size | base64)\"}"
says 22 'permission denied' with_token lease/grant '{"TTL": 60}'
says 22 'Sign in first' ask status
says 1 bob as bob get /app/size
says 0 'bob  (locked out)' configsync auth user list
says 0 'locked out: bob' configsync auth status
says 0 'role=configsync:locked:bob' configsync auth audit "$work/data/audit.jsonl"
says 0 'there was no user' configsync auth user lock oidc:mallory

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
says 1 bob as bob get /app/size
configsync auth user delete bob
configsync auth user add bob --new-password pw
configsync auth user give-role bob app
says 1 bob as bob get /app/size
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
