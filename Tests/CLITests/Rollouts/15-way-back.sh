#!/usr/bin/env bash
# tier: integration
# needs: none
# A revert of a promoted commit is live at once, and the revert of that is staged again.
# shellcheck source=Tests/CLITests/Rollouts/fleet.sh
. "$(dirname "$0")/fleet.sh"

steps '{percent: 1, bake: 1h}'
set_version v1 production/web
fleet 3
skip() {
  eventually record_is '.commits[0].commit' "$head"
  configsync rollout approve "$head" --skip --reason 'no time'
  goes_live
}
propose v2
skip

start_clock
revert "$head"
within 1 has /production/api/version v1
same "$(etcdctl get "/.configsync/sources/acme/commits/$head" --print-value-only | jq -r .rollout.result)" reverted

revert "$head"
eventually running_are v2 api-1
has /production/api/version v1
skip
promoted=$head

# A rollback passes a commit that is still baking, whose rollout continues.
propose v2 production/web
waiting=$head
eventually record_is '.commits[0].commit' "$waiting"
attempt=$(record .attempt)
says 0 'live: applied as revision' configsync rollback "$promoted"
has /production/api/version v1
has /production/web/version v1
record_is .attempt "$attempt"

configsync rollback "$promoted" --with-waiting
goes_live "$(git rev-parse HEAD)"
has /production/api/version v1
has /production/web/version v1
says 1 refused configsync wait "$waiting" --timeout 60
says 0 superseded etcdctl get "/.configsync/sources/acme/rejected/$waiting"
eventually is_clean
