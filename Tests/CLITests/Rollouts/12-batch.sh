#!/usr/bin/env bash
# tier: slow
# needs: none
# Commits of three services bake together. The second is bad: the first goes live, and the third is held.
# shellcheck source=Tests/CLITests/Rollouts/fleet.sh
. "$(dirname "$0")/fleet.sh"

set_version v1 production/web
set_version v1 production/db
fleet 2 --record-ttl 20s
start_instances web 2 --record-ttl 20s
start_instances db 2 --record-ttl 20s
start_watcher /production/

configsync suspend --reason 'collect the commits'
propose api-v2
first=$head
propose reject-v2 production/web
second=$head
propose db-v2 production/db
third=$head
configsync resume --reason 'roll them out'

goes_live "$first"
same "$(etcdctl get /.configsync/sources/acme/rollout-failed --print-value-only |
  jq -r '[.failure.commit, .commits[].commit] | join(" ")')" "$second $first $second $third"
eventually is_held "$third"
says 1 refused configsync wait "$third" --timeout 60
says 1 "${second:0:9}" configsync rollout status
same "$(have_seen reject-v2)" web-1
eventually running_are v1 web-1 web-2 db-1 db-2
eventually watched_is /production/api/version=api-v2

revert "$second"
goes_live
eventually running_are db-v2 db-1 db-2
eventually is_clean
