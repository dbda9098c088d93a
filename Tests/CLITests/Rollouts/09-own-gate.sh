#!/usr/bin/env bash
# tier: slow
# needs: none
# A commit that removes the rollout settings and changes a key is staged by the old settings.
# shellcheck source=Tests/CLITests/Rollouts/fleet.sh
. "$(dirname "$0")/fleet.sh"

fleet 3 --record-ttl 20s
start_watcher /production/
printf 'apiVersion: configsync/v1\nname: acme\n' >configsync.yaml
propose reject-v2
eventually phase_is failed
same "$(have_seen reject-v2)" api-1

# The failed commit's settings don't govern its successors either.
propose reject-v3
eventually record_is '.failure.commit' "$head"
propose v4
goes_live
eventually watched_is /production/api/version=v4
same "$(etcdctl get "/.configsync/sources/acme/commits/$head" --print-value-only | jq -r .rollout.result)" passed

# Now the settings are gone.
propose v5
goes_live
same "$(etcdctl get "/.configsync/sources/acme/commits/$head" --print-value-only | jq -r .rollout)" null
eventually is_clean
