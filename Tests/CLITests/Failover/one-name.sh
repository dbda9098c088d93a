#!/usr/bin/env bash
# tier: slow
# needs: namespaces
# timed: each member must respond within 0.8 s of the first
# Commands that query every member find each once behind a name with several addresses.
# shellcheck source=Tests/CLITests/Failover/members.sh
. "$(dirname "$0")/members.sh"

# shellcheck disable=SC2119 # The members need no further flags.
start_cluster
eventually configsync check
export CONFIGSYNC_ENDPOINTS=http://all.test:2379
# The addresses race, so each run may reach another member first.
for _ in {1..6}; do
  says 0 '3 of 3 members healthy' configsync check
  same "$(configsync endpoint status -o json | jq -c '[.endpoints[].member] | [length, (unique | length)]')" '[3,3]'
done
