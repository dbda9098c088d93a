# The names are those of Bitnami's chart for etcd where they mean the same. An unknown name is an error.
fullnameOverride: ""
clusterDomain: cluster.local

image:
  # The registry to which you have pushed the image of `make image`.
  registry: localhost
  repository: configsync
  # Default: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# 1, 3 or 5. The first install founds the cluster, and the number can't change afterwards.
replicaCount: 3
initialClusterToken: configsync
# With `existing`, members with empty volumes never bootstrap a cluster, even if all volumes are lost.
initialClusterState: new
logLevel: info
autoCompactionMode: periodic
# How long old values are kept; 0 keeps them all. The audit trail of commits is always kept.
autoCompactionRetention: 720h

# Both ports always use mutual TLS. Each secret has ca.crt, tls.crt and tls.key, as cert-manager writes them.
# Name all four, or none: then the chart makes them, and keeps them through upgrades.
auth:
  # The members' certificate for each other, from an authority of its own.
  peer: {existingSecret: ""}
  # The members' certificate for clients, and the clients' authority.
  client: {existingSecret: ""}
  # The certificates of two clients. A certificate's CN is its user.
  root: {existingSecret: ""}
  reconciler: {existingSecret: ""}

# A secret with encryption.yaml and the master keys that it names. Without it the cluster takes no secrets.
encryption: {existingSecret: ""}

persistence:
  # Default: the cluster's default class.
  storageClass: ""
  accessModes: [ReadWriteOnce]
  size: 8Gi

service:
  type: ClusterIP
  annotations: {}

pdb:
  create: true
  maxUnavailable: 1

resources:
  requests: {cpu: 250m, memory: 512Mi}
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
containerSecurityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
# With `hard`, two members never share a node.
podAntiAffinityPreset: soft
podAnnotations: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""
# Further settings of the members, like {name: CONFIGSYNC_QUOTA_BACKEND_BYTES, value: "4294967296"}.
extraEnvVars: []

disasterRecovery:
  enabled: true
  cronjob:
    schedule: "17 */6 * * *"
    # The number of backups to keep.
    snapshotHistoryLimit: 8
  pvc:
    existingClaim: ""
    storageClassName: ""
    accessModes: [ReadWriteOnce]
    size: 24Gi

# Begins a new cluster with a backup of configsync or etcd. All members must be able to mount the claim.
# Switch it off once the cluster runs: else a member with a lost volume comes back with the backup's state.
startFromSnapshot:
  enabled: false
  existingClaim: ""
  snapshotFilename: ""

# `podMonitor` and `prometheusRule` need the Prometheus Operator, and labels that its Prometheus selects.
metrics:
  podMonitor: {enabled: false, interval: 10s, additionalLabels: {}}
  # The alerts of monitoring/alerts.yaml.
  prometheusRule: {enabled: false, additionalLabels: {}}
  # A ConfigMap with monitoring/dashboard.json, for Grafana's sidecar.
  dashboard: {enabled: false, labels: {grafana_dashboard: "1"}}

# The reconciler. It runs if `config` has sources.
run:
  replicaCount: 2
  # The daemon's file without its apiVersion, like {sources: [{name: default, url: "https://…"}]}.
  config: {}
  # A secret with tokens and keys. The file finds them below /etc/configsync/secrets/.
  existingSecret: ""
  resources:
    requests: {cpu: 100m, memory: 256Mi}
