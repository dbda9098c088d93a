#!/usr/bin/env bash
# The chart and the plain manifests are valid and agree, and wrong values are refused.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
chart=$project/Packaging/helm/configsync
python=$(python_of kubernetes)
render() { helm template store "$chart" -n acme "$@" >all.yaml && "${python%/*}/kubernetes-validate" --strict all.yaml; }

helm lint --strict "$chart"
"$project/Packaging/manifests.sh" | diff - "$project/Packaging/kubernetes.yaml"
"${python%/*}/kubernetes-validate" --strict "$project/Packaging/kubernetes.yaml"
says 0 "configsync $(sed -n 's/^appVersion: //p' "$chart/Chart.yaml")," configsync --version
says 1 rbac render --set auth.rbac.create=true
says 1 replicaCount render --set replicaCount=2
says 1 'none of them' render --set auth.peer.existingSecret=mine
render --set 'replicaCount=5,podAntiAffinityPreset=hard,encryption.existingSecret=a,image.pullSecrets={a},nodeSelector.a=b'

# The chart ships the alerts and the dashboard unchanged.
helm template store "$chart" -s templates/monitoring.yaml \
  --set 'metrics.podMonitor.enabled=true,metrics.prometheusRule.enabled=true,metrics.dashboard.enabled=true' >monitoring.yaml
"$python" - "$chart/monitoring" <<'END'
import json, sys, yaml
made = {item["kind"]: item for item in yaml.safe_load_all(open("monitoring.yaml"))}
assert made["PrometheusRule"]["spec"] == yaml.safe_load(open(sys.argv[1] + "/alerts.yaml"))
assert json.loads(made["ConfigMap"]["data"]["configsync.json"]) == json.load(open(sys.argv[1] + "/dashboard.json"))
assert "configsync" in made["PodMonitor"]["spec"]["podMetricsEndpoints"][0]["relabelings"][0]["replacement"]
END
