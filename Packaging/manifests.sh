#!/usr/bin/env bash
# Prints the plain manifests. After a change of the chart: Packaging/manifests.sh > Packaging/kubernetes.yaml
set -euo pipefail
echo "# Made from the Helm chart by Packaging/manifests.sh. Documentation/reference/chart.md says what to set."
helm template configsync "$(dirname "$0")/helm/configsync" --namespace configsync --set secretsJob.hook=false,auth.permissions.enabled=true \
  --set-json 'run.config.sources=[{"name": "default", "url": "https://git.example.com/acme/config.git"}]' \
  | grep -v -e '^# Source' -e '^$'
