#!/usr/bin/env bash
# tier: integration
# needs: none
# `apply` does not bypass steps that only the daemon's file defines, even while that daemon is down.
# shellcheck source=Tests/CLITests/Rollouts/fleet.sh
. "$(dirname "$0")/fleet.sh"

start_store
propose v1
cat >"$work/run.yaml" <<END
apiVersion: configsync/v1
sources:
  - name: acme
    url: $work/repository
    interval: 200ms
    rollout: {folders: ["/production/*/"], steps: [{percent: 1, bake: 1h}]}
END
LEASE=5s start_daemon daemon --config "$work/run.yaml"
goes_live

stop daemon
propose v2
says 1 --rollout-config configsync apply --repo .
start_daemon daemon --config "$work/run.yaml"
eventually phase_is stalled
says 1 --rollout-config configsync apply --repo .
says 0 '' configsync rollout abort "$head" --reason Test
propose v1 production/web
says 1 --rollout-config configsync apply --repo .
has /production/api/version v1
