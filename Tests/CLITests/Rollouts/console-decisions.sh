#!/usr/bin/env bash
# tier: slow
# needs: none
# An abort from the console waits for a reconciler, and no approval replaces it meanwhile.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

console=http://127.0.0.1:${ports[2]}
api() { curl -sS -b "$work/jar" -c "$work/jar" -H 'configsync-console: 1' -H "Origin: $console" "$console/console/v1/$1" "${@:2}"; }
decide() { # ACTION
  api rollout -d "$(api 'rollout?source=acme' | jq --arg action "$1" --arg commit "$(git rev-parse HEAD)" \
    '{source: "acme", $action, $commit, reason: "slow", attempt: "\(.rollout.attempt)", step: "1"}')"
}
awaits_approval() { [[ $(configsync rollout status) = *'to approve'* ]]; }
reconcile() { background reconciler "$program" run --repo . --source acme --interval 1s; }

serve_plain --listen-console "$console" --bcrypt-cost 4
echo 'rollout: {folders: [/api/], steps: [{percent: 100, bake: 1s, approval: true}]}' >>configsync.yaml
echo 'size: 1' >api.yaml
publish
says 0 '' configsync auth user add root --new-password pw
says 0 '' configsync auth user give-role root root
says 0 '' configsync auth enable
export CONFIGSYNC_USER=root CONFIGSYNC_PASSWORD=pw
background service "$program" render --prefix /api/ --out "$work/api.json" --record-ttl 20s
rollout /api/
echo 'size: 2' >api.yaml
commit
reconcile
eventually awaits_approval
ends reconciler 0 TERM

says 0 '' api session --fail -d '{"name": "root", "password": "pw"}'
says 0 'stays pending' decide abort
says 0 'the request by root to abort' decide approve
says 2 'to abort' configsync rollout approve "$(git rev-parse HEAD)" --by root --timeout 3s
reconcile
eventually says 1 'slow' configsync wait "$(git rev-parse HEAD)" --timeout 5s
has /api/size 1
