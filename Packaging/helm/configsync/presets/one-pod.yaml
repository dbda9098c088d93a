# One member, its reconciler and the sink in a single pod. If its volume is lost, the keys are rebuilt from Git.
#
#   helm install configsync CHART -f CHART/presets/one-pod.yaml \
#     --set auth.permissions.enabled=true --set 'run.config.sources[0].url=https://…'
onePod: true
replicaCount: 1
encryption: {generate: true}
persistence: {size: 2Gi}
resources:
  requests: {cpu: 100m, memory: 256Mi}
pdb: {create: false}
disasterRecovery: {enabled: false}
run:
  config:
    sources: [{name: default}]
