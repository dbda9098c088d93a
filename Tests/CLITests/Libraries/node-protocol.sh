#!/usr/bin/env bash
# tier: integration
# needs: node
# timed: a start with a short timeout gives a relay 1 s to respond
# The Node library's headers, retries, addresses and status, against a stub.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

PATH=$PATH:$project/.build-etcd/node/bin
timeout "${PATIENCE:-240}" node "$project/Tests/CLITests/Libraries/node-protocol.mjs"
