#!/usr/bin/env bash
# tier: slow
# needs: control-plane helm namespaces newest-etcd
# Each kind of workload restarts exactly once for a change, and never without one.
[ -n "${HAS_NETWORK:-}" ] || HAS_NETWORK=1 exec unshare -rnmp --kill-child --mount-proc bash "$0" "$@"
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
# shellcheck source=Tests/CLITests/Sink/lab.sh
source "${0%/*}/lab.sh"

start_lab
mkdir -p app/templates
printf '%s\n' 'apiVersion: v2' 'name: app' 'version: 1.0.0' >app/Chart.yaml
manifest api >app/templates/api.yaml
helm install app app >/dev/null
deploy queue StatefulSet
deploy agent DaemonSet
set_pool 10
configure_sinks <<'END'
sinks:
  - {name: api, namespace: acme, fallback: true, objects: [{configMap: api-env, env: {prefix: /production/api/}}], restart: [deployment/api]}
  - name: others
    namespace: acme
    objects: [{configMap: queue-env, env: {prefix: /others/}}, {configMap: agent-env, env: {prefix: /others/}}]
    restart: [statefulset/queue, daemonset/agent]
END
echo 'pool: 10' >repository/others.yaml && ship
start_sink
recovered / --at-least 2 >/dev/null
echo 'pool: 20' >repository/others.yaml && ship
delivered /others/ >/dev/null
for name in queue agent; do same "$(cat $name-*.log | grep -cx 'pool 20')" 1; done
same "$(generation statefulset/queue) $(generation daemonset/agent)" '3 3'
passed 'a StatefulSet and a DaemonSet restart once'

before=$(versions configmaps,deployments,statefulsets,daemonsets)
echo 'a: 1' >repository/unrelated.yaml && ship
delivered / >/dev/null
restart_sink
delivered / --at-least 2 >/dev/null
same "$(versions configmaps,deployments,statefulsets,daemonsets)" "$before"
passed 'an unrelated commit and a restart of the sink change no resourceVersion'

# This policy lets the dry run pass, and holds the sink between its write of the object and the restart.
kubectl create -f - >/dev/null <<'END'
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: hold}
spec:
  matchConstraints: {resourceRules: [{apiGroups: [apps], apiVersions: [v1], operations: [UPDATE], resources: [deployments]}]}
  validations: [{expression: request.dryRun}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: hold}
spec: {policyName: hold, validationActions: [Deny]}
END
retry says 1 denied kubectl patch deployment/api -p '{"metadata": {"labels": {"a": "b"}}}'
set_pool 20
retry is configmap/api-env .data.POOL 20
stop sink
same "$(generation deployment/api)" 2
kubectl delete validatingadmissionpolicybinding/hold >/dev/null
start_sink
recovered >/dev/null
same "$(generation deployment/api) $(cat api-*.log | grep -cx 'pool 20')" '3 1'
passed 'after a kill between the write and the restart, the workload restarts exactly once'

# The deadline is ten minutes, which is longer than the scenario waits.
set_pool 2
retry sh -c 'grep -qx "pool 2" api-*.log'
git -C repository revert --no-edit HEAD >/dev/null
delivered >/dev/null
is configmap/api-env .data.POOL 20
passed 'a revert takes over from a stuck update'

kubectl patch deployment/api -p '{"spec": {"progressDeadlineSeconds": 15}}' >/dev/null
before=$(generation deployment/api)
configsync put /later 1 &>/dev/null
configsync compact "$(revision_of /later)" >/dev/null
set_pool 0
retry is deployment/api .metadata.generation $((before + 1))
stop sink && start_sink
says 1 'previous data was restored' delivered
restart_sink
says 1 'annotate configmap/api-env configsync/rejected-revision-' delivered
same "$(generation deployment/api) $(field configmap/api-env .data.POOL)" "$((before + 2)) 20"
kubectl annotate configmap/api-env configsync/rejected-revision- >/dev/null
retry is configmap/api-env .data.POOL 0
set_pool 20
recovered >/dev/null
passed 'a new process still falls back, and retries the rejected data only on request'

template() { field deployment/api .spec.template; }
rollouts() { field deployment/api '.metadata.annotations.deployment\.kubernetes\.io/revision'; }
before="$(rollouts) $(template)"
helm upgrade app app >/dev/null
manifest api | kubectl apply -f - &>/dev/null
manifest api | kubectl apply --server-side --force-conflicts --field-manager kustomize-controller -f - >/dev/null
background rival sh -c 'while sleep 0.3; do kubectl patch configmap/api-env --field-manager rival -p "{\"data\": {\"POOL\": \"7\"}}"; done'
reports "the field manager 'rival' keeps reverting"
stop rival
retry is configmap/api-env .data.POOL 20
recovered >/dev/null
same "$(rollouts) $(template)" "$before"
passed 'both apply modes, helm upgrade and drift cause no restart, and a competing writer is named'
