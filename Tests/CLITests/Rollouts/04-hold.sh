#!/usr/bin/env bash
# tier: integration
# needs: none
# A failure holds later commits. Its revert carries them, and blame credits their authors.
# shellcheck source=Tests/CLITests/Rollouts/fleet.sh
. "$(dirname "$0")/fleet.sh"

set_version v1 production/web
LEASE=5s fleet 3 --record-ttl 20s
start_instances web 2 --record-ttl 20s
propose reject-v2
bad=$head
eventually phase_is failed

AUTHOR=Grace propose v2 production/web
eventually is_held "$head"
says 1 refused configsync wait "$head" --timeout 60
has /production/web/version v1
prints_nothing have_seen v2

# The hold is derived from the store, so it survives the reconciler.
stop daemon
start_daemon
propose v3 production/web
eventually is_held "$head"
says 1 refused configsync wait "$head" --timeout 60

revert "$bad"
goes_live
has /production/api/version v1
eventually running_are v3 web-1 web-2
same "$(have_seen reject-v2)" api-1
eventually is_clean

propose reject-v4
bad=$head
eventually phase_is failed
AUTHOR=Grace propose v4 production/web
revert "$bad"
goes_live
eventually has /production/web/version v4
says 0 Grace configsync blame /production/web/version
