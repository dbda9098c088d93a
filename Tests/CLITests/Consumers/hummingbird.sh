#!/usr/bin/env bash
# tier: slow
# needs: limits-example
# The example with Hummingbird follows commits, rejects invalid limits, and starts from its cache without a cluster.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

serve
take_example repository
publish
export LIMITS_CACHE=$work/limits.cache
background api "$limits_example" "${ports[2]}"
order() { curl -s -X POST "http://127.0.0.1:${ports[2]}/orders/$1"; }
rollout /production/ --at-least 1
eventually says 0 'at most 10 items' order 15

change production/api.yaml 's/Order: 10/Order: 20/'
says 0 '1 of 1' rollout /production/ --at-least 1
says 0 'reserved for 900.0 seconds, with a discount' order 15

change production/api.yaml 's/Order: 20/Order: 2/'
says 1 'no order could get the discount' rollout /production/api/
says 0 reserved order 15
ends api 0 TERM

stop server
background api "$limits_example" "${ports[2]}"
eventually says 0 'at most 20 items' order 21
