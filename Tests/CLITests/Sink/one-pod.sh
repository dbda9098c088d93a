#!/usr/bin/env bash
# tier: slow
# needs: control-plane helm namespaces newest-etcd
# The one-pod preset installs under Pod Security `restricted` and a quota, survives the loss of its volume, and grows.
[ -n "${HAS_NETWORK:-}" ] || HAS_NETWORK=1 exec unshare -rnmp --kill-child --mount-proc bash "$0" "$@"
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
# shellcheck source=Tests/CLITests/Sink/lab.sh
source "${0%/*}/lab.sh"

create_network
# shellcheck disable=SC2119  # The API server gets an etcd.
start_control_plane >/dev/null
kubectl create quota all --hard requests.cpu=8,requests.memory=8Gi >/dev/null
kubectl create secret generic keys --from-file "$key" >/dev/null
create_git_volume
ship() { (cd repository && commit && git push -q "$work/$(volume_of git)" main); }
mkdir repository/production
(cd repository && seal production/database.yaml password hunter2)
set_pool 10
deploy api
cat >values.yaml <<'END'
image: {tag: current}
auth: {permissions: {enabled: true}}
run:
  existingSecret: keys
  extraVolumes: [{name: git, persistentVolumeClaim: {claimName: git}}]
  extraVolumeMounts: [{name: git, mountPath: /git, readOnly: true}]
sink: {extraArgs: [--repair-interval=2s]}
sinks:
  - name: api
    namespace: acme
    objects:
      - {configMap: api-env, env: {prefix: /production/api/, allowEmpty: true}}
      - {secret: api-database, indirect: true, env: {prefix: /production/database/, allowEmpty: true}}
    restart: [deployment/api]
END
helm install configsync "$chart" -f "$chart/presets/one-pod.yaml" -f values.yaml >helm.log \
  --set='run.config.sources[0].'{name=acme,url=file:///git,interval=2s,'secrets.keyFiles[0]=/etc/configsync/secrets/acme.key'}
use_root_certificate
members=$CONFIGSYNC_ENDPOINTS
CONFIGSYNC_ENDPOINTS=${members%%,*}
recovered >/dev/null
same "$(kubectl get pods -l app.kubernetes.io/name=configsync --field-selector status.phase=Running -o name)" pod/configsync-0
is secret/api-database .data.PASSWORD aHVudGVyMg==
echo 'rollout: {folders: ["/production/*/"], steps: [{percent: 10, bake: 20s}]}' >>repository/configsync.yaml && ship
recovered >/dev/null
passed 'one helm install delivers a commit'

# Git is down at first, so the sink sees an empty store. An upgrade must not have disabled the bootstrap.
helm upgrade configsync "$chart" --reuse-values >>helm.log
configsync put /manual 1 >/dev/null
before=$(versions configmap/api-env secret/api-database deployment/api)
mv "$(volume_of git)"/HEAD{,.away}
kubectl delete --wait=false pvc/data-configsync-0 >/dev/null
kubectl delete pod/configsync-0 >/dev/null
# The empty member admits only root until the roles Job has run again.
retry says 0 'is disabled' configsync auth status
kubectl delete job -l app.kubernetes.io/component=roles >/dev/null
helm upgrade configsync "$chart" --reuse-values >>helm.log
reports 'is not a Git repository'
mv "$(volume_of git)"/HEAD{.away,}
recovered >/dev/null
says 1 '' configsync get /manual
same "$(versions configmap/api-env secret/api-database deployment/api)" "$before"
passed 'after the loss of the volume, Git rebuilds the keys, and nothing is written or restarted'

configsync put /manual 2 >/dev/null
helm upgrade configsync "$chart" --reuse-values >>helm.log \
  --set onePod=false,replicaCount=3,pdb.create=true,disasterRecovery.enabled=true
CONFIGSYNC_ENDPOINTS=$members
retry says 0 'Healthy: 3 of 3' configsync check
has /manual 2
recovered >/dev/null
same "$(versions configmap/api-env secret/api-database deployment/api)" "$before"
sed -i /^rollout/d repository/configsync.yaml && ship
set_pool 20
recovered >/dev/null
grep -qx 'pool 20' api-*.log
passed 'the preset grows to three members'

kubectl create job backup --from cronjob/configsync-backup >/dev/null
retry says 0 'configsync-backup-2' configsync status
passed 'a backup is admitted under the quota, and recorded'
