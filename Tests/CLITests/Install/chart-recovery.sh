#!/usr/bin/env bash
# tier: slow
# needs: control-plane helm namespaces newest-etcd
# timed: readiness probes time out after 3 s
# No recovery of a release goes wrong silently: not a rollback after a total loss, a rebuild from Git, or a restore of the wrong file.
[ -n "${HAS_NETWORK:-}" ] || HAS_NETWORK=1 exec unshare -rnmp --kill-child --mount-proc bash "$0" "$@"
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
# shellcheck source=Tests/CLITests/Install/kube-cluster.sh
source "${0%/*}/kube-cluster.sh"
create_network
passed() { echo "ok: $* ($SECONDS s)"; }
release() { helm upgrade --install configsync "$chart" -f "$chart/presets/production.yaml" -f ~/values.yaml "$@" >>helm.log; }
in_clone() { (cd "$work/repository" && "$@"); }
may_bootstrap() { kubectl get configmaps -o json | jq -r 'any(.items[]; .data.CONFIGSYNC_INITIAL_CLUSTER_STATE == "new")'; }
is_live() { retry prints_exactly "$2" as_member get "/production/api/$1"; }

# Two other clusters: one differs from the release only in its source's name, and the other only in its master key.
mkdir repository/production
echo 'pool: 1' >repository/production/api.yaml
in_clone commit
for source in staging acme; do
  serve
  in_clone apply --source $source >/dev/null
  says 0 saved configsync snapshot save $source.snapshot
  stop server
  rm -r data
  in_clone seal production/api.yaml password hunter2
  in_clone commit
done
unset CONFIGSYNC_ENDPOINTS

# shellcheck disable=SC2119 # The API server gets an etcd of its own.
start_control_plane >/dev/null
# shellcheck disable=SC2119 # It needs no further route.
start_proxy
background git "$(git --exec-path)/git-daemon" --listen=10.77.0.1 --export-all --base-path="$work"
create_namespace configsync >/dev/null
kubectl config set-context --current --namespace configsync >/dev/null
kubectl create secret generic git --from-literal token=unused --from-file "sealing.key=$key" >/dev/null
echo 'rollout: {folders: ["/production/*/"], withoutConsumers: hold, steps: [{percent: 100, bake: 1h}]}' >>repository/configsync.yaml
in_clone commit
cat >~/values.yaml <<'END'
image: {tag: current}
relay: {replicaCount: 1}
run:
  replicaCount: 1
  config:
    sources: [{name: acme, url: "git://10.77.0.1/repository", interval: 2s}]
END

# An install that times out leaves the bootstrap to the next upgrade.
says 1 '' release --set 'extraArgs={--unknown}' --timeout 20s
prints_exactly true may_bootstrap
kubectl delete statefulset configsync --cascade=foreground >/dev/null
release
prints_exactly false may_bootstrap
is_live password hunter2
passed 'the members may bootstrap only until they run'

sed -i 's/^pool:.*/pool: 5000/' repository/production/api.yaml
in_clone commit
retry as_member rollout abort "$(in_clone git rev-parse HEAD)" --reason 'Too many connections'
retry says 1 'Too many connections' as_member status

# Flux's drift correction applies the same manifest as a rollback.
says 1 '' grep 'CLUSTER_STATE: new' <(helm get manifest configsync --revision 2)
release
lose '0 1 2'
helm rollback configsync 2 >>helm.log
prints_exactly false may_bootstrap
lose '' '0 1 2'
for n in 0 1 2; do logs configsync-$n 'is running with data'; done
passed 'after the loss of all volumes, a rollback bootstraps no cluster'

others() { uids -l 'app.kubernetes.io/component in (run,relay)'; }
before=$(others)
CHART=$chart bash -e >>helm.log <(awk '/^## / { found = /Rebuild from Git/ } /^```/ { is_text = /text/; next } found && is_text' \
  "$project/Documentation/operate/recovery.md")
is_live password hunter2
# The rollout's record is gone, and a commit that an operator has rejected is no problem of the cluster.
retry says 0 'root rejected commit' as_member status
is_live pool 1
same "$(others)" "$before"
prints_exactly false may_bootstrap
settle
passed "the manual's rebuild keeps an aborted commit out"

kubectl create job backup --from cronjob/configsync-backup >/dev/null
retry is job/backup .status.succeeded 1
says 0 Z.configsync.snapshot "$chart/backups.sh" copy snapshots
release --set startFromSnapshot.enabled=true,initialClusterToken=restored
says 1 'its sources are staging, but the release'\''s are acme' "$chart/backups.sh" restore staging.snapshot
saved=(snapshots/*.snapshot) && foreign=$(basename "${saved[0]}" .configsync.snapshot).staging.snapshot && cp staging.snapshot "$foreign"
says 1 "saved in the namespace 'staging'" "$chart/backups.sh" restore "$foreign"
says 1 "master key can't decrypt" "$chart/backups.sh" restore acme.snapshot
is_live password hunter2
for n in 0 1 2; do prints_exactly member ls "$(volume_of data-configsync-$n)"; done
passed "another cluster's snapshot changes nothing"

says 0 'The members are starting' "$chart/backups.sh" restore snapshots/*.snapshot
retry says 1 "permissions are the snapshot's" as_member check
is_live password hunter2
release --set startFromSnapshot.enabled=true,initialClusterToken=forced
says 0 'The members are starting' "$chart/backups.sh" restore --force staging.snapshot
retry prints_exactly staging as_member source list
passed "the release's own snapshot is restored, and so is another with --force"
