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
