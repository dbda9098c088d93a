#!/usr/bin/env bash
# tier: slow
# needs: namespaces
# Every command that a message recommends is accepted. Some start servers, so the scenario has its own network.
[ -n "${HAS_NETWORK:-}" ] || HAS_NETWORK=1 exec unshare -rn bash "$0" "$@"
ip link set lo up
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"

mkdir production && echo 'pool: 1' >production/api.yaml
serve && publish
python3 -B "${0%/*}/recommended.py" "$program" "$project/Sources"
