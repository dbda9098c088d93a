#!/usr/bin/env bash
# tier: integration
# needs: go javac node swift-probe
# A row of the consumers' contract that needs permissions: none takes keys with a secret that it may not read.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"
# shellcheck source=Tests/CLITests/Libraries/services.sh
. "$(dirname "$0")/services.sh"
# shellcheck source=Tests/CLITests/Libraries/consumers.sh
. "$(dirname "$0")/consumers.sh"
build_services -race

serve_plain --encryption-config "$work/encryption.yaml" --bcrypt-cost 4
each set_keys production v1
for consumer in "${consumers[@]}"; do seal "production/$consumer.yaml" password hunter2; done
cat >access.yaml <<'END'
apiVersion: configsync/v1
roles: {app: [{prefix: /production/, as: team}]}
bindings: [{role: app, identities: [app]}]
END
for user in root app; do configsync auth user add $user --new-password pw; done
configsync auth init --source acme --prefix / --admin root && configsync auth enable
as_root() { CONFIGSYNC_USER=root CONFIGSYNC_PASSWORD=pw "$@"; }
commit && as_root apply
export CONFIGSYNC_RELAYS=http://127.0.0.1:${ports[3]}
as_root background relay "$program" relay --prefix /production/ --listen-client-urls "http://127.0.0.1:${ports[2]}" \
  --listen-http "$CONFIGSYNC_RELAYS"
eventually curl -f "$CONFIGSYNC_RELAYS/readyz"
curl -fs "$CONFIGSYNC_ENDPOINTS/v3/auth/authenticate" -d '{"name": "app", "password": "pw"}' | jq -r .token >"$work/token"

# Some exit, and the others keep trying.
for consumer in "${consumers[@]}"; do
  CONFIGSYNC_TOKEN_FILE=$work/token start web "$consumer"
  logs "web-$consumer" 'as: service'
  says 1 '' grep using "$work/web-$consumer.out"
  stop "web-$consumer"
done

# A sink rejects the keys before it writes, so it needs no API server.
cat >"$work/sinks.yaml" <<END
apiVersion: configsync/v1
kubernetes: {server: "https://127.0.0.1:${ports[4]}", tokenFile: $work/token}
sinks: [{name: web, namespace: acme, objects: [{secret: web, env: {prefix: /production/go/}}]}]
END
CONFIGSYNC_TOKEN_FILE=$work/token background sink "$program" sink --config "$work/sinks.yaml"
logs sink 'as: service'

sed -i 's/as: team/as: service/' access.yaml && commit && as_root apply
CONFIGSYNC_TOKEN_FILE=$work/token each launch v1 web
