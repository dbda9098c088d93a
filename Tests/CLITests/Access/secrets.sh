#!/usr/bin/env bash
# tier: integration
# needs: none
# An operator without secrets gets them by no route, and a team gets no line of another team's file.
# shellcheck source=Tests/CLITests/Console/console.sh
source "${0%/*}/../Console/console.sh"
echo 'host: db' >app.yaml
seal app.yaml password canary-one
echo '{"properties": {"size": {"enum": [1]}}}' >other.schema.json
# shellcheck disable=SC2016  # `$schema` is a key.
printf '$schema: other.schema.json\nneighbor: private-line\nsize: 1\n' >other.yaml
cat >access.yaml <<'END'
apiVersion: configsync/v1
roles:
  support: [{prefix: /app/, access: readwrite, secrets: false}]
  team:
    - {prefix: /app/, access: read}
    - {prefix: /.configsync/sources/, access: read}
    - {prefix: /.configsync/consumers/app/, access: read}
bindings: [{role: support, identities: [sam]}, {role: team, identities: [tom]}]
END
commit
as() { CONFIGSYNC_USER="$1:pw" "$program" "${@:2}"; }
etcd_as() { etcdctl --user "$1:pw" "${@:2}"; }
txn() { printf '%b' "$2" | etcd_as "$1" txn; }

serve_plain --bcrypt-cost 4
for user in root olga otto sam tom; do etcdctl user add "$user:pw"; done
configsync auth init --source acme --admin root --operator otto --operator-without-secrets olga
configsync auth enable
export CONFIGSYNC_USER=root:pw
# Without a master key, any value may be a secret.
configsync put /manual 1
says 1 'permission denied' as olga get /manual
stop server
printf 'apiVersion: configsync/v1\nsources: [{name: acme, url: "%s", interval: 1s}]\n' "$PWD" >"$work/sources.yaml"
serve_plain --bcrypt-cost 4 --encryption-config "$work/encryption.yaml" --listen-console "$CONSOLE" \
  --console-sources "$work/sources.yaml"
apply
same "$(as otto get /app/password)" canary-one

background watch etcdctl --user olga:pw watch --prefix /app/ --prev-kv --rev 1
seal app.yaml password canary-two
echo 'port: 5432' >>app.yaml
publish
logs watch /app/port
logs watch '(sealed)'
earlier=$(($(ETCDCTL_USER=root:pw revision_of /app/port) - 1))
for user in olga sam; do
  same "$(as $user get /app/host) $(as $user get /app/password)" 'db (sealed)'
  says 0 '(sealed)' etcd_as $user get --prefix /app/ --rev "$earlier"
  says 0 '(sealed)' txn $user 'version("/app/password") > "0"\n\nget /app/password\n\n\n'
  says 1 'permission denied' txn $user 'value("/app/password") = "canary-two"\n\n\n\n'
  says 1 'permission denied' etcd_as $user put /app/password new --prev-kv
  says 1 'permission denied' etcd_as $user del /app/password --prev-kv
  says 1 'permission denied' txn $user '\nput /app/x 1\nget /app/password\n\n\n'
done
says 0 '(sealed)' as olga history /app/password
says 0 /app/password as olga blame /app/
says 0 acme as olga status
says 0 '' as olga suspend --source acme --reason test
says 0 '' as olga resume --source acme --reason test
says 1 'permission denied' as olga snapshot save "$work/backup"
says 1 'permission denied' as olga auth user give-role olga operator-acme
says 1 'permission denied' etcd_as olga put /.configsync/sources/acme/access '{}'
token=$(curl -sf "$CONFIGSYNC_ENDPOINTS/v3/auth/authenticate" -d '{"name": "olga", "password": "pw"}' | jq -r .token)
says 0 "$(printf '(sealed)' | base64)" curl -sf -H "Authorization: $token" "$CONFIGSYNC_ENDPOINTS/v3/kv/range" \
  -d "{\"key\": \"$(printf /app/password | base64)\"}"
post session '{"name": "olga", "password": "pw"}'
says 0 sealed ask 'key?key=/app/password'
says 0 '"db"' ask 'key?key=/app/host'
says 1 '' grep canary "$work/commands.log" "$work/watch.log"

# The record of a refusal has the place and the code. The console adds the lines for a reader of the whole source.
sed -i 's/size: 1/size: private-value/' other.yaml
commit
says 1 private-value apply
rm "$work/commands.log"
says 1 'other.yaml:3:7: schema.value error' as tom status
says 0 acme as tom log -o json
says 0 db as tom history /app/host
says 1 'was refused' as tom wait "$(git rev-parse HEAD)"
says 0 '' as tom wait "$(git rev-parse HEAD~)" --consumers /app/ --at-least 0
says 0 schema.value etcd_as tom get --prefix /.configsync/sources/
eventually answers commits '.commits[0].findings[0].lines[0].text' 'neighbor: private-line'
post session '{"name": "tom", "password": "pw"}'
says 0 refused ask commits
says 1 '' grep private- "$work/commands.log"
