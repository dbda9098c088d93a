#!/usr/bin/env bash
# tier: slow
# needs: docker-compose etcd newest-node python:consumers
# Documents come back from every format as they were committed, on both stores. `make scenario NAME=Consumers/round-trip DOCUMENTS=300` runs more of them.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

round_trip() {
  "$(python_of consumers)" -B "$project/Tests/CLITests/Consumers/round_trip/round_trip.py" "$program" \
    --documents "${DOCUMENTS:-12}" ${FILES:+--files "$FILES"} "$@"
}

serve_plain
round_trip --seed "${SEED:-1}"
[ -z "${FILES:-}" ] || exit 0
# The same keys get other values and types, so no mark of the first commit may stay.
round_trip --seed "$((${SEED:-1} + 1))"

stop server
rm -r "$work/data"
serve_etcd --max-txn-ops 100000
round_trip --seed "$((${SEED:-1} + 2))"
