#!/usr/bin/env bash
# tier: quick
# needs: none
# With all members killed, a relay restarts from its disk, and a new service gets its configuration through it.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"
# shellcheck source=Tests/CLITests/Relays/relay.sh
. "$(dirname "$0")/relay.sh"

zone() { start_relay zone 2 --prefix /app/ --data-dir "$work/zone" "$@"; }
new_service() { via "$1" configsync render --prefix "$2" --format json --once "${@:3}"; }
is_saved() { grep -qa "$1" "$work/zone/replica"; }

serve
mkdir app
printf 'version: "1.10"\nsize: 1\n' >app/api.yaml
seal app/db.yaml password hush-first
publish
zone
# Unlike etcdctl, this client does not ask for a leader.
background watcher curl -sN "${relays[zone]}/v3/watch" -d '{"create_request":{"key":"L2FwcC9hcGkvc2l6ZQ=="}}'
logs watcher created
via zone background service "$program" render --prefix /app/api/ --out "$work/api.json" --instance api-1
change app/api.yaml 's/size: 1/size: twenty/'
rollout /app/api/
eventually is_saved twenty
says 1 '' grep -qa hush- "$work/zone/replica"
same "$(stat -c %a "$work/zone/replica")" 600

# The relay stays ready, and says that it is stale. It gives no linearizable read and takes no write.
stop server
eventually is_offline zone
page zone /readyz >/dev/null
(($(metric zone seconds_since_contact) >= 6))
via zone has /app/db/password hush-first --serializable
says 0 'no leader' curl -s "${relays[zone]}/v3/kv/range" -d '{"key":"L2FwcC9hcGkvc2l6ZQ=="}'
says 2 "can't forward" via zone configsync put /app/api/size 3

# The watch has stayed open, and continues without a gap.
serve
change app/api.yaml 's/size: twenty/size: many/'
logs watcher "$(printf many | base64)"
same "$(grep -c events "$work/watcher.log")" 2
change app/api.yaml 's/size: many/size: twenty/'
rollout /app/api/
ends zone 0 TERM
stop server

zone
says 0 '"version": "1.10"' new_service zone /app/api/
says 1 --cache-key-file new_service zone /app/db/

# A sidecar starts from a relay that has no cluster either.
via zone start_relay sidecar 3 --prefix /app/api/ --trust-local
eventually says 0 twenty new_service sidecar /app/api/
is_offline sidecar

# Everything continues once the cluster is back, without another load.
serve
eventually via zone has /app/db/password hush-first
change app/api.yaml 's/size: twenty/size: thirty/'
eventually says 0 thirty cat "$work/api.json"
eventually via sidecar has /app/api/size thirty
metric_is zone loads_total 0
stop sidecar

# With a key, secrets survive a restart, and --serve-stale serves plain clients.
head -c 32 /dev/urandom >"$work/cache.key"
ends zone 0 TERM
zone --cache-key-file "$work/cache.key"
eventually page zone /health
ends zone 0 TERM
stop server
says 1 '' grep -qa 'hush-\|thirty' "$work/zone/replica"
zone --cache-key-file "$work/cache.key" --serve-stale
says 0 hush-first via zone etcdctl get /app/db/password
stop zone

# --no-secrets also withholds the secrets that an earlier run saved.
zone --cache-key-file "$work/cache.key" --no-secrets
says 0 thirty new_service zone /app/api/
says 1 --no-secrets new_service zone /app/db/
stop zone

# A file that is corrupt, or was written for other prefixes, is reported and never served.
unready() { # MESSAGE FLAG...
  spawn_relay zone 2 --data-dir "$work/zone" --cache-key-file "$work/cache.key" "${@:2}"
  logs zone "$1"
  eventually says 22 'no replica' page zone /readyz
  metric_is zone cache_failing 1
  says 0 'no leader' curl -s "${relays[zone]}/v3/kv/range" -d '{"key":"L2FwcC9hcGkvc2l6ZQ==","serializable":true}'
}
unready 'has the keys of other prefixes' --prefix /ap/
stop zone
# The typo has cost nothing, and a narrower prefix can use the file.
start_relay zone 2 --data-dir "$work/zone" --cache-key-file "$work/cache.key" --prefix /app/api/
via zone has /app/api/size thirty --serializable
stop zone
truncate -s -1 "$work/zone/replica"
unready 'is corrupt' --prefix /app/
serve
eventually via zone has /app/api/size thirty
eventually metric_is zone cache_failing 0
