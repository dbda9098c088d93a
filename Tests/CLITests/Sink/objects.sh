#!/usr/bin/env bash
# tier: slow
# needs: control-plane helm namespaces newest-etcd
# The sink's objects get exactly the keys, and whatever can't be written changes none of them.
[ -n "${HAS_NETWORK:-}" ] || HAS_NETWORK=1 exec unshare -rnmp --kill-child --mount-proc bash "$0" "$@"
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
# shellcheck source=Tests/CLITests/Sink/lab.sh
source "${0%/*}/lab.sh"

start_lab
kubectl create configmap api-env --from-literal OLD=kept >/dev/null
kubectl label configmap/api-env team=shop >/dev/null
cat >repository/production/api.yaml <<'END'
pool: 10
version: "1.10"
empty: ""
odd: "\uFEFF\u0085\u2028\x7f \U0001F600 e\u0301 </a>\r\n"
gone: soon
END
echo 'size: 1' >repository/production/web.yaml
printf '\x00\xff\n' >logo
configsync put /blobs/logo - <logo >/dev/null
configsync put /blobs/large x >/dev/null
ship
configure_sinks <<'END'
sinks:
  - name: api
    namespace: acme
    objects:
      - {configMap: api-env, env: {prefix: /production/api/}}
      - {configMap: api-files, files: {logo: {key: /blobs/logo}, large: {key: /blobs/large}}}
  - {name: web, namespace: acme, objects: [{secret: web-env, env: {prefix: /production/web/}}]}
END
before=$(versions configmap/api-env)
start_sink
reports 'kubectl -n acme annotate --overwrite configmap/api-env configsync/sink=api'
same "$(versions configmap/api-env)" "$before"
says 1 NotFound kubectl get configmap/api-files
kubectl annotate configmap/api-env configsync/sink=api >/dev/null
recovered /production/ --at-least 2 >/dev/null
is configmap/api-env .metadata.labels.team shop
kubectl delete configmap/api-files >/dev/null
retry is configmap/api-files .data.large x
passed 'an object is untouched until it is adopted, and a deleted one returns'

data() { kubectl get configmap/api-env -o json | jq -acS "$1"; }
same "$(data .data)" '{"EMPTY":"","GONE":"soon","ODD":"\ufeff\u0085\u2028\u007f \ud83d\ude00 e\u0301 </a>\r\n","POOL":"10","VERSION":"1.10"}'
field configmap/api-files .binaryData.logo | base64 -d | cmp - logo
ends sink 0 TERM
kubectl patch configmap/api-env --field-manager kubectl-edit -p '{"data": {"GONE": "edited"}}' >/dev/null
sed -i /gone/d repository/production/api.yaml && ship
retry says 1 '' configsync get /production/api/gone
start_sink
delivered /production/ --at-least 2 >/dev/null
same "$(data '.data | keys')" '["EMPTY","ODD","POOL","VERSION"]'
passed 'values arrive exactly, and a removed key disappears even after an edit'

before=$(versions configmaps)
head -c 1048574 /dev/zero | tr '\0' a >large
configsync put /blobs/large - <large >/dev/null
set_pool 20
says 1 '1048577 bytes' delivered /production/api/
same "$(versions configmaps)" "$before"
head -c 1048573 large | configsync put /blobs/large - >/dev/null
retry is configmap/api-env .data.POOL 20
configsync put /blobs/large y >/dev/null
retry is configmap/api-files .data.large y
passed 'one byte too many in the second object leaves both unchanged'

before=$(versions configmaps)
(cd repository && seal production/api.yaml token hunter2-canary && seal production/web.yaml token hunter2-canary && commit)
says 1 '/production/api/token: it is a secret' delivered /production/api/
delivered /production/web/ >/dev/null
encoded=$(printf hunter2-canary | base64)
is secret/web-env .data.TOKEN "$encoded"
same "$(versions configmaps)" "$before"
kubectl create -f - >/dev/null <<'END'
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: quotes}
spec:
  matchConstraints: {resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [UPDATE], resources: [secrets]}]}
  validations: [{expression: "false", messageExpression: "'not ' + object.data.TOKEN"}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: quotes}
spec: {policyName: quotes, validationActions: [Deny]}
END
retry says 1 "$encoded" kubectl label secret/web-env a=b --dry-run=server
sed -i 's/size: 1/size: 2/' repository/production/web.yaml && ship
says 1 'admission policy' delivered /production/web/
{ kubectl get configmaps -o json && field secret/web-env .metadata && configsync get --prefix /.configsync/; } >visible
says 1 '' grep -F -e hunter2-canary -e "$encoded" visible sink.log
kubectl delete validatingadmissionpolicybinding/quotes >/dev/null
set_pool 20
recovered >/dev/null
passed 'a secret appears in no ConfigMap, annotation, log or record'

before=$(versions configmaps)
kubectl patch role/configsync-sink:acme --type json -p '[{"op": "replace", "path": "/rules/0/verbs", "value": ["get"]},
  {"op": "add", "path": "/rules/-", "value": {"apiGroups": [""], "resources": ["configmaps"], "resourceNames": ["api-env"], "verbs": ["patch"]}}]' >/dev/null
retry says 1 no kubectl auth can-i patch configmap/api-files --as system:serviceaccount:acme:configsync-sink
echo 'size: 3' >repository/production/web.yaml
set_pool 30
reports "can't patch configmap/api-files"
delivered /production/web/ >/dev/null
is secret/web-env .data.SIZE Mw==
same "$(versions configmaps)" "$before"
passed "one sink's missing permission changes no object and shows in status, and another sink continues"

# A new service account has another UID, which invalidates the old token.
kubectl delete serviceaccount/configsync-sink >/dev/null
stop apiserver
set_pool 40
reports "can't reach the Kubernetes API server"
start_api_server
reports 'token is invalid'
cp values.yaml same.yaml
configure_sinks <same.yaml
recovered >/dev/null
is configmap/api-env .data.POOL 40
passed 'the sink catches up after an API server outage and a token rotation'
