#!/usr/bin/env bash
# tier: integration
# needs: none
# A revert during the bake withdraws the commit, which never goes live.
# shellcheck source=Tests/CLITests/Rollouts/fleet.sh
. "$(dirname "$0")/fleet.sh"

steps '{percent: 1, bake: 1h}'
fleet 3
start_watcher /production/
propose v2
staged=$head
eventually running_are v2 api-1
echo 'note: between' >staging.yaml
commit_as 'Change something else'
revert "$staged"
goes_live

eventually seen_is api-1 'v1 v2 v1'
same "$(have_seen v2)" api-1
says 1 refused configsync wait "$staged" --timeout 60
says 0 superseded etcdctl get "/.configsync/sources/acme/rejected/$staged"
has /staging/note between
eventually is_clean
etcdctl put /production/end reached >/dev/null
eventually watched_is /production/end=reached
