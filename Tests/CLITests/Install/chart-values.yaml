# Sets the values that extend the pods and expose them. Some strings look like YAML or like templates.
serviceAccount:
  create: true
  annotations: {eks.amazonaws.com/role-arn: "arn:aws:iam::111122223333:role/members"}
  automountServiceAccountToken: true
podLabels: {team: "007"}
podAnnotations:
  vault.hashicorp.com/agent-inject: "true"
  vault.hashicorp.com/agent-inject-template-key: "{{ with secret \"kv/key\" }}\n{{ .Data.key }}: #\n---\n{{ end }}\n"
extraArgs: ["--console-name=acme: #1"]
extraEnvVars: [{name: SSL_CERT_FILE, value: /etc/ca/ca.crt}]
extraEnvVarsCM: "123"
extraEnvVarsSecret: oidc
envFrom: [{prefix: CONFIGSYNC_, secretRef: {name: member}}]
extraVolumes: [{name: ca, configMap: {name: ca}}]
extraVolumeMounts: [{name: ca, mountPath: /etc/ca, readOnly: true}]
initContainers: [{name: download, image: localhost/download}]
sidecars: [{name: agent, image: localhost/agent, args: ["yes", "a: b"]}]
startFromSnapshot: {enabled: true, existingClaim: backups, snapshotFilename: latest.snapshot}

console:
  enabled: true
  service: {type: NodePort, port: 443, annotations: {owner: console}, publishNotReadyAddresses: true}
  ingress:
    enabled: true
    ingressClassName: internal
    hostname: config.example.com
    annotations: {nginx.ingress.kubernetes.io/affinity-mode: balanced}

run:
  config:
    sources: [{name: default, url: "https://git.example.com/acme/config.git"}]
    webhooks:
      listen: "[::]:9000"
      hooks: [{source: default, forge: gitea, secretFile: /etc/hook/secret}]
  serviceAccount: {name: existing}
  automountServiceAccountToken: true
  podLabels: {team: "no"}
  podAnnotations: {note: "a: {b}"}
  extraArgs: [--vault-from-env]
  extraEnvVars: [{name: https_proxy, value: "http://proxy.example.com:3128"}]
  extraEnvVarsCM: proxy
  extraEnvVarsSecret: aws
  envFrom: [{configMapRef: {name: run}}]
  extraVolumes: [{name: hook, secret: {secretName: hook, defaultMode: 0440}}]
  extraVolumeMounts: [{name: hook, mountPath: /etc/hook}]
  initContainers: [{name: wait, image: localhost/wait}]
  sidecars: [{name: tunnel, image: localhost/tunnel}]
  webhooks:
    service: {port: 80, annotations: {owner: webhooks}}
    ingress: {enabled: true, hostname: hooks.example.com, existingSecret: wildcard}

disasterRecovery:
  cronjob:
    serviceAccount: {create: true}
    podLabels: {team: backup}
    podAnnotations: {sidecar.istio.io/inject: "false"}
    extraEnvVars: [{name: TZ, value: UTC}]
    extraEnvVarsCM: backup
    extraEnvVarsSecret: bucket
    envFrom: [{secretRef: {name: upload, optional: true}}]
    extraVolumes: [{name: scratch, emptyDir: {}}]
    extraVolumeMounts: [{name: scratch, mountPath: /scratch}]
    initContainers: [{name: upload, image: localhost/upload, restartPolicy: Always}]

# chart.sh enables the relays separately.
relay:
  prefixes: [/production/, "/a: #b/"]
  replicaCount: 4
  service: {type: LoadBalancer, annotations: {owner: relay}}
  pdb: {maxUnavailable: 2}
  serviceAccount: {create: true}
  podLabels: {team: relay}
  podAnnotations: {note: "a: {b}"}
  extraArgs: [--no-secrets]
  extraEnvVars: [{name: CONFIGSYNC_MAX_BYTES, value: "1000000"}]
  extraEnvVarsCM: relay
  extraEnvVarsSecret: login
  envFrom: [{configMapRef: {name: limits}}]
  extraVolumes: [{name: key, secret: {secretName: key}}]
  extraVolumeMounts: [{name: key, mountPath: /etc/key}]
  initContainers: [{name: wait, image: localhost/wait}]
  sidecars: [{name: proxy, image: localhost/proxy}]
