#!/usr/bin/env bash
# tier: slow
# needs: control-plane helm namespaces newest-etcd
# timed: a pod must become ready before it crashes after 12 s, and crash within a bake of 20 s
# A canary sink tests a staged commit on its own Deployment, and vouches for it only while it sees available pods.
[ -n "${HAS_NETWORK:-}" ] || HAS_NETWORK=1 exec unshare -rnmp --kill-child --mount-proc bash "$0" "$@"
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
# shellcheck source=Tests/CLITests/Sink/lab.sh
source "${0%/*}/lab.sh"

start_lab
deploy api
deploy canary
set_pool 10
configure_sinks <<'END'
sinks:
  - {name: api, namespace: acme, objects: [{configMap: api-env, env: {prefix: /production/api/}}], restart: [deployment/api]}
  - name: canary
    namespace: acme
    canary: true
    readyTimeout: 20s
    objects: [{configMap: canary-env, env: {prefix: /production/api/}}]
    restart: [deployment/canary]
END
start_sink
recovered /production/ --at-least 2 >/dev/null
echo 'rollout: {folders: ["/production/*/"], steps: [{percent: 10, bake: 20s}]}' >>repository/configsync.yaml && ship
delivered >/dev/null

before=$(versions configmap/api-env deployment/api)
set_pool 0
says 1 'deployment/canary did not become ready' delivered
is configmap/canary-env .data.POOL 10
set_pool 1
retry says 1 'has crashed' delivered
is configmap/canary-env .data.POOL 10
same "$(versions configmap/api-env deployment/api)" "$before"
passed 'values that crash at once or during the bake are withdrawn, and the main object never changes'

expected="$(($(generation deployment/api) + 1)) $(($(generation deployment/canary) + 1))"
set_pool 20
recovered /production/ --at-least 2 >/dev/null
same "$(generation deployment/api) $(generation deployment/canary)" "$expected"
passed 'a good value restarts each Deployment once'

: >sink.log
set_pool 30
logs sink 'in sync keys=candidate'
stop apiserver
reports rollout_stalled
has /production/api/pool 20
start_api_server
recovered /production/ --at-least 2 >/dev/null
is configmap/api-env .data.POOL 30
passed 'an API server outage during the bake stalls the rollout'
