#!/usr/bin/env bash
# tier: slow
# needs: none
# Without a daemon, apply runs a rollout in the foreground. Beside one it only waits. A member and dev run rollouts, too.
# shellcheck source=Tests/CLITests/Rollouts/fleet.sh
. "$(dirname "$0")/fleet.sh"

steps
propose v1
start_store
says 0 '1 applied' apply --repo .
start_instances api 2 --record-ttl 20s

propose v2
says 0 'step 1 of 2: 1 of 2 instances' apply --repo .
has /production/api/version v2
propose reject
says 1 'unsupported version' apply --repo .
has /production/api/version v2
eventually is_clean

propose v3
configsync plan --repo . --secret-key "$key" --out "$work/change.plan" >/dev/null || same $? 1
says 0 '1 applied' apply --repo . "$work/change.plan"
has /production/api/version v3

# The member's own reconciler.
stop server
start_store --repo "$work/repository"
logs server synced
propose v4
says 0 "head ${head:0:7}" apply --repo .
logs server 'applied a commit'
eventually running_are v4 api-{1,2}
for name in api-{1,2}; do end_instance "$name"; done

stop server
background dev "$program" dev --repo . --members 1 --port "${ports[0]}" --data-dir "$work/dev" \
  --listen-console "http://127.0.0.1:${ports[4]}" --console-anonymous
goes_live
start_instances api 2 --record-ttl 20s
propose v5
eventually running_are v5 api-1
goes_live
eventually is_clean
