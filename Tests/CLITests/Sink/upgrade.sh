#!/usr/bin/env bash
# tier: slow
# needs: control-plane helm namespaces newest-etcd
# With the Role of 0.11.0, the sink polls and says what it lacks. FORMER=BINARY is the release that writes the first objects.
[ -n "${HAS_NETWORK:-}" ] || HAS_NETWORK=1 exec unshare -rnmp --kill-child --mount-proc bash "$0" "$@"
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
# shellcheck source=Tests/CLITests/Sink/lab.sh
source "${0%/*}/lab.sh"

start_lab
deploy api
set_pool 10
configure_sinks <<'END'
sinks: [{name: api, namespace: acme, objects: [{configMap: api-env, env: {prefix: /production/api/}}], restart: [deployment/api]}]
END
kubectl get role/configsync-sink:acme -o json \
  | jq '.rules |= map(select(.resources != ["pods"]) | .verbs -= ["watch"])' | kubectl replace -f - >/dev/null
program=${FORMER:-$program} start_sink
recovered >/dev/null
before="$(versions configmap/api-env) $(generation deployment/api)"
restart_sink
logs sink "lacks the verb 'watch'"
logs sink "doesn't let it list pods"
recovered >/dev/null
same "$(versions configmap/api-env) $(generation deployment/api)" "$before"
passed 'an upgrade writes nothing and restarts no workload'

set_pool 20
delivered >/dev/null
kubectl delete configmap/api-env >/dev/null
retry is configmap/api-env .data.POOL 20
passed 'without watches and pods, commits arrive and drift is corrected'
