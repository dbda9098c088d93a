#!/usr/bin/env bash
# tier: slow
# needs: control-plane glewlwyd helm namespaces newest-etcd traefik
# timed: readiness probes time out after 3 s
# One `helm install` of the production preset serves pods and people with only their tokens, and survives two restores.
[ -n "${HAS_NETWORK:-}" ] || HAS_NETWORK=1 exec unshare -rnmp --kill-child --mount-proc bash "$0" "$@"
# shellcheck source=Tests/CLITests/Console/sso.sh
source "${0%/*}/../Console/sso.sh"
# shellcheck source=Tests/CLITests/Install/kube-cluster.sh
source "$project/Tests/CLITests/Install/kube-cluster.sh"
create_network
issuer_host=10.77.0.1
# shellcheck source=Tests/CLITests/Console/glewlwyd.sh
source "$project/Tests/CLITests/Console/glewlwyd.sh"
# shellcheck disable=SC2119 # The API server gets an etcd of its own.
start_control_plane >/dev/null
start_proxy
background git "$(git --exec-path)/git-daemon" --listen=10.77.0.1 --export-all --base-path="$work"
unset CONFIGSYNC_ENDPOINTS
passed() { echo "ok: $* ($SECONDS s)"; }
release() { helm upgrade --install configsync "$chart" -f "$chart/presets/production.yaml" -f "$work/values.yaml" "$@" >>"$work/helm.log"; }
in_clone() { (cd "$work/repository" && "$@"); }
set_pool() { sed -i "s/^pool:.*/pool: $1/" "$work/repository/production/api.yaml" && in_clone commit; }
is_healthy() { says 0 'Healthy: 3 of 3' as_member check; }
has_granted() { kubectl wait --for condition=complete job -l app.kubernetes.io/component=roles --timeout 5s; }

# Traefik watches all of its kinds, and needs no schemas.
define_traefik_kinds() {
  local kind
  for kind in IngressRoute{,TCP,UDP} Middleware{,TCP} ServersTransport{,TCP} TLS{Option,Store} TraefikService; do
    jq -n --arg kind "$kind" --arg plural "${kind,,}s" '{
      apiVersion: "apiextensions.k8s.io/v1", kind: "CustomResourceDefinition", metadata: {name: ($plural + ".traefik.io")},
      spec: {group: "traefik.io", scope: "Namespaced", names: {kind: $kind, plural: $plural}, versions: [{name: "v1alpha1",
        served: true, storage: true, schema: {openAPIV3Schema: {type: "object", "x-kubernetes-preserve-unknown-fields": true}}}]}}'
  done | kubectl create -f -
  kubectl wait --for condition=established crd --all
}

mkdir repository/production
echo 'pool: 1' >repository/production/api.yaml
in_clone seal production/api.yaml password hunter2
in_clone seal production/billing.yaml password other-secret
cat >repository/access.yaml <<'END'
apiVersion: configsync/v1
roles:
  api: [{prefix: /production/api/, as: service}]
  payments: [{prefix: /production/, as: team}]
bindings:
  - {role: api, identities: ["k8s:system:serviceaccount:shop:api"]}
  - {role: payments, groups: ["oidc:payments"]}
END
in_clone commit
echo unused >token
cat >values.yaml <<'END'
image: {tag: current}
run:
  config:
    sources: [{name: acme, url: "git://10.77.0.1/repository", interval: 2s}]
END
kubectl create secret generic git --from-file token --from-file "sealing.key=$key" >/dev/null
# FORMER=BINARY is release FROM. Its preset must upgrade with the same values.
if [ -n "${FORMER:-}" ] && git -C "$project" cat-file -e "$FROM:Packaging/helm/configsync/presets/production.yaml"; then
  git -C "$project" archive "$FROM" Packaging/helm | tar -x
  chart=Packaging/helm/configsync release --set image.tag=former
  settle
  retry is_healthy
  passed "the preset of $FROM is healthy"
fi
release
grep -q 'CONFIGSYNC_RELAYS=https://configsync-relay.acme.svc:2391' helm.log
settle
retry is_healthy
says 0 'authentication is enabled' as_member auth status
prints_exactly hunter2 as_member get /production/api/password
passed 'one helm install gives a healthy cluster with permissions'

# The service's pods get the CA with the command of the notes.
create_namespace shop >/dev/null
kubectl -n shop create serviceaccount api >/dev/null
eval "$(grep -m 1 'create configmap' helm.log | sed s/NAMESPACE/shop/)" >/dev/null
kubectl -n shop create -f "$project/Tests/CLITests/Install/token-pod.yaml" >/dev/null
in_service() { kubectl -n shop exec "$(kubectl -n shop get pods -o 'jsonpath={.items[0].metadata.name}')" -- "$@"; }
serves() { same "$(cat "$work"/api-*.log | grep '^pool' | tail -n 1)" "pool $1 hunter2"; }
retry serves 1
says 1 permission in_service configsync get /production/billing/password
# shellcheck disable=SC2016 # The pod's shell expands it.
from_library() { in_service sh -c 'curl -sS --cacert $CONFIGSYNC_CACERT -H "Authorization: Bearer $(cat $CONFIGSYNC_TOKEN_FILE)" "$0"' "$@"; }
says 0 hunter2 from_library https://configsync-relay.acme.svc:2391/config/v1/production/api/
echo 'rollout: {folders: ["/production/*/"], steps: [{percent: 100, bake: 1h}]}' >>repository/configsync.yaml
in_clone commit
retry says 0 "$(in_clone git rev-parse --short=9 HEAD)" as_member status
set_pool 2
retry serves 2
prints_exactly 1 as_member get /production/api/pool
says 0 skipped as_member rollout approve "$(in_clone git rev-parse HEAD)" --skip --reason test
sed -i /^rollout/d repository/configsync.yaml
in_clone commit
retry prints_exactly 2 as_member get /production/api/pool
passed "a pod with only its token reads its secret, can't read another team's, and is a canary"

kubectl create secret generic oidc --from-file issuer.crt >/dev/null
kubectl create secret generic console --from-file token >/dev/null
define_traefik_kinds >/dev/null
cat >>values.yaml <<END
externalHosts: [config.example.com]
console:
  existingSecret: console
  ingress: {enabled: true, hostname: config.example.com, tls: false, serversTransport: true}
auth:
  oidc:
    existingSecret: oidc
    issuers:
      - {name: oidc, url: "$issuer", clientId: console, cliClientId: cli, usernameClaim: email, groupsClaim: groups, caFile: /etc/configsync/oidc/issuer.crt}
END
as_member auth init --admin manual >/dev/null
release --set 'auth.permissions.administrators={group:oidc:payments}'
settle
retry has_granted
start_proxy acme configsync 2379
field configmap/configsync-ca '.data.ca\.crt' >ca.crt
# As on a laptop, the pods' names don't resolve.
printf '%s\n' '127.0.0.1 config.example.com' >hosts
# shellcheck disable=SC2016 # The inner shell expands it.
printf '#!/bin/sh\nexec unshare -m sh -c %q sh "$@"\n' "mount --bind /dev/null /etc/resolv.conf; mount --bind $work/hosts /etc/hosts; exec $program"' "$@"' >laptop
sed -i '1s/sh/bash/' laptop
chmod +x laptop
program=$work/laptop
says 0 prod configsync context add prod --endpoints https://config.example.com:2379 --cacert "$work/ca.crt" --use
retry configsync endpoint status
log_in() {
  start_login --device --oidc-ca-file issuer.crt
  says 0 deviceComplete approve "$page"
  ends login 0
}
log_in
retry says 0 '3 of 3 members healthy' configsync status
says 0 'not checked: the reads and data of' configsync check
has /production/billing/password other-secret
passed 'a person signs in, and reaches the cluster through one address'

background traefik traefik --global.checknewversion=false --global.sendanonymoususage=false \
  --entrypoints.web.address=127.0.0.1:8000 --providers.kubernetesingress --providers.kubernetescrd
retry says 0 'Use single sign-on' curl -sS -H 'Host: config.example.com' http://127.0.0.1:8000/console/v1/session
says 1 '' grep "can't show branches" configsync-0.log
prints_exactly token kubectl exec configsync-0 -- ls /etc/configsync/secrets
stop traefik
passed 'Traefik verifies the console, whose members have no sealing key'

kubectl create job backup --from cronjob/configsync-backup >/dev/null
retry is job/backup .status.succeeded 1
says 0 'the latest snapshot is' "$chart/backups.sh" copy snapshots
says 0 'configsync-client-ca configsync-peer-ca configsync-encryption console git oidc in' "$chart/backups.sh" save-keys keys.yaml
snapshot=$(echo "$work"/snapshots/*.snapshot)

# The snapshot lacks two commits, the emergency rollback of the second, and the administrator's removal.
set_pool 3
retry serves 3
set_pool 4
retry serves 4
says 0 '' in_clone configsync rollback HEAD --emergency --reason 'Too many connections' --yes
retry serves 3
release
retry has_granted
has /production/billing/password '(sealed)'
says 0 root as_member auth user show manual
passed 'the Job removes only the roles that it has granted'

# The snapshot is checked while the cluster still has its quorum.
release --set startFromSnapshot.enabled=true
says 1 'set a new initialClusterToken' "$chart/backups.sh" restore "$snapshot"
release --set startFromSnapshot.enabled=true --set initialClusterToken=cancelled
says 1 'kubectl delete pod configsync-2' "$chart/backups.sh" restore values.yaml
retry prints_exactly 3 as_member get /production/api/pool
release
kubectl delete pod configsync-2 --wait=false >/dev/null
settle
passed 'a failed restore stops only one member, and can be cancelled'

others() { uids -l 'app.kubernetes.io/component in (run,relay)'; }
before=$(others)
lose '0 1 2'
says 1 'first upgrade the release' "$chart/backups.sh" restore "$snapshot"
echo 'initialClusterToken: restored' >>values.yaml
release --set startFromSnapshot.enabled=true
says 0 'The members are starting' "$chart/backups.sh" restore "$snapshot"
says 1 'set a new initialClusterToken' "$chart/backups.sh" restore "$snapshot"
release
settle
retry has_granted
retry says 1 'lacks an emergency rollback' as_member check
says 1 "permissions are the snapshot's" as_member check
retry says 0 'admits no new caller' curl -sS --cacert ca.crt -H 'Authorization: Bearer new' https://configsync-relay.acme.svc:2391/config/v1/production/api/
retry says 1 "run 'configsync login --context prod'" configsync get /production/billing/password
log_in
retry has /production/billing/password '(sealed)'
says 0 "permissions are the snapshot's" as_member resume --reason restored
retry prints_exactly 3 as_member get /production/api/pool
retry says 1 'emergency rollback' as_member status
same "$(others)" "$before"
same "$(cat api-*.log | awk '/^pool/ { print $2 }' | uniq | xargs)" '1 2 3 4 3'
passed 'after the loss of all volumes, no service has gone back, and the emergency rollback holds'

kubectl delete -n shop deployment/api >/dev/null
helm uninstall configsync >>helm.log
create_namespace other >/dev/null
kubectl config set-context --current --namespace other >/dev/null
kubectl create -f keys.yaml >/dev/null
release --set startFromSnapshot.enabled=true
says 0 'The members are starting' "$chart/backups.sh" restore "$snapshot"
release
settle
prints_exactly hunter2 as_member get /production/api/password
is configmap/configsync-ca '.data.ca\.crt' "$(<ca.crt)"
says 0 resumed as_member resume --reason restored
retry prints_exactly 4 as_member get /production/api/pool
passed 'the copied snapshot and the saved keys restore the cluster in another namespace'
