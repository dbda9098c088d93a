#!/usr/bin/env bash
# tier: slow
# needs: newest-etcd
# On an etcd that stores secrets in plaintext, the console hides those of a candidate, and obeys permissions.
# shellcheck source=Tests/CLITests/Rollouts/fleet.sh
. "$(dirname "$0")/fleet.sh"
console=http://127.0.0.1:${ports[7]}
ask() { curl -sS --fail-with-body -b "$work/cookies" -c "$work/cookies" "${@:2}" "$console/console/v1/$1"; }
changes_are() { same "$(ask 'changes?to=candidate:acme' | jq -c '[.rows[] | [.key, .new]]')" "$1"; }
lacks() { same "${2//"$1"/}" "$2"; } # WORD TEXT
shows_no_secret() {
  local path response
  for path in status 'rollout?source=acme' 'changes?to=candidate:acme' 'changes?from=1&to=live' 'search?q=canary' \
    'keys?under=.candidate:/production/api/' 'key?key=.candidate:/production/api/token' blame commits; do
    response=$(ask "$path")
    lacks canary-secret "$response"
  done
}

STORE=etcd start_store --bcrypt-cost 4
steps '{percent: 1, bake: 1h}'
set_version v1 production/web
propose v1
start_daemon daemon --allow-unencrypted-secrets --user root:rootpw --listen-console "$console"
goes_live
seal production/api.yaml token canary-secret
set_version v2 production/web
propose v2

api='["/production/api/token",{"sealed":true}],["/production/api/version","v2"]'
web='["/production/web/version","v2"]'
eventually changes_are "[$api,$web]"
says 0 canary-secret etcdctl get .candidate:/production/api/token
shows_no_secret
configsync rollout abort "$head" --reason 'wrong token'
eventually says 0 'aborted' ask 'rollout?source=acme'
changes_are "[$api,$web]"
shows_no_secret

etcdctl user add root:rootpw && etcdctl user grant-role root root && etcdctl user add guest:guestpw
etcdctl role add guest && etcdctl user grant-role guest guest
etcdctl role grant-permission guest read /production/web/ --prefix
etcdctl auth enable
export ETCDCTL_USER=root:rootpw
eventually ask session -H configsync-console:1 -d '{"name": "guest", "password": "guestpw"}'
says 22 'was not found' ask 'rollout?source=acme'
says 22 'was not found' ask 'changes?to=candidate:acme'
etcdctl role grant-permission guest read /.configsync/sources/ --prefix
eventually changes_are '[]'
etcdctl role grant-permission guest read .candidate: --prefix
eventually changes_are "[$web]"
page=$(ask 'rollout?source=acme')
lacks /production/api/ "$page"
shows_no_secret
