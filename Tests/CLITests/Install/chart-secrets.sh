#!/usr/bin/env bash
# tier: slow
# needs: control-plane helm namespaces newest-etcd python:kubernetes
# timed: readiness probes time out after 3 s
# No sync, upgrade or lost Secret replaces a key: under Argo CD's order, with Helm, and with the plain manifests.
# FORMER=BINARY is the image of release 0.14.0.
[ -n "${HAS_NETWORK:-}" ] || HAS_NETWORK=1 exec unshare -rnmp --kill-child --mount-proc bash "$0" "$@"
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
# shellcheck source=Tests/CLITests/Install/kube-cluster.sh
source "${0%/*}/kube-cluster.sh"
create_network
# shellcheck disable=SC2119 # The API server gets an etcd of its own.
start_control_plane >/dev/null
# shellcheck disable=SC2119 # It needs no further route.
start_proxy
background git "$(git --exec-path)/git-daemon" --listen=10.77.0.1 --export-all --base-path="$work"
mkdir repository/production
(cd repository && seal production/api.yaml password hunter2 && commit)
git -C "$project" archive f6447311 Packaging/helm | tar -x
released=$work/Packaging/helm/configsync

passed() { echo "ok: $* ($SECONDS s)"; }
keys() { kubectl get secrets -o json | jq -c '.items[] | select(.data | has("tls.key") or has("master.key")) | [.metadata.name, .data]' | sort; }
keeps() { prints_nothing comm -23 <(echo "$1") <(keys); }
sync_chart() { helm template configsync "$1" -n "$namespace" -f values.yaml "${@:2}" >all.yaml && "$(python_of kubernetes)" "$project/Tests/CLITests/Install/argo_sync.py" all.yaml; }
works() {
  settle
  retry says 0 Healthy as_member check
  prints_exactly hunter2 as_member get /production/api/password
  retry is secret/api .data.PASSWORD aHVudGVyMg==
}
move_to() { # NAMESPACE
  kubectl delete statefulsets,deployments --all >/dev/null
  namespace=$1
  rm -f applied.txt
  create_namespace "$1" >/dev/null
  kubectl config set-context --current --namespace "$1" >/dev/null
  kubectl create secret generic git --from-literal token=unused --from-file "sealing.key=$key" >/dev/null
  cat >values.yaml <<END
image: {tag: current}
encryption: {generate: true}
relay: {enabled: true, prefixes: [/production/], replicaCount: 1}
sinks: [{name: api, namespace: $1, fallback: true, restart: [], objects: [{secret: api, env: {prefix: /production/api/}}]}]
run:
  replicaCount: 1
  existingSecret: git
  config:
    sources: [{name: acme, url: "git://10.77.0.1/repository", secrets: {keyFiles: [/etc/configsync/secrets/sealing.key]}}]
END
}

move_to argo
preset=(-f "$chart/presets/production.yaml" -f values.yaml)
sync_chart "$chart" "${preset[@]}"
works
before=$(keys)
same "$(wc -l <<<"$before")" 9
sync_chart "$chart" "${preset[@]}"
same "$(keys)" "$before"
prints_nothing kubectl get secrets -l app.kubernetes.io/instance -o name
passed 'a second sync changes no key or certificate'

kubectl delete secret configsync-encryption >/dev/null
says 1 'has failed' sync_chart "$chart" "${preset[@]}"
grep -q 'could not decrypt the stored secrets' configsync-secrets-*.log
says 1 NotFound kubectl get secret configsync-encryption
passed 'a lost master key is not replaced'

move_to helm
helm install configsync "$released" -f values.yaml --set image.tag=former >>helm.log
works
before=$(keys)
says 1 auth.insecure=true helm upgrade configsync "$chart" --reuse-values
helm upgrade configsync "$chart" -f values.yaml --set auth.insecure=true >>helm.log
works
same "$(keys)" "$before"
# The released CA signs a certificate with a new name, and the Job enables permissions for the relay and the sink.
helm upgrade configsync "$chart" -f values.yaml --set 'externalHosts={10.77.9.9},auth.permissions.enabled=true' >>helm.log
retry says 0 'is enabled' as_member auth status
kubectl rollout restart statefulset/configsync deployment/configsync-{relay,sink} >/dev/null
works
keeps "$(grep -vE '^\["configsync-(client|relay)"' <<<"$before")"
says 0 10.77.9.9 openssl x509 -noout -ext subjectAltName -in <(field secret/configsync-client '.data.tls\.crt' | base64 -d)
passed 'an upgrade from 0.14.0 with Helm keeps every key, certificate and stored secret'

move_to pruned
sync_chart "$released" --set image.tag=former
works
before=$(keys)
sync_chart "$chart" --set auth.insecure=true
works
same "$(keys)" "$before"
passed 'so does an upgrade that prunes'

move_to configsync
sed 's,localhost/configsync:[0-9.]*,configsync:current,; s,https://git.example.com/acme/config.git,git://10.77.0.1/repository,' \
  "$project/Packaging/kubernetes.yaml" >plain.yaml
kubectl apply -f plain.yaml >/dev/null
retry says 0 'healthy' as_member member wait configsync-{0,1,2}
before=$(keys)
kubectl delete jobs --all >/dev/null
kubectl apply -f plain.yaml >/dev/null
retry kubectl wait --for condition=complete jobs --all --timeout 5s
same "$(keys)" "$before"
kubectl delete jobs --all >/dev/null
kubectl delete secret configsync-peer configsync-peer-ca >/dev/null
kubectl apply -f plain.yaml >/dev/null
retry sh -c 'grep -q "but the claim data-configsync-0 exists" configsync-secrets-*.log'
passed 'the plain manifests create their Secrets once'
