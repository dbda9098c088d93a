#!/usr/bin/env bash
# tier: slow
# needs: control-plane helm namespaces newest-etcd
# timed: readiness probes time out after 3 s
# The chart's life cycle under a real API server, controllers, Helm and CoreDNS, with kube_node.py as the node. A commit
# must go live after each step. FORMER=BINARY is the image of the release to upgrade from.
[ -n "${HAS_NETWORK:-}" ] || HAS_NETWORK=1 exec unshare -rnmp --kill-child --mount-proc bash "$0" "$@"
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
# shellcheck source=Tests/CLITests/Install/kube-cluster.sh
source "${0%/*}/kube-cluster.sh"

release() { helm upgrade --install configsync "$chart" -f values.yaml --timeout "${PATIENCE:-240}s" "$@" >>helm.log; }
ids() { configsync member list -o json | jq -r '[.members[] | select(.isLearner | not) | .id] | sort | join(" ")'; }
has_voters() { same "$(ids | wc -w)" "$1" && configsync check; }

# Ends a step: all pods are ready, a new commit goes live, and the writes of the earlier steps are still there.
step=0 began=0
passed() { # MEMBERS DESCRIPTION
  retry has_voters "$1"
  settle
  step=$((step + 1))
  (cd repository && echo "step: $step" >api.yaml && commit && git push -q "$work/$(volume_of git)" main)
  retry has /acme/api/step $step
  retry configsync put /steps/$step "$2"
  same "$(configsync get --prefix /steps/ --keys-only | grep -c .)" $step
  echo "ok: $2 ($((SECONDS - began)) s)"
  began=$SECONDS
}

create_network
# The API server's own store is configsync, too.
serve_plain
start_control_plane "$CONFIGSYNC_ENDPOINTS" >/dev/null
says 0 initial-events-end kubectl get --raw \
  '/api/v1/namespaces?watch=1&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true&timeoutSeconds=5'
create_git_volume
(cd repository && echo 'prefix: /acme' >>configsync.yaml && commit && git push -q "$work/$(volume_of git)" main)
cat >values.yaml <<'END'
image: {tag: current}
auth: {insecure: true}
run:
  config: {sources: [{name: acme, url: "file:///git", interval: 2s}]}
  extraVolumes: [{name: git, persistentVolumeClaim: {claimName: git}}]
  extraVolumeMounts: [{name: git, mountPath: /git, readOnly: true}]
END

began=$SECONDS
release
is configmap/configsync .data.CONFIGSYNC_INITIAL_CLUSTER_STATE existing
use_root_certificate
retry configsync auth init --source acme --prefix /acme/ --admin root --reconciler reconciler
retry configsync auth enable
passed 3 'install, with TLS and authentication'

before=$(ids)
kubectl rollout restart statefulset/configsync >/dev/null
settle
same "$(ids)" "$before"
passed 3 'rolling restart'

# A reconciler that can't read its repository never becomes ready, so it replaces no working one.
release --set-json 'run.config.sources=[{"name": "acme", "url": "file:///missing"}]'
# The pattern is expanded at each attempt, since the new pod has no log yet.
retry sh -c 'grep -q missing configsync-run-*.log'
says 1 'timed out' kubectl rollout status deployment/configsync-run --timeout 12s
is deployment/configsync-run .status.readyReplicas 2
release
passed 3 'a broken reconciler is not rolled out'

lose 0 '1 2'
logs configsync-0 'promoted to a voting member'
passed 3 'one lost volume, while all pods restart'
after=$(ids)
[ "$after" != "$before" ]

release --set replicaCount=5
passed 5 'scaling from 3 to 5'

lose '1 4'
for n in 1 4; do logs configsync-$n 'promoted to a voting member'; done
passed 5 'two lost volumes of five'

release
passed 3 'scaling from 5 to 3'
says 1 'delete pvc data-configsync-3' release --set replicaCount=5

kubectl create job backup --from cronjob/configsync-backup >/dev/null
retry is job/backup .status.succeeded 1
snapshot=$(basename "$(volume_of configsync-backup)"/*.snapshot)
lose '0 1'
for n in 0 1; do logs configsync-$n 'the membership change failed'; done
lose 2 '0 1'
for n in 0 1 2; do logs configsync-$n 'is running with data'; done
says 2 '' configsync get /steps/1
echo 'ok: without a quorum of volumes, or without any, no cluster is bootstrapped'

helm uninstall configsync >>helm.log
kubectl delete pvc -l app.kubernetes.io/instance=configsync,app.kubernetes.io/component=member >/dev/null
echo 'initialClusterToken: restored' >>values.yaml
release --set "startFromSnapshot.enabled=true,startFromSnapshot.existingClaim=configsync-backup,startFromSnapshot.snapshotFilename=$snapshot"
retry configsync resume --source acme --reason restored
passed 3 'backup and restore, with the same certificates'
release
passed 3 'disabling startFromSnapshot'

# The released chart can't mount the repository, so it runs without a reconciler.
helm uninstall configsync >>helm.log
kubectl delete pvc -l app.kubernetes.io/instance=configsync,app.kubernetes.io/component=member >/dev/null
# The keys survive an uninstall, and the released chart can't adopt them.
kubectl delete secret configsync-{client,peer}{,-ca} configsync-{root,reconciler} >/dev/null
git -C "$project" archive "${FROM:-575fcd63}" Packaging/helm | tar -x
helm install configsync Packaging/helm/configsync --set image.tag=former,initialClusterToken=restored >>helm.log
retry is statefulset/configsync .status.readyReplicas 3
use_root_certificate
retry configsync put /steps/1 former
step=1 before=$(ids)
release
is configmap/configsync .data.CONFIGSYNC_INITIAL_CLUSTER_STATE existing
passed 3 "upgrade from the chart of ${FROM:-575fcd63}"
same "$(ids)" "$before"
says 1 '' grep 'grace period' node.log
