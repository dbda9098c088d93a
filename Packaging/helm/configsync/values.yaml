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

# 1, 3 or 5. Change it with `helm upgrade`, not with `kubectl scale`.
replicaCount: 3
# Runs the reconciler and the sink in the only member's pod, and starts an empty cluster if its volume is lost.
# presets/one-pod.yaml has the matching values.
onePod: false
# Identifies the cluster. Change it only to bootstrap another one.
initialClusterToken: configsync
# With `existing`, members with empty volumes never bootstrap a cluster, even if all volumes are lost. Helm switches to it
# once the cluster runs. With Argo CD or `helm template`, set it yourself.
initialClusterState: new
logLevel: info
autoCompactionMode: periodic
# How long old values are kept; 0 keeps them all. The audit trail of commits is always kept.
autoCompactionRetention: 720h

# Both ports always use mutual TLS. Each secret has ca.crt, tls.crt and tls.key, as cert-manager writes them.
# Set all four or none. With none, a Job creates them, and renews them during an upgrade in their last third.
auth:
  # The chart requires either `permissions.enabled` or this. It lets the members run without permissions, so that every client
  # with a certificate has full access. TLS stays enabled.
  insecure: false
  # Admits only the user root while authentication is disabled, as after the loss of all volumes. `permissions.enabled` implies it.
  required: false
  # A Job enables permissions, and gives the reconciler, relays and the sink their roles. The reconciler gets `root`, which
  # access.yaml requires. The Job removes a role that it has granted once these values omit it.
  permissions:
    enabled: false
    # Users with full access, such as oidc:ada@example.com, or groups, such as group:oidc:platform.
    administrators: []
    # Users or groups who may operate every source, read its secrets, and roll back without Git.
    onCall: []
  # With an issuer, members and relays also admit clients that have only its token.
  oidc:
    # Adds the issuer `k8s`, which trusts this Kubernetes cluster's service account tokens for these audiences.
    serviceAccountAudiences: []
    # As in the file of `server --oidc-config`, such as [{name: oidc, url: "https://…", clientId: …, cliClientId: …}].
    issuers: []
    # A secret with the issuers' client secrets and CAs. They are mounted in /etc/configsync/oidc/.
    existingSecret: ""
  # The members' certificate for each other, from a separate CA.
  peer: {existingSecret: ""}
  # The members' certificate for clients, and the clients' CA.
  client: {existingSecret: ""}
  # The certificates of two clients. A certificate's CN is its user.
  root: {existingSecret: ""}
  reconciler: {existingSecret: ""}
  # The relays' certificate, as a client and as the server of the Service NAME-relay. With `relay.enabled`, the chart
  # generates it if it generates the other four.
  relay: {existingSecret: ""}
  # The sink's client certificate. With `sinks`, the chart generates it if it generates the other four.
  sink: {existingSecret: ""}

# A secret with encryption.yaml and the master keys that it names. Without it, the cluster rejects secrets.
# With `generate`, a Job creates the Secret NAME-encryption with a random key, and keeps it across upgrades and uninstalls.
encryption: {existingSecret: "", generate: false}

# That Job is a hook of Helm and Argo CD. Disable `hook` if you apply the output of `helm template` with kubectl.
# The Job then starts together with the members, and its name ends with a hash of its settings.
secretsJob: {hook: true}
# Further host names and IP addresses for the chart's certificates of members and relays, such as a load balancer's.
externalHosts: []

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

# The members' resources, which also apply to the restore of `startFromSnapshot`.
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
# With `soft`, members prefer separate nodes. With `hard`, two members never share one.
podAntiAffinityPreset: soft
# The members' affinity. A `podAntiAffinity` here replaces the preset.
affinity: {}
# By default, members are spread across zones where possible. To require it, set
# [{maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: DoNotSchedule}]. The labelSelector is filled in.
# A member with a zonal volume stays in that volume's zone.
topologySpreadConstraints: []
nodeSelector: {}
tolerations: []
priorityClassName: ""

# The values from here to `sidecars` apply only to the members. `run`, `relay` and `disasterRecovery.cronjob` have their own.
# They are not evaluated as templates, so Vault Agent templates need no escaping.
serviceAccount:
  create: false
  # Default: the workload's name with `create`, and otherwise the namespace's default account.
  name: ""
  # For IRSA: {eks.amazonaws.com/role-arn: ARN}. EKS Pod Identity needs only the account's name.
  annotations: {}
  # Vault's Kubernetes login and agent injector need the token. EKS mounts its own.
  automountServiceAccountToken: false
# Bitnami's name for the same setting. Either one mounts the token.
automountServiceAccountToken: false
podLabels: {}
podAnnotations: {}
# Additional flags, such as --oidc-groups-claim=groups.
extraArgs: []
# Environment variables, such as {name: CONFIGSYNC_QUOTA_BACKEND_BYTES, value: "4294967296"}.
extraEnvVars: []
# The names of a ConfigMap and a Secret with environment variables. `envFrom` takes any number, in Kubernetes' format.
extraEnvVarsCM: ""
extraEnvVarsSecret: ""
envFrom: []
extraVolumes: []
extraVolumeMounts: []
# These run before the restore of `startFromSnapshot`. Like sidecars, they need their own securityContext.
initContainers: []
sidecars: []

# The web console, on port 2385 of every member. Until authentication is enabled, it requires a client certificate.
console:
  enabled: false
  # The URL that browsers use, and the base of the OIDC redirect URI. Default: the URL of the Ingress.
  url: ""
  # Serves HTTP instead of HTTPS with the members' certificate. Passwords and sessions then cross the pod network
  # unencrypted. Without it, an Ingress controller must use HTTPS; the chart configures that for ingress-nginx.
  insecure: false
  # A secret with the console's own Git tokens, with which it opens pull requests. Members mount it in /etc/configsync/secrets/,
  # so it needs the files that the sources' `credentials` and `run.config.pullRequests` name. Never add the sealing key.
  existingSecret: ""
  # A session exists on only one member. The chart enables sticky cookies for ingress-nginx and Traefik.
  # Other controllers need their own annotations.
  service:
    type: ClusterIP
    port: 2385
    annotations: {}
    sessionAffinity: ClientIP
    # Keeps the console reachable without a quorum, but also sends requests to members that are down.
    publishNotReadyAddresses: false
  ingress:
    enabled: false
    ingressClassName: ""
    hostname: ""
    annotations: {}
    tls: true
    # The Secret with the host's certificate. Default: HOSTNAME-tls.
    existingSecret: ""
    # For Traefik: creates the ServersTransport with which it verifies the members' certificate.
    serversTransport: false

disasterRecovery:
  enabled: true
  cronjob:
    schedule: "17 */6 * * *"
    # The number of backups to keep.
    snapshotHistoryLimit: 8
    # The cluster reports a problem if no backup succeeds for this long. It must be longer than the schedule's interval,
    # such as 170h for weekly backups.
    maxAge: 26h
    # Default: those of `run`, which also apply to the chart's other Jobs. A restore gets those of the members.
    resources: {}
    # `podLabels` and `podAnnotations` also apply to the chart's other Jobs.
    # As for the members. A regular sidecar would keep the job from completing: use an init container with
    # `restartPolicy: Always` (Kubernetes 1.29 or later).
    serviceAccount: {create: false, name: "", annotations: {}, automountServiceAccountToken: false}
    automountServiceAccountToken: false
    podLabels: {}
    podAnnotations: {}
    extraEnvVars: []
    extraEnvVarsCM: ""
    extraEnvVarsSecret: ""
    envFrom: []
    extraVolumes: []
    extraVolumeMounts: []
    initContainers: []
  pvc:
    # The chart's own claim, NAME-backup, is kept after you switch to another one, and after an uninstall.
    existingClaim: ""
    storageClassName: ""
    accessModes: [ReadWriteOnce]
    size: 24Gi
    # Mounts the claim once. If its class binds on first use, Argo CD and `helm --wait` would otherwise wait for the first backup.
    bindAtInstall: false

# Restores a configsync or etcd backup. Members wait until `backups.sh restore` gives them the file. Also change initialClusterToken.
# Disable it once the cluster runs: pods with an empty volume need the file, and scaling is refused.
startFromSnapshot:
  enabled: false
  # Instead, members with empty volumes can read the file from a claim that all of them can mount.
  existingClaim: ""
  snapshotFilename: ""

# `podMonitor` and `prometheusRule` need the Prometheus Operator, and labels that its Prometheus selects.
metrics:
  podMonitor:
    enabled: false
    interval: 10s
    additionalLabels: {}
    # For a reconciler with `run.config.tls`, such as {serverName: …, ca: {secret: …}}. By default its certificate is not
    # verified, because Prometheus connects to the pod's IP address.
    tlsConfig: {}
  # The alerts of monitoring/alerts.yaml.
  prometheusRule: {enabled: false, additionalLabels: {}}
  # A ConfigMap with monitoring/dashboard.json, for Grafana's sidecar.
  dashboard: {enabled: false, labels: {grafana_dashboard: "1"}}

# The reconciler. It runs if `config` has sources.
run:
  replicaCount: 2
  # The config file without its apiVersion, such as {sources: [{name: default, url: "https://…"}]}.
  # A source with `only` needs its own name, and the name in configsync.yaml as `secrets.repository`:
  #   {name: staging, url: "https://…", only: [/staging/], secrets: {repository: acme}}
  # If several sources of one repository share this cluster, all but one also need `access: ignore`.
  config: {}
  # Keys for each source that doesn't set them itself. Inside `secrets`, each key is a default of its own.
  sourceDefaults: {}
  # A secret with tokens and keys. They are mounted in /etc/configsync/secrets/.
  existingSecret: ""
  # A claim for the mirrors, and for what the reconciler remembers for a restore. Several pods need ReadWriteMany.
  existingClaim: ""
  # These also apply to the chart's Jobs.
  resources:
    requests: {cpu: 100m, memory: 256Mi}
  # As for the members.
  serviceAccount: {create: false, name: "", annotations: {}, automountServiceAccountToken: false}
  automountServiceAccountToken: false
  podLabels: {}
  podAnnotations: {}
  extraArgs: []
  extraEnvVars: []
  extraEnvVarsCM: ""
  extraEnvVarsSecret: ""
  envFrom: []
  extraVolumes: []
  extraVolumeMounts: []
  initContainers: []
  sidecars: []
  webhooks:
    # Created if `config.webhooks.listen` is not a loopback address. Use 0.0.0.0:9000, for example.
    service:
      enabled: true
      type: ClusterIP
      # Default: the port of `config.webhooks.listen`.
      port: 0
      annotations: {}
    # Routes only /hooks. The values are those of `console.ingress`.
    ingress: {enabled: false, ingressClassName: "", hostname: "", annotations: {}, tls: true, existingSecret: ""}

# Read replicas behind the Service NAME-relay, with mutual TLS: the etcd API on port 2390, and JSON over HTTP on 2391.
# For a relay in a service's own pod, see Packaging/relay-sidecar.yaml.
relay:
  enabled: false
  # The key prefixes to replicate, such as [/production/].
  prefixes: []
  # Plan for up to 5,000 consumers each. The pods are spread across zones and nodes where possible.
  replicaCount: 2
  service: {type: ClusterIP, annotations: {}}
  pdb: {create: true, maxUnavailable: 1}
  resources:
    requests: {cpu: 250m, memory: 512Mi}
  # As for the members.
  serviceAccount: {create: false, name: "", annotations: {}, automountServiceAccountToken: false}
  automountServiceAccountToken: false
  podLabels: {}
  podAnnotations: {}
  extraArgs: []
  extraEnvVars: []
  extraEnvVarsCM: ""
  extraEnvVarsSecret: ""
  envFrom: []
  extraVolumes: []
  extraVolumeMounts: []
  initContainers: []
  sidecars: []

# The ConfigMaps and Secrets to keep in sync with keys, as in the config file of `configsync sink`. For example:
#   - name: api
#     namespace: shop
#     objects: [{configMap: api-env, env: {prefix: /production/api/}}]
#     restart: [deployment/api]
# Each namespace must exist, and gets a Role for exactly these objects.
sinks: []

# The process that runs all `sinks`.
sink:
  # Default: those of `run`.
  resources: {}
  # As for the members. Mount templates with `extraVolumes`.
  podLabels: {}
  podAnnotations: {}
  extraArgs: []
  extraEnvVars: []
  extraVolumes: []
  extraVolumeMounts: []
