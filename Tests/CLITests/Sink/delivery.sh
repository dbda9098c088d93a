#!/usr/bin/env bash
# tier: integration
# needs: control-plane helm namespaces newest-etcd
# A commit reaches an unchanged Deployment, and `fallback` takes a crashing value back.
[ -n "${HAS_NETWORK:-}" ] || HAS_NETWORK=1 exec unshare -rnmp --kill-child --mount-proc bash "$0" "$@"
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
# shellcheck source=Tests/CLITests/Sink/lab.sh
source "${0%/*}/lab.sh"

start_lab
deploy api
echo 'host: db' >repository/production/database.yaml
(cd repository && seal production/database.yaml password hunter2-canary)
set_pool 10
configure_sinks <<'END'
sinks:
  - name: api
    namespace: acme
    fallback: true
    objects:
      - {configMap: api-env, env: {prefix: /production/api/}}
      - {secret: api-files, indirect: true, files: {database.json: {prefix: /production/database/}}}
    restart: [deployment/api]
END
start_sink
recovered >/dev/null
same "$(field secret/api-files '.data.database\.json' | base64 -d | jq -c .)" '{"host":"db","password":"hunter2-canary"}'
set_pool 20
says 0 '1 of 1 consumer' delivered
grep -qx 'pool 20' api-*.log
same "$(generation deployment/api)" 3
says 1 no kubectl auth can-i list secrets --as system:serviceaccount:acme:configsync-sink
passed "with only the chart's Role, a commit writes both objects and restarts the pod"

pods() { kubectl get pods -l app=api -o name; }
has_pods() { same "$(pods | wc -l)" "$1"; }
retry has_pods 1
good=$(pods)
set_pool 0
says 1 'deployment/api did not become ready, because its new pods crash' delivered
is configmap/api-env .data.POOL 20
retry has_pods 1
same "$(pods)" "$good"
says 0 'configsync_sink_in_sync{sink="api"} 0' curl -s 127.0.0.1:2384/metrics
before=$(generation deployment/api)
set_pool 20
recovered >/dev/null
same "$(generation deployment/api)" "$before"
passed 'a crashing value fails the wait, and the old ReplicaSet and data return'

stop sink
reports consumer_missing
says 2 'stopped reporting' delivered /production/ --at-least 0 --timeout 20s
for prefix in api database; do configsync del "/.configsync/consumers/production/$prefix/@recent/sink-api" >/dev/null; done
retry configsync status
passed 'a dead sink is a problem until it is retired'
